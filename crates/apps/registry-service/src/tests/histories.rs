//! A seeded history of requests, on the pure machine and on three nodes with three brokers.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use client::follower::Follower;
use registry::{Fields, Record, Registry};
use types::{PartitionIndex, TopicPartition};

use super::nodes::follower;
use super::*;
use crate::call::{Answer, Call};
use crate::rights::Rights;
use crate::routes::Route;

const STEPS: usize = 400;

/// `$S` is a subject, `$N` a small number and `$T` a type. Repeated lines are more likely.
const REQUESTS: [&str; 20] = [
    r#"POST /subjects/$S/versions {"schema":`"$T"`}"#,
    r#"POST /subjects/$S/versions {"schema":`"$T"`}"#,
    r#"POST /subjects/$S/versions {"schema":`{"type": "$T", "n": $N}`}"#,
    r#"POST /subjects/$S/versions {"schema":`"$T"`,"references":[{"name":"r","subject":"a","version":-1}]}"#,
    r#"POST /subjects/$S/versions {"metadata":{"properties":{"n":"$N"}}}"#,
    r#"POST /subjects/$S/versions {"schema":`"$T"`,"id":$N00,"version":$N}"#,
    r#"POST /subjects/$S {"schema":`"$T"`}"#,
    "DELETE /subjects/$S",
    "DELETE /subjects/$S?permanent=true",
    "DELETE /subjects/$S?permanent=true",
    "DELETE /subjects/$S/versions/$N",
    "DELETE /subjects/$S/versions/$N?permanent=true",
    r#"PUT /config/$S {"compatibility":"NONE"}"#,
    "DELETE /config/$S",
    r#"PUT /mode/$S {"mode":"IMPORT"}"#,
    "DELETE /mode/$S",
    "DELETE /mode/$S",
    "GET /config/$S",
    "GET /schemas/ids/$N?subject=$S",
    "GET /subjects/$S/versions/latest",
];

#[tokio::test]
async fn three_nodes_give_the_answers_and_write_the_records_of_the_pure_machine() {
    let cluster = Milena::builder().set("offsets.topic.num.partitions", 1).nodes(3).start().unwrap();
    let leader = Node::start(cluster.bootstrap());
    leader.until("GET /milena/status", r#"…"leader":…"#).await;
    let nodes = [leader, follower(cluster.bootstrap()), follower(cluster.bootstrap())];
    let (mut machine, mut random, mut refusals) = (Machine::default(), 1_u64, BTreeSet::new());
    let mut below = |bound: usize| {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (random >> 33) as usize % bound
    };
    for step in 0..STEPS {
        let request = REQUESTS[below(REQUESTS.len())]
            .replace("$S", ["a", "b", ":.lab:a"][below(3)])
            .replace("$N", ["1", "2", "3"][below(3)])
            .replace("$T", ["int", "long", "string"][below(3)]);
        let (node, (route, call)) = (&nodes[below(3)], parsed(&request));
        let expected = machine.answer(route, &call).unwrap_or_else(|error| {
            refusals.insert(error.code());
            format!("{} {}", error.code(), Quoted(&error.to_string()))
        });
        match route {
            Route::Register(_) | Route::Write(_) => {
                assert_eq!(node.ask(&request).await, expected, "step {step}: {request}")
            }
            // A read may lag behind a write on another node.
            _ => until(async || node.ask(&request).await == expected).await,
        }
    }
    let everything = "GET /schemas?subjectPrefix=:*:&deleted=true";
    let (route, call) = parsed(everything);
    for node in &nodes {
        node.until(everything, &machine.answer(route, &call).unwrap()).await;
    }
    assert!(machine.topic.len() > 100 && refusals.len() > 8, "the history is varied: {refusals:?}");
    assert_eq!(without_markers(records(cluster.client("test")).await), without_markers(machine.topic));
}

/// The routes without a server, a leader and brokers.
#[derive(Default)]
struct Machine {
    registry: Registry,
    topic: Vec<Record>,
}

impl Machine {
    fn answer(&mut self, route: Route, call: &Call) -> Answer {
        let decision = match route {
            Route::Find(read) | Route::Search(read) | Route::Check(read) => {
                return read(call, &self.registry);
            }
            Route::Register(change) | Route::Write(change) => change(call, &self.registry)?,
            Route::Root | Route::Node(_) | Route::Metrics => unreachable!("these routes describe a node"),
        };
        for record in decision.records {
            assert_eq!(self.registry.replay(&record.key, record.value.as_deref(), 0), None);
            self.topic.push(record);
        }
        Ok(decision.response.to_string())
    }
}

fn parsed(request: &str) -> (Route, Call) {
    let mut words = request.splitn(3, ' ');
    let (method, target) = (words.next().unwrap().parse::<web_api::Method>().unwrap(), words.next().unwrap());
    let ((path, query), routes) = (target.split_once('?').unwrap_or((target, "")), crate::routes::all());
    let (&(_, route), path) = routes.find(&method, path).unwrap();
    // Outside a server, only a router makes parameters.
    let patterns = [
        "/",
        "/permanent/{permanent}",
        "/subject/{subject}",
        "/subjectPrefix/{subjectPrefix}/deleted/{deleted}",
    ];
    let queries = web_api::Routes::new(patterns.map(|pattern| (method.clone(), pattern, ())));
    let (_, query) = queries.find(&method, &format!("/{}", query.replace(['=', '&'], "/"))).unwrap();
    let body = quoted(words.next().unwrap_or_default()).into();
    (route, Call { context: None, path, query, body, fields: Fields::Classic, rights: Rights::of(None) })
}

async fn records(client: NetworkClient) -> Vec<Record> {
    let mut follower = Follower::new(&client, TopicPartition::new("_schemas", PartitionIndex(0))).unwrap();
    let mut all = Vec::new();
    loop {
        let next = follower.next().await.unwrap();
        let read = next.for_each_with_batch(|_, record| {
            all.push(Record { key: record.key.unwrap().to_vec(), value: record.value.map(<[u8]>::to_vec) });
            ControlFlow::<()>::Continue(())
        });
        assert!(read.is_ok());
        if next.next_position >= next.high_watermark {
            return all;
        }
    }
}

/// Each election adds an end marker.
fn without_markers(mut records: Vec<Record>) -> Vec<Record> {
    records.retain(|record| !record.key.starts_with(br#"{"keytype":"NOOP""#));
    records
}
