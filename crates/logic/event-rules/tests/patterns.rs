//! Verdicts, their reasons, and refused patterns.

use event_rules::{Matcher, Pattern, Verdict};

fn verdict(pattern: &str, event: &str) -> Verdict {
    let pattern = Pattern::parse(pattern).unwrap();
    let verdict = pattern.judge(event).unwrap();
    assert_eq!(
        Matcher::new([&pattern]).find(event).unwrap().matched.len(),
        usize::from(verdict == Verdict::Matches)
    );
    verdict
}

fn reasons(pattern: &str, event: &str) -> Vec<String> {
    match verdict(pattern, event) {
        Verdict::Differs(mismatches) => mismatches.iter().map(ToString::to_string).collect(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn each_operator_takes_some_values_and_leaves_others() {
    let table: &[(&str, &[&str], &[&str])] = &[
        (
            r#""a", null, true"#,
            &[r#""a""#, r#""\u0061""#, "null", "true", r#"["b","a"]"#],
            &[r#""A""#, r#""null""#, "[]"],
        ),
        ("100", &["100", "1e2", "100.0"], &[r#""100""#, "100.5"]),
        ("9007199254740993", &["9007199254740993", "9007199254740993.0"], &["9007199254740992"]),
        (
            r#"{"numeric": [">", 0, "<=", 5]}"#,
            &["5", "0.1", "1.23456789012345678901"],
            &["0", "-0", "6", r#""1""#],
        ),
        (r#"{"prefix": "ab"}"#, &[r#""ab""#, r#""abc""#], &[r#""a""#, r#""ABc""#]),
        (r#"{"prefix": "ab\""}"#, &[r#""ab\"c""#], &[r#""ab""#]),
        (r#"{"suffix": {"equals-ignore-case": "ß.PNG"}}"#, &[r#""aSS.png""#, r#""ß.Png""#], &[r#""ss.png""#]),
        (r#"{"equals-ignore-case": "ä😀"}"#, &[r#""Ä😀""#, r#""\u00e4\ud83d\ude00""#], &[r#""ä??""#]),
        (r#"{"wildcard": "a*b\\*c*a"}"#, &[r#""ab*ca""#, r#""a-b*c-a""#], &[r#""abxca""#, r#""ab*c""#]),
        (r#"{"anything-but": ["a", "b"]}"#, &[r#""c""#, "5", "null", r#"["a","c"]"#], &[r#""b""#, "{}"]),
        (r#"{"anything-but": {"prefix": ["a", "b"]}}"#, &[r#""ca""#, "5"], &[r#""ba""#]),
        (r#"{"cidr": "10.0.0.0/24"}"#, &[r#""10.0.0.255""#], &[r#""10.0.1.0""#, r#""a00::""#, r#""10.0.0""#]),
        (r#"{"cidr": "10.0.0.1/32"}"#, &[r#""10.0.0.1""#], &[r#""10.0.0.0""#]),
        (r#""::1""#, &[r#""0:0::1""#], &[r#""::2""#]),
        (r#"{"exists": true}"#, &["null", "[0]"], &["[]", r#"{"b":1}"#]),
        (r#"{"exists": false}"#, &["[]", r#"{"b":1}"#], &["null"]),
    ];
    for (tests, taken, left) in table {
        let matches = |value| {
            verdict(&format!(r#"{{"a": [{tests}]}}"#), &format!(r#"{{"a": {value}}}"#)) == Verdict::Matches
        };
        taken.iter().for_each(|value| assert!(matches(value), "{tests} with {value}"));
        left.iter().for_each(|value| assert!(!matches(value), "{tests} with {value}"));
    }
}

#[test]
fn dots_are_the_same_as_nesting() {
    assert_eq!(verdict(r#"{"a.b": {"c": [1]}}"#, r#"{"a": {"b.c": 1}}"#), Verdict::Matches);
}

#[test]
fn fields_below_an_array_match_in_one_element() {
    let event = r#"{"items": [{"sku": "a", "count": 1}, {"sku": "b", "count": 2, "tag": 0}]}"#;
    assert_eq!(verdict(r#"{"items": {"sku": ["b"], "count": [1, 2]}}"#, event), Verdict::Matches);
    assert_eq!(
        verdict(r#"{"items": {"count": [2, 1], "tag": [{"exists": false}]}}"#, event),
        Verdict::Matches
    );
    assert_eq!(
        reasons(r#"{"items": {"sku": ["a"], "count": [2]}}"#, event),
        [r#"items.sku matches ["a"] only in another element of an array than the other fields"#]
    );
}

#[test]
fn the_reasons_are_those_of_the_nearest_alternative() {
    let pattern =
        r#"{"type": ["order"], "$or": [{"a": [1], "b": [1]}, {"total": [{"numeric": [">", 100]}]}]}"#;
    assert_eq!(
        reasons(pattern, r#"{"total": [7, "250"]}"#),
        [
            r#"total is 7, "250", but must match [{"numeric":[">",100]}]"#,
            r#"type has no value, but must match ["order"]"#
        ]
    );
}

#[test]
fn a_refusal_has_its_place_and_a_remedy() {
    for (pattern, error) in [
        ("{\n  \"ä\": \"order\"\n}", r#"line 2, column 8: a field needs a list, such as ["order"]"#),
        (
            r#"{"a": {"prefix": "x"}}"#,
            r#"line 1, column 18: a field needs a list, such as [{"prefix": "x"}]"#,
        ),
        (
            r#"{"a": [{"prefx": "x"}]}"#,
            "line 1, column 9: there is no operator prefx here; did you mean prefix?",
        ),
        (
            r#"{"a": [{"numeric": [">", 5, "<", 5]}]}"#,
            "line 1, column 20: the lower limit must be less than the upper one",
        ),
        (r#"{"$or": [{"a": [1]}]}"#, "line 1, column 9: $or needs at least two objects"),
        (r#"{"a": [1]} x"#, "line 1, column 12: expected the end of the text"),
        ("{}", "line 1, column 1: an object needs at least one field"),
    ] {
        assert_eq!(Pattern::parse(pattern).unwrap_err().to_string(), error);
    }
}

#[test]
fn the_index_finds_each_of_many_patterns() {
    let text = |number: usize| match number % 3 {
        0 => format!(r#"{{"type": ["order"], "id": ["<{number}>"]}}"#),
        1 => format!(r#"{{"type": ["order"], "id": [{{"prefix": "<{number}>"}}]}}"#),
        _ => format!(r#"{{"$or": [{{"id": [{{"wildcard": "*<{number}>"}}]}}, {{"never": [0]}}]}}"#),
    };
    let patterns = Vec::from_iter((0..3000).map(|number| Pattern::parse(&text(number)).unwrap()));
    let matcher = Matcher::new(&patterns);
    for number in 0..3000 {
        assert_eq!(
            matcher.find(&format!(r#"{{"id": "<{number}>", "type": "order"}}"#)).unwrap().matched,
            [number]
        );
    }
}

#[test]
fn an_integer_that_a_schema_has_quoted_matches_as_a_number_and_as_a_string() {
    let data = r#"{"long":["7","9007199254740993"],"text":"7","double":"Infinity"}"#;
    let quoted = ["\"7", "\"9", "\"I"].map(|start| data.find(start).unwrap());
    for (field, item, matches) in [
        ("long", r#"{"numeric":[">",6,"<",8]}"#, true),
        ("long", r#"{"numeric":["<",7]}"#, false),
        ("long", r#""7""#, true),
        ("long", "9007199254740993", true),
        ("long", "9007199254740992", false),
        ("long", r#"{"anything-but":[7,9007199254740993]}"#, false),
        ("text", "7", false),
        ("double", r#"{"numeric":[">",0]}"#, false),
    ] {
        for name in ["data", "detail"] {
            let event = format!(r#"{{"id":"1","{name}": {data},"type":"t"}}"#);
            let pattern = Pattern::parse(&format!(r#"{{"id":["1"],"{name}.{field}":[{item}]}}"#)).unwrap();
            let found = Matcher::new([&pattern]).find_decoded(&event, &quoted).unwrap();
            assert_eq!(found.matched == [0], matches, "{field} {item}");
            assert_eq!(pattern.judge_decoded(&event, &quoted).unwrap() == Verdict::Matches, matches);
        }
    }
}
