//! Runs the commands of a page in order, in an empty folder and in as many terminals as the page uses.
//!
//! `console` blocks name their terminal (`terminal=node`) and may be repeated until the output is as shown (`until`). The last
//! command of a terminal may still run while the page continues in another one.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, PipeReader};
use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::time::Instant;

use crate::documents::fence::Fence;
use crate::documents::pages;
use crate::documents::transcript::{self, Step};
use crate::polling::pause;

/// How long a command may print nothing, or not yet what the page shows; a successful test does not need it.
const TIMEOUT: Duration = Duration::from_secs(60);
/// How long a script may go on printing. Its commands share the cores with the nodes of all other pages.
const SCRIPT_TIMEOUT: Duration = Duration::from_secs(600);

/// The last line of a script that ended well; what it has left in the background may still print.
const SCRIPT_ENDED: &str = "(the script ended well)";

/// The `milena` of a page: the binary under test, with free ports for the nodes. localhost:9092 is the first one. Clients without a
/// server ask it, or the context that the page has made for it.
const WRAPPER: &str = r#"#!/bin/sh
first=yes verb="$1 $2"
for word; do
    [ $first = no ] || set --
    first=no
    case $word in
    localhost:9092) until [ -s SCRATCH/bootstrap ]; do sleep 0.02; done; word=$(cat SCRATCH/bootstrap)
        [ "$verb" = "ctx set" ] && : > SCRATCH/context ;;
    9192 | 9292) word=0 ;;
    esac
    set -- "$@" "$word"
done
for word; do
    case $word in -b | --bootstrap-server | --bootstrap-server=* | --help | --version) exec BINARY "$@" ;; esac
done
case "$1 $* " in start*" --registry "*) set -- "$@" --override milena.registry.listener=SERVICES:18081 ;; esac
case "$1 $* " in start*" --rest "*) set -- "$@" --override milena.rest.listener=SERVICES:18082 ;; esac
case "$*" in *" --join "*) exec BINARY "$@" ;; esac
case "$1 $2" in
start* | -* | " ") exec BINARY "$@" --port 0 --ready-file SCRATCH/bootstrap ;;
log* | storage* | security* | ctx* | completions* | man* | "config explain" | "rule test") exec BINARY "$@" ;;
esac
until [ -s SCRATCH/bootstrap ]; do sleep 0.02; done
[ -e SCRATCH/context ] && exec BINARY "$@"
exec BINARY "$@" --bootstrap-server "$(cat SCRATCH/bootstrap)"
"#;

/// The state of a page.
pub struct Session {
    page: String,
    folder: tempfile::TempDir,
    scratch: tempfile::TempDir,
    /// The loopback address of the page's schema registry and HTTP API, which stands for localhost:8081 and localhost:8082.
    services: Ipv4Addr,
    terminals: BTreeMap<String, Running>,
    background: Vec<Running>,
}

/// Options of a `console` block.
pub struct Options {
    terminal: String,
    asks_until: bool,
}

impl Session {
    /// Parses the text after ```` ```console ````; `None` if it is invalid.
    pub fn options(info: &str) -> Option<Options> {
        let mut options = Options { terminal: String::new(), asks_until: false };
        for word in info.split(' ').skip(1) {
            match word.split_once('=') {
                Some(("terminal", name)) => options.terminal = name.to_owned(),
                None if word == "until" => options.asks_until = true,
                _ => return None,
            }
        }
        Some(options)
    }

    /// An empty folder.
    pub fn new(page: &str) -> Self {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        // Pages, and runs of this test, have their services at the same time.
        static PAGES: AtomicU8 = AtomicU8::new(1);
        let [.., high, low] = std::process::id().to_be_bytes();
        let services = Ipv4Addr::new(127, high, low, PAGES.fetch_add(1, Ordering::Relaxed));
        let wrapper = WRAPPER
            .replace("SERVICES", &services.to_string())
            .replace("BINARY", env!("CARGO_BIN_EXE_milena"))
            .replace("SCRATCH", &scratch.path().display().to_string());
        let session = Self {
            page: page.to_owned(),
            folder: tempfile::tempdir().expect("a temporary directory"),
            scratch,
            services,
            terminals: BTreeMap::new(),
            background: Vec::new(),
        };
        session.provide("milena", &wrapper);
        session
    }

    /// A directory beside the folder of the page.
    pub fn scratch(&self) -> &Path {
        self.scratch.path()
    }

    /// Has the commands of the page call this script by this name.
    pub fn provide(&self, name: &str, script: &str) {
        let path = self.scratch.path().join(name);
        fs::write(&path, script).expect("written");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).expect("set");
    }

    /// Runs a block.
    ///
    /// # Panics
    /// If the output differs from the page.
    pub fn run(&mut self, fence: &Fence) {
        let place = format!("{}:{}", fence.page, fence.line);
        if fence.info == "sh" {
            let mut script = self.spawn(&format!("set -e\n{}\necho '{SCRIPT_ENDED}'", fence.text));
            let has_ended = |printed: &str| printed.lines().any(|line| line == SCRIPT_ENDED);
            let (ended, printed) = script.until(has_ended);
            assert!(has_ended(&printed), "{place}: {ended:?}\n{printed}");
            self.background.push(script);
            return;
        }
        let options = Self::options(&fence.info).unwrap_or_else(|| panic!("{place}: {}", fence.info));
        let steps = transcript::steps(&fence.text);
        for (at, step) in steps.iter().enumerate() {
            let is_last = at + 1 == steps.len();
            let place = format!("{place}: $ {}", step.command);
            let (fits, ended, printed) = match step.command.as_str() {
                "^C" => self.interrupt(&options.terminal, step),
                _ if options.asks_until => self.ask_until(step),
                _ => self.step(&options.terminal, step, is_last),
            };
            let printed = self.shown_folder()(&printed);
            if std::env::var_os("MILENA_SHOW_DOCS").is_some() {
                eprintln!("$ {}\n{printed}", step.command);
            }
            assert!(fits, "{place}\nprints\n{printed}\nand not\n{}", step.printed);
            let shows_error = step.printed.contains("error[");
            if let Some(status) = ended.filter(|_| step.command != "^C") {
                assert_eq!(status.success(), !shows_error, "{place}\nended with {status}\n{printed}");
            }
        }
    }

    /// Stops the remaining commands.
    ///
    /// # Panics
    /// If a command has failed.
    pub fn end(mut self) {
        for mut running in
            self.background.drain(..).rev().chain(std::mem::take(&mut self.terminals).into_values())
        {
            running.signal(Signal::TERM);
            let (ended, printed) = running.until(|_| false);
            assert!(ended.is_some(), "{}: {} goes on after SIGTERM:\n{printed}", self.page, running.command);
        }
    }

    /// Runs a command until it ends, or, if it may continue, until its output is as shown.
    fn step(&mut self, terminal: &str, step: &Step, is_last: bool) -> (bool, Option<ExitStatus>, String) {
        assert!(!self.terminals.contains_key(terminal), "the terminal {terminal:?} is not free");
        let mut running = self.spawn(&step.command);
        let may_go_on = step.in_background || is_last && !terminal.is_empty();
        let folder = self.shown_folder();
        let shown =
            |printed: &str| may_go_on && transcript::begins_as_printed(&step.printed, &folder(printed));
        let (ended, printed) = running.until(shown);
        let fits = match ended {
            Some(_) => transcript::is_as_printed(&step.printed, &folder(&printed)),
            None => transcript::begins_as_printed(&step.printed, &folder(&printed)),
        };
        match ended {
            None if step.in_background => self.background.push(running),
            None => drop(self.terminals.insert(terminal.to_owned(), running)),
            Some(_) => {}
        }
        (fits, ended, printed)
    }

    fn ask_until(&mut self, step: &Step) -> (bool, Option<ExitStatus>, String) {
        let begun = Instant::now();
        loop {
            let (ended, printed) = self.spawn(&step.command).until(|_| false);
            let fits = transcript::is_as_printed(&step.printed, &self.shown_folder()(&printed));
            if fits || begun.elapsed() > TIMEOUT {
                return (fits, ended, printed);
            }
            pause();
        }
    }

    fn interrupt(&mut self, terminal: &str, step: &Step) -> (bool, Option<ExitStatus>, String) {
        let mut running = self.terminals.remove(terminal).expect("something runs in this terminal");
        let already = running.printed.len();
        running.signal(Signal::INT);
        let (ended, printed) = running.until(|_| false);
        let since = printed[already..].to_owned();
        (ended.is_some() && transcript::is_as_printed(&step.printed, &since), ended, since)
    }

    /// Replaces the path of the folder, and the addresses of the services, by those on the pages.
    fn shown_folder(&self) -> impl Fn(&str) -> String + use<> {
        let folder = self.folder.path().canonicalize().expect("it is there").display().to_string();
        let services = format!("{}:1808", self.services);
        move |printed| printed.replace(&folder, "/tmp/flights").replace(&services, "127.0.0.1:808")
    }

    fn spawn(&self, command: &str) -> Running {
        let (output, input) = std::io::pipe().expect("a pipe");
        let path = std::env::var("PATH").unwrap_or_default();
        let mut shell = Command::new("sh");
        for (name, _) in std::env::vars_os() {
            if name
                .to_str()
                .is_some_and(|name| name.starts_with("KAFKA_") || ["RUST_LOG", "CLUSTER_ID"].contains(&name))
            {
                shell.env_remove(name);
            }
        }
        let child = shell
            .args(["-c", &command.replace("localhost:808", &format!("{}:1808", self.services))])
            .env("MILENA_REGISTRY", format!("http://{}:18081", self.services))
            .current_dir(self.folder.path())
            .env("PATH", format!("{}:{path}", self.scratch.path().display()))
            .env("MILENA", pages::root())
            .env("HOME", self.folder.path())
            .env_remove("XDG_CONFIG_HOME")
            .env_remove("XDG_STATE_HOME")
            .env_remove("MILENA_CONTEXT")
            .stdin(Stdio::null())
            .stdout(input.try_clone().expect("a pipe"))
            .stderr(input)
            .process_group(0)
            .spawn()
            .expect("there is a shell");
        let command = command.to_owned();
        Running { command, child, is_reaped: false, lines: lines(output), printed: String::new() }
    }
}

/// A running command.
struct Running {
    command: String,
    child: Child,
    /// Whether the system may have given its id to another process.
    is_reaped: bool,
    lines: Receiver<String>,
    printed: String,
}

impl Running {
    /// Waits until it ends or its output `is_enough`, up to the time limit.
    fn until(&mut self, is_enough: impl Fn(&str) -> bool) -> (Option<ExitStatus>, String) {
        let begun = Instant::now();
        loop {
            if is_enough(&self.printed) {
                return (None, self.printed.clone());
            }
            match self.lines.recv_timeout(SCRIPT_TIMEOUT.saturating_sub(begun.elapsed()).min(TIMEOUT)) {
                Ok(line) => self.printed.push_str(&line),
                Err(RecvTimeoutError::Timeout) => return (None, self.printed.clone()),
                // All of its processes have closed the output.
                Err(RecvTimeoutError::Disconnected) => {
                    self.is_reaped = true;
                    return (Some(self.child.wait().expect("it ends")), self.printed.clone());
                }
            }
        }
    }

    fn signal(&self, signal: Signal) {
        if self.is_reaped {
            return;
        }
        if let Some(group) = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw) {
            let _ = kill_process_group(group, signal);
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // A script may have ended before the nodes that it started.
        if !self.is_reaped {
            self.signal(Signal::KILL);
            let _ = self.child.wait();
        }
    }
}

/// The lines of a pipe, until its other end is closed.
fn lines(output: PipeReader) -> Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut output = BufReader::new(output);
        let mut line = Vec::new();
        while output.read_until(b'\n', &mut line).is_ok_and(|length| length > 0) {
            if sender.send(String::from_utf8_lossy(&line).into_owned()).is_err() {
                return;
            }
            line.clear();
        }
    });
    receiver
}
