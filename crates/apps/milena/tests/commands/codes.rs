//! A test provokes every code in the table of docs/errors.md, most of them here. `xtask/tests/tidy/command_codes.rs` checks that
//! the page is complete; `start_failures.rs` provokes the codes of a start.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use crate::commands::node::{Node, milena, run};
use crate::commands::ports;

/// The tests that provoke the other codes.
const ELSEWHERE: &[(&str, &[&str])] = &[
    ("access.rs", &["tls"]),
    ("buses.rs", &["bus", "incomplete-replay", "no-bus"]),
    ("cluster_file", &["cluster-file", "drift"]),
    ("connectors", &["connect", "connector", "connector-failed", "no-connector"]),
    ("moves.rs", &["move-ended"]),
    ("offsets.rs", &["group-exists"]),
    ("pipes.rs", &["output"]),
    ("queues/dead_letters.rs", &["dead-letters", "not-sent-back"]),
    ("records.rs", &["interrupted", "no-offsets"]),
    ("rules.rs", &["no-match", "rule"]),
    ("schema_commands", &["incompatible", "no-schema", "not-decoded", "schema", "schema-registry"]),
    ("storage_modes", &["switch-ended"]),
    ("teams.rs", &["history", "team"]),
    ("terminal/src/cluster_failure.rs", &["cluster", "not-milena", "unanswered", "unsupported"]),
    ("nowhere: a test cannot keep them from a process alone", &["randomness", "signal", "threads"]),
];

/// The command fails with this code.
fn check(provoked: &mut BTreeSet<String>, code: &str, command: &mut Command) {
    let told = run(command);
    let is_told = told.err.contains(&format!("error[{code}]: "));
    assert!(told.code != Some(0) && is_told, "{code}: {command:?}: {told:?}");
    provoked.insert(code.to_owned());
}

#[test]
fn every_code_of_the_page_is_provoked() {
    let mut provoked = BTreeSet::new();
    without_a_node(&mut provoked);
    with_a_node(&mut provoked);
    for (_, codes) in ELSEWHERE {
        provoked.extend(codes.iter().map(|code| (*code).to_owned()));
    }
    assert_eq!(provoked, codes_of_the_page());
}

fn without_a_node(provoked: &mut BTreeSet<String>) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name).to_str().expect("is text").to_owned();
    let (missing, damaged) = (path("missing"), path("damaged.log"));
    std::fs::write(&damaged, "no batch").expect("written");
    let format = ["storage", "format", "--data-dir", &missing];
    let cases: [(&str, &[&str]); 26] = [
        ("usage", &["topic", "lsit"]),
        ("unreachable", &["topic", "list", "-b", &ports::reserve().to_string(), "--timeout", "300ms"]),
        ("bootstrap-server", &["topic", "list", "-b", "localhost:"]),
        ("context", &["topic", "list", "--context", "nowhere"]),
        ("node-id", &["config", "describe", "broker", "one"]),
        ("unknown-key", &["config", "explain", "no.such.key"]),
        ("entity", &["quota", "set", "producer_byte_rate=1"]),
        ("key-separator", &["produce", "t", "--key-separator", ""]),
        ("input", &["produce", "t", &missing]),
        ("setting", &["produce", "t", "-X", "no.such.key=1"]),
        ("reset-file", &["group", "reset", "g", "--from-file", &damaged]),
        ("log-file", &["log", "dump", &missing]),
        ("log-damaged", &["log", "dump", &damaged]),
        ("storage", &["storage", "info", "--data-dir", &missing]),
        ("remote-storage", &["storage", "check", "--data-dir", &missing]),
        ("data-directory", &["storage", "format", "--data-dir", &damaged]),
        ("feature", &[&format[..], &["--release-version", "9.9"]].concat()),
        ("quorum", &[&format[..], &["--initial-controllers", "1@localhost:9093"]].concat()),
        ("scram", &[&format[..], &["--add-scram", "SCRAM-SHA-256=[name=alice]"]].concat()),
        ("password", &["user", "set", "ann", "--password-file", &missing]),
        ("security", &["security", "create", "kafka-1:9092"]),
        ("kubernetes", &["kubernetes", "prepare", &missing]),
        ("command", &["man", "nothing"]),
        ("code", &["explain", "nothing"]),
        ("shell", &["completions", "nothing"]),
        ("terminal", &["top"]),
    ];
    for (code, words) in cases {
        check(provoked, code, milena().args(words));
    }
    let contexts = directory.path().join("milena/contexts.json");
    std::fs::create_dir(directory.path().join("milena")).expect("made");
    std::fs::write(contexts, "{").expect("written");
    check(provoked, "contexts", milena().env("XDG_CONFIG_HOME", directory.path()).args(["topic", "list"]));
}

fn with_a_node(provoked: &mut BTreeSet<String>) {
    let node = Node::start();
    node.done(&["topic", "create", "t"]);
    node.done(&["topic", "create", "rows", "-p", "1"]);
    node.ask_with_input(&["produce", "rows"], b"{\"a\":1}\n{\"b\":1}\n");
    let restart = ["cluster", "restart", "--accept-outage", "--patience", "1ms", "--command"];
    let source = Node::start();
    source.done(&["topic", "create", "t"]);
    let cases: [(&str, &[&str]); 19] = [
        ("jms", &["jms", "list", "--amqp", &format!("http://{}", ports::reserve())]),
        ("link", &["link", "check", "--from", &source.bootstrap]),
        ("backup", &["backup"]),
        ("restore", &["restore", "--from", "file:///nowhere"]),
        ("columns", &["consume", "rows", "--exit-at-end", "--csv"]),
        ("topic", &["topic", "describe", "nothing*"]),
        ("yes", &["topic", "delete", "r*"]),
        ("template", &["topic", "list", "-o", "template={nothing}"]),
        ("partition", &["why", "partition", "t-7"]),
        ("node", &["node", "describe", "7"]),
        ("in-service", &["node", "unregister", "1"]),
        ("cannot-move", &["node", "drain", "1"]),
        ("voter", &["node", "unregister", "1", "--controller"]),
        ("no-quota", &["quota", "unset", "producer_byte_rate", "--user", "nobody"]),
        ("no-transaction", &["txn", "abort", "t-0", "--start-offset", "0"]),
        ("cannot-restart", &["cluster", "can-restart", "1"]),
        ("restart-command", &[&restart[..], &["false"]].concat()),
        ("not-restarted", &[&restart[..], &["true"]].concat()),
        ("too-few-records", &["perf", "consume", "t", "--count", "1", "--patience", "1ms"]),
    ];
    for (code, words) in cases {
        check(provoked, code, &mut node.command(words));
    }
    // Another producer writes during the measurement.
    let mut measuring =
        node.command(&["perf", "e2e", "t", "--count", "1000000000"]).spawn().expect("it runs");
    while measuring.try_wait().expect("it is ours").is_none() {
        node.ask_with_input(&["produce", "t"], b"another\n");
    }
    let told = measuring.wait_with_output().expect("it has ended");
    let told = String::from_utf8(told.stderr).expect("text");
    assert!(told.contains("error[other-record]: "), "{told}");
    provoked.insert("other-record".to_owned());
}

/// The first column of the page's table of codes.
fn codes_of_the_page() -> BTreeSet<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/errors.md");
    let page = std::fs::read_to_string(path).expect("docs/errors.md");
    let (_, behind) = page.split_once("\n## Codes of commands\n").expect("the page has a table of codes");
    let section = behind.split("\n## ").next().unwrap_or_default();
    let rows = section.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` |"));
    rows.map(|(code, _)| code.to_owned()).collect()
}
