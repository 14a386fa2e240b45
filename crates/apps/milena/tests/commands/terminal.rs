//! Commands that change the terminal restore it, however they end. Commands that delete records ask there first.

use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Command, Stdio};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{Mode, OFlags, open};
use rustix::process::Signal;
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{LocalModes, tcgetattr};

use crate::commands::node::{Node, milena, signal};
use crate::polling::pause;

/// A pseudoterminal: the side of the user, and that of the programs.
pub(super) struct Terminal {
    person: File,
    pub(super) program: File,
}

impl Terminal {
    pub(super) fn new() -> Self {
        let person = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("the system has terminals");
        grantpt(&person).expect("ours");
        unlockpt(&person).expect("ours");
        let name = ptsname(&person, Vec::new()).expect("it has a name");
        let program = open(&*name, OFlags::RDWR | OFlags::NOCTTY, Mode::empty()).expect("it can be opened");
        Self { person: person.into(), program: program.into() }
    }

    fn is_raw(&self) -> bool {
        !tcgetattr(&self.program).expect("a terminal").local_modes.contains(LocalModes::ICANON)
    }

    fn shows_what_is_typed(&self) -> bool {
        tcgetattr(&self.program).expect("a terminal").local_modes.contains(LocalModes::ECHO)
    }

    /// Waits until `text` is on the screen, and returns the screen.
    pub(super) fn until(&mut self, text: &str) -> String {
        let (mut seen, mut bytes) = (String::new(), [0; 4096]);
        while !seen.contains(text) {
            let patience = Timespec { tv_sec: 300, tv_nsec: 0 };
            let ready = poll(&mut [PollFd::new(&self.person, PollFlags::IN)], Some(&patience));
            assert_ne!(ready, Ok(0), "no {text:?} in {seen:?}");
            let count = self.person.read(&mut bytes).expect("somebody draws");
            seen.push_str(&String::from_utf8_lossy(&bytes[..count]));
        }
        seen
    }
}

/// The same command, which a signal ends even if the tests run in the background of a shell, where SIGINT is ignored.
fn with_default_signals(command: &Command) -> Command {
    let mut wrapped = Command::new("env");
    wrapped.arg("--default-signal").arg(command.get_program()).args(command.get_args());
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => wrapped.env(name, value),
            None => wrapped.env_remove(name),
        };
    }
    wrapped
}

fn top(node: &Node, terminal: &Terminal) -> Child {
    let end = || Stdio::from(terminal.program.try_clone().expect("a descriptor is free"));
    node.command(&["top"]).stdin(end()).stdout(end()).spawn().expect("the binary runs")
}

#[test]
fn a_terminal_is_as_it_was_when_top_is_terminated() {
    let node = Node::start();
    let mut terminal = Terminal::new();
    assert!(!terminal.is_raw());
    let mut top = top(&node, &terminal);
    terminal.until("1 topics");
    assert!(terminal.is_raw());
    signal(&top, Signal::TERM);
    assert_eq!(top.wait().expect("it is ours").code(), Some(0));
    assert!(!terminal.is_raw());
    terminal.until("\x1b[?1049l");
}

#[test]
fn a_terminal_shows_what_is_typed_again_when_a_password_is_not_given() {
    // A cluster that never answers.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let address = listener.local_addr().expect("it is bound").to_string();
    let mut set = with_default_signals(&milena());
    set.args(["user", "set", "ann", "-b", &address]);
    for by in [Signal::INT, Signal::TERM, Signal::HUP, Signal::QUIT] {
        let mut terminal = Terminal::new();
        let end = || Stdio::from(terminal.program.try_clone().expect("a descriptor is free"));
        let mut command = set.stdin(end()).stderr(end()).spawn().expect("the binary runs");
        terminal.until("Password of ann: ");
        assert!(!terminal.shows_what_is_typed());
        signal(&command, by);
        let status = command.wait().expect("it is ours");
        assert_eq!(status.signal(), Some(by.as_raw()), "{status}");
        assert!(terminal.shows_what_is_typed(), "{by:?}");
    }
    // The question cannot be written.
    let terminal = Terminal::new();
    let full = File::options().write(true).open("/dev/full").expect("Linux has it");
    let end = Stdio::from(terminal.program.try_clone().expect("a descriptor is free"));
    let status = set.stdin(end).stderr(full).status().expect("the binary runs");
    assert_eq!(status.code(), Some(2));
    assert!(terminal.shows_what_is_typed());
    // After the password, a signal ends the command as before.
    let mut terminal = Terminal::new();
    let end = || Stdio::from(terminal.program.try_clone().expect("a descriptor is free"));
    let mut command = set.stdin(end()).stderr(end()).spawn().expect("the binary runs");
    terminal.until("Password of ann: ");
    terminal.person.write_all(b"tiger\n").expect("somebody reads");
    let _silent = listener.accept().expect("the command connects");
    signal(&command, Signal::INT);
    assert_eq!(command.wait().expect("it is ours").signal(), Some(Signal::INT.as_raw()));
    assert!(terminal.shows_what_is_typed());
}

#[test]
fn a_person_is_asked_before_the_node_with_an_only_replica_is_unregistered() {
    let first = Node::start();
    let second = first.joined_by_another();
    first.done(&["topic", "create", "t", "-p", "2", "--replication-factor", "1"]);
    second.kill();
    while first.answer(&["node", "list"])[1]["state"] != "fenced" {
        pause();
    }
    for (answer, code) in [("\n", 2), ("y\n", 0)] {
        let mut terminal = Terminal::new();
        let end = || Stdio::from(terminal.program.try_clone().expect("a descriptor is free"));
        let mut command = first
            .command(&["node", "unregister", "2"])
            .stdin(end())
            .stderr(end())
            .spawn()
            .expect("the binary runs");
        assert!(terminal.until("[y/N] ").contains("the only complete replica of 1 partition"));
        terminal.person.write_all(answer.as_bytes()).expect("somebody reads");
        assert_eq!(command.wait().expect("it is ours").code(), Some(code));
    }
}

#[test]
fn a_deletion_at_a_terminal_needs_confirmation() {
    let node = Node::start();
    node.done(&["topic", "create", "orders"]);
    for (line, what) in [
        ("topic empty orders", "records of orders"),
        ("partition delete-records orders-0=end", "records of orders"),
        ("topic delete orders", "topic orders"),
    ] {
        for (answer, code) in [("\n", 2), ("y\n", 0)] {
            let mut terminal = Terminal::new();
            let end = || Stdio::from(terminal.program.try_clone().expect("a descriptor is free"));
            let mut command = node.command(&Vec::from_iter(line.split(' ')));
            let mut child = command.stdin(end()).stderr(end()).spawn().expect("the binary runs");
            terminal.until(&format!("Delete {what} at {}? [y/N]", node.bootstrap));
            terminal.person.write_all(answer.as_bytes()).expect("typed");
            assert_eq!(child.wait().expect("it is ours").code(), Some(code), "{line}");
        }
    }
}
