//! The work of a request has a limit, however many versions and contexts there are.

use super::*;

/// Ten versions of the subject `a`, in whose texts `@` stands for the number.
fn history(mut topic: Topic, template: &SchemaRequest) -> Topic {
    for number in 1..=10 {
        let mut request = template.clone();
        request.content.text = template.content.text.replace('@', &number.to_string()).into();
        topic.store("a", number, number, &request);
    }
    topic
}

fn json_schema(text: &str) -> SchemaRequest {
    request(text, r#""schemaType":"JSON""#)
}

#[test]
fn a_transitive_check_has_one_budget_for_all_versions() {
    let long = "x".repeat(2000);
    let fields = Vec::from_iter((0..500).map(|n| format!(r#"{{"name":"f{n}","type":"int","default":0}}"#)));
    let record = |fields: &str| format!(r#"{{"type":"record","name":"R","doc":"@","fields":[{fields}]}}"#);
    let ids = [r#"{"$id":"a"}"#; 15].join(",");
    for (costly, old, new) in [
        ("texts", plain(&format!(r#"{{"type":"int","n":"@{long}"}}"#)), plain(INT)),
        ("references", referring(r#"{"type":"int","n":@}"#, &[("large", 1)]), plain(INT)),
        (
            "addresses",
            json_schema(&format!(r#"{{"$id":"@{}","x":[{ids}]}}"#, &long[..100])),
            json_schema("{}"),
        ),
        ("comparisons", plain(&record("")), plain(&record(&fields.join(",")))),
        (
            "patterns",
            json_schema(r#"{"properties":{"a@":{}},"additionalProperties":false}"#),
            json_schema(r#"{"patternProperties":{"a":{}},"additionalProperties":false}"#),
        ),
    ] {
        let mut topic = history(Topic::default(), &old);
        topic.store("large", 1, 11, &plain(&format!(r#"{{"type":"int","n":"{long}"}}"#)));
        topic.configure("a", r#"{"compatibility":"BACKWARD_TRANSITIVE"}"#).unwrap();
        assert!(topic.decide("a", &new).is_ok(), "{costly}");
        topic.registry.settings.check_steps_max = 4000;
        let refusal = topic.decide("a", &new).expect_err(costly).to_string();
        assert!(refusal.contains("COMPARISON_TOO_COMPLEX"), "{refusal}");
        topic.configure("a", r#"{"compatibility":"BACKWARD"}"#).unwrap();
        assert_eq!(topic.register("a", &new), Ok((11, 12)), "{costly}");
    }
}

#[test]
fn a_search_parses_only_the_newest_versions_but_finds_every_canonical_text() {
    let topic = Topic::with(RegistrySettings { search_steps_max: 200, ..Default::default() });
    let mut topic = history(topic, &plain(r#"{"type":"int","m":0,"n":@}"#));
    assert_eq!(topic.look_up("a", &plain(r#"{"type":"int","n":9,"m":0}"#)), Ok((9, 9)));
    assert_eq!(topic.look_up("a", &plain(r#"{"type":"int","n":1,"m":0}"#)), Err(40403));
    assert_eq!(topic.register("a", &plain(r#"{ "m":0, "n":1, "type":"int" }"#)), Ok((1, 1)));
    assert_eq!(topic.register("a", &plain(INT)), Ok((11, 11)));
}

#[test]
fn the_contexts_of_a_look_up_share_one_budget() {
    let mut topic = Topic::default();
    topic.register(":.lab:a", &plain(INT)).unwrap();
    assert_eq!(topic.look_up("a", &plain(r#"{"type":"int"}"#)), Ok((1, 1)));
    topic.registry.settings.search_steps_max = 0;
    assert_eq!(topic.look_up("a", &plain(r#"{"type":"int"}"#)), Err(40401));
    assert_eq!(topic.look_up("a", &plain(INT)), Ok((1, 1)));
}
