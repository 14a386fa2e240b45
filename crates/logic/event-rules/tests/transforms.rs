//! Constants, paths and templates.

use event_rules::{Transform, TransformError, Trigger};

pub const TRIGGER: Trigger = Trigger { rule_name: "large", rule_arn: "arn:large", ingested_ms: 86_400_007 };
const EVENT: &str =
    r#"{"id": "7", "data": {"who": "A \"B\"", "total": 1.50, "items": [{"n": "x"}, {"n": 2}], "a.b": true}}"#;
const VARIABLES: [(&str, &str); 4] =
    [("who", "$.data.who"), ("total", "$.data.total"), ("item", "$.data.items[0]"), ("none", "$.none")];

fn filled(template: &str) -> String {
    Transform::template(template, &VARIABLES).unwrap().apply(EVENT, TRIGGER).unwrap().into()
}

#[test]
fn a_path_gives_the_exact_text_of_its_part() {
    for (path, part) in [
        ("$", EVENT),
        ("$.data.total", "1.50"),
        ("$.data.items[1].n", "2"),
        ("$.data.items[*].n", r#"["x",2]"#),
        ("$.data['a.b']", "true"),
        ("$.id.deeper", "null"),
    ] {
        assert_eq!(Transform::part(path).unwrap().apply(EVENT, TRIGGER).unwrap(), part);
    }
    assert_eq!(Transform::default().apply(EVENT, TRIGGER).unwrap(), EVENT);
    assert_eq!(Transform::constant("[1]").unwrap().apply(EVENT, TRIGGER).unwrap(), "[1]");
}

#[test]
fn the_place_of_a_variable_decides_how_it_is_written() {
    for (template, result) in [
        (
            r#"{"a": <who>, "b": <total>, "c": <item>, "d": <none>}"#,
            r#"{"a": "A \"B\"", "b": 1.50, "c": {"n": "x"}, "d": null}"#,
        ),
        (r#"{"a": "\"<who>\" <total> <item><none>"}"#, r#"{"a": "\"A \"B\"\" 1.50 {n:x}"}"#),
        ("\"by <who>\"\n\"1 < 2 > 0\"", "\"by A \\\"B\\\"\"\n\"1 < 2 > 0\""),
        (r#"[<total>] "<who>" has <item><none>"#, r#"[1.50] "A "B"" has {"n":"x"}"#),
        ("<who>", r#"A "B""#),
        ("[<aws.events.rule-name>, <aws.events.event>]", r#"["large", {"id": "7"}]"#),
        ("<aws.events.rule-arn> <aws.events.event.ingestion-time>", "arn:large 1970-01-02T00:00:00.007Z"),
    ] {
        assert_eq!(filled(template), result);
    }
    assert_eq!(filled(r#"{"all": <aws.events.event.json>}"#), format!(r#"{{"all": {EVENT}}}"#));
}

#[test]
fn only_the_envelope_has_the_detail_type_in_camel_case() {
    let event = r#"{"id":"7","detail-type": "order","detail":{"detail-type":1}}"#;
    let transform = Transform::template("[<aws.events.event>,<aws.events.event.json>]", &[]).unwrap();
    assert_eq!(
        transform.apply(event, TRIGGER).unwrap(),
        format!(r#"[{{"id":"7","detailType":"order"}},{event}]"#)
    );
}

#[test]
fn a_refusal_names_its_subject_and_its_place() {
    let template = |text| Transform::template(text, &VARIABLES);
    for (refused, error) in [
        (
            template("a <totl>"),
            "the template: line 1, column 3: there is no variable totl; did you mean total?",
        ),
        (template("{<who>: 1}"), "the template: line 1, column 2: expected a name in double quotes"),
        (
            template(r#"{"<who>": 1}"#),
            "the template: line 1, column 2: the name of a member cannot contain a variable",
        ),
        (template(r#"{"a": <who> "b": 1}"#), "the template: line 1, column 13: expected a comma or }"),
        (template(r#"{"a": "\<who>"}"#), "the template: line 1, column 9: expected an escape"),
        (
            Transform::template("", &[("aws.x", "$")]),
            "the variable aws.x: line 1, column 1: a name has only letters, digits, _ and -",
        ),
        (
            Transform::part("$..a"),
            "the path: line 1, column 2: expected .NAME, ['NAME'], [NUMBER], .* or [*]",
        ),
        (Transform::constant("hello"), "the input: line 1, column 1: expected a value"),
    ] {
        assert_eq!(refused.unwrap_err().to_string(), error);
    }
}

#[test]
fn a_template_cannot_multiply_a_large_event() {
    let event = format!(r#"{{"a": "{}"}}"#, "x".repeat(100_000));
    let template = Transform::template(&"<a>".repeat(2000), &[("a", "$.a")]).unwrap();
    assert!(matches!(template.apply(&event, TRIGGER), Err(TransformError::TooLarge(_))));
}
