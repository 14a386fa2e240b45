//! References between schemas, and their limits.

use super::Deletion::{Permanent, Soft};
use super::*;

const INNER: &str = r#"{"type":"fixed","name":"Inner","size":1}"#;
const OUTER: &str = r#"{"type":"record","name":"Outer","fields":[{"name":"x","type":"Inner"}]}"#;

fn linked(context: &str) -> Topic {
    let mut topic = Topic::default();
    topic.register(&format!("{context}inner"), &plain(INNER)).unwrap();
    topic.register(&format!("{context}outer"), &referring(OUTER, &[("inner", -1)])).unwrap();
    topic
}

#[test]
fn a_reference_gets_a_number_and_resolves_in_the_context_of_its_schema() {
    let mut topic = linked(":.lab:");
    let qualified = topic.get(":.lab:outer", 1).unwrap().with_qualified_references();
    assert_eq!(
        text(qualified.content.references),
        r#"[{"name":"inner-1","subject":":.lab:inner","version":1}]"#
    );
    assert_eq!(topic.look_up("outer", &referring(OUTER, &[("inner", -1)])), Ok((1, 2)));
    assert_eq!(topic.register("top", &referring(r#"["Outer"]"#, &[("outer", 1)])), Err(42201));
    assert_eq!(topic.register("top", &referring(r#"["Outer"]"#, &[(":.lab:outer", 1)])), Ok((1, 1)));
}

#[test]
fn an_avro_schema_is_found_with_its_references_inside_its_text() {
    let whole = OUTER.replace(r#""Inner""#, INNER);
    assert_eq!(linked("").look_up("outer", &plain(&whole)), Ok((1, 2)));
    assert_eq!(linked("").look_up("outer", &plain(&whole.replace('1', r#"1,"doc":"d""#))), Err(40403));
}

#[test]
fn normalizing_sorts_references_and_drops_repetitions() {
    let mut topic = linked("");
    topic.configure("a", r#"{"normalize":true}"#).unwrap();
    topic.store("z", 1, 9, &plain(INT));
    topic.register("a", &referring(INT, &[("z", 1), ("inner", 1), ("z", 1)])).unwrap();
    assert_eq!(topic.get("a", 1).unwrap().content, referring(INT, &[("inner", 1), ("z", 1)]).content);
}

#[test]
fn a_version_outlives_the_versions_that_refer_to_it() {
    let mut topic = linked("");
    assert_eq!(
        (topic.delete("inner", Soft), topic.delete_version("inner", 1, Soft)),
        (Err(42206), Err(42206))
    );
    topic.delete("outer", Soft).unwrap();
    topic.delete("inner", Soft).unwrap();
    let referrers = |deleted| topic.registry.referenced_by(&name("inner"), VersionId(1), deleted).unwrap();
    assert_eq!([Deleted::Hidden, Deleted::Included].map(referrers), [vec![], vec![2]]);
    assert_eq!(topic.register("new", &referring(OUTER, &[("inner", 1)])), Err(42201));
    assert_eq!(
        (topic.delete("inner", Permanent), topic.set_mode("inner", Mode::Import)),
        (Err(42206), Err(42206))
    );
    assert_eq!(topic.register("inner", &plain(INNER)), Ok((2, 1)));
    assert!(topic.registry.parse_version(topic.by_id(2, "").unwrap()).is_ok());
    topic.delete("outer", Permanent).unwrap();
    assert_eq!(topic.delete_version("inner", 1, Permanent), Ok(1));
}

#[test]
fn each_schema_of_a_graph_with_cycles_and_countless_paths_is_read_once() {
    let mut topic = Topic::default();
    for layer in 1..=64 {
        let next = referring(INT, &[("a", layer % 64 + 1), ("b", layer % 64 + 1)]);
        topic.store("a", layer, layer, &next);
        topic.store("b", layer, layer, &next);
    }
    let top = referring(INT, &[("a", 1)]);
    assert_eq!(
        topic
            .registry
            .referenced(&name("top"), &top.content, Deleted::Hidden, &Default::default())
            .unwrap()
            .len(),
        128
    );
    assert_eq!(topic.register("top", &top), Ok((1, 65)));
}

#[test]
fn references_that_are_too_deep_too_many_or_too_large_are_refused() {
    let mut topic = Topic::default();
    for link in 1..=1001 {
        topic.store("deep", link, link, &referring(INT, &[("deep", link + 1)]));
    }
    topic.store("many", 1, 2000, &referring(INT, &[("many", 1); 200]));
    topic.store("large", 1, 2001, &plain(&format!("{INT:20000}")));
    for subject in ["deep", "many", "large"] {
        let mut top = referring(INT, &[(subject, 1); 900]);
        top.content.references.iter_mut().zip(0..).for_each(|(each, number)| each.name = number.to_string());
        let refusal = topic.registry.check_compatibility(&name("top"), None, &top).unwrap_err();
        assert!(refusal.to_string().contains("lead to more than"), "{refusal}");
    }
}
