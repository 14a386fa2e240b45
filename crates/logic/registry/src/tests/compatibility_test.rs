//! Levels, groups, policies and reserved fields.

use super::*;

fn check(topic: &Topic, version: Option<i32>, request: &SchemaRequest) -> Result<Verdict, RegistryError> {
    topic.registry.check_compatibility(&name("a"), version.map(VersionId), request)
}

#[test]
fn each_level_compares_its_versions_in_its_directions() {
    // Two versions before a new `long`, which reads an `int` and is read by an optional `long`.
    let histories =
        [["long", "long"], ["long", "int"], ["long", "optional"], ["int", "long"], ["optional", "long"]];
    for (level, expected) in [
        ("NONE", "+++++"),
        ("backward", "++-++"),
        ("FORWARD", "+-+++"),
        ("FULL", "+--++"),
        ("BACKWARD_TRANSITIVE", "++-+-"),
        ("FORWARD_TRANSITIVE", "+-+-+"),
        ("FULL_TRANSITIVE", "+----"),
    ] {
        for (history, sign) in histories.iter().zip(expected.chars()) {
            let mut topic = Topic::default();
            topic.configure("", &format!(r#"{{"compatibility":"{level}"}}"#)).unwrap();
            for (old, number) in history.iter().zip(1..) {
                let schema = match *old {
                    "optional" => format!(r#"["null",{{"type":"long","n":{number}}}]"#),
                    _ => format!(r#"{{"type":"{old}","n":{number}}}"#),
                };
                topic.store("a", number, number, &plain(&schema));
            }
            assert_eq!(
                check(&topic, None, &plain(LONG)).unwrap().is_compatible(),
                sign == '+',
                "{level} {history:?}"
            );
            assert_eq!(topic.register("a", &plain(LONG)), if sign == '+' { Ok((3, 3)) } else { Err(409) });
        }
    }
}

#[test]
fn a_check_names_the_version_and_the_level_and_ignores_deleted_versions() {
    let mut topic = Topic::default();
    assert_eq!(
        text(Verbosity::Brief.response(check(&topic, Some(-1), &plain(INT))).unwrap()),
        r#"{"is_compatible":true}"#
    );
    topic.register("a", &plain(INT)).unwrap();
    topic
        .commit(topic.registry.decide_register(
            &name("a"),
            &plain(STRING),
            Normalize::IfConfigured,
            Checks::Forced,
        ))
        .unwrap();
    let messages = check(&topic, None, &plain(LONG)).unwrap().messages();
    assert!(messages[0].starts_with("{errorType:'TYPE_MISMATCH'"));
    assert_eq!(
        messages[1..],
        ["{oldSchemaVersion: 2}", "{validateFields: 'false', compatibility: 'BACKWARD'}"]
    );
    assert!(check(&topic, Some(1), &plain(LONG)).unwrap().is_compatible());
    topic.delete_version("a", 2, Deletion::Soft).unwrap();
    assert_eq!(code(check(&topic, Some(2), &plain(LONG))), Err(40402));
    assert_eq!(topic.register("a", &plain(LONG)), Ok((3, 3)));
}

#[test]
fn an_invalid_schema_is_a_message_in_a_verbose_check() {
    let checked = check(&Topic::default(), None, &plain("{"));
    assert_eq!(code(Verbosity::Brief.response(checked.clone())), Err(42201));
    assert!(
        text(Verbosity::Verbose.response(checked).unwrap())
            .starts_with(r#"{"is_compatible":false,"messages":["Invalid"#)
    );
}

#[test]
fn only_versions_of_the_same_group_are_compared() {
    let mut topic = Topic::default();
    let major =
        |schema, major: i32| request(schema, &format!(r#""metadata":{{"properties":{{"major":{major}}}}}"#));
    topic.configure("a", r#"{"compatibilityGroup":"major"}"#).unwrap();
    topic.register("a", &major(INT, 1)).unwrap();
    assert_eq!(topic.register("a", &major(STRING, 1)), Err(409));
    assert_eq!(topic.register("a", &major(STRING, 2)), Ok((2, 2)));
    assert_eq!(check(&topic, None, &plain(LONG)).unwrap().old_version, Some(2), "the group is inherited");
    assert_eq!(topic.register("a", &major(LONG, 1)), Ok((3, 3)));
}

#[test]
fn the_lenient_policy_lets_an_open_object_grow() {
    let mut topic = Topic::default();
    let object = |properties| {
        request(&format!(r#"{{"type":"object","properties":{{{properties}}}}}"#), r#""schemaType":"JSON""#)
    };
    topic.register("a", &object("")).unwrap();
    assert_eq!(topic.register("a", &object(r#""x":{"type":"string"}"#)), Err(409));
    topic.configure("a", r#"{"compatibilityPolicy":"LENIENT"}"#).unwrap();
    assert_eq!(topic.register("a", &object(r#""x":{"type":"string"}"#)), Ok((2, 2)));
}

#[test]
fn reserved_fields_stay_reserved_and_unused() {
    let mut topic = Topic::default();
    let record = r#"{"type":"record","name":"R","fields":[{"name":"x","type":"int"}]}"#;
    let reserving = |names| {
        request(record, &format!(r#""metadata":{{"properties":{{"confluent:reserved":"{names}"}}}}"#))
    };
    topic.register("a", &reserving("y")).unwrap();
    assert!(check(&topic, None, &reserving("z, x")).unwrap().is_compatible());
    topic.configure("", r#"{"validateFields":true,"compatibility":"NONE"}"#).unwrap();
    let found = check(&topic, None, &reserving("z, x")).unwrap().incompatibilities;
    assert!(
        found
            .iter()
            .map(|each| each.kind)
            .eq(["RESERVED_FIELD_REMOVED", "FIELD_CONFLICTS_WITH_RESERVED_FIELD"])
    );
    assert_eq!(topic.register("a", &reserving("z, y")), Ok((2, 2)));
}

#[test]
fn validated_fields_of_the_outermost_object_do_not_begin_with_two_dollars() {
    let mut topic = Topic::default();
    let object = |properties| {
        request(&format!(r#"{{"type":"object","properties":{{{properties}}}}}"#), r#""schemaType":"JSON""#)
    };
    topic.register("b", &object(r#""$$x":{}"#)).unwrap();
    topic.configure("", r#"{"validateFields":true}"#).unwrap();
    assert_eq!(topic.register("a", &object(r#""$$x":{}"#)), Err(42201));
    assert_eq!(code(check(&topic, None, &object(r#""$$x":{}"#))), Err(42201));
    assert_eq!(topic.register("a", &object(r#""$x":{"properties":{"$$x":{}}}"#)), Ok((1, 2)));
}
