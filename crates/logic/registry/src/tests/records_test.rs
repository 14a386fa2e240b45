//! The bytes that are written, and the bytes that are read.

use super::*;

const WRITTEN: &str = r#"
{"keytype":"CONFIG","magic":0} {"compatibilityLevel":"FULL"}
{"keytype":"CONFIG","subject":"a","magic":0} {"subject":"a","normalize":true}
{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"subject":"a","version":1,"id":1,"schema":"\"int\"","deleted":false}
{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"subject":"a","version":1,"id":1,"schema":"\"int\"","deleted":true}
{"keytype":"CONTEXT","tenant":"default","context":".lab","magic":0} {"tenant":"default","context":".lab"}
{"keytype":"SCHEMA","subject":":.lab:é","version":1,"magic":1} {"subject":":.lab:é","version":1,"id":1,"schemaType":"JSON","schema":"{}","deleted":false}
{"keytype":"SCHEMA","subject":"b","version":1,"magic":1} {"subject":"b","version":1,"id":2,"schemaType":"JSON","references":[{"name":"n","subject":":.lab:é","version":1}],"metadata":{"tags":{"f":["T"]}},"ruleSet":{"domainRules":[{"name":"r","kind":"TRANSFORM","mode":"WRITEREAD","type":"CEL","disabled":false}]},"schema":"{}","deleted":false}
{"keytype":"DELETE_SUBJECT","subject":"b","magic":0} {"subject":"b","version":1}
{"keytype":"NOOP","magic":0} {"highestIds":{".":2,".lab":1}}
{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} -
{"keytype":"CLEAR_SUBJECT","subject":"a","magic":0} {"subject":"a"}
{"keytype":"MODE","subject":"a","magic":0} {"subject":"a","mode":"IMPORT"}
{"keytype":"MODE","magic":0} {"mode":"READONLY"}"#;

const FOREIGN: &str = r#"
{"keytype":"NOOP","magic":0} -
{"keytype":"CONFIG","subject":null,"magic":0} {"compatibilityLevel":"NONE"}
{"keytype":"CONFIG","magic":0} {"compatibilityLevel":"FORWARD","offset":2,"ts":5}
{"subject": null, "magic": 0, "keytype": "CONFIG"} {"subject":null,"compatibilityLevel":"FULL"}
{"keytype":"CONFIG","subject":"a","magic":0} {"compatibilityLevel":"NONE","new":[]}
{"keytype":"MODE","subject":null,"magic":0} {"mode":"IMPORT"}
{"keytype":"SCHEMA","subject":"a","version":1,"magic":0} {"subject":"a","version":1,"id":1,"schema":"\"int\""}
{"subject":"a","version":2,"magic":1,"keytype":"SCHEMA"} {"deleted":false,"id":2,"references":null,"schema":"\"long\"","subject":"a","version":2}
{"keytype":"SCHEMA","subject":"a","version":3,"magic":1} {"subject":"a","version":3,"id":3,"schemaType":"AVRO","references":[],"schema":"broken","offset":8,"ts":9,"deleted":true}
{"keytype":"SCHEMA","subject":"a","version":4,"magic":1,"seq":9,"node":0} {"subject":"a","version":4,"id":4,"schemaType":"XML","schema":"<a/>","deleted":false}
{"subject":"a","magic":0,"keytype":"DELETE_SUBJECT"} {"subject":"a","version":1}
{"keytype":"SCHEMA","subject":"b","version":1,"magic":0} {"subject":"b","version":1,"id":5,"schema":"x","deleted":true}
{"keytype":"SCHEMA","subject":"b","version":1,"magic":1} -
{"keytype":"SCHEMA","subject":"c","version":1,"magic":1} {"subject":"c","version":1,"id":6,"schema":"y","deleted":true}
{"keytype":"CLEAR_SUBJECT","subject":"c","magic":0} {"subject":"c"}
{"keytype":"CONTEXT","tenant":"default","context":".empty","magic":0} {"tenant":"default","context":".empty"}
{"keytype":"SCHEMA","subject":":.lab:a","version":1,"magic":1} {"subject":":.lab:a","version":1,"id":1,"schema":"z","deleted":false}"#;

#[test]
fn every_kind_of_record_has_exact_bytes() {
    let mut topic = Topic::default();
    topic.configure("", r#"{"compatibility":"FULL"}"#).unwrap();
    topic.configure("a", r#"{"normalize":true}"#).unwrap();
    topic.register("a", &plain(INT)).unwrap();
    topic.delete_version("a", 1, Deletion::Soft).unwrap();
    topic.register(":.lab:é", &request("{ }", r#""schemaType":"JSON""#)).unwrap();
    let members = r#""ruleSet":{"domainRules":[{"type":"CEL","name":"r"}]},"metadata":{"tags":{"f":["T"]},"properties":{}},
        "references":[{"name":"n","subject":":.lab:é","version":1}],"schemaType":"JSON""#;
    topic.register("b", &request("{}", members)).unwrap();
    topic.delete("b", Deletion::Soft).unwrap();
    topic.set_mode("a", Mode::Import).unwrap();
    topic.set_mode("", Mode::ReadOnly).unwrap();
    let line = |(record, _): &(Record, i64)| {
        String::from_utf8([&record.key, record.value.as_deref().unwrap_or(b"-")].join(&b' ')).unwrap()
    };
    assert_eq!(Vec::from_iter(topic.log.iter().map(line)), Vec::from_iter(WRITTEN.trim().lines()));
}

#[test]
fn a_topic_with_every_spelling_opens_whole() {
    let mut topic = Topic::default();
    assert_eq!(topic.load(FOREIGN), []);
    let registry = &topic.registry;
    assert_eq!(text(registry.subjects(&name(":*:"), Deleted::Included)), r#"[":.lab:a","a"]"#);
    assert_eq!(registry.signed_versions(&name("a"), Deleted::Hidden), Ok(vec![-1, 2, -3, 4]));
    assert_eq!(
        ["", "a"].map(|scope| registry.config(&name(scope), Fallback::None).unwrap().level()),
        [Level::Full, Level::None]
    );
    assert_eq!(registry.mode(&name(""), Fallback::None), Ok(Mode::Import));
    assert_eq!(registry.contexts(""), [".", ".empty", ".lab"]);
    assert_eq!(registry.highest_id(&name("")), Some(6));
    topic.repair();
    topic.assert_compaction_changes_nothing();
}

#[test]
fn a_deletion_covers_every_spelling() {
    let mut topic = Topic::default();
    topic.load(FOREIGN);
    topic.commit(topic.registry.decide_delete_config(&name(""))).unwrap();
    topic.commit(topic.registry.decide_delete_mode(&name(""), Reach::Own)).unwrap();
    topic.delete("a", Deletion::Soft).unwrap();
    topic.delete("a", Deletion::Permanent).unwrap();
    let Topic { registry, .. } = topic.fully_compacted();
    assert!(registry.configs.is_empty() && registry.modes.is_empty());
    assert_eq!(text(registry.subjects(&name(""), Deleted::Included)), "[]");
}

#[test]
fn unreadable_records_are_reported_and_cost_no_schema_and_no_id() {
    let mut topic = Topic::with_leader();
    topic.register("a", &plain(INT)).unwrap();
    let lines = r#"{"keytype":"ASSOC","magic":0} {}
        {"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"id":
        {"keytype":"SCHEMA","subject":"a","version":2,"magic":1} {"id":8}
        {"keytype":"MODE","magic":0} {"mode":"NEW"}"#;
    let anomalies = topic.load(lines);
    assert_eq!(anomalies.len(), 4);
    assert_eq!(
        anomalies[0].to_string(),
        r#"skipped a record because of its key: the keytype "ASSOC" is unknown"#
    );
    assert_eq!(topic.register("a", &plain(LONG)), Ok((3, 9)));
    topic.assert_compaction_changes_nothing();
}

#[test]
fn damaged_records_cause_no_panic() {
    let pieces: [&[u8]; 9] =
        [b"", b"\xff", b"null", b"[{}]", b"-2147483648", b"2147483647", b"1e99", b"\":.\"", &[b'['; 300]];
    for line in WRITTEN.lines().map(str::as_bytes) {
        let mut topic = Topic::default();
        // Each piece replaces the value of each member in turn.
        for start in (2..line.len()).filter(|at| line[..*at].ends_with(b"\":")) {
            let length = line[start..].iter().position(|byte| b",}".contains(byte)).unwrap();
            for piece in pieces {
                let damaged = [&line[..start], piece, &line[start + length..]].concat();
                let mut parts = damaged.split(|byte| *byte == b' ').map(<[u8]>::to_vec);
                topic.append(Record { key: parts.next().unwrap(), value: parts.next() });
            }
            _ = topic.decide("a", &plain(LONG));
            _ = topic.registry.decide_delete_subject(&name("b"), Deletion::Soft);
        }
    }
}

#[test]
fn a_rewritten_record_keeps_the_members_of_a_newer_registry() {
    let mut topic = Topic::default();
    topic.load(
        r#"{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"id":1,"schema":"x","ts":5,"new":[1]}
           {"keytype":"CONFIG","subject":"a","magic":0} {"subject":"a","offset":1,"new":2}"#,
    );
    let last = |topic: &Topic| String::from_utf8(topic.log.last().unwrap().0.value.clone().unwrap()).unwrap();
    topic.delete_version("a", 1, Deletion::Soft).unwrap();
    assert_eq!(last(&topic), r#"{"subject":"a","version":1,"id":1,"schema":"x","deleted":true,"new":[1]}"#);
    assert_eq!(topic.configure("a", r#"{"normalize":true,"typo":1}"#).unwrap(), r#"{"normalize":true}"#);
    assert_eq!(last(&topic), r#"{"subject":"a","normalize":true,"new":2}"#);
}
