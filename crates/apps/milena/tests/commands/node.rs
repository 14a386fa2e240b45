//! A node of the binary, and commands for it.

use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

/// Some commands wait for the cluster without end. Such a test has to fail, and not hold up all others.
const COMMAND_TIME_MAX: Duration = Duration::from_secs(300);

/// A node that ends with the test. Its data is removed.
pub(crate) struct Node {
    child: Child,
    directory: tempfile::TempDir,
    /// host:port.
    pub(crate) bootstrap: String,
    /// The link to its console, if it has one.
    pub(crate) console: Option<String>,
    /// host:port of its page of metrics, if it has one.
    pub(crate) metrics: Option<String>,
    /// Its log until it was ready.
    pub(crate) start_log: String,
}

/// The result of a command.
#[derive(Debug)]
pub(crate) struct Told {
    pub(crate) code: Option<i32>,
    pub(crate) out: String,
    pub(crate) err: String,
}

/// The binary without the variables of the developer's shell.
pub(crate) fn milena() -> Command {
    let mut command = piped(env!("CARGO_BIN_EXE_milena"));
    for (name, _) in std::env::vars_os() {
        let is_ours = |name: &str| {
            name.starts_with("KAFKA_")
                || name.starts_with("MILENA_")
                || ["RUST_LOG", "COMPLETE", "CLUSTER_ID"].contains(&name)
        };
        if name.to_str().is_some_and(is_ours) {
            command.env_remove(name);
        }
    }
    command.env("XDG_CONFIG_HOME", "/nonexistent");
    command
}

/// A program without input, whose outputs the test reads.
pub(crate) fn piped(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Runs a command of [`milena`] or [`piped`] to its end.
pub(crate) fn run(command: &mut Command) -> Told {
    told(command.spawn().expect("the binary runs"))
}

fn told(child: Child) -> Told {
    let (pid, (running, ended)) = (Pid::from_child(&child), channel::<()>());
    let watch = std::thread::spawn(move || {
        ended.recv_timeout(COMMAND_TIME_MAX) == Err(RecvTimeoutError::Timeout)
            && kill_process(pid, Signal::KILL).is_ok()
    });
    let output = child.wait_with_output().expect("it is ours");
    drop(running);
    let text = |bytes| String::from_utf8(bytes).expect("text");
    let told = Told { code: output.status.code(), out: text(output.stdout), err: text(output.stderr) };
    assert!(!watch.join().expect("it only waits"), "the command does not end: {told:?}");
    told
}

/// Sends a signal to a process that this one started.
pub(crate) fn signal(child: &Child, signal: Signal) {
    // It may have ended, which the test will notice.
    let _ = kill_process(Pid::from_child(child), signal);
}

impl Node {
    pub(crate) fn start() -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let data = directory.path().join("data");
        Self::start_in(directory, &data)
    }

    /// A node on a directory that is kept.
    pub(crate) fn start_on(data: &Path) -> Self {
        Self::start_in(tempfile::tempdir().expect("a temporary directory"), data)
    }

    /// A node with these settings, which name its directories.
    pub(crate) fn start_with(options: &[&str]) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        Self::start_as(directory, milena().args(["--port", "0"]).args(options))
    }

    /// The node that this command starts.
    pub(crate) fn start_by(command: &mut Command) -> Self {
        Self::start_as(tempfile::tempdir().expect("a temporary directory"), command)
    }

    /// A node that joins this node's cluster, with a new directory.
    pub(crate) fn joined_by_another(&self) -> Self {
        self.joined_with(&[])
    }

    /// The same, but it is no controller: the cluster continues without any number of such nodes.
    pub(crate) fn joined_by_broker(&self) -> Self {
        self.joined_with(&["--broker-only"])
    }

    /// The same with these options.
    pub(crate) fn joined_with(&self, options: &[&str]) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let data = directory.path().join("data");
        let mut command = milena();
        command.args(["start", "--join", &self.bootstrap, "--port", "0", "--data-dir"]).arg(data);
        Self::start_as(directory, command.args(options))
    }

    fn start_in(directory: tempfile::TempDir, data: &Path) -> Self {
        Self::start_as(directory, milena().args(["--port", "0", "--data-dir"]).arg(data))
    }

    fn start_as(directory: tempfile::TempDir, command: &mut Command) -> Self {
        let mut child = command.stdout(Stdio::null()).spawn().expect("the binary runs");
        // The log is read to its end: a full pipe would block the node.
        let stderr = BufReader::new(child.stderr.take().expect("it is piped"));
        let (announced, address) = channel();
        std::thread::spawn(move || {
            let (mut bootstrap, mut console, mut metrics) = (String::new(), None, None);
            let mut log = String::new();
            for line in stderr.lines().map_while(Result::ok) {
                log.extend([line.as_str(), "\n"]);
                match line.trim_start().split_once("  ") {
                    Some(("clients" | "brokers", address)) => bootstrap = address.to_owned(),
                    Some(("console", link)) => console = Some(link.to_owned()),
                    Some(("metrics", link)) => metrics = link.split('/').nth(2).map(str::to_owned),
                    // The last line of the announcement. The receiver may be gone.
                    Some(("cluster", _)) => {
                        drop(announced.send((bootstrap.clone(), console.take(), metrics.take(), log.clone())))
                    }
                    _ => {}
                }
            }
        });
        let (bootstrap, console, metrics, start_log) = address.recv().expect("the node starts");
        Self { child, directory, bootstrap, console, metrics, start_log }
    }

    /// Stops it cleanly, and returns its exit code.
    pub(crate) fn stop(mut self) -> Option<i32> {
        self.end();
        self.child.wait().ok()?.code()
    }

    /// Ends it with kill -9.
    pub(crate) fn kill(mut self) {
        signal(&self.child, Signal::KILL);
        let _ = self.child.wait();
    }

    /// Suspends the process. Its threads run on for a moment after the signal, so this waits for them.
    pub(crate) fn hang(&self) {
        signal(&self.child, Signal::STOP);
        let options = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        waitid(WaitId::Pid(Pid::from_child(&self.child)), options).expect("it is ours");
    }

    /// Ends [`Node::hang`].
    pub(crate) fn go_on(&self) {
        signal(&self.child, Signal::CONT);
    }

    fn end(&mut self) {
        signal(&self.child, Signal::TERM);
        let _ = self.child.wait();
    }

    /// Its peak memory so far.
    pub(crate) fn memory_peak_bytes(&self) -> usize {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id())).expect("it runs");
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("Linux says so");
        peak.trim().trim_end_matches(" kB").parse::<usize>().expect("a number of kilobytes") * 1024
    }

    /// A directory for the files of a test.
    pub(crate) fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// A command for this node.
    pub(crate) fn command(&self, words: &[&str]) -> Command {
        let mut command = milena();
        command.env("XDG_STATE_HOME", self.directory());
        command.args(words).args(["--bootstrap-server", &self.bootstrap]);
        command
    }

    pub(crate) fn ask(&self, words: &[&str]) -> Told {
        run(&mut self.command(words))
    }

    /// A command with this text on standard input.
    pub(crate) fn ask_with_input(&self, words: &[&str], input: &[u8]) -> Told {
        let mut child = self.command(words).stdin(Stdio::piped()).spawn().expect("the binary runs");
        child.stdin.take().expect("it is piped").write_all(input).expect("it reads");
        told(child)
    }

    /// Runs a command that succeeds, and returns its output.
    pub(crate) fn done(&self, words: &[&str]) -> String {
        let told = self.ask(words);
        assert_eq!(told.code, Some(0), "{words:?}: {}", told.err);
        told.out
    }

    /// Runs a command that succeeds with `-o json`, and returns its output.
    pub(crate) fn answer(&self, words: &[&str]) -> serde_json::Value {
        let words = [words, &["-o", "json"]].concat();
        serde_json::from_str(&self.done(&words)).expect("JSON")
    }

    /// Checks that a command fails with this exit code and text.
    pub(crate) fn refused(&self, words: &[&str], code: i32, reason: &str) {
        let told = self.ask(words);
        assert_eq!(told.code, Some(code), "{words:?}: {}", told.err);
        assert!(told.err.contains(reason), "no {reason:?} in {}", told.err);
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            self.end();
        }
    }
}
