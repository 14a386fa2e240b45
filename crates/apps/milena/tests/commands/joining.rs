//! `milena start --join`.

use crate::commands::node::{Node, milena, run};
use crate::commands::ports;
use crate::polling::pause;

#[test]
fn a_cluster_whose_controllers_are_not_reached_is_not_joined() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let (first, second) = (directory.path().join("one"), directory.path().join("two"));
    let nobody = ports::reserve().to_string();
    let node = Node::start_with(&[
        "--data-dir",
        first.to_str().expect("text"),
        "--override",
        "listeners=PLAINTEXT://localhost:0,CONTROLLER://localhost:0",
        "--override",
        &format!("advertised.listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://{nobody}"),
    ]);
    let told = run(milena().args(["start", "--join", &node.bootstrap, "--data-dir"]).arg(&second));
    assert_eq!(told.code, Some(2), "{}", told.err);
    for words in ["error[join-controllers]: ", &nobody, "milena explain join-controllers"] {
        assert!(told.err.contains(words), "{words}: {}", told.err);
    }
    assert!(!second.exists(), "nothing is made");
}

#[test]
fn a_cluster_of_three_loses_a_broker_and_no_record() {
    let first = Node::start();
    let (second, third) = (first.joined_by_broker(), first.joined_by_broker());
    assert_eq!(first.answer(&["node", "list"]).as_array().map(Vec::len), Some(3));
    first.done(&["topic", "create", "flights", "-p", "3"]);
    let sent = first.ask_with_input(&["produce", "flights"], b"LH1\nLH2\nLH3\nLH4\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    second.kill();
    // Other brokers lead its partitions as soon as the controller has noticed it.
    let read = third.done(&["consume", "flights", "--from-beginning", "--count", "4"]);
    let mut flights: Vec<&str> = read.lines().collect();
    flights.sort_unstable();
    assert_eq!(flights, ["LH1", "LH2", "LH3", "LH4"]);
    let settings = third.done(&["config", "describe", "broker", "all"]);
    for expected in ["default.replication.factor  3", "min.insync.replicas         2"] {
        assert!(settings.contains(expected), "{settings}");
    }

    // The first one continues alone, once it knows that the others will not come back.
    third.kill();
    for lost in ["2", "3"] {
        while first.ask(&["node", "unregister", lost]).code != Some(0) {
            pause();
        }
    }
    let sent = first.ask_with_input(&["produce", "flights"], b"LH5\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    first.done(&["consume", "flights", "-g", "late", "--from-beginning", "--count", "5"]);
}

#[test]
fn brokers_that_join_at_the_same_time_get_ids_of_their_own() {
    let first = Node::start();
    let others = std::thread::scope(|scope| {
        let joining = [(); 4].map(|()| scope.spawn(|| first.joined_by_another()));
        joining.map(|joined| joined.join().expect("it joins"))
    });
    let nodes = first.answer(&["node", "list"]);
    let ids: Vec<_> = nodes.as_array().into_iter().flatten().map(|node| node["name"].clone()).collect();
    assert_eq!(ids, [1, 2, 3, 4, 5]);
    let quorum = first.answer(&["cluster", "quorum"]);
    let voters = quorum["replicas"].as_array().into_iter().flatten().filter(|it| it["role"] != "observer");
    assert_eq!(voters.count(), 3, "{quorum}");
    for log in others.iter().map(|other| &other.start_log).filter(|_| cfg!(target_os = "linux")) {
        assert!(log.contains("joins the cluster") && !log.contains("with the same id"), "{log}");
    }
}

#[test]
fn a_broker_that_has_lost_its_disks_is_replaced_unless_it_alone_had_records() {
    let first = Node::start();
    let (second, _third) = (first.joined_by_another(), first.joined_by_another());
    first.done(&["topic", "create", "flights", "-p", "3"]);
    let sent = first.ask_with_input(&["produce", "flights"], b"LH1\nLH2\nLH3\nLH4\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    first.done(&["topic", "create", "single", "-p", "3", "--replication-factor", "1"]);
    second.kill();
    while first.answer(&["node", "list"])[1]["state"] != "fenced" {
        pause();
    }

    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let replacement = || {
        let mut command = milena();
        command.args(["start", "--join", &first.bootstrap, "--replace", "2", "--port", "0", "--data-dir"]);
        command.arg(&data);
        command
    };
    let told = run(&mut replacement());
    assert_eq!(told.code, Some(2), "{}", told.err);
    for words in ["error[join-replace]: ", "every record of single-", "with its own data directories"] {
        assert!(told.err.contains(words), "{words}: {}", told.err);
    }
    assert!(!data.exists(), "nothing is made");

    first.done(&["topic", "delete", "single"]);
    let _replaced = Node::start_by(&mut replacement());
    // It copies what the other nodes have.
    let troubled = || first.answer(&["partition", "list", "--troubled"]);
    while troubled().as_array().is_none_or(|partitions| !partitions.is_empty()) {
        pause();
    }
    let partitions = first.answer(&["partition", "list", "flights"]);
    let states: Vec<_> = partitions.as_array().into_iter().flatten().map(|it| it["state"].clone()).collect();
    assert_eq!(states, ["in sync"; 3], "{partitions}");
}

#[test]
fn a_topic_from_the_time_of_a_single_node_gets_replicas_on_the_others() {
    let first = Node::start();
    first.done(&["topic", "create", "flights", "-p", "2"]);
    let sent = first.ask_with_input(&["produce", "flights"], b"LH1\nLH2\nLH3\nLH4\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
    let _others = [first.joined_by_another(), first.joined_by_another()];
    let in_sync = || {
        let partitions = first.answer(&["partition", "list", "flights"]);
        let partitions = partitions.as_array().into_iter().flatten();
        partitions.map(|it| it["in_sync_replicas"].as_array().map_or(0, Vec::len)).collect::<Vec<_>>()
    };
    while in_sync() != [3, 3] {
        pause();
    }
}

#[test]
fn a_producer_that_is_refused_learns_which_setting_does_it() {
    let first = Node::start();
    let second = first.joined_by_another();
    first.done(&[
        "topic",
        "create",
        "t",
        "-p",
        "1",
        "--replication-factor",
        "2",
        "-c",
        "min.insync.replicas=2",
    ]);
    second.stop();
    let told = first.ask_with_input(&["produce", "t", "--timeout", "5s"], b"a\n");
    assert_eq!(told.code, Some(7), "{}", told.err);
    assert!(told.err.contains("t-0 has 1 replica in sync, and min.insync.replicas is 2;"), "{}", told.err);
}

#[test]
fn a_directory_is_the_same_node_however_it_is_named_and_without_its_settings() {
    let first = Node::start();
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let path = data.to_str().expect("text");
    let start = |options: &[&str]| Node::start_by(milena().args(["start", "--port", "0"]).args(options));
    start(&["--join", &first.bootstrap, "--broker-only", "--data-dir", path]).stop();
    let named = format!("log.dirs={path}");
    let is_second = |node: &Node| {
        let nodes = first.answer(&["node", "list"]);
        assert_eq!((&nodes[1]["name"], nodes.as_array().map(Vec::len)), (&2.into(), Some(2)), "{nodes}");
        assert_eq!(
            node.answer(&["cluster", "describe"])["name"],
            first.answer(&["cluster", "describe"])["name"]
        );
    };
    let second = start(&["--override", &named]);
    is_second(&second);
    second.stop();
    let own = ["--override", "controller.quorum.voters=2@127.0.0.1:9"];
    let told = run(milena().args(["start", "--port", "0", "--override", &named]).args(own));
    assert!(told.err.contains("error[second-controller]: "), "{}", told.err);
    std::fs::remove_file(data.join("server.properties")).expect("it has one");
    is_second(&start(&["--override", &named]));
}

#[test]
fn a_new_broker_at_the_address_of_a_lost_one_says_how_to_replace_it() {
    let first = Node::start();
    let port = ports::reserve().port().to_string();
    let join = |name: &str| {
        let words = ["start", "--join", &first.bootstrap, "--port", &port, "--data-dir"];
        Node::start_by(milena().args(words).arg(first.directory().join(name)))
    };
    join("lost").stop();
    let new = join("new");
    assert!(new.start_log.contains("an empty directory and --replace 2"), "{}", new.start_log);
}
