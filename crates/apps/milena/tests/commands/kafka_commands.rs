//! Kafka's commands as the program has them. The suite `kafka_commands` compares their output with that of Kafka's.

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use rustix::process::Signal;

use crate::commands::node::{Node, Told, milena, piped, run, signal};
use crate::commands::ports;

/// The program by the name of a command, with the other words of the line.
fn command(line: &str) -> Command {
    let mut words = line.split(' ');
    let mut command = milena();
    command.arg0(words.next().expect("a name")).args(words);
    command
}

fn at(node: &Node, line: &str) -> Command {
    command(&line.replace("BROKER", &node.bootstrap))
}

fn done(node: &Node, line: &str) -> String {
    let told = run(&mut at(node, line));
    assert_eq!(told.code, Some(0), "{line}: {told:?}");
    told.out
}

fn produce(node: &Node, line: &str, input: &str) {
    let mut producer = at(node, line).stdin(Stdio::piped()).spawn().expect("it runs");
    producer.stdin.take().expect("its input").write_all(input.as_bytes()).expect("it reads");
    assert!(producer.wait().expect("it ends").success());
}

#[test]
fn a_command_is_called_by_a_link_by_its_short_name_and_by_its_class() {
    let node = Node::start();
    let links = node.directory().join("bin");
    for _ in 0..2 {
        assert_eq!(run(milena().args(["kafka", "--link"]).arg(&links)).code, Some(0));
    }
    let create = ["--bootstrap-server", &node.bootstrap, "--create", "--topic", "orders"];
    let variables = [
        ("KAFKA_HEAP_OPTS", "-Xmx1G"),
        ("JMX_PORT", "1"),
        ("KAFKA_LOG4J_OPTS", "-Dlog4j.configuration=none"),
    ];
    let Told { out, err, .. } = run(piped(links.join("kafka-topics.sh")).args(create).envs(variables));
    assert_eq!((out.as_str(), err.as_str()), ("Created topic orders.\n", ""));
    assert_eq!(done(&node, "milena kafka topics --bootstrap-server BROKER --list"), "orders\n");
    let by_class = "kafka-run-class.sh -name tool kafka.tools.GetOffsetShell --broker-list BROKER --topic orders --time -1";
    assert_eq!(done(&node, by_class), "orders:0:0\n");
}

#[test]
fn no_link_is_made_if_one_would_replace_a_file() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("kafka-topics.sh"), "#!/bin/sh").unwrap();
    let told = run(milena().args(["kafka", "--link"]).arg(directory.path()));
    assert!(told.code == Some(1) && told.err.contains("kafka-topics.sh exists"), "{told:?}");
    assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1);
}

#[test]
fn what_is_not_there_is_refused_by_its_name() {
    let consumer = format!("kafka-console-consumer --bootstrap-server {} --topic a", ports::reserve());
    let refusals = [
        ("connect-mirror-maker.sh mirror.properties", "kafka.apache.org/downloads"),
        ("kafka-run-class com.example.Tool", "com.example.Tool"),
        ("kafka-topics --zookeeper localhost:2181 --list", "--bootstrap-server"),
        ("kafka-server-stop --node-id 1", "--node-id is not expected"),
        ("kafka-server-start server.properties --daemon", "--daemon is not expected"),
        (&format!("{consumer} --formatter com.example.Avro"), "The formatter com.example.Avro"),
        (&format!("{consumer} --value-deserializer com.example.Avro"), "The deserializer com.example.Avro"),
    ];
    for (line, reason) in refusals {
        let told = run(&mut command(line));
        assert!(told.code == Some(1) && told.err.contains(reason), "{line}: {told:?}");
    }
    let told = run(milena().args(["kafka", "topic"]));
    assert!(told.code == Some(2) && told.err.contains("topics"), "{told:?}");
}

#[test]
fn the_producer_stops_at_bytes_that_are_not_utf_8() {
    let node = Node::start();
    let mut command = at(&node, "kafka-console-producer --bootstrap-server BROKER --topic names");
    let mut producer = command.stdin(Stdio::piped()).spawn().unwrap();
    producer.stdin.take().unwrap().write_all(b"Ann\nRen\xe9\n").unwrap();
    let output = producer.wait_with_output().unwrap();
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && told.contains("Line number 2 is not valid UTF-8"), "{told}");
    assert_eq!(node.done(&["consume", "names", "--exit-at-end"]), "Ann\n");
}

#[test]
fn a_consumer_commits_what_it_has_printed_when_it_is_stopped() {
    let node = Node::start();
    produce(&node, "kafka-console-producer --broker-list BROKER --topic orders --timeout 0", "one\ntwo\n");
    let reading =
        "kafka-console-consumer --bootstrap-server BROKER --whitelist ord.* --group billing --from-beginning";
    let mut consumer = at(&node, reading).spawn().unwrap();
    let mut lines = BufReader::new(consumer.stdout.take().unwrap()).lines();
    assert_eq!(lines.by_ref().take(2).map(Result::unwrap).collect::<Vec<_>>(), ["one", "two"]);
    signal(&consumer, Signal::TERM);
    let ended = consumer.wait_with_output().unwrap();
    assert_eq!(ended.status.code(), Some(143));
    assert!(
        String::from_utf8_lossy(&ended.stderr).ends_with("Processed a total of 2 messages\n"),
        "{ended:?}"
    );
    let current = "kafka-consumer-groups --bootstrap-server BROKER --group billing --reset-offsets --all-topics --shift-by 0 --export";
    assert_eq!(done(&node, current), "orders,0,2\n\n");
}

#[test]
fn a_command_waits_for_a_node_that_kafkas_commands_format_and_start() {
    let directory = tempfile::tempdir().unwrap();
    let (address, file) = (ports::reserve(), directory.path().join("server.properties"));
    std::fs::write(
        &file,
        format!("log.dirs={}/data\nlisteners=PLAINTEXT://{address}\n", directory.path().display()),
    )
    .unwrap();
    let mut waiting = command(&format!("kafka-topics --bootstrap-server {address} --create --topic early"))
        .spawn()
        .unwrap();
    let mut warnings = BufReader::new(waiting.stderr.take().unwrap()).lines();
    assert!(warnings.next().unwrap().unwrap().contains("does not answer"));

    let id = run(&mut command("kafka-storage random-uuid")).out;
    let formatted =
        run(command("kafka-storage format --standalone").args(["-t", id.trim(), "-c"]).arg(&file));
    assert!(formatted.out.starts_with("Formatting dynamic metadata voter directory"), "{formatted:?}");
    let mut node = command("kafka-server-start")
        .arg(&file)
        .args(["--override", "num.partitions=2"])
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let created = waiting.wait_with_output().unwrap();
    let offsets = run(&mut command(&format!("kafka-get-offsets --bootstrap-server {address} --topic early")));
    let cluster = run(&mut command(&format!("kafka-cluster cluster-id -b {address}")));
    signal(&node, Signal::TERM);
    assert!(node.wait().unwrap().success());
    assert_eq!(String::from_utf8_lossy(&created.stdout), "Created topic early.\n");
    assert_eq!((offsets.out.as_str(), cluster.out), ("early:0:0\nearly:1:0\n", format!("Cluster ID: {id}")));
}

#[test]
fn a_daemon_is_stopped_by_its_id_and_other_nodes_go_on() {
    let (directory, other) = (tempfile::tempdir().unwrap(), Node::start());
    let address = ports::reserve();
    // No other node on the machine has this id.
    let id = 1_000_000_000 + std::process::id();
    let settings = format!("node.id={id}\nlog.dirs=data\nlisteners=PLAINTEXT://{address}\n");
    std::fs::write(directory.path().join("server.properties"), settings).unwrap();
    let started = run(command("kafka-server-start.sh -daemon server.properties").current_dir(&directory));
    assert_eq!((started.code, started.err.as_str()), (Some(0), ""));
    let listed = run(&mut command(&format!("kafka-topics --bootstrap-server {address} --list")));
    let connection = std::net::TcpStream::connect(address);

    let stopped = run(&mut command(&format!("kafka-server-stop.sh --node-id={id}")));
    assert_eq!((listed.code, stopped.code, stopped.out.as_str()), (Some(0), Some(0), ""));
    let mut connection = connection.unwrap();
    connection.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    let end = connection.read(&mut [0]).map_err(|error| error.kind());
    assert!(matches!(end, Ok(0) | Err(ErrorKind::ConnectionReset)), "{end:?}");
    assert!(directory.path().join("logs/kafkaServer.out").exists());
    assert_eq!(done(&other, "kafka-topics --bootstrap-server BROKER --list"), "\n");
}

#[test]
fn a_measurement_keeps_its_rate_and_prints_progress_and_metrics() {
    let node = Node::start();
    let sent = done(
        &node,
        "kafka-producer-perf-test --bootstrap-server BROKER --topic load --num-records 41 --record-size 10 --throughput 200 \
         --reporting-interval 1 --warmup-records 1 --print-metrics",
    );
    let total = sent
        .lines()
        .find(|line| line.starts_with("41 records sent") && line.ends_with("99.9th."))
        .expect(&sent);
    assert!(total.split(' ').nth(3).unwrap().parse::<f64>().unwrap() < 210.0, "{sent}");
    for part in [
        "In steady state.\n",
        "ms max latency.\n",
        "40 steady state records sent",
        "=perf-producer-client}  : 41.000\n",
    ] {
        assert!(sent.contains(part), "{part}: {sent}");
    }
    let read = done(
        &node,
        "kafka-consumer-perf-test --bootstrap-server BROKER --topic load --num-records 41 --timeout 60000 --print-metrics",
    );
    assert!(read.ends_with("records-consumed-total:{client-id=perf-consumer-client} : 41.000\n"), "{read}");
}

#[test]
fn times_are_those_of_the_zone() {
    let node = Node::start();
    let line = "kafka-consumer-perf-test --bootstrap-server BROKER --topic none --num-records 0 --hide-header --date-format XXX";
    let told = run(at(&node, line).env("TZ", "IST-5:30"));
    assert!(told.out.starts_with("+05:30, +05:30, 0.0000, "), "{told:?}");
}
