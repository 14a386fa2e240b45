//! Provokes every error of a start with the binary, and checks its code, value and solution, and its section in docs/errors.md.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::{Child, ChildStderr, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

use crate::commands::ports;

/// A test cannot fill the disk of the machine: `node::error_test` fills a simulated one. `supervised` has a start that takes long
/// enough to be ended, `commands` a node whose controller nobody reaches and a stop without a store, `quorum` records of a newer
/// version, and `controller_node::inspection_test` topics with remote storage on a node without.
const PROVOKED_ELSEWHERE: &[&str] = &[
    "no-space",
    "ended-at-once",
    "join-controllers",
    "metadata-too-new",
    "remote-records",
    "unsaved-at-stop",
];

fn milena() -> Command {
    clean(Command::new(env!("CARGO_BIN_EXE_milena")))
}

/// Removes the variables of the developer's shell.
fn clean(mut command: Command) -> Command {
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(|name| {
            name.starts_with("KAFKA_") || ["RUST_LOG", "CLUSTER_ID", "MILENA_LOG_FORMAT"].contains(&name)
        }) {
            command.env_remove(name);
        }
    }
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    command
}

/// A node that runs until it is stopped.
struct Running {
    child: Child,
    stderr: BufReader<ChildStderr>,
    announced: Vec<String>,
}

impl Running {
    fn start(options: &[&str]) -> Self {
        Self::start_as(milena(), options)
    }

    fn start_as(mut command: Command, options: &[&str]) -> Self {
        let mut child = command.args(["--port", "0"]).args(options).spawn().expect("the binary runs");
        let mut stderr = BufReader::new(child.stderr.take().expect("it is piped"));
        let mut lines = Vec::new();
        while !lines.last().is_some_and(|line: &String| line.starts_with("  cluster")) {
            let mut line = String::new();
            assert_ne!(stderr.read_line(&mut line).expect("readable"), 0, "it did not start: {lines:?}");
            lines.push(line.trim_end().to_owned());
        }
        let ready = lines.iter().position(|line| line.contains(" is ready in ")).expect("it is told");
        Self { child, stderr, announced: lines.split_off(ready) }
    }

    fn pid(&self) -> Pid {
        i32::try_from(self.child.id()).ok().and_then(Pid::from_raw).expect("a process has an id")
    }

    fn signal(&self, signal: Signal) {
        kill_process(self.pid(), signal).expect("it is there");
    }

    /// Its exit code, and its log since it was ready.
    fn end(mut self) -> (Option<i32>, String) {
        let mut said = String::new();
        self.stderr.read_to_string(&mut said).expect("readable");
        (self.child.wait().expect("it ends").code(), said)
    }

    fn stop(self) {
        self.signal(Signal::TERM);
        let (code, said) = self.end();
        assert_eq!(code, Some(0), "{said}");
        assert!(said.contains("stopped cleanly"), "{said}");
    }
}

/// The error of a start. A start that succeeds is stopped, and has no error.
fn refusal(mut command: Command) -> (Option<i32>, String) {
    let mut child = command.spawn().expect("the program runs");
    let mut said = String::new();
    for line in BufReader::new(child.stderr.take().expect("it is piped")).lines() {
        let line = line.expect("readable");
        if line.contains(" is ready in ") {
            child.kill().expect("it runs");
            break;
        }
        said = said + &line + "\n";
    }
    (child.wait().expect("it ends").code(), said)
}

/// Checks that the start fails with this code, and that the error contains these words.
fn check(provoked: &mut BTreeSet<String>, code: &str, options: &[&str], words: &[&str]) {
    let mut command = milena();
    command.args(options);
    check_command(provoked, code, command, words);
}

fn check_command(provoked: &mut BTreeSet<String>, code: &str, command: Command, words: &[&str]) {
    let (exit, said) = refusal(command);
    check_told(provoked, code, exit, &said, words);
}

fn check_told(provoked: &mut BTreeSet<String>, code: &str, exit: Option<i32>, said: &str, words: &[&str]) {
    assert!(matches!(exit, Some(1 | 2)), "{code}: exit code {exit:?}, {said}");
    let told = [format!("error[{code}]: "), "  help: ".to_owned(), format!("  more: milena explain {code}")];
    for word in told.iter().map(String::as_str).chain(words.iter().copied()) {
        assert!(said.contains(word), "{code}: no {word:?} in what it said:\n{said}");
    }
    provoked.insert(code.to_owned());
}

#[test]
fn a_start_tells_what_it_is_and_the_ready_file_where() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ready = directory.path().join("ready");
    let node = Running::start(&["--ephemeral", "--ready-file", ready.to_str().expect("is text")]);
    let told = node.announced.join("\n");
    for fact in [
        "is ready in ",
        " ms",
        "clients  127.0.0.1:",
        "data     /",
        "metrics  http://127.0.0.1:",
        "cluster  ",
        "(node 1)",
    ] {
        assert!(told.contains(fact), "{fact:?} in {told}");
    }
    node.stop();
    let first = std::fs::read_to_string(&ready).expect("it was written");
    let address = first.lines().next().expect("a line");
    assert!(told.contains(&format!("clients  {address}")), "{address} in {told}");
    assert!(address.parse::<std::net::SocketAddr>().is_ok_and(|address| address.port() != 0), "{address}");
}

#[test]
fn every_line_of_a_log_in_json_is_an_object() {
    let mut command = milena();
    command
        .args(["--ephemeral", "--port", "0", "--override", "nom.partitions=3"])
        .env("MILENA_LOG_FORMAT", "json");
    let mut child = command.spawn().expect("the binary runs");
    let mut lines: Vec<serde_json::Value> = Vec::new();
    for line in BufReader::new(child.stderr.take().expect("it is piped")).lines() {
        let line = line.expect("readable");
        lines.push(serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}")));
        if line.contains(" is ready in ") {
            let pid = i32::try_from(child.id()).ok().and_then(Pid::from_raw).expect("a process has an id");
            kill_process(pid, Signal::TERM).expect("it runs");
        }
    }
    assert!(child.wait().expect("it ends").success());
    let line = |words: &str| {
        let is_found =
            |line: &&serde_json::Value| line["message"].as_str().is_some_and(|it| it.contains(words));
        lines.iter().find(is_found).unwrap_or_else(|| panic!("{words}: {lines:?}"))
    };
    let unknown = line("unknown key");
    assert_eq!((&unknown["key"], &unknown["level"]), (&"nom.partitions".into(), &"WARN".into()));
    assert!(line("is ready in")["clients"].as_str().is_some_and(|address| address.starts_with("127.0.0.1:")));
    assert_eq!(line("stopped cleanly")["target"], "command_line::run");
    let refused =
        milena().args(["--log-format", "json", "--override", "num.partitions=x"]).output().expect("runs");
    let told: serde_json::Value = serde_json::from_slice(&refused.stderr).expect("a line of JSON");
    assert_eq!((&told["code"], &told["level"]), (&"config-value".into(), &"ERROR".into()));
}

#[test]
fn every_failure_says_what_which_value_and_what_helps() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name).to_str().expect("is text").to_owned();
    let write = |name: &str, text: &str| {
        std::fs::write(directory.path().join(name), text).expect("written");
        path(name)
    };
    let provoked = &mut BTreeSet::new();

    let nowhere = path("nowhere/server.properties");
    check(provoked, "config-file", &["--config", &nowhere], &[&nowhere, "ls -l"]);
    let file = write("syntax", "a=b\nc=\\u12\n");
    check(provoked, "config-syntax", &["--config", &file], &[&file]);
    check(provoked, "config-override", &["--override", "num.partitions"], &["\"num.partitions\""]);
    let options = ["--override", "num.partitions=x"];
    check(provoked, "config-value", &options, &["num.partitions=x", "milena config explain num.partitions"]);
    let file = write("roles", "process.roles=broker,controller\n");
    check(provoked, "config-missing", &["--config", &file], &["node.id", &file]);
    let options = ["--override", "authorizer.class.name=x.Y"];
    check(provoked, "config-not-served", &options, &["authorizer.class.name=x.Y", "config explain"]);
    let options = ["--override", "remote.log.storage.system.enable=true"];
    check(provoked, "remote-storage", &options, &["remote.log.storage.manager.class.name"]);
    let options = ["--override", "log.retention.ms=0"];
    check(provoked, "config-conflict", &options, &["log.retention.ms=0", "at least 1"]);
    let options = ["--override", "advertised.listeners=PLAINTEXT://0.0.0.0:9092"];
    check(provoked, "advertised-address", &options, &["PLAINTEXT://0.0.0.0:9092", "every interface"]);
    check(provoked, "data-directory", &["--data-dir", "a,b"], &["a,b", "--data-dir DIR"]);
    check(provoked, "log-level", &["--log-level", "net=loud"], &["net=loud"]);
    let mut command = milena();
    command.env("MILENA_LOG_FORMAT", "xml");
    check_command(provoked, "log-format", command, &["\"xml\"", "json"]);
    check(
        provoked,
        "log-level",
        &["--log-level", "net=info, inof"],
        &["inof is neither a level", "did you mean info?"],
    );

    let socket = std::net::TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let port = socket.local_addr().expect("it is bound").port().to_string();
    let me = format!("(process {})", std::process::id());
    let who = format!("ps -fp {}", std::process::id());
    check(provoked, "port-taken", &["--ephemeral", "--port", &port], &[&port, &me, &who, "--port 0"]);
    let options = ["--ephemeral", "--override", "listeners=PLAINTEXT://192.0.2.1:0"];
    check(provoked, "listen-address", &options, &["192.0.2.1", "ip -brief address"]);
    let missing = path("nowhere/ready");
    let options = ["--ephemeral", "--port", "0", "--ready-file", &missing];
    check(provoked, "ready-file", &options, &[&missing, "ls -ld"]);
    let mut few = clean(Command::new("sh"));
    few.args(["-c", "ulimit -n 100; exec \"$0\" --ephemeral --port 0", env!("CARGO_BIN_EXE_milena")]);
    check_command(provoked, "too-few-descriptors", few, &["100 files", "256", "ulimit -n"]);

    let (one, two, fresh) = (path("one"), path("two"), path("fresh"));
    let ready = path("ready");
    let node = Running::start(&["--data-dir", &one, "--ready-file", &ready]);
    let bootstrap = std::fs::read_to_string(&ready).expect("it is written");
    let options = ["--port", "0", "--data-dir", &one, "--ready-file", &ready];
    let holder = format!("milena (process {})", node.child.id());
    check(provoked, "directory-locked", &options, &[&one, &holder, "ps -fp ", "--data-dir DIR"]);
    let join = ["--join", bootstrap.trim(), "--data-dir"];
    let fresh_one = path("joining");
    check(
        provoked,
        "join-directory",
        &[&join[..], &[one.as_str()]].concat(),
        &[&one, "node 1", "--data-dir DIR"],
    );
    let options = [&join[..], &[fresh_one.as_str(), "--override", "log.dirs=x"]].concat();
    check(provoked, "join-settings", &options, &["log.dirs", "--config FILE"]);
    let options = [&join[..], &[fresh_one.as_str(), "--replace", "1"]].concat();
    check(provoked, "join-replace", &options, &["node 1 is in service", "stop it first"]);
    assert!(!Path::new(&fresh_one).exists(), "nothing is made");
    assert_eq!(std::fs::read_to_string(&ready).ok(), Some(bootstrap), "the first node is still ready");
    node.stop();
    Running::start(&["--data-dir", &two]).stop();
    let nobody = ports::reserve();
    let broker = &format!(
        "process.roles=broker\nnode.id=2\ncontroller.listener.names=CONTROLLER\n\
                  controller.quorum.bootstrap.servers={nobody}\nlisteners=PLAINTEXT://localhost:0\n"
    );
    let file = write("broker", broker);
    let options = ["--config", &file, "--data-dir", &fresh_one];
    check(provoked, "cluster-unknown", &options, &[&fresh_one, "CLUSTER_ID=ID", "--join HOST:PORT"]);
    assert!(!Path::new(&fresh_one).exists(), "nothing is made");
    let joined = path("joined");
    std::fs::create_dir(&joined).expect("made");
    let first_line =
        "# Written by milena start --join; every start on this directory reads it, and it may be changed.\n";
    write("joined/server.properties", &format!("{first_line}{broker}"));
    let voters = format!("controller.quorum.voters=2@{nobody}");
    let options = ["--data-dir", &joined, "--override", &voters];
    let words = [&joined, "second controller", "milena start --data-dir"];
    check(provoked, "second-controller", &options, &words);
    let below_a_file = path("roles/data");
    let options = ["--port", "0", "--data-dir", &below_a_file];
    check(provoked, "directory-unusable", &options, &[&below_a_file, "ls -ld"]);
    let options = ["--port", "0", "--data-dir", &one, "--override", "node.id=2"];
    check(provoked, "directory-of-other-node", &options, &[&one, "node 1", "--override node.id=1"]);
    let protocols = "listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT";
    let options = ["--port", "0", "--data-dir", &one, "--override", protocols];
    check(provoked, "security-settings", &options, &["listener PLAINTEXT", "ssl.keystore.location"]);
    let both = format!("log.dirs={one},{two}");
    let options = ["--port", "0", "--override", &both];
    check(provoked, "directory-of-other-cluster", &options, &[&one, &two, "meta.properties"]);
    let other_order = format!("log.dirs={fresh},{one}");
    let options = ["--port", "0", "--override", &other_order];
    let line = format!("metadata.log.dir={one}");
    check(provoked, "metadata-log-elsewhere", &options, &[&fresh, &line]);
    assert!(!Path::new(&fresh).exists(), "nothing is made");
    std::os::unix::fs::symlink(&one, path("link")).expect("made");
    let twice = format!("log.dirs={one},{}", path("link"));
    check(provoked, "directory-twice", &["--port", "0", "--override", &twice], &[&one, "log.dirs"]);
    std::os::unix::fs::symlink(&one, path("donnÃ©es")).expect("made");
    let options = ["--port", "0", "--data-dir", &path("données")];
    check(provoked, "directory-name-garbled", &options, &["rename", "donnÃ©es"]);
    for name in ["used/orders-0", "three/orders-0"] {
        std::fs::create_dir_all(path(name)).expect("made");
    }
    let options = ["--port", "0", "--data-dir", &path("used")];
    check(
        provoked,
        "metadata-log-missing",
        &options,
        &["used", "the log of a partition", "metadata.log.dir=DIR"],
    );
    let three = path("three");
    std::fs::rename(path("two/meta.properties"), path("three/meta.properties")).expect("moved");
    let options = ["--port", "0", "--data-dir", &two];
    check(provoked, "meta-properties-missing", &options, &[&two, "backup"]);
    std::fs::copy(path("three/meta.properties"), path("two/meta.properties")).expect("copied");
    std::fs::create_dir(path("two/orders-0")).expect("made");
    let both = format!("log.dirs={two},{three}");
    let options = ["--port", "0", "--override", &both];
    check(provoked, "two-logs", &options, &["orders-0 has a log in", "ls -lt"]);
    let copied = path("copied");
    std::fs::create_dir(&copied).expect("made");
    std::fs::copy(path("two/meta.properties"), path("copied/meta.properties")).expect("copied");
    let (logs, metadata) = (format!("log.dirs={copied}"), format!("metadata.log.dir={fresh}"));
    let options = ["--port", "0", "--override", &logs, "--override", &metadata];
    check(provoked, "directory-not-mounted", &options, &[&fresh, "findmnt"]);
    let newer = r#"{"leaderId":1,"leaderEpoch":2,"votedId":-1,"data_version":7}"#;
    write("two/__cluster_metadata-0/quorum-state", newer);
    let options = ["--port", "0", "--data-dir", &two];
    check(provoked, "node-failed", &options, &["quorum-state", "data_version 7"]);
    std::fs::create_dir(path("two/lost-0")).expect("made");
    write("two/lost-0/partition.metadata", "version: 0\ntopic_id: EjRWeJq83vD-3LqYdlQyEA");
    check(
        provoked,
        "partitions-unknown",
        &options,
        &["lost-0", "EjRWeJq83vD-3LqYdlQyEA", "milena storage recover --dry-run"],
    );
    let log = path("two/__cluster_metadata-0/00000000000000000000.log");
    let mut damaged = std::fs::read(&log).expect("there");
    let middle = damaged.len() / 2;
    damaged[middle..middle + 8].copy_from_slice(b"damaged!");
    std::fs::write(&log, damaged).expect("written");
    check(provoked, "metadata-damaged", &options, &[&log, "milena storage recover --dry-run"]);
    let unused = path("unused");
    let formatted = milena().args(["storage", "format", "--data-dir", &unused]).status();
    assert!(formatted.expect("the program runs").success());
    let first_snapshot = "00000000000000000000-0000000000.checkpoint";
    write(&format!("unused/__cluster_metadata-0/{first_snapshot}"), "damaged");
    let options = ["--port", "0", "--data-dir", &unused];
    check(provoked, "metadata-unused", &options, &[first_snapshot]);

    let removed = path("removed");
    let node = Running::start(&["--data-dir", &removed]);
    // In one step, like a failing disk: otherwise the node would write while the files are removed one by one.
    std::fs::rename(&removed, path("elsewhere")).expect("moved");
    let (exit, said) = node.end();
    check_told(provoked, "directory-lost", exit, &said, &[&removed, "findmnt"]);
    assert!(!Path::new(&removed).exists(), "it is not made anew");

    let node = Running::start(&["--data-dir", &one]);
    // The last file of a stop.
    let marker = directory.path().join("one/.kafka_cleanshutdown.tmp");
    std::fs::create_dir(&marker).expect("made");
    node.signal(Signal::TERM);
    let (exit, said) = node.end();
    check_told(provoked, "unclean-stop", exit, &said, &[&one, "recovers the logs"]);
    assert!(!said.contains("stopped cleanly"), "{said}");

    provoked.extend(PROVOKED_ELSEWHERE.iter().map(|code| (*code).to_owned()));
    let known: BTreeSet<String> = command_line::start::codes().map(str::to_owned).collect();
    assert_eq!(*provoked, known);
}

#[test]
fn a_file_without_its_option_is_told_the_option() {
    let mut command = milena();
    command.args(["start", "server.properties"]);
    let (exit, said) = refusal(command);
    assert_eq!(exit, Some(2), "{said}");
    assert!(said.contains("milena start --config server.properties"), "{said}");
}

#[test]
fn the_environment_names_the_cluster_of_a_fresh_directory_and_has_one_of_another_refused() {
    const ID: &str = "5L6g3nShT-eMCtK--X86sw";
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let options = ["--data-dir", data.to_str().expect("is text")];
    let in_cluster = |id: &str| {
        let mut command = milena();
        command.env("CLUSTER_ID", id);
        command
    };
    // The first start formats the directory. Without the variable, or with an empty one, the id in the directory applies.
    for (command, new) in
        [(in_cluster(ID), ", new"), (in_cluster(ID), ""), (in_cluster(""), ""), (milena(), "")]
    {
        let node = Running::start_as(command, &options);
        let told = node.announced.join("\n");
        assert!(told.ends_with(&format!("cluster  {ID} (node 1){new}")), "{told}");
        node.stop();
    }
    let meta = std::fs::read_to_string(data.join("meta.properties")).expect("it was written");
    assert!(meta.contains(&format!("cluster.id={ID}")), "{meta}");

    let other = "AAAAAAAAAAAAAAAAAAAAAQ";
    let mut command = in_cluster(other);
    command.args(["--port", "0"]).args(options);
    let words = [options[1], ID, other, "CLUSTER_ID"];
    check_command(&mut BTreeSet::new(), "directory-of-other-cluster", command, &words);
    let mut command = in_cluster("two words");
    command.args(["--port", "0"]).args(options);
    check_command(&mut BTreeSet::new(), "config-value", command, &["CLUSTER_ID=two words", "random-uuid"]);
    assert_eq!(std::fs::read_to_string(data.join("meta.properties")).expect("still there"), meta);
}

#[test]
fn every_code_has_its_page_and_every_page_its_code() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/errors.md");
    let text = std::fs::read_to_string(path).expect("docs/errors.md");
    let (text, _) = text.split_once("\n## Codes of commands\n").expect("those of commands come last");
    let mut pages = BTreeSet::new();
    for page in text.split("\n## ").skip(1) {
        let (code, said) = page.split_once('\n').expect("a heading and a text");
        assert!(said.trim().len() > 80, "the page of {code} says too little");
        assert!(pages.insert(code), "{code} has two pages");
    }
    assert_eq!(pages, command_line::start::codes().collect::<BTreeSet<_>>());
}
