//! `milena rule test`, and `milena consume` with patterns. The crate `event-rules` tests the verdicts.

use serde_json::{Value, json};

use crate::commands::node::{Node, milena, run};

const LARGE: &str = r#"{"data":{"total":[{"numeric":[">",100]}]}}"#;

#[test]
fn an_event_is_tested_with_files_as_windows_saves_them() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let utf16 =
        |text: &str| Vec::from_iter(format!("\u{feff}{text}\r\n").encode_utf16().flat_map(u16::to_le_bytes));
    for (name, text) in
        [("event", "{\r\n \"data\": {\"total\": 250}\r\n}"), ("pattern", LARGE), ("template", "sum: <a>")]
    {
        std::fs::write(directory.path().join(name), utf16(text)).expect("written");
    }
    let test = |words: &[&str]| {
        run(milena().current_dir(directory.path()).args(["rule", "test", "event"]).args(words))
    };

    let told = test(&["--pattern", "@pattern", "--template", "@template", "--variable", "a=$.data.total"]);
    assert_eq!((told.code, told.out.as_str()), (Some(0), "sum: 250\n"), "{}", told.err);

    let told =
        test(&["--pattern", r#"{"type":["order"],"data":{"total":[7]}}"#, "--input", "1", "-o", "json"]);
    let answer: Value = serde_json::from_str(&told.out).expect("JSON");
    assert_eq!((told.code, &answer["matches"], &answer["body"]), (Some(1), &json!(false), &Value::Null));
    assert_eq!(
        answer["mismatches"][0],
        json!({"path": "data.total", "expected": "[7]", "found": ["250"], "in_other_element": false})
    );
    assert_eq!(told.err.matches("error[no-match]: event: ").count(), 2, "{}", told.err);

    for (words, code, error) in [
        (&["--condition", "event.data.total < 5"][..], 1, "error[no-match]: event: the condition is false"),
        (&["--condition", "event.none < 5"], 1, "error[rule]: event: the condition: "),
        (&["--condition", "event."], 2, "error[rule]: the condition: column 7: "),
        (&["--input-path", "data"], 2, "error[rule]: the path: line 1, column 1: a path begins with $"),
        (&["--input", "1", "--input-path", "$"], 2, "error[usage]"),
        (&[], 2, "error[usage]"),
    ] {
        let told = test(words);
        assert!(
            told.code == Some(code) && told.err.contains(error) && told.out.is_empty(),
            "{words:?}: {told:?}"
        );
    }
}

#[test]
fn records_are_selected_as_events() {
    let node = Node::start();
    let produce = |more: &[&str], lines: &str| {
        let told = node.ask_with_input(&[&["produce", "orders"], more].concat(), lines.as_bytes());
        assert_eq!(told.code, Some(0), "{}", told.err);
    };
    produce(&[], "{\"total\":5}\n{\"total\":500}\nno JSON\n");
    produce(&["-H", "ce_specversion=1.0", "-H", "ce_type=refund"], "{\"total\":700}\n");
    let consume = |words: &[&str]| node.done(&[&["consume", "orders", "--exit-at-end"], words].concat());

    assert_eq!(consume(&["--pattern", LARGE]), "{\"total\":500}\n{\"total\":700}\n");
    assert_eq!(consume(&["--pattern", LARGE, "--count", "1"]), "{\"total\":500}\n");
    assert_eq!(consume(&["--pattern", r#"{"type":["refund"]}"#, "-f", "%o"]), "3");
    assert_eq!(consume(&["--pattern", r#"{"type":["orders"],"data":[{"prefix":"no"}]}"#]), "no JSON\n");
    assert_eq!(
        consume(&["--pattern", LARGE, "--condition", "event.data.total % 7 == 0"]),
        "{\"total\":700}\n"
    );

    // The group does not pass the record that could not be judged.
    let told = node.ask(&[
        "consume",
        "orders",
        "--exit-at-end",
        "--group",
        "g",
        "--condition",
        "event.data.total > 100",
    ]);
    assert!(
        told.code == Some(1) && told.err.contains("error[rule]: offset 2 of orders-0: the condition: "),
        "{told:?}"
    );
    assert!(consume(&["--group", "g"]).contains("no JSON"));
    node.refused(&["consume", "orders", "--share", "q", "--pattern", LARGE], 2, "--pattern");
}
