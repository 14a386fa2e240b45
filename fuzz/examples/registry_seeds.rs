//! Fills `corpus/registry_requests` with short histories, and `corpus/registry_records` with the records that they write.

use std::fs;
use std::path::Path;

/// A bar stands for a tab, and an empty line ends a history. Each request writes a record.
const HISTORIES: &str = r#"register|a|1|{"schema":"{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"f\",\"type\":\"int\"}]}"}
tags|a|1|{"newVersion":2,"tagsToAdd":[{"schemaEntity":{"entityType":"sr_field","entityPath":"R.f"},"tags":["T"]}]}
register|b|latest|{"schema":"[\"R\"]","references":[{"name":"R","subject":"a","version":-1}]}
-version|a|1|false
-version|a|1|true

register|a|1|{"schemaType":"PROTOBUF","schema":"syntax='proto3'; message A { int32 f = 1; }"}
tags|a|1|{"tagsToAdd":[{"schemaEntity":{"entityType":"sr_field","entityPath":"A.f"},"tags":["T"]}],"rulesToRemove":["r"]}
register|b|1|{"schemaType":"PROTOBUF","schema":"import 'a'; message B { optional A a = 1; }","references":[{"name":"a","subject":"a","version":1}]}

config||1|{"compatibility":"FULL_TRANSITIVE","compatibilityPolicy":"LENIENT","normalize":true,"validateFields":true}
config|a|1|{"compatibilityGroup":"g","defaultMetadata":{"properties":{"g":"1"}}}
register|a|1|{"schemaType":"JSON","schema":"{\"type\":\"object\",\"properties\":{\"f\":{\"type\":\"string\"}}}"}
tags|a|1|{"tagsToAdd":[{"schemaEntity":{"entityType":"sr_field","entityPath":"object.f"},"tags":["T"]}]}
register|a|1|{"metadata":{"tags":{"f":["T"]},"sensitive":["g"]},"ruleSet":{"domainRules":[{"name":"r","type":"CEL","mode":"WRITE"}]}}
config|b|1|{"alias":"a"}
-config|a|1

mode|:.lab:a|1|{"mode":"IMPORT"}
register|:.lab:a|1|{"schema":"\"int\"","id":2147483646,"version":7}
-mode|:.lab:a|1
-subject|:.lab:a|1|false
-subject|:.lab:a|1|true
-context|.lab|1"#;

/// Spellings of other registries, an id with two schemas, and the messages of an election.
const FOREIGN: &str = r#"{"subject":null,"magic":0,"keytype":"CONFIG"}|{"compatibilityLevel":"NONE","ts":5}
{"keytype":"SCHEMA","subject":"a","version":1,"magic":0}|{"subject":"a","version":1,"id":1,"md5":"h4YKXBod3QKS4hLEkoDkMA==","schema":"\"int\""}
{"keytype":"NOOP","magic":0}
{"keytype":"SCHEMA","subject":"b","version":1,"magic":1,"seq":9}|{"subject":"b","version":1,"id":1,"schema":"x","restored":true}
{"host":"h","port":2,"master_eligibility":true,"scheme":"http","version":1,"leader":false}
{"error":0,"master":"m","master_identity":{"host":"h","port":2,"master_eligibility":true,"version":1},"version":1}"#;

fn main() -> std::io::Result<()> {
    let [requests, records] = ["corpus/registry_requests", "corpus/registry_records"].map(Path::new);
    fs::create_dir_all(requests)?;
    fs::create_dir_all(records)?;
    for (number, history) in HISTORIES.replace('|', "\t").split("\n\n").enumerate() {
        let log = fuzz::registry_properties::hold_for_requests(history.as_bytes());
        assert!(log.len() >= history.lines().count(), "a request was refused: {history}");
        let lines =
            log.into_iter().map(|it| Vec::from_iter([it.key].into_iter().chain(it.value)).join(&b'\t'));
        fs::write(requests.join(number.to_string()), history)?;
        fs::write(records.join(number.to_string()), Vec::from_iter(lines).join(&b'\n'))?;
    }
    fs::write(records.join("foreign"), FOREIGN.replace('|', "\t"))
}
