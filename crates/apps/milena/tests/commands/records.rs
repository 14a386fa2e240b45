//! `milena produce` and `milena consume`.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::process::Stdio;

use rustix::process::Signal;

use crate::commands::node::{Node, milena, run};
use crate::commands::ports;

fn produce(node: &Node, words: &[&str], input: &str) {
    let told = node.ask_with_input(&[&["produce"], words].concat(), input.as_bytes());
    assert_eq!(told.code, Some(0), "{}", told.err);
    assert!(told.err.contains(&format!(" sent to {}\n", words[0])), "{words:?}: {}", told.err);
}

/// All records of the topic `t`, printed with these options.
fn consume(node: &Node, words: &[&str]) -> String {
    node.done(&[&["consume", "t", "--exit-at-end"], words].concat())
}

fn node() -> Node {
    let node = Node::start();
    node.done(&["topic", "create", "t", "-p", "2", "-c", "retention.ms=-1"]);
    node
}

#[test]
fn records_say_all_that_was_said_of_them() {
    let node = node();
    let file = node.directory().join("lines");
    std::fs::write(&file, "k1=v1\nk2=\n").expect("written");
    let file = file.to_str().expect("text");
    let options =
        ["-K", "=", "-Z", "-H", "a=1", "-H", "b=2", "--timestamp", "1000", "--partition", "1", "-z", "zstd"];
    produce(&node, &[&["t", file, "-"], &options[..]].concat(), "k3=v3\n");
    let format = "%p@%o %T %k %s:%S [%h]\\n";
    let expected = "1@0 1000 k1 v1:2 [a=1,b=2]\n1@1 1000 k2 :-1 [a=1,b=2]\n1@2 1000 k3 v3:2 [a=1,b=2]\n";
    assert_eq!(consume(&node, &["-f", format]), expected);
    let of_batches = consume(&node, &["-f", "%i %a{compression} %h{%k}\\n"]);
    assert_eq!(of_batches, "1 zstd ab\n2 zstd ab\n3 zstd ab\n");
    assert_eq!(consume(&node, &["--partition", "0"]), "");
    assert_eq!(consume(&node, &["--print-key", "-K", "|", "-c", "1"]), "k1|v1\n");
}

#[test]
fn what_is_printed_as_json_can_be_sent_as_json() {
    let node = node();
    let lines = "{\"key\":\"k\",\"value\":\"v\",\"timestamp\":7,\"headers\":[{\"key\":\"h\",\"value\":\"x\"}]}\n\
                 {\"value_base64\":\"/wA=\",\"timestamp\":8}\n{\"key\":\"gone\",\"timestamp\":9}\n";
    produce(&node, &["t", "--json", "--partition", "0"], lines);
    let printed = consume(&node, &["--json"]);
    produce(&node, &["t", "--json", "--partition", "1"], &printed);
    let again = consume(&node, &["--json", "--partition", "1"]);
    assert_eq!(again, printed.replace("\"partition\":0", "\"partition\":1"));
    assert_eq!(consume(&node, &["--partition", "1", "-f", "%o %v{hex}\\n"]), "0 76\n1 ff00\n2 \n");
    let told = node.ask_with_input(&["produce", "t", "--json"], b"{\"value\":\"v\"}\n{\"vlaue\":\"v\"}\n");
    assert_eq!(told.code, Some(2), "{}", told.err);
    assert!(told.err.contains("line 2: unknown field `vlaue`"), "{}", told.err);
}

#[test]
fn records_of_a_time_and_of_a_key_are_read() {
    let node = node();
    let lines: String = (1..=6)
        .map(|n| format!("{{\"key\":\"{}\",\"value\":\"{n}\",\"timestamp\":\"2026-01-0{n}\"}}\n", n % 2))
        .collect();
    produce(&node, &["t", "--json", "--partition", "0"], &lines);
    assert_eq!(consume(&node, &["--from", "2026-01-03", "--until", "2026-01-05T00:00Z"]), "3\n4\n");
    assert_eq!(node.done(&["consume", "t", "--until", "2026-01-03"]), "1\n2\n");
    assert_eq!(consume(&node, &["--from", "2026-01-05"]), "5\n6\n");
    assert_eq!(consume(&node, &["--key", "1", "--count", "2"]), "1\n3\n");
    node.refused(&["consume", "t", "-o", "json"], 2, "--json prints the records");
}

#[test]
fn a_line_that_is_no_record_takes_none_before_it_along() {
    let node = node();
    let told = node.ask_with_input(&["produce", "t", "--json"], b"{\"value\":\"v\"}\n{\"vlaue\":\"w\"}\n");
    assert_eq!(told.code, Some(2), "{}", told.err);
    assert_eq!(consume(&node, &[]), "v\n");
}

#[test]
fn a_line_too_large_for_the_topic_is_told_and_takes_no_other_along() {
    let node = node();
    node.done(&["topic", "create", "narrow", "-p", "1", "-c", "max.message.bytes=1000"]);
    let lines = ["small", &"x".repeat(2000), "also small"].join("\n");
    let told = node.ask_with_input(&["produce", "narrow"], lines.as_bytes());
    assert_eq!(told.code, Some(4), "{}", told.err);
    assert!(told.err.contains("MESSAGE_TOO_LARGE"), "{}", told.err);
    assert!(told.err.contains("max.message.bytes"), "{}", told.err);
    assert_eq!(node.done(&["consume", "narrow", "--from-beginning", "--exit-at-end"]), "small\nalso small\n");
}

#[test]
fn a_dry_run_sends_nothing_and_says_what_is_wrong() {
    let node = node();
    let told = node.ask_with_input(&["produce", "t", "--dry-run"], b"a\nb\nc");
    assert_eq!((told.code, told.err.as_str()), (Some(0), "3 records would be sent to t\n"));
    assert_eq!(consume(&node, &[]), "");
    node.refused(&["produce", "tt", "--dry-run"], 3, "the topic tt does not exist");
    node.refused(&["produce", "t", "--partition", "9", "--dry-run"], 3, "t has partitions 0 to 1, not 9");
    node.refused(&["produce", "t", "no/such/file"], 3, "no/such/file: ");
    node.refused(&["group", "reset", "g", "--from-file", "no/such/file"], 3, "no/such/file: ");
    node.refused(&["produce", "t", "--header", "a"], 2, "expected KEY=VALUE");
}

#[test]
fn who_sends_waits_for_a_cluster_no_longer_than_was_said() {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, "a\n").expect("written");
    let send =
        ["produce", "t", file.path().to_str().expect("text"), "--timeout", "300ms", "--bootstrap-server"];
    let nobody = run(milena().args(send).arg(ports::reserve().to_string()));
    assert_eq!(nobody.code, Some(6), "{}", nobody.err);
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let silent = run(milena().args(send).arg(listener.local_addr().expect("bound").to_string()));
    assert!(silent.code == Some(7) && silent.err.contains("within 300 ms"), "{silent:?}");
    // The first attempt uses up the time. Kafka's producer would try again for a minute.
    listener.set_nonblocking(true).expect("it is open");
    assert_eq!(listener.incoming().map_while(Result::ok).count(), 1);
}

#[test]
fn a_topic_that_is_not_there_is_told_with_the_one_that_may_be_meant() {
    let node = node();
    node.done(&["topic", "create", "orders"]);
    let expected = "the topic order does not exist; did you mean orders?";
    node.refused(&["consume", "order"], 3, expected);
    node.refused(&["consume", "order", "--group", "g"], 3, expected);
}

#[test]
fn a_partitions_segments_are_dumped_in_order() {
    let node = node();
    // Each batch is larger than half a segment.
    node.done(&["topic", "create", "rolls", "-p", "1", "-c", "segment.bytes=1048576"]);
    for letter in ["a", "b", "c"] {
        produce(&node, &["rolls"], &letter.repeat(600_000));
    }
    let directory = node.directory().join("data/rolls-0");
    let directory = directory.to_str().expect("text");
    let dumped = run(milena().args(["log", "dump", directory, "-f", "%p@%o %S\\n"]));
    assert_eq!((dumped.out.as_str(), dumped.err.as_str()), ("0@0 600000\n0@1 600000\n0@2 600000\n", ""));
    for (name, bytes) in [("0.index", &b""[..]), ("1.index", &[0; 80])] {
        let index = node.directory().join(name);
        std::fs::write(&index, bytes).expect("written");
        let told = run(milena().args(["log", "dump"]).arg(&index));
        assert!(
            told.code == Some(2) && told.err.contains("not a .log file of a segment"),
            "{name}: {told:?}"
        );
    }
    let empty = run(milena().args(["log", "dump", node.directory().to_str().expect("text")]));
    assert_eq!(empty.code, Some(3), "{}", empty.err);
    assert!(empty.err.contains("no .log file is in this directory"), "{}", empty.err);
}

#[test]
fn several_topics_and_partitions_are_read_at_once() {
    let node = node();
    node.done(&["topic", "create", "u", "-p", "2"]);
    for (topic, partition, value) in [("t", "0", "t0"), ("t", "1", "t1"), ("u", "0", "u0"), ("u", "1", "u1")]
    {
        produce(&node, &[topic, "--partition", partition], value);
    }
    let read = |words: &[&str]| {
        let printed = node.done(&[&["consume", "--exit-at-end"], words].concat());
        let mut values: Vec<String> = printed.lines().map(str::to_owned).collect();
        values.sort();
        values
    };
    assert_eq!(read(&["t", "u"]), ["t0", "t1", "u0", "u1"]);
    assert_eq!(read(&["t", "u", "-p", "1"]), ["t1", "u1"]);
    assert_eq!(read(&["t", "-p", "0,1"]), ["t0", "t1"]);
    assert_eq!(read(&["t", "-p", "0", "-p", "1"]), ["t0", "t1"]);
    assert_eq!(read(&["t", "u", "--group", "g"]), ["t0", "t1", "u0", "u1"]);
    node.refused(&["consume", "t", "uu"], 3, "the topic uu does not exist");
}

#[test]
fn batches_are_dumped_for_programs() {
    let node = node();
    produce(&node, &["t", "--partition", "0"], "a\nb\n");
    let directory = node.directory().join("data/t-0");
    let dump = ["log", "dump", directory.to_str().expect("text"), "-o", "json"];
    let batches = |words: &[&str]| {
        let told = run(milena().args(dump).args(words));
        assert_eq!((told.code, told.err.as_str()), (Some(0), ""));
        let lines = told.out.lines().map(|line| serde_json::from_str(line).expect("JSON"));
        lines.collect::<Vec<serde_json::Value>>()
    };
    let first = &batches(&[])[0];
    assert_eq!(
        (&first["position"], &first["base_offset"], &first["magic"]),
        (&0.into(), &0.into(), &2.into())
    );
    assert_eq!((&first["control"], first.get("records")), (&false.into(), None));
    let told = batches(&["--records"]);
    let records = told.iter().flat_map(|batch| batch["records"].as_array().expect("asked for"));
    assert_eq!(records.map(|record| &record["value"]).collect::<Vec<_>>(), ["a", "b"]);
}

#[test]
fn records_of_the_metadata_log_are_decoded() {
    let node = node();
    let directory = node.directory().join("data/__cluster_metadata-0");
    let dump = ["log", "dump", directory.to_str().expect("text"), "--records"];
    let told = run(milena().args(dump));
    assert!(told.out.contains("\tTOPIC_RECORD {\"name\":\"t\",\"topicId\":\""), "{told:?}");
    let inside = run(milena().current_dir(&directory).args(["log", "dump", ".", "--records"]));
    assert!(inside.out.contains("\tTOPIC_RECORD {"), "the path does not name the directory: {inside:?}");
    let told = run(milena().args(dump).args(["-o", "json"]));
    let batches = told.out.lines().map(|line| serde_json::from_str(line).expect("JSON"));
    let batches: Vec<serde_json::Value> = batches.collect();
    let mut records = batches.iter().flat_map(|batch| batch["records"].as_array().expect("asked for"));
    let topic = records.find(|record| record["metadata"]["type"] == "TOPIC_RECORD").expect("it was created");
    assert_eq!(topic["metadata"]["fields"]["name"], "t");
}

#[test]
fn acks_may_be_left_out() {
    let node = node();
    for (acks, value) in [("0", "a"), ("1", "b"), ("all", "c"), ("-1", "d")] {
        produce(&node, &["t", "--acks", acks, "--partition", "0"], value);
    }
    // It is not known when unacknowledged records are written, but later records on the same connection come after them.
    let printed = node.done(&["consume", "t", "--from-beginning", "--max-messages", "4"]);
    assert_eq!(printed.lines().count(), 4, "{printed}");
}

#[test]
fn a_group_goes_on_behind_what_was_printed() {
    let node = node();
    produce(&node, &["t", "--partition", "0"], "1\n2\n3\n4\n");
    produce(&node, &["t", "--partition", "1"], "5\n");
    let read =
        |words: &[&str]| node.done(&[&["consume", "t", "--group", "g", "--from-beginning"], words].concat());
    let mut printed: Vec<String> = read(&["-c", "2"]).lines().map(str::to_owned).collect();
    assert_eq!(printed.len(), 2);
    printed.extend(read(&["--exit-at-end"]).lines().map(str::to_owned));
    printed.sort();
    assert_eq!(printed, ["1", "2", "3", "4", "5"], "each once");
    assert_eq!(read(&["--exit-at-end"]), "", "everything is read");
    assert_eq!(node.done(&["consume", "t", "--group", "new", "--exit-at-end"]).lines().count(), 5);
    assert_eq!(node.done(&["consume", "t", "--offset", "end", "--exit-at-end"]), "");
    let group = &node.answer(&["group", "describe", "g"])[0];
    assert_eq!((&group["state"], &group["lag"]), (&"Empty".into(), &0.into()), "the members said goodbye");
    node.refused(&["consume", "tt", "--group", "g"], 3, "tt");
    node.refused(&["consume", "t", "--group", "g", "--offset", "1"], 2, "cannot be used with");
}

#[test]
fn a_group_may_leave_it_to_its_coordinator_who_reads_what() {
    let node = node();
    produce(&node, &["t", "--partition", "0"], "1\n2\n");
    let member = ["consume", "t", "--group", "g", "--group-protocol", "consumer", "--from-beginning"];
    assert_eq!(node.done(&[&member, &["-c", "2"][..]].concat()), "1\n2\n");
    let group = &node.answer(&["group", "describe", "g"])[0];
    let found = (&group["type"], &group["state"], &group["lag"]);
    assert_eq!(found, (&"consumer".into(), &"Empty".into(), &0.into()), "{group}");
    node.done(&["consume", "t", "--group", "old", "--exit-at-end"]);
    let listed = |words: &[&str]| node.done(&[&["group", "list", "-o", "name"], words].concat());
    assert_eq!(listed(&["--type", "consumer"]), "g\n");
    assert_eq!(listed(&["--state", "Empty", "--type", "classic"]), "old\n");
    assert_eq!(listed(&["--state", "stable,Dead"]), "");
    node.refused(&["group", "list", "--state", "Empyt"], 2, "a similar value exists: 'Empty'");
    node.refused(&["group", "list", "--type", "conusmer"], 2, "a similar value exists: 'consumer'");
    node.refused(&["consume", "t", "--group-protocol", "consumer"], 2, "--group");
}

#[test]
fn who_follows_sees_what_comes_and_leaves_when_told_to_end() {
    for signal in [Signal::INT, Signal::TERM] {
        let node = node();
        let mut follower = node
            .command(&["consume", "t", "--group", "g", "--from-beginning"])
            .stderr(Stdio::inherit())
            .spawn()
            .expect("the binary runs");
        let mut lines = BufReader::new(follower.stdout.take().expect("it is piped")).lines();
        for value in ["one", "two"] {
            produce(&node, &["t"], value);
            assert_eq!(lines.next().expect("a line").expect("readable"), value);
        }
        crate::commands::node::signal(&follower, signal);
        assert_eq!(follower.wait().expect("it ends").code(), Some(0));
        let group = &node.answer(&["group", "describe", "g"])[0];
        assert_eq!((&group["state"], &group["lag"]), (&"Empty".into(), &0.into()), "it said goodbye");
    }
}

#[test]
fn a_group_is_reset_once_its_members_are_stopped() {
    let node = node();
    produce(&node, &["t", "--partition", "0"], "one");
    let mut member = node
        .command(&["consume", "t", "--group", "g", "--from-beginning"])
        .stderr(Stdio::inherit())
        .spawn()
        .expect("the binary runs");
    let mut lines = BufReader::new(member.stdout.take().expect("it is piped")).lines();
    assert_eq!(lines.next().expect("a line").expect("readable"), "one");
    let reset = ["group", "reset", "g", "--to-earliest"];
    // Its first commit comes five seconds after it has joined.
    node.refused(&reset, 2, "error[no-offsets]: the group g has no committed offsets");
    let execute = [&reset[..], &["-t", "t", "--execute"]].concat();
    node.refused(&execute, 4, "error[NON_EMPTY_GROUP]: group g: the group has members; stop them first");
    let plan = node.ask(&[&reset[..], &["-t", "t"]].concat());
    assert_eq!(plan.code, Some(0), "{}", plan.err);
    assert!(plan.err.contains("once the members of g are stopped"), "{}", plan.err);
    crate::commands::node::signal(&member, Signal::TERM);
    assert_eq!(member.wait().expect("it ends").code(), Some(0));
    node.done(&execute);
    assert_eq!(node.answer(&["group", "describe", "g"])[0]["lag"], 1);
    node.refused(&["group", "reset", "nobody", "--to-earliest"], 3, "the group nobody does not exist");
}

#[test]
fn who_interrupts_the_goodbye_does_not_wait_for_a_node_that_hangs() {
    let node = node();
    let mut follower = node
        .command(&["consume", "t", "--group", "g", "--from-beginning"])
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary runs");
    let mut lines = BufReader::new(follower.stdout.take().expect("it is piped")).lines();
    produce(&node, &["t"], "one");
    assert_eq!(lines.next().expect("a line").expect("readable"), "one");
    node.hang();
    while follower.try_wait().expect("it is ours").is_none() {
        crate::commands::node::signal(&follower, Signal::INT);
        std::thread::yield_now();
    }
    node.go_on();
    let told = follower.wait_with_output().expect("it has ended");
    assert_eq!(told.status.code(), Some(1));
    let words = String::from_utf8(told.stderr).expect("text");
    assert!(words.starts_with("error[interrupted]: "), "{words}");
}
