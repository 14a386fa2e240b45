//! The same items in every format.

use super::{Column, Format, Report, Value, View, column, wide};

const COLUMNS: &[Column] = &[column("NAME", "name"), column("SIZE", "size"), wide("NOTE", "note")];

fn report() -> Report {
    let item = |name: &str, size: Option<i64>, note: &str| {
        Value::object([
            ("name", name.into()),
            ("size", size.into()),
            ("note", note.into()),
            ("replicas", Value::list([1, 2])),
            ("configs", Value::Object(vec![("retention.ms".to_owned(), "7".into())])),
        ])
    };
    Report::many(
        vec![item("ä", Some(7), "say \"hi\"\x1b[2J"), item("long-name", None, "")],
        View::Table(COLUMNS),
    )
}

fn check(format: &str, expected: &str) {
    let format: Format = format.parse().expect("a format");
    assert_eq!(report().render(&format).expect("rendered"), expected, "{format:?}");
}

#[test]
fn tables_are_as_wide_as_their_cells_and_harmless() {
    check("table", "NAME       SIZE\nä             7\nlong-name     -\n");
    check("wide", "NAME       SIZE  NOTE\nä             7  say \"hi\"\\u{1b}[2J\nlong-name     -  -\n");
}

#[test]
fn people_read_sizes_and_times_in_words_and_programs_as_numbers() {
    const COLUMNS: &[Column] = &[column("SIZE", "bytes"), column("TIMEOUT", "ms"), column("AT", "at_ms")];
    let item = Value::object([
        ("bytes", Value::bytes(1_234_567_890)),
        ("ms", Value::duration_ms(200_000)),
        ("at_ms", Value::time_ms(1_795_273_445_678)),
    ]);
    let report = Report::many(vec![item], View::Table(COLUMNS));
    for (format, expected) in [
        ("table", "  SIZE  TIMEOUT                        AT\n1.2 GB   3m 20s  2026-11-21T15:04:05.678Z\n"),
        ("template={bytes} {ms} {at_ms}", "1234567890 200000 1795273445678\n"),
        (
            "json",
            "[\n  {\n    \"bytes\": 1234567890,\n    \"ms\": 200000,\n    \"at_ms\": 1795273445678\n  }\n]\n",
        ),
        ("yaml", "- bytes: 1234567890\n  ms: 200000\n  at_ms: 1795273445678\n"),
    ] {
        let format = format.parse().expect("a format");
        assert_eq!(report.render(&format).expect("rendered"), expected, "{format:?}");
    }
}

#[test]
fn names_and_templates_are_lines() {
    check("name", "ä\nlong-name\n");
    check("template={{{name}}}\\t{.configs.retention.ms} {replicas}", "{ä}\t7 1,2\n{long-name}\t7 1,2\n");
}

#[test]
fn json_and_yaml_contain_everything() {
    check(
        "json",
        r#"[
  {
    "name": "ä",
    "size": 7,
    "note": "say \"hi\"\u001b[2J",
    "replicas": [
      1,
      2
    ],
    "configs": {
      "retention.ms": "7"
    }
  },
  {
    "name": "long-name",
    "size": null,
    "note": "",
    "replicas": [
      1,
      2
    ],
    "configs": {
      "retention.ms": "7"
    }
  }
]
"#,
    );
    check(
        "yaml",
        r#"- name: "ä"
  size: 7
  note: "say \"hi\"\u001b[2J"
  replicas:
    - 1
    - 2
  configs:
    retention.ms: "7"
- name: long-name
  size: null
  note: ""
  replicas:
    - 1
    - 2
  configs:
    retention.ms: "7"
"#,
    );
}

#[test]
fn a_single_item_is_printed_without_a_list() {
    let report = Report::one(Value::object([("name", "yes".into())]), View::Sentences("{name}"));
    assert_eq!(report.render(&Format::Json).expect("rendered"), "{\n  \"name\": \"yes\"\n}\n");
    assert_eq!(report.render(&Format::Yaml).expect("rendered"), "name: \"yes\"\n");
}

#[test]
fn mistyped_formats_and_fields_have_a_suggestion() {
    let refused = "jsn".parse::<Format>().expect_err("no format");
    assert!(refused.ends_with("did you mean json?"), "{refused}");
    assert!("template={name".parse::<Format>().is_err(), "an open brace");
    let format = "template={nane}".parse().expect("a template");
    let refused = report().render(&format).expect_err("no such field").to_string();
    assert!(refused.contains("did you mean name?"), "{refused}");
}

#[test]
fn sentences_are_for_people_and_programs_keep_their_words() {
    let outcome = Value::from("struck from the list").in_words("unregistered".to_owned());
    let item = Value::object([("name", 3.into()), ("outcome", outcome)]);
    let report = Report::one(item, View::Sentences("node {name} {outcome}"));
    let rendered = |format: &str| report.render(&format.parse().expect("a format")).expect("rendered");
    assert_eq!(rendered("table"), "node 3 unregistered\n");
    assert_eq!(rendered("template={outcome}"), "struck from the list\n");
    assert!(rendered("json").contains("\"struck from the list\""));
}

#[test]
fn a_table_aligns_japanese_names_and_combining_accents() {
    let row = |(name, size): (&str, i64)| Value::object([("name", name.into()), ("size", size.into())]);
    let rows = [("注文履歴", 7), ("cafe\u{301}", 12), ("orders", 100)].map(row);
    let mut table = String::new();
    super::table::write(&mut table, COLUMNS, &rows, super::table::Width::Normal);
    assert_eq!(table, "NAME      SIZE\n注文履歴     7\ncafe\u{301}        12\norders     100\n");
}
