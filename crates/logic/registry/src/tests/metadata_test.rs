//! Metadata, rules and GUIDs. The digests were computed with Python's `hashlib`.

use super::*;

#[test]
fn the_guid_covers_text_references_metadata_and_rules_in_javas_order() {
    let members = r#""references":[{"name":"n","subject":"a","version":2}],
        "metadata":{"sensitive":["k"],"properties":{"\uff5e":"x","\ud83d\ude00":"y"},"tags":{"f":["B","A","B"]}},
        "ruleSet":{"enableAt":"ALL","migrationRules":[{"name":"m","mode":"UPGRADE","type":"J"}],
            "domainRules":[{"disabled":true,"name":"r","doc":"d","kind":"CONDITION","mode":"WRITE","type":"CEL",
                "tags":["t"],"params":{"p":"q"},"expr":"e","onSuccess":"s","onFailure":"f"}]}"#;
    assert_eq!(request(INT, members).content.guid().to_string(), "0d8ca307-dcda-f1b4-5fc6-626b8c094172");
}

#[test]
fn own_metadata_and_rules_lie_between_defaults_and_overrides() {
    let mut topic = Topic::default();
    let config = r#"{"defaultMetadata":{"properties":{"a":"default","b":"default"},"sensitive":["b"]},
        "overrideMetadata":{"properties":{"c":"override"}},
        "defaultRuleSet":{"domainRules":[{"name":"x","type":"DEFAULT"},{"name":"y","type":"DEFAULT"}]},
        "overrideRuleSet":{"domainRules":[{"name":"z","type":"OVERRIDE"}]}}"#;
    topic.configure("", config).unwrap();
    let own = r#""metadata":{"properties":{"c":"own","b":"own"},"sensitive":["a"]},
        "ruleSet":{"domainRules":[{"name":"z","type":"OWN"},{"name":"x","type":"OWN"}]}"#;
    for _ in 0..2 {
        assert_eq!(topic.register("a", &request(INT, own)), Ok((1, 1)));
    }
    let merged = r#""metadata":{"properties":{"a":"default","b":"own","c":"override"},"sensitive":["a","b"]},
        "ruleSet":{"domainRules":[{"name":"y","type":"DEFAULT"},{"name":"x","type":"OWN"},{"name":"z","type":"OVERRIDE"}]}"#;
    assert_eq!(topic.get("a", 1).unwrap().content, request(INT, merged).content);
    assert_eq!(topic.look_up("a", &plain(INT)), Ok((1, 1)));
}

#[test]
fn what_a_request_leaves_out_comes_from_the_latest_version() {
    let mut topic = Topic::default();
    let both = r#""metadata":{"properties":{"k":"v"}},"ruleSet":{"domainRules":[{"name":"r","type":"CEL"}]}"#;
    let cleared = r#""metadata":{},"ruleSet":{}"#;
    for each in [plain(INT), request("", both), plain(LONG), request(LONG, cleared)] {
        topic.register("a", &each).unwrap();
    }
    for (version, expected) in (2..).zip([request(INT, both), request(LONG, both), request(LONG, cleared)]) {
        assert_eq!(topic.get("a", version).unwrap().content, expected.content);
    }
    let newest =
        |value| code(topic.registry.latest_with_metadata(&name("a"), &[("k", value)], Deleted::Hidden));
    assert_eq!((newest("v"), newest("w")), (topic.get("a", 3), Err(40403)));
    let search = SchemaSearch { rule_type: Some("CEL".into()), ..Default::default() };
    assert!(topic.registry.schemas(&search).iter().map(|item| item.version.id).eq([2, 3]));
}

#[test]
fn the_registry_keeps_a_requested_version_in_the_metadata() {
    let mut topic = Topic::default();
    topic.configure("", r#"{"compatibility":"NONE"}"#).unwrap();
    assert_eq!(topic.register("a", &request(INT, r#""version":2"#)), Err(42201));
    let requests = [request(INT, r#""version":1"#), plain(LONG), request(INT, r#""version":-1"#)];
    for (number, each) in (1..).zip(requests) {
        assert_eq!([topic.register("a", &each), topic.register("a", &each)], [Ok((number, number)); 2]);
        assert_eq!(topic.get("a", number).unwrap().content.stated_version(), Some(&*number.to_string()));
    }
    assert_eq!(topic.look_up("a", &plain(INT)), Ok((3, 3)));
    assert_eq!(
        topic.look_up("a", &request(INT, r#""metadata":{"properties":{"confluent:version":"1"}}"#)),
        Ok((1, 1))
    );
}

#[test]
fn invalid_rules_are_refused_in_schemas_and_in_configs() {
    for rules in [
        r#"{"domainRules":[{"type":"T"}]}"#,
        r#"{"domainRules":[{"name":"a b","type":"T"}]}"#,
        r#"{"domainRules":[{"name":"a"}]}"#,
        r#"{"domainRules":[{"name":"a","type":"T"}],"encodingRules":[{"name":"a","type":"T"}]}"#,
        r#"{"domainRules":[{"name":"a","type":"T","mode":"UPGRADE"}]}"#,
        r#"{"migrationRules":[{"name":"a","type":"T"}]}"#,
        r#"{"domainRules":[{"name":"a","type":"T","mode":"READ","onFailure":"DLQ,NONE"}]}"#,
    ] {
        assert_eq!(
            Topic::default().register("a", &request(INT, &format!(r#""ruleSet":{rules}"#))),
            Err(42210)
        );
        assert_eq!(Topic::default().configure("a", &format!(r#"{{"defaultRuleSet":{rules}}}"#)), Err(42210));
    }
}

#[test]
fn encrypted_metadata_is_kept_and_recognized_by_its_guid() {
    let mut topic = Topic::default();
    let line = concat!(
        r#"{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} "#,
        r#"{"subject":"a","version":1,"id":4,"md5":"h4YKXBod3QKS4hLEkoDkMA==","#,
        r#""metadata":{"properties":{"__enc__":"true","k":"AAAA"},"sensitive":["k"]},"schema":"\"int\"","deleted":false}"#
    );
    topic.load(line);
    let clear = request(INT, r#""metadata":{"properties":{"k":"secret"},"sensitive":["k"]}"#);
    assert_eq!([topic.register("a", &clear), topic.register("0", &clear)], [Ok((1, 4)); 2]);
    topic.delete_version("a", 1, Deletion::Soft).unwrap();
    assert_eq!(topic.log[2].0, records(&line.replace("false", "true"))[0]);
}

#[test]
fn the_exact_schema_is_preferred_to_a_later_twin_with_a_number() {
    let mut topic = Topic::default();
    let numbered = request(INT, r#""metadata":{"properties":{"confluent:version":"2"}}"#);
    assert_eq!(topic.register("a", &plain(INT)), Ok((1, 1)));
    assert_eq!(topic.register("a", &numbered), Ok((2, 2)));
    assert_eq!(topic.look_up("a", &plain(INT)), Ok((1, 1)));
    assert_eq!(topic.register("a", &plain(INT)), Ok((1, 1)));
    assert_eq!(topic.look_up("a", &numbered), Ok((2, 2)));
    topic.delete_version("a", 1, Deletion::Soft).unwrap();
    assert_eq!(topic.look_up("a", &plain(INT)), Ok((2, 2)));
}
