//! Dry runs predict missing rights and refused cancellations, and commands say what they could not see or do.

use std::process::Stdio;
use std::time::Duration;

use serde_json::json;
use tokio::time::Instant;

use crate::commands::node::{Node, Told, piped, run};
use crate::commands::queues::worker::{REJECT, Worker};
use crate::polling::pause;

const SMALL: [&str; 6] = [
    "--override=offsets.topic.num.partitions=1",
    "--override=offsets.topic.replication.factor=1",
    "--override=share.coordinator.state.topic.num.partitions=1",
    "--override=share.coordinator.state.topic.replication.factor=1",
    "--override=group.share.assignment.interval.ms=0",
    "--override=min.insync.replicas=1",
];

/// Brokers that join get no replicas of the internal topics.
const ONE_REPLICA: &str = "--override=default.replication.factor=1";

const AUTHORIZER: [&str; 2] = [
    "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "--override=allow.everyone.if.no.acl.found=true",
];

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn all_done(node: &Node, lines: &[&str]) {
    lines.iter().for_each(|line| drop(node.done(&words(line))));
}

/// Repeats a command until its output contains `text`.
fn until(node: &Node, line: &str, text: &str) -> Told {
    let began = Instant::now();
    loop {
        let told = node.ask(&words(line));
        if told.out.contains(text) {
            return told;
        }
        assert!(began.elapsed() < Duration::from_secs(60), "{line}: {told:?}");
        pause();
    }
}

/// A node with one record in the topic `jobs`, which waits for the share group `workers`.
fn queue(options: &[&str]) -> Node {
    let node = Node::start_with(&[&["--ephemeral"], &SMALL[..], options].concat());
    node.done(&words("topic create jobs -p 1 -r 1"));
    assert_eq!(node.ask_with_input(&words("produce jobs"), b"job").code, Some(0));
    node.done(&words("group reset workers --share -t jobs --to-earliest --execute"));
    node
}

/// Writes a dead letter for the record of [`queue`] to the topic `dlq`.
fn write_letter(node: &Node) {
    let headers = [("group", "workers"), ("topic", "jobs"), ("partition", "0"), ("offset", "0")]
        .map(|(key, value)| json!({"key": format!("__dlq.errors.{key}"), "value": value}));
    let letter = json!({"value": null, "headers": headers}).to_string();
    assert_eq!(node.ask_with_input(&words("produce dlq --json"), letter.as_bytes()).code, Some(0));
}

/// Checks that a command is denied, and that its dry run names the missing right.
fn both_refused(node: &Node, line: &str, right: &str) {
    let dry = format!("{} --dry-run", line.trim_end_matches(" --execute"));
    node.refused(&words(&dry), 5, &format!("the right {right}"));
    node.refused(&words(line), 5, "AUTHORIZATION_FAILED");
}

#[test]
fn a_dry_run_needs_no_right_to_describe_the_cluster() {
    let node = queue(&AUTHORIZER);
    all_done(&node, &["acl allow ANONYMOUS all --cluster", "acl deny ANONYMOUS describe --cluster"]);
    all_done(&node, &["acl allow ann read --topic t --dry-run", "acl deny ANONYMOUS alter --cluster"]);
    both_refused(&node, "acl allow ann read --topic t", "ALTER on the cluster");
}

#[test]
fn a_dry_run_that_would_send_records_checks_the_rights_on_their_topics() {
    let node = queue(&AUTHORIZER);
    write_letter(&node);
    let send_back = "group send-back workers --all --from dlq";
    all_done(&node, &[&format!("{send_back} --dry-run"), "acl allow ANONYMOUS read --topic dlq.sent-back"]);
    assert!(!node.done(&words("topic list")).contains("sent-back"));
    all_done(&node, &["acl allow ANONYMOUS all --cluster", "acl deny ANONYMOUS create --cluster"]);
    both_refused(&node, send_back, "CREATE");
    all_done(&node, &["acl allow ANONYMOUS all --topic *", "acl deny ANONYMOUS write --topic jobs"]);
    for line in [send_back, "perf produce jobs --count 1"] {
        both_refused(&node, line, "WRITE on the topic");
    }
    all_done(&node, &["acl deny ANONYMOUS write --topic dlq.sent-back"]);
    node.refused(&words(&format!("{send_back} --dry-run")), 5, "no receipts can be written");
    all_done(&node, &["acl deny ANONYMOUS read --topic dlq"]);
    both_refused(&node, "perf e2e dlq --count 1", "READ on the topic");
}

#[test]
fn a_dry_run_of_send_back_knows_which_records_are_too_large() {
    let node = queue(&[]);
    write_letter(&node);
    node.done(&words("topic create small -c max.message.bytes=64"));
    let line = "group send-back workers --all --from dlq --to small";
    for line in [&format!("{line} --dry-run"), line] {
        node.refused(&words(line), 4, "MESSAGE_TOO_LARGE");
    }
}

#[test]
fn a_dry_run_of_a_cancellation_checks_the_right_to_remove_throttles() {
    let node = queue(&[&AUTHORIZER[..], &[ONE_REPLICA]].concat());
    node.joined_with(&AUTHORIZER).stop();
    all_done(
        &node,
        &[
            "partition reassign jobs-0=2",
            "config set topic jobs follower.replication.throttled.replicas=00:2",
            "balance --stop --dry-run",
            "acl allow ANONYMOUS all --topic jobs",
            "acl deny ANONYMOUS alter-configs --topic jobs",
        ],
    );
    both_refused(&node, "balance --stop", "ALTER_CONFIGS on the topic");
}

#[test]
fn a_dry_run_of_throttled_moves_checks_the_rights_on_their_topics() {
    let node = queue(&[&AUTHORIZER[..], &[ONE_REPLICA]].concat());
    all_done(
        &node,
        &["acl allow ANONYMOUS all --topic jobs", "acl deny ANONYMOUS alter-configs --topic jobs"],
    );
    let _second = node.joined_with(&AUTHORIZER);
    until(&node, "node list -o template={name}:{state}", "2:in service");
    node.done(&words("node drain 1 --throttle off --dry-run"));
    both_refused(&node, "node drain 1", "ALTER_CONFIGS on the topic");
}

#[test]
fn a_dry_run_lacks_the_same_rights_as_its_command() {
    let node = queue(&AUTHORIZER);
    let refused = |line: &str, right: &str| both_refused(&node, line, right);
    all_done(
        &node,
        &[
            "group reset readers -t jobs --to-earliest --execute",
            "acl allow ANONYMOUS describe --group workers",
        ],
    );
    refused("group delete workers", "DELETE on the group");
    refused("group delete-offsets workers jobs", "DELETE on the group");
    refused("group reset workers --to-latest --execute", "READ on the group");
    node.refused(&words("group reset workers --to-latest"), 0, "warning: --execute would fail");
    all_done(&node, &["group delete readers --dry-run", "acl allow ANONYMOUS describe --topic jobs"]);
    refused("group delete-offsets readers jobs", "READ on the topic");
    refused("group reset readers --to-latest --execute", "READ on the topic");
    all_done(&node, &["acl allow ANONYMOUS all --cluster", "acl deny ANONYMOUS alter-configs --cluster"]);
    refused("balance --stop", "ALTER_CONFIGS on the cluster");
    all_done(&node, &["partition elect jobs-0 --dry-run", "acl deny ANONYMOUS alter --cluster"]);
    for line in [
        "partition elect jobs-0",
        "partition reassign jobs-0=1",
        "acl allow ann read --topic t",
        "acl delete ANONYMOUS --topic jobs",
    ] {
        refused(line, "ALTER on the cluster");
    }
}

#[test]
fn stopped_brokers_are_named_as_gaps_in_figures_and_in_the_preview_of_cancellations() {
    let options = [&SMALL[..], &[ONE_REPLICA]].concat();
    let first = queue(&options[SMALL.len()..]);
    first.done(&words("topic create t -p 2 -r 1"));
    let top = words("top --once --interval 1ms");
    let second = first.joined_with(&options);
    first.joined_with(&[&options[..], &["--broker-only"]].concat()).stop();
    first.done(&words("partition reassign jobs-0=2 t-0=2"));
    until(&first, "partition list-moves -o json", "[]");
    // Neither move can end without node 3. Of t-0, only the new replica on node 1 will be in sync.
    first.done(&words("partition reassign t-0=1,3 t-1=3"));
    until(&first, "partition list t -o template={name}:{in_sync_replicas}", "t-0:2,1");
    let mut member =
        first.command(&words("consume jobs --share workers")).stdout(Stdio::null()).spawn().expect("it runs");
    until(&first, "kafka share-groups --describe --group workers --members", "jobs:0");
    // A killed member stays in its group until its session ends.
    member.kill().and_then(|()| member.wait()).expect("it ends");
    // The exit code is not checked: for a short time, Metadata still lists a stopped broker, which the command then cannot reach.
    let in_flight = || first.ask(&words("group in-flight workers -o template=[{missing}]"));
    assert_eq!(in_flight().out, "[]\n");
    second.stop();
    until(&first, "node list -o template={name}:{state}", "2:fenced");

    let told = in_flight();
    assert!(told.out == "[jobs-0]\n" && told.err.contains("in flight of jobs-0 are missing"), "{told:?}");
    assert_eq!(first.answer(&top)["missing"][0], "1 unavailable partition");
    first.refused(&top, 0, "warning: the results are missing 1 unavailable partition");

    let reason = "t-0: none of its former replicas is in sync";
    let preview = first.ask(&words("balance --stop --dry-run"));
    assert!(
        preview.code == Some(0) && preview.err.contains(reason) && preview.out.starts_with("1 move "),
        "{preview:?}"
    );
    let real = first.ask(&words("balance --stop"));
    assert!(real.err.contains("INVALID_REPLICA_ASSIGNMENT"), "{real:?}");
    until(&first, "partition list t -o template={name}:{replicas};", "t-1:1;");
    first.refused(&words("balance --stop --dry-run"), real.code.expect("it has exited"), reason);
}

#[test]
fn a_queue_reports_a_topic_that_needs_more_brokers_and_waits() {
    let node = queue(&[
        "--override=default.replication.factor=2",
        "--override=errors.deadletterqueue.auto.create.topics.enable=true",
    ]);
    all_done(&node, &["config set group workers errors.deadletterqueue.topic.name=dlq.jobs"]);
    let mut worker = Worker::of(&node, "workers");
    worker.fetch(&[], 1);
    worker.fetch(&[(0..=0, REJECT)], 0);
    until(&node, "why group workers", "the last letters were refused");
    all_done(&node, &["config set group workers errors.deadletterqueue.topic.name="]);
    assert_eq!(node.done(&words("consume jobs --share workers --exit-at-end")), "");
}

#[test]
fn runs_of_send_back_at_the_same_time_send_a_record_once() {
    let node = queue(&[]);
    write_letter(&node);
    let send_back = words("group send-back workers --all --from dlq");
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| node.ask(&send_back));
        }
    });
    node.done(&send_back);
    assert_eq!(node.done(&words("consume jobs --exit-at-end")), "job\njob\n");
}

#[test]
fn many_files_are_checked_and_sent_in_order_with_one_descriptor_each() {
    let node = Node::start_with(&["--ephemeral"]);
    let names = Vec::from_iter((0..200).map(|number| number.to_string()));
    let line = |name: &String| format!("{{\"n\":{name}}}\n");
    let write = |name: &str, text: &str| std::fs::write(node.directory().join(name), text).expect("written");
    names.iter().for_each(|name| write(name, &line(name)));
    write("torn", "{");
    let produce = |last: &[&str]| {
        let mut shell = piped("/bin/sh");
        shell.env_clear().env("XDG_CONFIG_HOME", "/nonexistent").current_dir(node.directory());
        shell.args(["-c", "ulimit -n 300; exec \"$0\" \"$@\"", env!("CARGO_BIN_EXE_milena")]);
        run(shell.args(["produce", "t", "--json", "-b", &node.bootstrap]).args(&names).args(last))
    };
    let refused = produce(&["torn"]);
    assert!(refused.code != Some(0) && refused.err.contains("torn"), "{refused:?}");
    assert_eq!(node.done(&words("topic list -o name")), "");
    let sent = produce(&[]);
    assert_eq!(sent.code, Some(0), "{sent:?}");
    assert_eq!(node.done(&words("consume t --exit-at-end")), String::from_iter(names.iter().map(line)));
}
