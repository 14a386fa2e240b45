//! `milena topic storage`, and what the other commands show of diskless topics. The store is a directory.

mod findings;
mod switches;

use std::path::PathBuf;

use serde_json::Value;

use super::node::{Node, Told, milena, run};
use super::tiers::{wait_until, words};

const RAISE: &str = "feature set milena.tiering=1 milena.diskless=1";

/// The store, and the directories of the nodes. Each node has the name of its zone.
struct Place(tempfile::TempDir);

impl Place {
    fn new() -> Self {
        let place = Self(tempfile::tempdir().expect("a temporary directory"));
        std::fs::create_dir(place.path("bucket")).expect("made");
        place
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// Runs a command here.
    fn run(&self, line: &str) -> Told {
        run(milena().current_dir(self.0.path()).args(words(line)))
    }

    fn start(&self, zone: &str, joined: Option<&Node>, more: &[&str]) -> Node {
        let settings = [
            "remote.log.storage.system.enable=true",
            "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
            "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
            &format!("rsm.config.storage.root={}", self.path("bucket").display()),
            &format!("broker.rack={zone}"),
            "rlmm.config.remote.log.metadata.topic.num.partitions=1",
            "remote.log.manager.task.interval.ms=100",
            "default.replication.factor=1",
            // The disk of the developer may be nearly full.
            "milena.tiering.disk.reserve.bytes=0",
            "milena.http.listener=127.0.0.1:0",
        ];
        let mut command = milena();
        command.args(["start", "--port", "0", "--data-dir"]).arg(self.path(zone));
        command.args(joined.iter().flat_map(|first| ["--join", &first.bootstrap]));
        Node::start_by(command.args(settings.iter().chain(more).flat_map(|it| ["--override", it])))
    }

    /// A node with the diskless topic `t`, and with the ledger.
    fn first(&self, more: &[&str]) -> Node {
        let node = self.start("a", None, more);
        for line in [RAISE, "topic create t -p 1", "topic storage t diskless"] {
            node.done(&words(line));
        }
        wait_until("the ledger is read", &|| node.done(&words("why partition t-0")).contains("remote bytes"));
        node
    }

    /// A broker with a second replica of `t`.
    fn second(&self, first: &Node, more: &[&str]) -> Node {
        let second = self.start("b", Some(first), more);
        shows(first, "doctor", "t-0: no replica in b");
        shows(first, "partition reassign t-0=1,2", "t-0");
        for node in [first, &second] {
            wait_until("it is in sync", &|| {
                node.ask(&words("kafka topics --describe --topic t")).out.contains("Isr: 1,2")
            });
        }
        second
    }
}

/// Repeats a command until it prints `text`, and returns that output.
fn shows(node: &Node, line: &str, text: &str) -> String {
    let last = std::cell::RefCell::new(String::new());
    wait_until(&format!("{line} shows {text}"), &|| {
        last.replace(node.ask(&words(line)).out);
        last.borrow().contains(text)
    });
    last.take()
}

fn produce(node: &Node, options: &str, lines: &str) {
    let told =
        node.ask_with_input(&words(&format!("produce {options} -X compression.type=none")), lines.as_bytes());
    assert_eq!(told.code, Some(0), "{told:?}");
}

fn tier(node: &Node) -> Value {
    node.answer(&words("topic tier t"))[0].take()
}
