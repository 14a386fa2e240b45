//! Writers that act on an outdated table, and other programs that write to the topic.

use embedded::Api;
use registry::{Checks, Normalize, Record, SchemaRequest, Subject, parse_json};
use types::ErrorCode;

use super::*;
use crate::leading::writer::{Appended, Writer};
use crate::store::Position;

/// A former leader that has decided to register `"string"` for the subject `a`, and has not sent the records yet.
async fn paused_leader(broker: &Milena) -> (Writer, Vec<Record>, Position) {
    let store = store(broker).await;
    let writer = Writer::new(&crate::Settings::default(), broker.client("former"), store.clone()).await;
    let request = SchemaRequest::from_json(&parse_json(br#"{"schema":"\"string\""}"#).unwrap()).unwrap();
    let table = store.table().await;
    let decision =
        table.registry.decide_register(&Subject::new("a"), &request, Normalize::Always, Checks::All);
    (writer, decision.unwrap().records, table.position)
}

#[tokio::test]
async fn the_late_record_of_a_former_leader_never_reaches_the_topic() {
    // Brokers take a batch for a retry of one of the last five, and refuse an older one.
    for later_writes in [0, 6] {
        let broker = broker();
        let node = Node::start(broker.bootstrap());
        node.play("PUT /config {} => {}").await;
        let (mut former, records, position) = paused_leader(&broker).await;
        node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
        node.play(&"PUT /config {} => {}\n".repeat(later_writes)).await;
        node.stop().await;
        assert_eq!(former.append(&records, position).await, Ok(Appended::Overtaken));
        Node::start(broker.bootstrap()).play(r#"GET /milena/status => {…"anomalies":0,…}"#).await;
    }
}

#[tokio::test]
async fn a_decision_that_collides_with_another_registry_is_not_acknowledged() {
    let broker = broker();
    let (mut writer, records, position) = paused_leader(&broker).await;
    intrude_schema(broker.bootstrap(), "b", 1, "int").await;
    assert_eq!(writer.append(&records, position).await, Ok(Appended::Overtaken));
}

#[tokio::test]
async fn a_colliding_record_without_a_confirmation_is_taken_back_also_after_the_term() {
    for is_replaced in [false, true] {
        let broker = broker();
        let node = Node::with(broker.bootstrap(), |setup| setup.host = "localhost".to_owned());
        node.play("PUT /config {} => {}").await;
        let delay = |client| {
            broker.on(Api::Produce).of_client(client).always().answer_with(ErrorCode::NotEnoughReplicas)
        };
        // Like a leader of Confluent's, the next leader uses up no sequence number.
        let (delayed, _silent) = (delay("milena-registry"), delay("next"));
        let overtake = async {
            delayed.struck().await;
            let next = is_replaced
                .then(|| Node::with(broker.bootstrap(), |it| it.client.client_id = "next".to_owned()));
            if let Some(next) = &next {
                node.until("GET /milena/status", &format!(r#"{{…"leader":"{}",…}}"#, next.url)).await;
            }
            intrude_schema(broker.bootstrap(), "a", 7, "long").await;
            let blind = broker.on(Api::ListOffsets).always().answer_with(ErrorCode::UnknownServerError);
            delayed.lift();
            (blind, next)
        };
        let register = node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => 50001 …"#);
        let ((), (blind, _next)) = tokio::join!(register, overtake);
        blind.lift();
        until(async || !node.ask("GET /milena/status").await.contains(r#""anomalies":0"#)).await;
        node.until("GET /subjects/a/versions/1", r#"{…"id":7,…}"#).await;
    }
}

#[tokio::test]
async fn two_leaders_at_one_time_give_no_id_twice() {
    let broker = broker();
    let nodes = ["x", "y"]
        .map(|group| Node::with(broker.bootstrap(), |it| it.settings.group.group_id = group.to_owned()));
    for round in 0..20 {
        let register = async |at: usize| {
            let schema = format!(r#"{{"type":"fixed","name":"F{at}","size":{round}}}"#);
            let id = nodes[at]
                .ask(&format!(r#"POST /subjects/{at}-{round}/versions {{"schema":`{schema}`}}"#))
                .await;
            let id = id.strip_prefix(r#"{"id":"#).expect(&id).trim_end_matches('}');
            assert_eq!(nodes[1 - at].ask(&format!("GET /schemas/ids/{id}/schema")).await, schema);
        };
        tokio::join!(register(0), register(1));
    }
    nodes[0].play(r#"GET /milena/status => {…"anomalies":0,…}"#).await;
}

#[tokio::test]
async fn a_write_whose_answer_is_lost_takes_effect_once() {
    let broker = broker();
    let node = Node::start(broker.bootstrap());
    node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
    let rule = broker.on(Api::Produce).lose_answer();
    node.play("DELETE /subjects/a => [1]").await;
    assert_eq!(rule.strikes(), 1);
}

#[tokio::test]
async fn a_sequence_number_that_the_brokers_refuse_is_left_by_a_new_epoch() {
    let broker = broker();
    let node = Node::start(broker.bootstrap());
    node.play("PUT /config {} => {}").await;
    let _rule = broker.on(Api::Produce).times(3).answer_with(ErrorCode::OutOfOrderSequenceNumber);
    node.play(r#"POST /subjects/b/versions {"schema":`"int"`} => {"id":1}"#).await;
    let (_, _, position) = paused_leader(&broker).await;
    assert_eq!(position.link.0, types::ProducerEpoch(2));
}

#[tokio::test]
async fn the_leader_takes_back_what_another_program_breaks() {
    let broker = broker();
    let node = Node::start(broker.bootstrap());
    node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
    intrude(broker.bootstrap(), "no key of a registry", None).await;
    intrude_schema(broker.bootstrap(), "b", 1, "string").await;
    intrude_schema(broker.bootstrap(), "a", 7, "long").await;
    let script = r#"
        POST /subjects/c/versions {"schema":`"bytes"`} => {"id":8}
        GET /subjects => ["a","c"]
        GET /subjects/a/versions/1 => {…"id":1,"schema":`"int"`}
        "#;
    node.play(script).await;
    node.stop().await;
    Node::start(broker.bootstrap()).play(script).await;
}

#[tokio::test]
async fn a_conflict_from_the_time_of_another_registry_stays_until_it_is_discarded() {
    let broker = broker();
    create_topic(broker.client("test"), 1, "compact").await;
    intrude_schema(broker.bootstrap(), "a", 1, "int").await;
    intrude_schema(broker.bootstrap(), "b", 1, "long").await;
    Node::start(broker.bootstrap())
        .play(
            r#"
        DELETE /milena/conflicts/a/1 => 40402 …
        GET /milena/status => {…"conflicts":[{"subject":"b","version":1}]}
        DELETE /milena/conflicts/b/1 => 204
        GET /milena/status => {…"conflicts":[]}
        "#,
        )
        .await;
}
