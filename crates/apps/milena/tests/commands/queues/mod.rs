//! Share groups: their records in flight, their metrics, what holds them back, and their resets.

mod consume;
mod dead_letters;
mod interruptions;
mod refused_letters;
pub(super) mod worker;

use std::io::Write;
use std::net::TcpStream;

use serde_json::json;

use self::worker::{ACCEPT, REJECT, RELEASE, Worker};
use crate::commands::node::{Node, milena, run};

fn done(node: &Node, line: &str) -> String {
    node.done(&Vec::from_iter(line.split(' ')))
}

fn produce(node: &Node, topic: &str, records: impl IntoIterator<Item = serde_json::Value>) {
    let lines: String = records.into_iter().map(|record| format!("{record}\n")).collect();
    let told = node.ask_with_input(&["produce", topic, "--json"], lines.as_bytes());
    assert_eq!(told.code, Some(0), "{}", told.err);
}

/// Creates the topic `jobs` with records, and lets the share group `workers` begin at the first.
fn create_jobs(node: &Node, count: usize) {
    done(node, "topic create jobs -p 1");
    let job = |at| json!({"key": format!("k{at}"), "value": format!("v{at}"), "headers": [{"key": "h", "value": "x"}]});
    produce(node, "jobs", (0..count).map(job));
    done(node, "group reset workers --share -t jobs --to-earliest --execute");
}

/// A node with such a queue, whose dead letters go to `dlq.jobs`.
fn queue(count: usize) -> Node {
    let node = Node::start_with(&[
        "--ephemeral",
        "--override=offsets.topic.num.partitions=1",
        "--override=share.coordinator.state.topic.num.partitions=1",
        "--override=group.share.assignment.interval.ms=0",
        "--override=milena.http.listener=127.0.0.1:0",
        "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--override=allow.everyone.if.no.acl.found=true",
    ]);
    create_jobs(&node, count);
    done(&node, "topic create dlq.jobs -p 1 --config errors.deadletterqueue.group.enable=true");
    done(&node, "config set group workers errors.deadletterqueue.topic.name=dlq.jobs");
    node
}

fn expect_metrics(node: &Node, lines: &[&str]) {
    let mut stream =
        TcpStream::connect(node.metrics.as_deref().expect("it is announced")).expect("it listens");
    write!(stream, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n").expect("it reads");
    let page = std::io::read_to_string(stream).expect("text");
    for line in lines {
        assert!(page.lines().any(|it| it == *line), "{line} in {page}");
    }
}

#[test]
fn a_slow_record_is_seen_in_flight_in_the_metrics_and_as_the_cause_of_a_wait() {
    let node = queue(150);
    let lag = |lag| {
        format!(r#"kafka_consumergroup_lag{{consumergroup="workers",topic="jobs",partition="0"}} {lag}"#)
    };
    expect_metrics(&node, &[&lag(150), r#"milena_dead_letters_total{topic="dlq.jobs",partition="0"} 0"#]);
    done(
        &node,
        "config set group workers share.partition.max.record.locks=100 share.record.lock.duration.ms=60000",
    );
    let mut worker = Worker::of(&node, "workers");
    worker.fetch(&[], 100);
    worker.fetch(&[(1..=2, RELEASE), (3..=99, ACCEPT)], 1);
    let told = node.answer(&["group", "in-flight", "workers"]);
    let ranges = told["in_flight"].as_array().expect("a list").iter();
    let ranges = Vec::from_iter(ranges.map(|it| ["offset", "state", "delivery_count"].map(|key| &it[key])));
    assert_eq!(json!(ranges), json!([[0, "locked", 1], [1, "locked", 2], [2, "released", 1]]));
    worker.fetch(&[], 1);
    let why = done(&node, "why group workers");
    assert!(
        why.contains("[group.window-is-full]\n  seen: jobs-0: member worker has locked offset 0 "),
        "{why}"
    );
    let locked = r#"milena_share_group_records_in_flight{consumergroup="workers",topic="jobs",partition="0",state="locked"} 3"#;
    expect_metrics(&node, &[&lag(53), locked, r#"milena_waits{code="group.window-is-full"} 1"#]);
    done(&node, "topic delete dlq.jobs");
    let doctor = node.ask(&["doctor"]).out;
    assert!(
        doctor.contains("[group.dead-letters-are-rejected]") && doctor.contains("that topic does not exist"),
        "{doctor}"
    );
    done(&node, "acl deny ANONYMOUS all --topic jobs");
    assert_eq!(node.answer(&["group", "in-flight", "workers"])["records"], 0);
    assert_eq!(node.answer(&["why", "group", "workers"])["waits"], json!([]));
}

#[test]
fn dead_letters_that_cannot_be_written_are_the_cause_of_a_wait() {
    let node = queue(1);
    let other = node.joined_by_another();
    let create = "kafka topics --create --topic dlq.far --replica-assignment 2 --config errors.deadletterqueue.group.enable=true";
    let created = run(milena().args(create.split(' ')).args(["--bootstrap-server", &node.bootstrap]));
    assert_eq!(created.code, Some(0), "{created:?}");
    done(&node, "config set group workers errors.deadletterqueue.topic.name=dlq.far");
    other.stop();
    let mut worker = Worker::of(&node, "workers");
    worker.fetch(&[], 1);
    worker.fetch(&[(0..=0, REJECT)], 0);
    assert_eq!(
        node.answer(&["why", "group", "workers"])["waits"][0]["code"],
        "group.dead-letters-not-written"
    );
}

#[test]
fn offsets_are_copied_between_types_of_groups_and_all_of_one_type_are_reset_together() {
    let node = queue(5);
    done(&node, "group reset workers --to-offset 2 --execute");
    done(&node, "group reset readers --to-group workers --execute");
    done(&node, "group reset helpers --share --to-group readers --execute");
    done(&node, "group reset --all-groups --shift-by 1 --execute");
    done(&node, "group reset --all-groups --share --shift-by 2 --execute");
    let described = done(&node, "group describe helpers readers workers -o template={type}:{lag}");
    assert_eq!(described, "share:1\nclassic:2\nshare:1\n");
    node.refused(&["group", "in-flight", "readers"], 2, "readers is a classic group");
}

#[test]
fn after_a_restart_an_acknowledgement_of_the_old_session_is_refused_and_its_record_comes_again() {
    let data = tempfile::tempdir().expect("a directory");
    let start = || {
        Node::start_with(&[
            &format!("--data-dir={}", data.path().display()),
            "--override=offsets.topic.num.partitions=1",
            "--override=share.coordinator.state.topic.num.partitions=1",
        ])
    };
    let node = start();
    create_jobs(&node, 1);
    let mut worker = Worker::of(&node, "workers");
    worker.fetch(&[], 1);
    node.stop();
    let node = start();
    worker.reconnect(&node);
    assert_eq!(worker.ask(&[(0..=0, ACCEPT)], 0).error_code, types::ErrorCode::ShareSessionNotFound.code());
    assert_eq!(done(&node, "consume jobs --share workers --count 1"), "v0\n");
}
