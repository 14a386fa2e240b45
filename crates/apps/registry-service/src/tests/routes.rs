//! Every route with its parameters.

use super::*;
use crate::Settings;
use crate::call::ALL_FIELDS;

async fn play(script: &str) {
    let broker = broker();
    Node::start(broker.bootstrap()).play(script).await;
}

#[tokio::test]
async fn versions_are_registered_found_checked_and_deleted() {
    play(r#"
        GET / => {}
        POST / {} => {}
        POST /subjects/a%2Fb/versions {"schema":`{"type":"int"}`} => {"id":1}
        POST /subjects/a/versions {"schema":`"int"`} => {"id":1}
        POST /subjects/a/versions?normalize=True {"schema":`"long"`} => {"id":2}
        POST /subjects/a/versions {"schema":`"string"`} => 409 …
        POST /compatibility/subjects/a/versions/1 {"schema":`"int"`} => {"is_compatible":true}
        POST /compatibility/subjects/a/versions?verbose=true {"schema":`"int"`} => {"is_compatible":false,"messages":[…BACKWARD…]}
        POST /subjects/a {"schema":`"int"`} => {"subject":"a","version":1,"id":1,"schema":`"int"`}
        GET //subjects/ => ["a","a/b"]
        GET /subjects?offset=1&limit=-1 => ["a/b"]
        GET /subjects/a/versions/latest => {"subject":"a","version":2,"id":2,"schema":`"long"`}
        GET /subjects/a/versions/1/schema => "int"
        GET /schemas/ids/1?fetchMaxId=true => {"schema":`"int"`,"maxId":2}
        GET /schemas/ids/2/schema => "long"
        GET /schemas/ids/1/subjects => ["a","a/b"]
        GET /schemas/ids/2/versions => [{"subject":"a","version":2}]
        GET /schemas?latestOnly=true => [{"subject":"a","version":2,…},{"subject":"a/b",…}]
        GET /schemas/types => […"PROTOBUF"…]
        DELETE /subjects/a/versions/2?permanent=true => 40407 …
        DELETE /subjects/a/versions/2 => 2
        GET /subjects/a/versions?deletedAsNegative=true => [1,-2]
        GET /subjects/a/versions?deletedOnly=true => [2]
        DELETE /subjects/a => [1]
        GET /subjects?deletedOnly=true => ["a"]
        DELETE /subjects/a?permanent=true => [1,2]
        GET /schemas/ids/2 => 40403 …
        POST /subjects/a%2Fb/versions?force=true {"schema":`"string"`} => {"id":3}
        GET /v1/metadata/id => {"scope":{"path":[],"clusters":{"kafka-cluster":"…","schema-registry-cluster":"schema-registry"}},"id":""}
        GET /v1/metadata/version => {"version":…}
        GET /v1/metadata/deployment => {"attributes":[]}
        "#).await;
}

#[tokio::test]
async fn configs_modes_and_ids_belong_to_their_context() {
    play(
        r#"
        PUT /config {"compatibility":"FULL"} => {"compatibility":"FULL"}
        PUT /contexts/.lab/config {"compatibility":"NONE"} => {"compatibility":"NONE"}
        GET /config/a => 40408 …
        GET /config/:.lab:a?defaultToGlobal=true => {"compatibilityLevel":"NONE"}
        DELETE /config => {"compatibilityLevel":"FULL"}
        GET /config => {"compatibilityLevel":"BACKWARD"}
        PUT /contexts/lab/mode/a {"mode":"IMPORT"} => {"mode":"IMPORT"}
        POST /contexts/.lab/subjects/a/versions {"schema":`"int"`,"id":70,"version":4} => {"id":70}
        DELETE /mode/:.lab:?recursive=true => {"mode":"READWRITE"}
        GET /mode/:.lab:a => 40409 …
        POST /subjects/b/versions {"schema":`"int"`} => {"id":1}
        GET /subjects => [":.lab:a","b"]
        GET /contexts/.lab/subjects => [":.lab:a"]
        GET /contexts/.lab/schemas/ids/70/versions => [{"subject":":.lab:a","version":4}]
        GET /schemas/ids/70 => 40403 …
        GET /schemas/ids/70/schema?subject=a => "int"
        GET /contexts => [".",".lab"]
        DELETE /contexts/.lab => 42211 …
        DELETE /subjects/:.lab:a => [4]
        DELETE /subjects/:.lab:a?permanent=true => [4]
        DELETE /contexts/.lab => 204
        PUT /mode/b {"mode":"READWRITE"} => {"mode":"READWRITE"}
        PUT /mode/b {} => 42204 …
        PUT /mode/b {"mode":null} => {"mode":null}
        PUT /mode/b {"mode":null} => {"mode":null}
        GET /mode/b => 40409 …
        PUT /mode {"mode":"READONLY"} => {"mode":"READONLY"}
        POST /subjects/b/versions {"schema":`"int"`} => {"id":1}
        POST /subjects/b/versions {"schema":`"long"`} => 42205 …
        "#,
    )
    .await;
}

#[tokio::test]
async fn references_formats_tags_and_guids_are_served() {
    let broker = broker();
    let node = Node::start(broker.bootstrap());
    node.play(r#"
        POST /subjects/r/versions {"schema":`{"type":"record","name":"R","fields":[{"name":"n","type":"int"}]}`} => {"id":1}
        POST /subjects/u/versions {"schema":`["null","R"]`,"references":[{"name":"R","subject":"r","version":-1}]} => {"id":2}
        GET /subjects/r/versions/1/referencedby => [2]
        GET /schemas/ids/2/schema?format=resolved => ["null",{…"fields"…}]
        DELETE /subjects/r => 42206 …subject 'u'…
        POST /subjects/r/versions/1/tags {"metadata":{"properties":{"k":"v"}},"tagsToAdd":[{"schemaEntity":{"entityPath":"R.n","entityType":"sr_field"},"tags":["PII"]}]} => {"id":3}
        GET /subjects/r/versions/2?findTags=PII => {…"schemaTags":[…"R.n"…]}
        GET /subjects/r/metadata?key=k&value=v => {"subject":"r","version":2,…}
        POST /subjects/p/versions {"schemaType":"PROTOBUF","schema":`syntax = "proto3"; message M { int32 n = 1; }`} => {"id":4}
        GET /schemas/ids/4?format=serialized => {"schemaType":"PROTOBUF","schema":"C…"}
        "#).await;
    let whole =
        registry::parse_json(node.ask_with(&[(ALL_FIELDS, "true")], "GET /schemas/ids/2").await.as_bytes())
            .unwrap();
    let guid = whole.get("guid").unwrap().as_str().unwrap();
    node.play(&format!(r#"GET /schemas/guids/{guid} => {{…"schema":`["null","R"]`}}"#)).await;
    node.play(&format!(r#"GET /schemas/guids/{guid}/ids => [{{"context":".","id":2}}]"#)).await;
}

#[tokio::test]
async fn bad_requests_get_the_errors_of_the_api() {
    let (deep, fitting, long) = ("[".repeat(10_000), "x".repeat(1_047_000), "x".repeat(1 << 20));
    play(&format!(
        r#"
        GET /nothing => 404 …
        PUT /subjects => 405 …
        GET /contexts/a:b/subjects => 400 …
        GET /subjects?limit=many => 400 …
        GET /subjects/a/metadata?key=k => 400 …
        GET /subjects/a/versions/0 => 42202 …
        GET /schemas/ids/99999999999 => 40403 …
        POST /subjects/a/versions => 400 …
        POST /subjects/a/versions {deep} => 400 …
        POST /subjects/a/versions {{"schema":"{deep}"}} => 42201 …
        POST /subjects/a%00/versions {{"schema":`"int"`}} => 42208 …
        POST /subjects/a/versions {{"schema":`{{"type":"int","p":"{long}"}}`}} => 42209 …
        POST /subjects/:.c:a/versions {{"schema":`{{"type":"int","p":"{fitting}"}}`}} => {{"id":1}}
        PUT /config {{"compatibility":"SOME"}} => 42203 …
        "#
    ))
    .await;
}

#[test]
fn a_setting_that_cannot_be_used_is_refused_with_its_key() {
    for (key, value) in [
        ("schema.compatibility.level", "some"),
        ("host.port", "70000"),
        ("kafkastore.connection.url", "localhost:2181"),
        ("kafkagroup.heartbeat.interval.ms", "10000"),
    ] {
        assert!(Settings::knows(key));
        assert!(
            Settings::read(&|asked| (asked == key).then(|| value.to_owned())).unwrap_err().starts_with(key)
        );
    }
}
