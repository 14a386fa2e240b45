//! Deep and large schemas get a result or an error, on the 2 MB stack of a test's thread.

use super::*;

fn parse(text: &str) -> Result<AvroSchema, SchemaError> {
    AvroSchema::parse(text, &[], Strictness::New)
}

fn refusal(text: &str) -> String {
    parse(text).unwrap_err().to_string()
}

fn kinds(reader: &AvroSchema, writer: &AvroSchema) -> Vec<&'static str> {
    reader.incompatibilities(writer, Direction::Backward, &mut 0).iter().map(|it| it.kind).collect()
}

fn list(count: usize, item: impl Fn(usize) -> String) -> String {
    format!("[{}]", (0..count).map(item).collect::<Vec<_>>().join(","))
}

/// The record `R{number}`, with `width` fields of the type `R{next}` that also have the members `more`.
fn link(number: usize, next: usize, width: usize, more: &str) -> String {
    let fields = list(width, |at| format!(r#"{{"name":"f{at}","type":"R{next}"{more}}}"#));
    format!(r#"{{"type":"record","name":"R{number}","fields":{fields}}}"#)
}

#[test]
fn the_deepest_texts_are_printed_and_compared() {
    let levels = DEPTH_MAX - 4;
    for (open, close, count) in
        [(r#"{"type":"map","values":"#, "}", levels), (r#"[{"type":"map","values":"#, "}]", levels / 2)]
    {
        let nested = |leaf| {
            let maps = format!(r#"{}["{leaf}"]{}"#, open.repeat(count), close.repeat(count));
            let default = format!("{}1{}", r#"{"k":"#.repeat(count), "}".repeat(count));
            format!(
                r#"{{"type":"record","name":"R","fields":[{{"name":"a","type":{maps},"default":{default}}}]}}"#
            )
        };
        let (int, long) = (parse(&nested("int")).unwrap(), parse(&nested("long")).unwrap());
        assert_eq!(int.normalized(), nested("int"));
        assert!(kinds(&long, &int).is_empty());
        assert_eq!(kinds(&int, &long), ["MISSING_UNION_BRANCH"]);
        assert!(refusal(&nested("Unknown")).ends_with("/values/0)"));
    }
}

#[test]
fn a_chain_of_names_is_refused_only_if_it_would_be_printed_too_deep() {
    assert!(refusal(&list(1000, |at| link(at, (at + 1) % 1000, 1, ""))).contains("levels of nesting"));
    let flat = parse(&list(1000, |at| link(at, at.saturating_sub(1), 2, ""))).unwrap();
    assert!(kinds(&flat, &flat).is_empty());
}

#[test]
fn a_comparison_through_too_many_references_says_so() {
    let texts: Vec<_> = (0..500).map(|at| link(at, at.saturating_sub(1), 1, "")).collect();
    let references: Vec<_> = texts.iter().map(|text| Referenced { name: "R", text }).collect();
    let schema = AvroSchema::parse(r#""R499""#, &references, Strictness::New).unwrap();
    assert_eq!(kinds(&schema, &schema), ["COMPARISON_TOO_COMPLEX"]);
}

#[test]
fn an_endless_or_exponential_default_is_refused() {
    let default = r#","default":{}"#;
    assert!(refusal(&link(0, 0, 1, default)).contains("contains itself"));
    assert!(refusal(&list(12, |at| link(at, at.saturating_sub(1), at, default))).contains("too complex"));
}

#[test]
fn large_unions_are_matched_by_name_and_give_at_most_100_reasons() {
    let union = |name: &str, size| {
        let name = |at: usize| name.replace('#', &at.to_string());
        parse(&list(1000, |at| format!(r#"{{"type":"fixed","name":"{}","size":{size}}}"#, name(at)))).unwrap()
    };
    assert_eq!(kinds(&union("F#", 1), &union("F#", 2)), ["MISSING_UNION_BRANCH"; 100]);
    let namesakes = union("n#.F", 1);
    assert!(kinds(&namesakes, &namesakes).is_empty());
}

#[test]
fn a_comparison_with_too_many_steps_says_so() {
    let aliases = list(3000, |at| format!(r#""A{at}""#));
    let reader = parse(&format!(r#"{{"type":"fixed","name":"F","size":1,"aliases":{aliases}}}"#)).unwrap();
    let writer = parse(&list(1000, |at| format!(r#"{{"type":"fixed","name":"A{at}","size":1}}"#))).unwrap();
    assert_eq!(kinds(&reader, &writer), ["COMPARISON_TOO_COMPLEX"]);
}

#[test]
fn a_name_has_a_limit() {
    let named = |length| format!(r#"{{"type":"fixed","name":"{}","size":1}}"#, "a".repeat(length));
    assert!(parse(&named(1000)).is_ok());
    assert_eq!(refusal(&named(1001)), "a name has at most 1000 bytes (at /name)");
}
