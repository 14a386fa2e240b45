//! A node whose only role is controller, and a broker of its cluster.

use std::path::Path;

use crate::commands::node::{Node, milena, run};

const CONTROLLER: &str = "process.roles=controller
node.id=101
controller.listener.names=CONTROLLER
listeners=CONTROLLER://127.0.0.1:0
controller.quorum.bootstrap.servers=127.0.0.1:9093
";

fn write(directory: &Path, name: &str, text: &str) -> String {
    let path = directory.join(name);
    std::fs::write(&path, text).expect("written");
    path.to_str().expect("text").to_owned()
}

fn controller(directory: &Path, port: &str) -> Node {
    let file = write(directory, "controller", CONTROLLER);
    let mut command = milena();
    command.args(["start", "--config", &file, "--port", port, "--data-dir"]).arg(directory.join("101"));
    command.arg("--ready-file").arg(directory.join("ready"));
    Node::start_by(&mut command)
}

#[test]
fn a_broker_serves_what_a_controller_alone_decides() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let directory = directory.path();
    let first = controller(directory, "0");
    let meta = std::fs::read_to_string(directory.join("101/meta.properties")).expect("it was formatted");
    let cluster_id = meta.lines().find_map(|line| line.strip_prefix("cluster.id=")).expect("it says so");
    let address = first.bootstrap.clone();
    let ready = std::fs::read_to_string(directory.join("ready")).expect("it is ready");
    assert_eq!(ready.trim(), address);
    let file = format!(
        "process.roles=broker\nnode.id=1\ncontroller.listener.names=CONTROLLER\nlisteners=PLAINTEXT://127.0.0.1:0\n\
         controller.quorum.bootstrap.servers={address}\noffsets.topic.replication.factor=1\n"
    );
    let file = write(directory, "broker", &file);
    let mut command = milena();
    command.env("CLUSTER_ID", cluster_id).args(["start", "--config", &file, "--data-dir"]);
    let broker = Node::start_by(command.arg(directory.join("1")));
    broker.done(&["topic", "create", "flights", "-p", "3"]);
    let sent = broker.ask_with_input(&["produce", "flights"], b"LH1\nLH2\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);

    first.stop();
    broker.done(&["consume", "flights", "--from-beginning", "--count", "2"]);
    let port = address.rsplit(':').next().expect("a port");
    let again = controller(directory, port);
    assert_eq!(again.bootstrap, address);
    broker.done(&["topic", "create", "trains", "-p", "1"]);
    let told = broker.answer(&["cluster", "quorum"]);
    assert_eq!(told["leader"], 101, "{told}");
}

#[test]
fn a_controller_tells_of_the_quorum_and_refuses_what_brokers_are_asked() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let controller = controller(directory.path(), "0");
    assert_eq!(controller.answer(&["cluster", "quorum"])["leader"], 101);
    controller.refused(&["why", "partition", "t-0"], 8, "no version of Metadata in common");
    controller.refused(&["topic", "list"], 8, "no version of Metadata in common");
    controller.refused(&["node", "list"], 4, "MISMATCHED_ENDPOINT_TYPE");
}

#[test]
fn listeners_for_clients_are_refused() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let text = CONTROLLER.replace("listeners=CONTROLLER", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER");
    let file = write(directory.path(), "both", &text);
    let told = run(milena().args(["start", "--config", &file]));
    assert_eq!(told.code, Some(2), "{}", told.err);
    for words in ["error[config-conflict]: listeners=PLAINTEXT", "which serves no clients"] {
        assert!(told.err.contains(words), "{words}: {}", told.err);
    }
}
