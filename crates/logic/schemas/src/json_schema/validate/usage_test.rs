//! Messages and limits of validation. The expected values are model-labelled, and ' stands for a double quote.

use crate::InputRules;
use crate::json::DEPTH_MAX;
use crate::json_schema::{JsonCodec, JsonSchema};

fn verdict(schema: &str, value: &str) -> String {
    let codec = JsonCodec::new(&schema.replace('\'', "\""), &[]).unwrap();
    let result = codec.encode(&value.replace('\'', "\""), InputRules::default(), &mut Vec::new());
    result.map_or_else(|error| error.to_string().replace('"', "'"), |()| "valid".to_owned())
}

#[test]
fn a_mistake_names_its_place() {
    let schema = "{'required':['a'],'additionalProperties':false,'properties':{'a':{'oneOf':[{'type':'null'},{'items':{'minimum':0}}]}}}";
    assert_eq!(verdict(schema, "{}"), "the property 'a' is required");
    assert_eq!(verdict(schema, "{'b':1,'a':[]}"), "the schema allows no value here (at /b)");
    assert_eq!(
        verdict(schema, "{'a':[0,-1]}"),
        "no alternative fits; in the closest, expected at least 0, found -1 (at /a/1)"
    );
}

#[test]
fn numbers_are_exact() {
    assert_eq!(verdict("{'items':{'multipleOf':0.01}}", "[19.99,0.000,1e999999]"), "valid");
    assert_ne!(verdict("{'maximum':9007199254740992}", "9007199254740993"), "valid");
    assert_eq!(verdict("{'const':[100,0]}", "[1.0e2,-0.0]"), "valid");
    assert_eq!(verdict("{'minimum':0}", "1e9999999999"), "the number 1e9999999999 is out of range");
}

#[test]
fn look_ahead_works_at_the_start_of_a_pattern() {
    let schema = r"{'pattern':'^(?=.*\\d)(?!(x|[)])|\\()\\p{L}{2,40}\\d?$'}";
    for (text, is_valid) in [("'äb1'", true), ("'äb'", false), ("'xb1'", false), ("'a1'", false)] {
        assert!(
            verdict(schema, text).starts_with(if is_valid { "valid" } else { "expected a match" }),
            "{text}"
        );
    }
}

#[test]
fn what_cannot_be_checked_is_an_error_also_below_not() {
    for (inner, message) in [
        ("{'pattern':'((a{999}){999}){999}'}", "cannot be checked"),
        ("{'pattern':'(?z)c'}", "cannot be checked"),
        ("{'$ref':'other.json'}", "not among the references"),
        ("{'$ref':'#/items'}", "without end"),
        ("{'oneOf':[{'$ref':'#/items/not'}]}", "without end"),
    ] {
        let schema = format!("{{'items':{{'not':{inner}}}}}");
        assert_eq!(verdict(&schema, "[]"), "valid");
        assert!(verdict(&schema, "['c']").contains(message), "{inner}");
    }
}

#[test]
fn the_deepest_value_fits_a_recursive_schema() {
    let value = "{'a':".repeat(DEPTH_MAX) + "null" + &"}".repeat(DEPTH_MAX);
    assert_eq!(
        verdict("{'properties':{'a':{'oneOf':[{'type':'null'},{'$ref':'#'}]}},'type':'object'}", &value),
        "valid"
    );
}

#[test]
fn an_explosion_of_alternatives_ends() {
    let schema = "{'type':'array','items':{'anyOf':[{'$ref':'#'},{'$ref':'#'}]}}";
    assert!(verdict(schema, &("[".repeat(60) + "1" + &"]".repeat(60))).contains("too many steps"));
}

#[test]
fn outside_names_are_the_addresses_of_other_documents() {
    let text = "{'properties':{'$ref':{'$ref':'../a.json#/x'},'b':{'$ref':'own'},'c':{'$ref':'#/nothing'}},'const':{'$ref':'data'},
        'definitions':{'own':{'$id':'own'},'unused':{'$ref':'b.json'}},'not':{'$ref':'http://json-schema.org/draft-07/schema#'}}";
    assert_eq!(
        Vec::from_iter(JsonSchema::outside_names(&text.replace('\'', "\"")).unwrap()),
        ["../a.json", "b.json"]
    );
}

#[test]
fn patterns_may_look_around_refer_back_and_repeat_large_classes() {
    let letters = "ä".repeat(255);
    let long = "a".repeat(5000);
    for (pattern, right, wrong) in [
        (r"^\p{L}{1,255}$", &*letters, &*format!("{letters}a")),
        (r"^.{1,5000}$", &long, ""),
        (r"^\p{Alnum}+$", "ab", "a-b"),
        (r"^((?!-)[a-z-]+\.)+[a-z]+$", "a.bc", "-a.bc"),
        (r"^[a-z-]+(?<!-)$", "ab", "ab-"),
        (r"(?<=(äb{1,3}))-\1", "äbb-äbb", "bbä-bbä"),
        (r"^(?=a)(a*|b)*?c$", "abac", "abad"),
        (r"^(?:(?=(a))x|a)\1?$", "a", "aa"),
    ] {
        let schema = serde_json::json!({ "pattern": pattern }).to_string();
        assert_eq!(verdict(&schema, &format!("'{right}'")), "valid", "{pattern}");
        assert!(verdict(&schema, &format!("'{wrong}'")).starts_with("expected a match"), "{pattern}");
    }
}

#[test]
fn all_texts_of_a_value_share_the_budget_for_backtracking() {
    let schema = "{'items':{'not':{'pattern':'^(?=a)(a|a)+b'}}}";
    let texts = |count| format!("[{}]", vec!["'aaaaaaaaaaaa'"; count].join(","));
    assert_eq!(verdict(schema, &texts(1)), "valid");
    assert!(verdict(schema, &texts(1000)).contains("too many steps"));
}

#[test]
fn formats_and_defaults_apply_on_request_up_to_draft_7() {
    let written = |keywords: &str, value: &str| {
        let codec = JsonCodec::new(&format!("{{{keywords}}}").replace('\'', "\""), &[]).unwrap();
        let rules = InputRules { applies_formats_and_defaults: true };
        let mut data = Vec::new();
        codec.encode(&value.replace('\'', "\""), rules, &mut data).ok()?;
        Some(String::from_utf8(data).unwrap().replace('"', "'"))
    };
    let table = "'properties':{'at':{'format':'date'},'n':{'default':4},'z':{'items':{'$ref':'#'}}}";
    assert_eq!(
        written(table, "{'z':[{},{'n':null},[]],'at':1}").unwrap(),
        "{'z':[{'n':4},{'n':null},[]],'at':1,'n':4}"
    );
    assert_eq!(written(table, "{'at':'today'}"), None);
    assert_eq!(written(&format!("{table},'required':['n']"), "{}"), None);
    assert_eq!(verdict(&format!("{{{table}}}"), "{'at':'today'}"), "valid");

    let either = format!("'oneOf':[{{{table}}},{{'properties':{{'m':{{'default':[]}}}}}}]");
    assert_eq!(written(&either, "{'at':'today'}").unwrap(), "{'at':'today','m':[]}");
    let recent = format!("{table},'$schema':'https://json-schema.org/draft/2020-12/schema'");
    assert_eq!(written(&recent, "{'at':'today'}").unwrap(), "{'at':'today'}");
}
