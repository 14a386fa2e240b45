//! A node and the processes around it: the service manager, processes that send signals, and the reader of its log.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use rustix::fs::{CWD, FileType, Mode, mknodat};
use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};

/// A time limit for slow machines; a successful test does not need it.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Ends the node with the test.
struct Node(Child);

impl Node {
    fn pid(&self) -> Pid {
        i32::try_from(self.0.id()).ok().and_then(Pid::from_raw).expect("a process has an id")
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn notification(socket: &UnixDatagram) -> String {
    let mut buffer = [0; 1024];
    let length = socket.recv(&mut buffer).expect("the node tells within a minute");
    String::from_utf8_lossy(&buffer[..length]).into_owned()
}

/// The binary on a new or an existing data directory, with a free port, which is in the file `ready` next to the directory.
fn start(data: &Path, configure: impl FnOnce(&mut Command)) -> Node {
    let mut command = Command::new(env!("CARGO_BIN_EXE_milena"));
    command.args(["--port", "0", "--data-dir"]).arg(data);
    command.arg("--ready-file").arg(data.with_file_name("ready")).stderr(Stdio::null());
    configure(&mut command);
    Node(command.spawn().expect("the binary runs"))
}

/// Waits until a node is ready, and returns its address for clients.
fn bootstrap(data: &Path) -> String {
    let ready = data.with_file_name("ready");
    let read = std::iter::repeat_with(|| std::fs::read_to_string(&ready));
    let told =
        read.inspect(|_| std::thread::yield_now()).find_map(|read| read.ok().filter(|it| !it.is_empty()));
    told.expect("it repeats").trim().to_owned()
}

fn create_topic(bootstrap: &str, name: &str) {
    let words = ["topic", "create", name, "-p", "2", "--bootstrap-server", bootstrap];
    let created = Command::new(env!("CARGO_BIN_EXE_milena")).args(words).output().expect("the binary runs");
    assert!(created.status.success(), "{created:?}");
}

fn was_stopped_cleanly(data: &Path) -> bool {
    data.join(".kafka_cleanshutdown").exists()
}

/// The exit status of a process that ends within the time limit.
fn end_of(mut node: Node) -> Option<i32> {
    let (told, end) = mpsc::channel();
    std::thread::scope(|scope| {
        let killed = node.pid();
        scope.spawn(move || told.send(node.0.wait().expect("it is ours").code()));
        end.recv_timeout(TIMEOUT).unwrap_or_else(|_| {
            let _ = kill_process(killed, Signal::KILL);
            panic!("the node does not end");
        })
    })
}

#[test]
fn a_node_that_is_told_to_stop_while_it_starts_need_not_have_started() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let node = start(&data, |_| {});
    create_topic(&bootstrap(&data), "t");
    kill_process(node.pid(), Signal::TERM).expect("it is there");
    assert_eq!(end_of(node), Some(0));

    // Opening a named pipe to read blocks until it is opened to write, so the recovery of the logs waits here.
    let checkpoints = ["t-0", "t-1"].map(|log| data.join(log).join("leader-epoch-checkpoint"));
    for checkpoint in &checkpoints {
        // A log without records has no such file.
        let _ = std::fs::remove_file(checkpoint);
        mknodat(CWD, checkpoint, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).expect("made");
    }
    let mut node = start(&data, |command| {
        command.stderr(Stdio::piped());
    });
    let mut log = node.0.stderr.take().expect("it is piped");
    // So this returns when the node is opening its logs, while the other pipe still blocks it.
    drop(std::fs::OpenOptions::new().write(true).open(&checkpoints[0]).expect("opened"));
    kill_process(node.pid(), Signal::TERM).expect("it is there");
    assert_eq!(end_of(node), Some(1));
    let mut said = String::new();
    log.read_to_string(&mut said).expect("text");
    assert!(said.contains("error[ended-at-once]: ") && said.contains("recovers the logs"), "{said}");
}

#[test]
fn the_service_manager_is_told_of_a_nodes_readiness_and_end() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("notify");
    let socket = UnixDatagram::bind(&path).expect("bound");
    socket.set_read_timeout(Some(TIMEOUT)).expect("taken");
    let mut node = Node(
        Command::new(env!("CARGO_BIN_EXE_milena"))
            .args(["--port", "0", "--ephemeral"])
            .env("NOTIFY_SOCKET", &path)
            .stderr(Stdio::null())
            .spawn()
            .expect("the binary runs"),
    );

    let news = notification(&socket);
    let bootstrap = news.strip_prefix("READY=1\nSTATUS=clients connect at ").expect("it is ready");
    let address: SocketAddr = bootstrap.parse().expect("an address");
    drop(TcpStream::connect(address).expect("clients can connect once it is told"));

    kill_process(node.pid(), Signal::TERM).expect("it is there");
    assert_eq!(notification(&socket), "STOPPING=1\nSTATUS=stopping");
    assert_eq!(node.0.wait().expect("it ends").code(), Some(0));
}

/// GNU timeout, npm and shells send a signal to a process and then to its group, so the process receives it twice.
#[test]
fn signals_at_once_are_one_request_to_stop() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    // Below nohup, a child would inherit that SIGHUP is ignored. A signal that has a handler is reset for the child.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().expect("a runtime");
    let _handler = runtime.block_on(async { signal(SignalKind::hangup()) }).expect("a handler");
    for signals in [&[Signal::TERM, Signal::INT, Signal::HUP][..], &[Signal::HUP]] {
        let node = start(&data, |_| {});
        bootstrap(&data);
        assert!(!was_stopped_cleanly(&data), "it runs");
        // The node receives both when it continues.
        for signal in [&[Signal::STOP], signals, &[Signal::CONT]].concat() {
            kill_process(node.pid(), signal).expect("it is there");
        }
        assert_eq!(end_of(node), Some(0), "{signals:?}");
        assert!(was_stopped_cleanly(&data), "{signals:?}");
        std::fs::remove_file(data.with_file_name("ready")).expect("it was written");
    }
}

#[test]
fn a_session_that_closes_is_no_request_to_stop_below_nohup() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let mut shell = Command::new("sh");
    shell.args(["-c", "trap '' HUP; exec \"$0\" \"$@\"", env!("CARGO_BIN_EXE_milena"), "--port", "0"]);
    shell.arg("--data-dir").arg(&data).arg("--ready-file").arg(data.with_file_name("ready"));
    let node = Node(shell.stderr(Stdio::null()).spawn().expect("there is a shell"));
    let bootstrap = bootstrap(&data);
    let status = std::fs::read_to_string(format!("/proc/{}/status", node.0.id())).expect("it runs");
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:")).expect("Linux tells");
    let ignored = u64::from_str_radix(ignored.trim(), 16).expect("a mask");
    assert_eq!(ignored & 1, 1, "SIGHUP, the first signal, is ignored: {status}");
    kill_process(node.pid(), Signal::HUP).expect("it is there");
    create_topic(&bootstrap, "t");
    kill_process(node.pid(), Signal::TERM).expect("it is there");
    assert_eq!(end_of(node), Some(0));
}

/// `milena 2>&1 | grep -m1 ready`, a closing terminal, a log shipper that fails.
#[test]
fn a_node_continues_without_the_reader_of_its_log() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let mut node = start(&data, |command| {
        command.stderr(Stdio::piped());
    });
    let mut log = BufReader::new(node.0.stderr.take().expect("it is piped"));
    let mut line = String::new();
    while !line.contains(" is ready in ") {
        line.clear();
        assert_ne!(log.read_line(&mut line).expect("text"), 0, "it did not start");
    }
    drop(log);
    let bootstrap = bootstrap(&data);
    for _ in 0..3 {
        // This is not a request of Kafka: the node logs it and closes the connection.
        let mut stranger = TcpStream::connect(&bootstrap).expect("clients can connect");
        stranger.write_all(b"GET / HTTP/1.1\r\n\r\n").expect("taken");
        let _ = stranger.read_to_end(&mut Vec::new());
    }
    create_topic(&bootstrap, "t");
    kill_process(node.pid(), Signal::TERM).expect("it is there");
    assert_eq!(end_of(node), Some(0));
    assert!(was_stopped_cleanly(&data));
}

/// Some systems resolve `localhost` to ::1 first, others to 127.0.0.1.
#[test]
fn clients_of_this_machine_reach_a_node_at_both_loopback_addresses() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().join("data");
    let node = start(&data, |_| {});
    let bootstrap = bootstrap(&data);
    let port = bootstrap.strip_prefix("127.0.0.1:").expect("clients are told the IPv4 address");
    create_topic(&bootstrap, "one");
    if std::net::TcpListener::bind("[::1]:0").is_ok() {
        create_topic(&format!("[::1]:{port}"), "two");
    }
    kill_process(node.pid(), Signal::TERM).expect("it is there");
    assert_eq!(end_of(node), Some(0));
}

#[test]
fn a_node_can_end_with_the_process_that_started_it() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ready = directory.path().join("data");
    let start = "\"$0\" --ephemeral --end-with-parent --port 0 --ready-file ready & echo $!; wait";
    let mut shell = Command::new("sh")
        .args(["-c", start, env!("CARGO_BIN_EXE_milena")])
        .env("TMPDIR", directory.path())
        .current_dir(directory.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("there is a shell");
    // Both processes have this pipe, so it ends when both have ended.
    let mut output = BufReader::new(shell.stdout.take().expect("it is piped"));
    let mut node = String::new();
    output.read_line(&mut node).expect("the id of the node");
    bootstrap(&ready);
    shell.kill().expect("it is ours");
    shell.wait().expect("it is ours");
    let (told, end) = mpsc::channel();
    std::thread::spawn(move || told.send(output.read_to_end(&mut Vec::new())));
    if end.recv_timeout(TIMEOUT).is_err() {
        let node = node.trim().parse().ok().and_then(Pid::from_raw).expect("an id");
        let _ = kill_process(node, Signal::KILL);
        panic!("the node does not end");
    }
    let left = std::fs::read_dir(directory.path()).expect("it is there");
    let left: Vec<_> = left.flatten().map(|entry| entry.file_name()).collect();
    assert_eq!(left, ["ready"], "the data is removed");
}
