//! `milena security rotate`, in the secured cluster of the manual.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::Stdio;
use std::sync::mpsc::{TryRecvError, channel};

use rustix::process::Signal;

use crate::commands::node::{Node, Told, milena, piped, run, signal};
use crate::commands::ports;
use crate::polling::pause;

/// Installs the file of a node, and ends the process that [`supervised`] then starts again.
const RESTART: &str = "cp {file} {node}.properties && kill $(cat {node}.pid)";

/// A node that starts with `ID.properties`, and again whenever its process has ended.
fn supervised(directory: &Path, id: usize, options: &str) -> Node {
    let (milena, port) = (env!("CARGO_BIN_EXE_milena"), ports::reserve().port());
    let script = format!(
        "cp security/localhost.properties {id}.properties
         trap 'kill -9 $!; wait; exit' TERM
         while :; do
             {milena} start --config {id}.properties --port {port} --data-dir {id} {options} & echo $! > {id}.pid
             wait $! || exit
         done"
    );
    Node::start_by(piped("sh").current_dir(directory).args(["-c", &script]))
}

struct Cluster {
    nodes: Vec<Node>,
    directory: tempfile::TempDir,
}

impl Cluster {
    fn start(count: usize) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let told = run(milena().args(["security", "create", "localhost"]).current_dir(directory.path()));
        assert_eq!(told.code, Some(0), "{}", told.err);
        let mut nodes = vec![supervised(directory.path(), 1, "")];
        let join = format!("--join {}", nodes[0].bootstrap);
        nodes.extend((2..=count).map(|id| supervised(directory.path(), id, &join)));
        Self { nodes, directory }
    }

    /// Runs a command with the settings in this file.
    fn ask(&self, file: &str, words: &[&str]) -> Told {
        run(self.nodes[0].command(words).args(["--command-config", file]).current_dir(self.directory.path()))
    }

    fn done(&self, words: &[&str]) -> String {
        let told = self.ask("security/admin.properties", words);
        assert_eq!(told.code, Some(0), "{words:?}: {}", told.err);
        told.out
    }

    fn rotate(&self, words: &[&str]) -> Told {
        self.ask("security/admin.properties", &[&["security", "rotate", "--timeout", "2m"], words].concat())
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.directory.path().join(name)).expect("it is there")
    }

    /// The last line of a key counts.
    fn login_with(&self, first: &str, overriding: &str) -> Told {
        std::fs::write(self.directory.path().join("tried"), [first, overriding].concat()).expect("written");
        self.ask("tried", &["topic", "list"])
    }

    /// Runs `change` while ann writes and reads records of a new topic without a break.
    fn under_load(&self, topic: &str, change: impl FnOnce()) {
        for right in ["read", "write"] {
            self.done(&["acl", "allow", "ann", right, "--topic", topic]);
        }
        self.done(&["topic", "create", topic, "-p", "1"]);
        for node in &self.nodes {
            let mut list =
                node.command(&["topic", "list", "-o", "name", "--command-config", "ann.properties"]);
            while !run(list.current_dir(self.directory.path())).out.contains(topic) {
                pause();
            }
        }
        let servers = self.nodes.iter().map(|node| node.bootstrap.as_str()).collect::<Vec<_>>().join(",");
        let client = |words: &[&str]| {
            let mut command = milena();
            command.args(words).args([
                "-b",
                &servers,
                "--command-config",
                "ann.properties",
                "--timeout",
                "2m",
            ]);
            command.current_dir(self.directory.path()).stdin(Stdio::piped()).spawn().expect("it runs")
        };
        let (mut producer, mut consumer) =
            (client(&["produce", topic]), client(&["consume", topic, "--from-beginning"]));
        let mut input = producer.stdin.take().expect("it is piped");
        let mut output = BufReader::new(consumer.stdout.take().expect("it is piped")).lines();
        let (running, ended) = channel::<()>();
        let load = std::thread::spawn(move || {
            for number in 0.. {
                let is_last = ended.try_recv() == Err(TryRecvError::Disconnected);
                writeln!(input, "{number}").expect("the producer runs");
                assert_eq!(output.next().expect("the consumer runs").expect("text"), number.to_string());
                if is_last {
                    break;
                }
                pause();
            }
            output
        });
        change();
        drop(running);
        let _output = load.join().expect("every record arrives once, and in order");
        signal(&consumer, Signal::TERM);
        for client in [producer, consumer] {
            let ended = client.wait_with_output().expect("it is ours");
            let errors = String::from_utf8_lossy(&ended.stderr);
            assert!(!errors.contains("error"), "{errors}");
        }
    }
}

#[test]
fn all_secrets_are_rotated_under_load_although_the_command_is_interrupted() {
    let cluster = Cluster::start(3);
    cluster.done(&["user", "set", "ann", "--client-config", "ann.properties"]);
    let [old_admin, old_ann, old_node] =
        ["security/admin.properties", "ann.properties", "security/passwords.properties"]
            .map(|it| cluster.read(it));
    let rotate = |command: &str, options: &[&str]| {
        let words = ["passwords", "ca", "--client-config", "ann.properties", "--command", command];
        cluster.rotate(&[&words, options].concat())
    };

    cluster.under_load("before", || {
        let told = rotate(RESTART, &[]);
        assert!(told.code == Some(0) && told.out.contains("--clients-updated"), "{told:?}");
    });
    assert_eq!(cluster.login_with(&old_ann, "").code, Some(0), "the old CA works until the switch");
    let told = cluster.rotate(&["certificates", "--command", RESTART]);
    assert!(told.code == Some(2) && told.err.contains("milena security rotate passwords ca"), "{told:?}");

    cluster.under_load("after", || {
        // The second restart of the switch fails, and then the second one of the last round.
        let failing =
            format!("echo >> count; case $(($(wc -l < count))) in 2 | 6) exit 1 ;; esac; {RESTART}");
        for _ in 0..2 {
            let told = rotate(&failing, &["--clients-updated"]);
            assert!(told.code == Some(1) && told.err.contains("error[restart-command]"), "{told:?}");
            cluster.done(&["topic", "list"]);
        }
        let told = rotate(&failing, &[]);
        assert!(told.code == Some(0) && told.out.contains("ca: rotated"), "{told:?}");
    });
    assert_eq!(cluster.read("count").lines().count(), 6 + 2, "no node is restarted twice in a round");

    let admin = cluster.read("security/admin.properties");
    let line = |text: &str, key: &str| text.lines().find(|it| it.starts_with(key)).expect("set").to_owned();
    let as_node = format!(
        "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=node password=\"{}\";",
        line(&old_node, "node=").trim_start_matches("node=")
    );
    for (old, error) in [
        (line(&old_admin, "sasl.jaas.config"), "SASL_AUTHENTICATION_FAILED"),
        (as_node, "SASL_AUTHENTICATION_FAILED"),
        (line(&old_admin, "ssl.truststore.certificates"), "error[tls]"),
    ] {
        let told = cluster.login_with(&admin, &old);
        assert!(told.code == Some(5) && told.err.contains(error), "{told:?}");
    }
    assert!(
        cluster
            .read("security/localhost.services/registry.properties")
            .contains(&line(&admin, "ssl.truststore.c"))
    );

    // The password in the nodes' files can still be revoked.
    cluster.done(&["user", "set", "admin", "--client-config", "own.properties"]);
    while cluster.login_with(&admin, "").code != Some(5) {
        pause();
    }
}

#[test]
fn a_command_that_does_not_install_the_file_is_noticed() {
    let cluster = Cluster::start(1);
    let before = cluster.read("security/localhost.properties");
    let told = cluster.rotate(&["passwords", "--command", RESTART]);
    assert!(told.code == Some(1) && told.err.contains("--accept-outage"), "{told:?}");
    let rotate = |command, options: &[&str]| {
        cluster.rotate(&[&["certificates", "--accept-outage", "--command", command], options].concat())
    };
    let told = rotate(RESTART, &["--dry-run"]);
    assert!(told.out.starts_with("node 1: would be restarted up to 1 time: cp '/"), "{told:?}");
    assert_eq!(cluster.read("security/localhost.properties"), before);

    let told = rotate("kill $(cat {node}.pid)", &[]);
    assert!(told.code == Some(1) && told.err.contains("node 1 has restarted without"), "{told:?}");
    let add_node =
        || run(milena().args(["security", "create", "127.0.0.2"]).current_dir(cluster.directory.path()));
    assert!(add_node().err.contains("a rotation is not finished"));
    let told = rotate(RESTART, &[]);
    assert_eq!((told.code, told.out.as_str()), (Some(0), "certificates: rotated\n"), "{told:?}");
    assert_ne!(cluster.read("1.properties"), before);
    assert_eq!(add_node().code, Some(0));
}
