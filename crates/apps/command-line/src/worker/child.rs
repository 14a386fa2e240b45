//! The process of a node's worker. It is started again if it dies, and ends with the node, however the node ends.

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::time::Duration;

use config::Properties;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};
use terminal::properties_file;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use types::{Backoff, Condvar, Mutex};

/// The delays before restarts. They start over after a process has lived longer than the maximum.
const BACKOFF: Backoff = Backoff::from_millis(100, 10_000);
/// How long the node waits for the worker's address. In a larger cluster, the worker waits for other nodes.
const START_TIME: Duration = Duration::from_secs(5);
/// How long tasks may take for their last commits.
const STOP_TIME: Duration = Duration::from_secs(15);

pub(super) struct Launch {
    /// For the log: `the worker` or `the AMQP server`.
    pub title: &'static str,
    /// The key of its address.
    pub listener_key: &'static str,
    pub program: PathBuf,
    pub arguments: Vec<OsString>,
    /// They go to the worker's standard input, where other users cannot read them.
    pub defaults: Properties,
}

#[derive(Clone, PartialEq)]
enum State {
    Starting,
    /// With the URL.
    Listening(String),
    Ready(String),
    /// A process has ended after it listened, as it does while the brokers refuse its login.
    Restarting(String),
    /// The first process has ended before it listened, for this reason.
    Failed(String),
}

/// A worker that is kept running.
pub(crate) struct ChildWorker {
    /// The channel closes when no process runs any more, and none will.
    state: watch::Receiver<State>,
    control: Arc<Control>,
}

#[derive(Default)]
struct Control {
    process: Mutex<Process>,
    stopped: Condvar,
}

#[derive(Default)]
struct Process {
    /// Of a process that is not reaped yet, so that the id cannot be another one's.
    id: Option<Pid>,
    is_stopping: bool,
}

impl ChildWorker {
    pub(super) fn start(launch: Launch) -> io::Result<Self> {
        let ((published, state), control) = (watch::channel(State::Starting), Arc::<Control>::default());
        let own = control.clone();
        std::thread::Builder::new()
            .name("worker".to_owned())
            .spawn(move || keep_running(launch, &own, &published))?;
        Ok(Self { state, control })
    }

    /// The URL of the worker, or words on why there is none yet.
    ///
    /// # Errors
    /// The reason why the first process has ended. It would end so again.
    pub(crate) async fn address(&mut self) -> Result<Result<String, String>, String> {
        drop(
            timeout(
                START_TIME,
                self.state.wait_for(|state| !matches!(state, State::Starting | State::Listening(_))),
            )
            .await,
        );
        match self.state.borrow().clone() {
            State::Ready(url) => Ok(Ok(url)),
            State::Listening(url) | State::Restarting(url) => Ok(Err(format!("{url} (not ready yet)"))),
            State::Starting => Ok(Err("still starting".to_owned())),
            State::Failed(reason) => Err(reason),
        }
    }

    /// The URL of a worker that has listened, but has not been ready yet.
    pub(crate) fn awaited_url(&self) -> Option<String> {
        match self.state.borrow().clone() {
            State::Listening(url) | State::Restarting(url) => Some(url),
            _ => None,
        }
    }

    /// Asks the worker to stop, and kills it if it has not within 15 seconds.
    pub(crate) async fn stop(mut self) {
        self.control.stop(Signal::TERM);
        if timeout(STOP_TIME, async { while self.state.changed().await.is_ok() {} }).await.is_err() {
            tracing::warn!("the worker did not stop in time, and is killed");
        }
    }
}

impl Drop for ChildWorker {
    fn drop(&mut self) {
        self.control.stop(Signal::KILL);
    }
}

impl Control {
    fn stop(&self, signal: Signal) {
        let mut process = self.process.lock();
        process.is_stopping = true;
        // It may have ended just now.
        _ = process.id.map(|id| kill_process(id, signal));
        self.stopped.notify_all();
    }
}

fn keep_running(mut launch: Launch, control: &Control, state: &watch::Sender<State>) {
    let mut pause = BACKOFF.first;
    loop {
        let began = Instant::now();
        let reason = match run(&mut launch, control, state) {
            _ if control.process.lock().is_stopping => return,
            Ok(status) => format!("it has ended with {status}"),
            Err(error) => format!("cannot run {}: {error}", launch.program.display()),
        };
        if *state.borrow() == State::Starting && began.elapsed() < START_TIME {
            state.send_replace(State::Failed(reason));
            return;
        }
        if let State::Listening(url) = { state.borrow().clone() } {
            state.send_replace(State::Restarting(url));
        }
        pause = if began.elapsed() > BACKOFF.max { BACKOFF.first } else { BACKOFF.after(pause) };
        let help = matches!(*state.borrow(), State::Restarting(_))
            .then_some("if the brokers reject the credentials of the services, run milena security grant");
        tracing::warn!(reason, help, pause_ms = pause.as_millis(), "{} is started again", launch.title);
        drop(
            control.stopped.wait_timeout_while(control.process.lock(), pause, |process| !process.is_stopping),
        );
    }
}

/// Runs one process to its end.
fn run(launch: &mut Launch, control: &Control, state: &watch::Sender<State>) -> io::Result<ExitStatus> {
    let mut process = control.process.lock();
    if process.is_stopping {
        return Err(io::ErrorKind::Interrupted.into());
    }
    let mut command = Command::new(&launch.program);
    // In its own group, Ctrl-C reaches only the node, which stops the worker once.
    command.args(&launch.arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).process_group(0);
    let mut child = command.spawn()?;
    let id = Pid::from_child(&child);
    process.id = Some(id);
    drop(process);
    // If the worker does not read them, its exit code says why.
    _ = child
        .stdin
        .take()
        .map(|mut input| input.write_all(properties_file::text("", &launch.defaults).as_bytes()));
    let lines =
        child.stdout.iter_mut().flat_map(|output| BufReader::new(output).lines().map_while(Result::ok));
    for (reached, url) in [State::Listening, State::Ready].into_iter().zip(lines) {
        // A restarted worker reuses the port of the first one.
        if launch.defaults.get(launch.listener_key).is_some() {
            launch.defaults.set(
                launch.listener_key,
                format!("127.0.0.1:{}", url.rsplit(':').next().unwrap_or_default()),
            );
        }
        state.send_replace(reached(url));
    }
    _ = rustix::io::retry_on_intr(|| waitid(WaitId::Pid(id), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT));
    control.process.lock().id = None;
    child.wait()
}
