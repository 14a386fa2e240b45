//! The parser and the printer, also beside `serde_json`.

#[path = "../../../../model/json-reader/tests/reader/unusual.rs"]
mod unusual;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn printed(text: &str, comments: Comments) -> String {
    Json::parse(text, comments).map_or_else(|error| error.to_string(), |json| json.to_string())
}

#[test]
fn order_and_digits_are_kept() {
    let text = r#"{ "b": 1, "a": [1.10, -0, 1E+2], "b": "\u001f\/\u00f6\ud83d\ude42\n" }"#;
    assert_eq!(printed(text, Comments::Refused), r#"{"b":"\u001F/ö🙂\n","a":[1.10,-0,1E+2]}"#);
}

#[test]
fn a_file_is_read_as_people_save_it() {
    let text = "\u{feff}[\r\n\"ö\", // first\r\n/* second */ 2] // end";
    assert_eq!(printed(text, Comments::Allowed), r#"["ö",2]"#);
    assert_eq!(printed(text, Comments::Refused), "not JSON: expected a value in line 2, column 6");
    assert!(printed("[1,\n]", Comments::Allowed).contains("no comma before the closing bracket in line 2"));
}

#[test]
fn nesting_has_a_limit() {
    let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
    assert_eq!(printed(&nested(DEPTH_MAX), Comments::Refused), nested(DEPTH_MAX));
    assert!(printed(&nested(10_000), Comments::Refused).contains(&format!("at most {DEPTH_MAX} levels")));
}

#[test]
fn a_repeated_name_is_found_in_a_large_object() {
    let members = |value: u8| (0..40).map(|at| format!("\"{at}\":{value}")).collect::<Vec<_>>().join(",");
    assert_eq!(
        printed(&format!("{{{},{}}}", members(1), members(2)), Comments::Refused),
        format!("{{{}}}", members(2))
    );
}

#[test]
fn indentation_is_that_of_serde_json() {
    let text = r#"{"a":[1,[],{},{"b\n":[null]}],"c":"ö"}"#;
    let theirs = format!("{:#}", serde_json::from_str::<serde_json::Value>(text).unwrap());
    assert_eq!(Indented(&Json::parse(text, Comments::Refused).unwrap()).to_string(), theirs);
}

#[test]
fn unusual_json_is_read_as_the_table_says() {
    for (user, comments) in [("schemas", Comments::Refused), ("avro", Comments::Allowed)] {
        unusual::check(user, |document, member| {
            Some(Json::parse(document, comments).ok()?.get("a").unwrap().to_string() == member)
        });
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn serde_json_agrees_on_a_damaged_text(at in 0..64_usize, cut in 0..3_usize, new in r#"[\[\]{}",:\\u0.+ö \n-]?"#) {
        let mut text = r#"{"a":[0,-1.5e1,true,null,{},[]],"b\n":"\u00f6\ud83d\ude42","c":10}  "#.to_owned();
        text.replace_range(at..at + cut, &new);
        let theirs = |text: &str| serde_json::from_str::<serde_json::Value>(text).ok();
        let ours = Json::parse(&text, Comments::Refused).ok();
        prop_assert_eq!(ours.map(|json| theirs(&json.to_string())), theirs(&text).map(Some));
    }
}

#[test]
fn printing_without_a_tree_gives_the_same_text_or_error() {
    let wide = Vec::from_iter((0..40).map(|at| format!(r#""a{}":{at}"#, at % 39))).join(",");
    let own = [
        r#" { "b": 1, "a": [1.10, [], {}, -0], "c": {"b": "\u001f\/\u00f6", "\u0061": true, "a": null} } "#
            .to_owned(),
        format!("{{{wide}}}"),
        format!("[{}]", "1".repeat(NUMBER_LENGTH_MAX + 1)),
        "[".repeat(DEPTH_MAX + 1) + &"]".repeat(DEPTH_MAX + 1),
        r#"{"a":1}x"#.to_owned(),
    ];
    let quoted = hard_values::texts().into_iter().map(|text| format!("{{ {0}: [{0}] }}", Quoted(&text)));
    for text in own.into_iter().chain(quoted) {
        let mut json = String::new();
        let found = push_compact(&text, &mut json).map_or_else(|error| error.to_string(), |()| json);
        assert_eq!(found, printed(&text, Comments::Refused));
    }
}

#[test]
fn floats_are_printed_as_debug_prints_them() {
    fn check(number: impl Float) {
        let mut json = String::new();
        push_float(number, &mut json);
        assert_eq!(json, format!("{number:?}"));
    }
    for bits in hard_values::seeded(3).take(20_000) {
        let short =
            (bits % 10_u64.pow(1 + (bits >> 60) as u32)) as f64 / 10_f64.powi((bits >> 50) as i32 % 20);
        for number in [f64::from_bits(bits), short, -short, short * 1e9, (bits >> 12) as f64 / 4.0] {
            check(number);
            check(number as f32);
        }
    }
}
