//! Three nodes that are all brokers and controllers, as docs/cluster.md starts them.

use std::path::Path;

use crate::commands::node::{Node, milena, run};
use crate::commands::ports;

const IDS: [usize; 3] = [1, 2, 3];
/// With the default interval, a pause of one second would end the short sessions of these tests.
const FREQUENT_HEARTBEATS: &str = "--override=broker.heartbeat.interval.ms=500";
const CLUSTER: &str = "Ktree-controllers-0001";

/// Ports for the controllers' listeners: the settings of each node name those of all.
fn controller_ports() -> [u16; 3] {
    IDS.map(|_| ports::reserve().port())
}

/// Starts all of them, each with a directory of its own.
fn start(directory: &Path, ports: [u16; 3], quorum: &str) -> Vec<Node> {
    std::thread::scope(|scope| {
        let starting = IDS.map(|id| {
            scope.spawn(move || Node::start_by(&mut command("start", directory, id, ports, quorum)))
        });
        starting.map(|started| started.join().expect("it starts")).into()
    })
}

fn command(verb: &str, directory: &Path, id: usize, ports: [u16; 3], quorum: &str) -> std::process::Command {
    let mut command = milena();
    command
        .env("CLUSTER_ID", CLUSTER)
        .args(verb.split(' '))
        .arg("--data-dir")
        .arg(directory.join(id.to_string()));
    let listeners = format!("listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:{}", ports[id - 1]);
    for setting in [&format!("node.id={id}"), &listeners, quorum, "broker.session.timeout.ms=3000"] {
        command.args(["--override", setting]);
    }
    command.arg(FREQUENT_HEARTBEATS);
    command
}

/// One of them is killed, the controller that leads, and the others, which are returned, continue.
fn outlive_the_leader(mut nodes: Vec<Node>) -> Vec<Node> {
    nodes[0].done(&["topic", "create", "flights", "-p", "3"]);
    let sent = nodes[0].ask_with_input(&["produce", "flights"], b"LH1\nLH2\nLH3\nLH4\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    let told = nodes[0].answer(&["cluster", "quorum"]);
    let leader = told["leader"].as_u64().and_then(|id| usize::try_from(id).ok()).expect("there is one");
    nodes.remove(leader - 1).kill();
    nodes[0].done(&["topic", "create", "trains", "-p", "1"]);
    let read = nodes[1].done(&["consume", "flights", "--from-beginning", "--count", "4"]);
    let mut flights: Vec<&str> = read.lines().collect();
    flights.sort_unstable();
    assert_eq!(flights, ["LH1", "LH2", "LH3", "LH4"]);
    nodes
}

#[test]
fn three_nodes_that_name_each_other_outlive_their_leader() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let voters = IDS.map(|id| format!("{id}@127.0.0.1:{}", ports[id - 1])).join(",");
    let quorum = format!("controller.quorum.voters={voters}");
    let mut left = outlive_the_leader(start(directory.path(), ports, &quorum));

    // The next leader is killed, too. The last node still knows the others.
    let leader = left[0].answer(&["cluster", "quorum"])["leader"].clone();
    let brokers = left[0].answer(&["node", "list"]);
    let mut brokers = brokers.as_array().expect("a list").iter();
    let address = &brokers.find(|broker| broker["name"] == leader).expect("it is a broker")["address"];
    let leader = left.iter().position(|node| *address == node.bootstrap).expect("it runs");
    left.remove(leader).kill();
    let told = left[0].ask(&["cluster", "quorum", "--timeout", "2s", "-o", "json"]);
    assert_eq!(told.code, Some(7), "{}", told.err);
    let quorum: serde_json::Value = serde_json::from_str(&told.out).expect("JSON");
    let replicas = quorum["replicas"].as_array().expect("a list");
    let missing = replicas.iter().filter(|replica| replica["state"] == "not reached").count();
    assert_eq!((missing, replicas.len()), (2, 3), "{quorum}");
    let told = left[0].ask(&["doctor", "--timeout", "2s"]);
    assert!(told.err.contains("error[controller]: the controller does not respond"), "{}", told.err);
    assert_eq!(told.out.matches("seen: controller ").count(), 3, "{}", told.out);
}

#[test]
fn three_nodes_with_voters_in_the_metadata_outlive_their_leader() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let quorum = format_dynamic(directory.path(), ports);
    drop(outlive_the_leader(start(directory.path(), ports, &quorum)));
}

/// Formats all of them with their voters in the metadata. Returns the setting that tells where they are.
fn format_dynamic(directory: &Path, ports: [u16; 3]) -> String {
    let address = |id: usize| format!("127.0.0.1:{}", ports[id - 1]);
    let quorum = format!("controller.quorum.bootstrap.servers={}", IDS.map(address).join(","));
    let voters = IDS.map(|id| {
        let directory_id = run(milena().args(["storage", "random-uuid"])).out;
        format!("{id}@{}:{}", address(id), directory_id.trim())
    });
    for id in IDS {
        let mut format = command("storage format", directory, id, ports, &quorum);
        let told = run(format.args(["--initial-controllers", &voters.join(",")]));
        assert_eq!(told.code, Some(0), "{}", told.err);
    }
    quorum
}

/// Two of three are lost for good. The third is made the only voter, and the broker that was left comes back to it. `alone` are
/// the settings of the quorum from then on.
fn continue_with_one(directory: &Path, ports: [u16; 3], quorum: &str, alone: &str) {
    let nodes = start(directory, ports, quorum);
    let broker = nodes[0].joined_with(&[FREQUENT_HEARTBEATS]);
    // One replica is left on a broker that runs all the time.
    let create = ["topic", "create", "flights", "-p", "4", "--replication-factor", "4"];
    broker.done(&[&create[..], &["-c", "min.insync.replicas=1"]].concat());
    let sent = broker.ask_with_input(&["produce", "flights"], b"LH1\nLH2\nLH3\nLH4\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    let recover = |options: &[&str]| {
        run(command("storage recover --only-voter", directory, 1, ports, quorum).args(options))
    };
    let told = recover(&["--yes"]);
    assert!(told.code == Some(1) && told.err.contains("in use"), "the node runs: {told:?}");
    // The one that stays is the last: the others would be a majority, and the broker would know more than it.
    nodes.into_iter().rev().for_each(Node::kill);
    let told = recover(&[]);
    assert!(told.code == Some(2) && told.err.contains("add --yes"), "{told:?}");
    assert_eq!(told.out.matches("is removed").count(), 2, "{told:?}");
    let told = recover(&["--yes"]);
    assert!(told.code == Some(0) && told.out.contains("node 1 is the only voter"), "{told:?}");

    let first = Node::start_by(&mut command("start", directory, 1, ports, alone));
    broker.done(&["topic", "create", "trains", "-p", "1"]);
    let read = broker.done(&["consume", "flights", "--from-beginning", "--count", "4"]);
    let mut flights: Vec<&str> = read.lines().collect();
    flights.sort_unstable();
    assert_eq!(flights, ["LH1", "LH2", "LH3", "LH4"]);

    // The lost ones return after all, with their old settings. They would be a majority of the old voters.
    let returned = std::thread::scope(|scope| {
        let starting = [2, 3].map(|id| {
            scope.spawn(move || Node::start_by(&mut command("start", directory, id, ports, quorum)))
        });
        starting.map(|started| started.join().expect("it starts"))
    });
    returned[0].done(&["topic", "create", "ships", "-p", "1"]);
    first.stop();
    let first = Node::start_by(&mut command("start", directory, 1, ports, alone));
    let told = first.answer(&["cluster", "quorum"]);
    let roles = told["replicas"].as_array().into_iter().flatten().map(|it| (&it["node"], &it["role"]));
    let leaders: Vec<_> = roles.filter(|(_, role)| *role != "observer").map(|(node, _)| node).collect();
    assert_eq!(leaders, [1], "{told}");
    let topics = returned[1].done(&["topic", "list", "-o", "name"]);
    assert_eq!(topics.lines().collect::<Vec<_>>(), ["flights", "ships", "trains"]);
}

#[test]
fn one_of_three_controllers_with_voters_in_the_settings_continues_alone() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let voters = IDS.map(|id| format!("{id}@127.0.0.1:{}", ports[id - 1])).join(",");
    let alone = format!("controller.quorum.voters=1@127.0.0.1:{}", ports[0]);
    continue_with_one(directory.path(), ports, &format!("controller.quorum.voters={voters}"), &alone);
}

#[test]
fn one_of_three_controllers_with_voters_in_the_metadata_continues_alone() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let quorum = format_dynamic(directory.path(), ports);
    continue_with_one(directory.path(), ports, &quorum, &quorum);
}

/// The controller that is left was down while a topic was created. A broker has that metadata, and gives it a copy.
#[test]
fn a_controller_that_was_left_behind_continues_with_the_metadata_of_a_broker() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let quorum = format_dynamic(directory.path(), ports);
    let mut nodes = start(directory.path(), ports, &quorum);
    let broker = nodes[0].joined_with(&[FREQUENT_HEARTBEATS]);
    nodes.remove(0).stop();
    let create = ["topic", "create", "late", "-p", "3", "--replication-factor", "3"];
    broker.done(&[&create[..], &["-c", "min.insync.replicas=1"]].concat());
    let sent = broker.ask_with_input(&["produce", "late"], b"LH1\nLH2\nLH3\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    nodes.into_iter().for_each(Node::kill);

    let of_node = |data: &Path| data.join("__cluster_metadata-0");
    let (own, copy) = (of_node(&directory.path().join("1")), of_node(&broker.directory().join("data")));
    std::fs::rename(&own, directory.path().join("set-aside")).expect("moved");
    std::fs::create_dir(&own).expect("made");
    // A broker that does not run writes nothing meanwhile.
    broker.hang();
    for entry in std::fs::read_dir(copy).expect("there") {
        let entry = entry.expect("readable");
        std::fs::copy(entry.path(), own.join(entry.file_name())).expect("copied");
    }
    let mut recover = command("storage recover --only-voter --yes", directory.path(), 1, ports, &quorum);
    let told = run(&mut recover);
    assert_eq!(told.code, Some(0), "{}", told.err);
    let first = Node::start_by(&mut command("start", directory.path(), 1, ports, &quorum));
    broker.go_on();
    assert_eq!(broker.done(&["consume", "late", "--from-beginning", "--count", "3"]).lines().count(), 3);
    first.done(&["topic", "create", "later", "-p", "1"]);
}

/// The log of one controller is damaged. A log made of what is left there would lack topics for good.
fn copy_a_damaged_log(directory: &Path, ports: [u16; 3], quorum: &str) {
    let mut nodes = start(directory, ports, quorum);
    for topic in ["flights", "trains", "ships"] {
        nodes[0].done(&["topic", "create", topic, "-p", "1", "--replication-factor", "3"]);
    }
    nodes.remove(2).stop();
    let log = directory.join("3/__cluster_metadata-0/00000000000000000000.log");
    let mut content = std::fs::read(&log).expect("there");
    content[20..60].fill(0xff);
    std::fs::write(&log, content).expect("written");
    let refused = run(&mut command("start", directory, 3, ports, quorum));
    assert!(refused.code == Some(1) && refused.err.contains("storage recover"), "{refused:?}");
    let told = run(&mut command("storage recover", directory, 3, ports, quorum));
    assert!(told.code == Some(0) && told.out.contains("copies it from them"), "{told:?}");

    let third = Node::start_by(&mut command("start", directory, 3, ports, quorum));
    // It is needed as a voter from now on.
    nodes.remove(0).kill();
    third.done(&["topic", "create", "cars", "-p", "1"]);
    let topics = third.done(&["topic", "list", "-o", "name"]);
    assert_eq!(topics.lines().collect::<Vec<_>>(), ["cars", "flights", "ships", "trains"]);
}

#[test]
fn a_controller_of_three_in_the_settings_copies_a_damaged_log_from_the_others() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let voters = IDS.map(|id| format!("{id}@127.0.0.1:{}", ports[id - 1])).join(",");
    copy_a_damaged_log(directory.path(), ports, &format!("controller.quorum.voters={voters}"));
}

#[test]
fn a_controller_of_three_in_the_metadata_copies_a_damaged_log_from_the_others() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let quorum = format_dynamic(directory.path(), ports);
    copy_a_damaged_log(directory.path(), ports, &quorum);
}

/// The settings still name all three.
#[test]
fn a_controller_that_has_lost_its_log_and_the_others_continues_with_what_its_partitions_tell() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = controller_ports();
    let quorum = format_dynamic(directory.path(), ports);
    let nodes = start(directory.path(), ports, &quorum);
    nodes[0].done(&["topic", "create", "flights", "-p", "1", "--replication-factor", "3"]);
    // It is acknowledged when all of them have their replica.
    let sent = nodes[0].ask_with_input(&["produce", "flights"], b"LH1\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    nodes.into_iter().for_each(Node::kill);
    std::fs::remove_dir_all(directory.path().join("1/__cluster_metadata-0")).expect("removed");
    let mut recover = command("storage recover --only-voter --yes", directory.path(), 1, ports, &quorum);
    let told = run(&mut recover);
    assert!(told.code == Some(0) && told.out.contains("flights: restored"), "{told:?}");
    let first = Node::start_by(&mut command("start", directory.path(), 1, ports, &quorum));
    assert_eq!(first.done(&["topic", "list", "-o", "name"]).trim(), "flights");
}
