//! Version 3 without schemas.

use types::{NodeId, TopicPartition};

use super::fixture::{Server, node};
use super::v2::PROMPT;
use crate::routes::Api;

const TOPICS: &str = r#"
    GET /v3/clusters => 200 {"kind":"KafkaClusterList","data":[{"metadata":{"self":"http://localhost$V3"}}]}
    GET $V3 => 200 {"topics":{"related":"http://localhost$V3/topics"}}
    GET /v3/clusters/other/topics => 404
    until GET $V3/brokers => 200 {"data":[{"broker_id":1}]}
    GET $V3/brokers/1 => 200 {"kind":"KafkaBroker"}
    GET $V3/brokers/9/configs => 404
    POST $V3/topics < {"topic_name":"t","validate_only":true} => 200
    POST $V3/topics < {"topic_name":"t","validate_onyl":true} => 422
    POST $V3/topics < {"topic_name":"$TOO_LONG"} => 400 {"error_code":400}
    GET $V3/topics/t => 404 {"error_code":40403}
    POST $V3/topics < {"topic_name":"t","replicas_assignments":{"0":[1]},"configs":[{"name":"retention.ms","value":-1}]}
        => 201 {"partitions_count":1,"replication_factor":1,"metadata":{"resource_name":"…/topic=t"}}
    POST $V3/topics < {"topic_name":"t"} => 400 {"error_code":40002}
    until GET $V3/topics => 200 {"data":[{"topic_name":"t","authorized_operations":[]}]}
    GET $V3/topics/t?include_authorized_operations=true
        => 200 {"authorized_operations":["READ","WRITE","CREATE","DELETE","ALTER","DESCRIBE","DESCRIBE_CONFIGS","ALTER_CONFIGS"]}
    GET $V3/brokers/1/partition-replicas => 200 {"data":[{"topic_name":"t","is_leader":true}]}
    PATCH $V3/topics/t < {"partitions_count":2} => 200 {"partitions_count":2}
    until GET $V3/topics/t/partitions => 200 {"data":[{},{}]}
    GET $V3/topics/t/partitions/0 => 200 {"leader":{"related":"…/topics/t/partitions/0/replicas/1"}}
    GET $V3/topics/t/partitions/0/replicas => 200 {"data":[{"broker_id":1}]}
    GET $V3/topics/t/partitions/0/replicas/1 => 200 {"is_in_sync":true}
    GET $V3/topics/t/configs/retention.ms => 200 {"value":"-1","source":"DYNAMIC_TOPIC_CONFIG"}
    GET $V3/topics/-/configs => 200 {"kind":"KafkaTopicConfigList"}
    GET $V3/brokers/-/configs => 200 {"kind":"KafkaBrokerConfigList"}
    POST $V3/topics/-/configs:alter < {"data":[{"topic_name":"t","configs":[]},{"topic_name":"u","configs":[{"name":"retention.ms","value":"1"}]}]}
        => 207 {"failures":[{"topic_name":"u","error_code":40403}]}
"#;

const CONFIGS: &str = r#"
    PUT $CONFIGS/compression.type < {"value":"none of them"} => 400
    PUT $CONFIGS/compression.type < {"value":"lz4"} => 204
    until GET $CONFIGS/compression.type => 200 {"value":"lz4","is_default":false}
    POST $CONFIGS:alter < {"data":[{"name":"compression.type","value":"zstd"}]} => 204
    POST $CONFIGS:alter < {"data":[{"name":"compression.type","operation":"DELETE"}],"validate_only":true} => 204
    until GET $CONFIGS/compression.type => 200 {"value":"zstd"}
    GET $CONFIGS => 200
    DELETE $CONFIGS/compression.type => 204
    until GET $V3/topics/t/configs/compression.type => 200 {"value":"producer","is_default":true}
"#;

const RECORDS: &str = r#"
    POST $V3/topics/t/records < {"partition_id":0,"value":{"type":"STRING","data":"ab"}} => 200 {"error_code":200,"offset":0,"value":{"size":2}}
    POST $V3/topics/t/records:batch < {"entries":[{"id":"a"},{"id":"a"}]} => 422 {"error_code":42208}
    POST $V3/topics/t/records:batch < {"entries":[{"id":"a","partition_id":0},{"id":"b","partition_id":5}]}
        => 207 {"successes":[{"id":"a","offset":1}],"failures":[{"id":"b","error_code":40402}]}
    GET $V3/topics/t/partitions/0/offset => 200 {"earliest_offset":0,"latest_offset":2}
    POST /consumers/g < {"name":"i"} => 200
    POST $INSTANCE/subscription < {"topics":["t"]} => 204
    GET $INSTANCE/records?max_bytes=1 => 200 [{}]
    POST $INSTANCE/offsets => 200
"#;

const GROUPS: &str = r#"
    GET $V3/consumer-groups => 200 {"data":[{"consumer_group_id":"g"}]}
    GET $V3/consumer-groups/g => 200 {"state":"STABLE","type":"CLASSIC","partition_assignor":"range"}
    GET $V3/consumer-groups/h => 404
    GET $V3/consumer-groups/g/consumers/$MEMBER => 200 {"client_id":"test"}
    GET $V3/consumer-groups/g/consumers/$MEMBER/assignments => 200 {"data":[{},{}]}
    GET $V3/consumer-groups/g/consumers/$MEMBER/assignments/t/partitions/1 => 200 {"lag":{"related":"…/g/lags/t/partitions/1"}}
    GET $V3/consumer-groups/g/lags => 200
    GET $V3/consumer-groups/g/lags/t/partitions/0 => 200 {"current_offset":1,"log_end_offset":2,"consumer_id":"$MEMBER"}
    GET $V3/consumer-groups/g/lag-summary => 200 {"total_lag":1,"max_lag_partition_id":0}
"#;

const ACLS: &str = r#"
    POST $V3/acls < {$ACL,"operation":"READ"} => 201
    POST $V3/acls:batch < {"data":[{$ACL,"operation":"ALTER"},{$ACL,"operation":"ANY"}]} => 400
    POST $V3/acls:batch < {"data":[{$ACL,"operation":"WRITE"}]} => 201
    until GET $V3/acls?principal=User:ann => 200 {"data":[{$ACL},{$ACL}]}
    DELETE $V3/acls => 400
    DELETE $V3/acls?resource_type=ANY&pattern_type=ANY&permission=ANY&operation=ANY&principle=User:bob => 400
    DELETE $V3/acls?resource_type=ANY&pattern_type=ANY&permission=ANY&operation=READ => 200 {"data":[{"operation":"READ"}]}
"#;

const REASSIGNMENTS: &str = r#"
    GET $V3/topics/-/partitions/-/reassignment => 200 {"data":[{"topic_name":"t"}]}
    GET $V3/topics/u/partitions/-/reassignment => 200 {"data":[]}
    GET $V3/topics/t/partitions/0/reassignment => 200 {"adding_replicas":[2],"removing_replicas":[1]}
    GET $V3/topics/t/partitions/1/reassignment => 404
    DELETE $V3/topics/t => 204
    DELETE $V3/topics/u => 404
"#;

#[tokio::test]
async fn every_route_answers() {
    let nodes =
        node().set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    let nodes = nodes
        .set("super.users", "User:ANONYMOUS")
        .set("offsets.topic.replication.factor", 1)
        .set("min.insync.replicas", 1);
    let mut cluster = nodes.nodes(2).start().unwrap();
    // A move to a stopped broker stays in progress.
    cluster.stop_node(2).await.unwrap();
    let mut server = Server::beside(cluster.node(1).unwrap(), &PROMPT);
    server.play(&TOPICS.replace("$TOO_LONG", &"x".repeat(40_000))).await;
    for path in ["$V3/topics/t/configs", "$V3/brokers/1/configs", "$V3/broker-configs"] {
        server.play(&CONFIGS.replace("$CONFIGS", path)).await;
    }
    server.play(RECORDS).await;
    let members = server.get("$V3/consumer-groups/g/consumers").await;
    server.define("$MEMBER", members["data"][0]["consumer_id"].as_str().unwrap());
    server.play(GROUPS).await;
    let acl = r#""resource_type":"TOPIC","resource_name":"t","pattern_type":"LITERAL","principal":"User:ann","host":"*","permission":"ALLOW""#;
    server.play(&ACLS.replace("$ACL", acl)).await;
    server
        .admin
        .alter_reassignments(&[(TopicPartition::new("t", 0), Some(vec![NodeId(2)]))].into())
        .await
        .unwrap();
    server.play(REASSIGNMENTS).await;
    server.assert_has_served_all_of(Api::V3);
}

#[tokio::test]
async fn a_stream_reports_each_object_in_order_wherever_its_parts_end() {
    let (_node, server) = Server::without_retention().await;
    let mut upload = server.open("POST $V3/topics/t/records", None).await;
    let record = r#"{"partition_id": 0, "timestamp": "2026-01-01T01:00:00.5+01:00", "headers": [{"name": "h", "value": "eA=="}],
        "key": {"data": "/w==", "type": "BINARY"}, "value": {"type": "JSON", "data": {"a": "} \"\\", "n": 1.10}}}"#;
    for letter in record.chars() {
        upload.send(&letter.to_string()).await;
    }
    upload.expect(r#"{"error_code":200,"offset":0,"timestamp":"2026-01-01T00:00:00.500Z","key":{"type":"BINARY","size":1}}"#).await;
    upload
        .send(r#"{"value":{"type":"JSON","schema_id":1}}{wrong} {"partition_id":0,"key":null}{"value""#)
        .await;
    upload.send("").await;
    upload
        .expect(r#"{"error_code":400} {"error_code":400} {"offset":1} {"message":"…ends inside"} "broken""#)
        .await;
    server.play(r#"
        GET /topics/t/messages => 200 {"value":"{\"a\":\"} \\\"\\\\\",\"n\":1.10}","headers":[{"key":"h","value":"x"}]} {"value":null} {}
    "#).await;
}
