//! The work of a request has a limit, however many versions and contexts there are.

use super::*;
use crate::queries::{Search, Work};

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

/// The number of the version of `a` that is equivalent to a schema, and the steps of the search.
fn search(topic: &Topic, schema: &str) -> (Option<i32>, usize) {
    let (search, work) = (Search::new(&topic.registry, &name("a"), Normalize::IfConfigured), Work::default());
    let found = search.find(vec![plain(schema).content], &|_| true, &work).unwrap();
    (found.map(|it| it.place.version), work.steps())
}

#[test]
fn a_new_schema_costs_the_same_steps_after_many_versions() {
    let (mut topic, mut steps) = (Topic::default(), Vec::new());
    for number in 100..400 {
        let schema = format!(r#"{{"type":"int","n":{number}}}"#);
        steps.push(search(&topic, &schema).1);
        topic.register("a", &plain(&schema)).unwrap();
        if number % 7 == 0 {
            topic.delete_version("a", number - 100, Deletion::Soft).unwrap();
        }
    }
    assert!(steps[10..].iter().all(|it| *it == steps[10]), "{steps:?}");
}

#[test]
fn a_search_finds_a_version_that_has_changed_since_an_earlier_search() {
    let mut topic = history(Topic::default(), &plain(r#"{"type":"int","m":0,"n":@}"#));
    let reordered = |number| format!(r#"{{"type":"int","n":{number},"m":0}}"#);
    topic.delete_version("a", 3, Deletion::Soft).unwrap();
    topic.delete_version("a", 3, Deletion::Permanent).unwrap();
    assert_eq!([2, 3, 77].map(|it| search(&topic, &reordered(it)).0), [Some(2), None, None]);
    topic.store("a", 3, 77, &plain(r#"{"type":"int","m":0,"n":77}"#));
    assert_eq!(search(&topic, &reordered(77)).0, Some(3));
}

#[test]
fn a_search_follows_the_changes_of_referenced_schemas() {
    let fixed = |size| format!(r#"{{"type":"fixed","name":"F","size":{size}}}"#);
    let array = |items: &str| format!(r#"{{"type":"array","items":{items}}}"#);
    for wanted in [2, -1] {
        let mut topic = history(Topic::default(), &plain(r#"{"type":"int","n":@}"#));
        topic.store("f", 1, 21, &plain(&fixed(1)));
        topic.store("a", 11, 11, &referring(&array(r#""F""#), &[("f", wanted)]));
        assert_eq!(search(&topic, &array(&fixed(2))).0, None);
        topic.store("f", 2, 22, &plain(&fixed(2)));
        assert_eq!(search(&topic, &array(&fixed(2))).0, Some(11), "{wanted}");
    }
}
