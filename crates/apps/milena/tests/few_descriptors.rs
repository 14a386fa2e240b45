//! A node with a low limit on open files: partitions leave enough descriptors for clients, and partitions that exceed the limit
//! are refused.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use crate::commands::ports;

/// Ends the node with the test.
struct Node(Child);

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Node {
    /// A node that may open 300 files, and its address for clients.
    fn start(options: &[&str]) -> (Self, String) {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let ready = directory.path().join("ready");
        let start = "ulimit -n 300; exec \"$0\" --ephemeral --ready-file \"$@\"";
        let mut node = Command::new("sh");
        node.args(["-c", start, env!("CARGO_BIN_EXE_milena")]).arg(&ready).args(options);
        let node = Self(node.stderr(Stdio::null()).spawn().expect("the binary runs"));
        let bootstrap = std::iter::repeat_with(|| std::fs::read_to_string(&ready))
            .inspect(|_| std::thread::yield_now())
            .find_map(|read| read.ok().filter(|text| !text.is_empty()))
            .expect("it repeats");
        (node, bootstrap.trim().to_owned())
    }

    /// How many files and sockets it has open; `None` if the system does not show it.
    fn open_files(&self) -> Option<usize> {
        let files = Path::new("/proc").join(self.0.id().to_string()).join("fd");
        std::fs::read_dir(files).ok().map(Iterator::count)
    }
}

fn create(bootstrap: &str, topic: &str, partitions: &str) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_milena"));
    command.args(["topic", "create", topic, "-p", partitions, "--bootstrap-server", bootstrap]);
    command.stdin(Stdio::null()).output().expect("the binary runs")
}

#[test]
fn partitions_and_clients_leave_each_other_room() {
    let (node, bootstrap) = Node::start(&["--port", "0"]);
    let bootstrap = bootstrap.as_str();

    let created = create(bootstrap, "t", "200");
    assert!(created.status.success(), "{created:?}");
    let refused = create(bootstrap, "one-more", "1");
    let said = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success());
    for word in ["there may be 200", "300 files", "ulimit -n"] {
        assert!(said.contains(word), "no {word:?} in {said}");
    }
    let clients: Vec<_> = (0..30).map(|_| TcpStream::connect(bootstrap).expect("there is room")).collect();
    assert!(create(bootstrap, "t", "1").stderr.starts_with(b"error"), "another client is answered");
    drop(clients);
    assert!(node.open_files().is_none_or(|open| open < 100), "partitions that nobody uses have no file open");
}

/// Connects `count` clients that each ask for the APIs; the first `served` are answered.
fn crowd(address: &str, count: usize, served: usize) -> Vec<TcpStream> {
    let api_versions = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff];
    let connect = |_| {
        let mut client = TcpStream::connect(address).expect("the backlog has room");
        client.write_all(&api_versions).expect("it is connected");
        client
    };
    let mut clients: Vec<TcpStream> = (0..count).map(connect).collect();
    for (number, client) in clients.iter_mut().take(served).enumerate() {
        client.set_read_timeout(Some(Duration::from_secs(30))).expect("a time");
        client
            .read_exact(&mut [0; 4])
            .unwrap_or_else(|error| panic!("client {number} of {address}: {error}"));
    }
    clients
}

#[test]
fn clients_and_brokers_at_the_controller_leave_each_other_and_the_logs_room() {
    let controller_address = ports::reserve().to_string();
    let listeners = format!("listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://{controller_address}");
    let (node, bootstrap) = Node::start(&["--override", &listeners]);

    // As docs/operating.md has it: 43 connections in all, of which a quarter is the controller's.
    let clients = crowd(&bootstrap, 60, 32);
    let brokers = crowd(&controller_address, 50, 11);
    assert!(node.open_files().is_none_or(|open| open < 100), "200 are left for logs");
    drop(clients);
    let created = create(&bootstrap, "t", "200");
    assert!(created.status.success(), "{created:?}");
    drop(brokers);
}
