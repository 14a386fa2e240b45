//! The process of a plug-in: its start, one request at a time, and its end.
//!
//! A shell prepares descriptors and limits, which Rust could do only with unsafe code. Its scripts are constants.

use std::future::pending;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use connector::Fault;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::timeout;
use tracing::Instrument;

use crate::json::Part;
use crate::messages::{Request, result_of};
use crate::output::{self, Passwords};

const ANSWER_BYTES_MAX: usize = 8 << 20;
/// All other variables of the worker can be secrets.
const VARIABLES: [&str; 5] = ["PATH", "HOME", "LANG", "TZ", "TMPDIR"];
/// Answers get the descriptor 3, so that a stray `print` reaches the log.
const LAUNCHER: &str = r#"[ "$1" = 0 ] || ulimit -d "$1"; exec "$0" 3>&1 1>&2"#;
/// The input ends when the worker does, also by `kill -9`. Linux's signal for a dead parent would miss the plug-in's children.
const GUARD: &str = "trap '' HUP INT TERM; read line; kill -s KILL 0";

/// A program, and the limits of its processes.
#[derive(Clone)]
pub(crate) struct Program {
    /// Absolute.
    pub(crate) path: PathBuf,
    pub(crate) answer_time: Duration,
    /// 0 sets no limit.
    pub(crate) memory_mib: u64,
    pub(crate) passwords: Passwords,
}

/// Dropping it kills the process with its children.
pub(crate) struct Process {
    program: Program,
    group: Group,
    child: Child,
    requests: ChildStdin,
    answers: BufReader<ChildStdout>,
    /// The id of the last request.
    pub(crate) last_id: u64,
    /// Whether that request has its answer. A call that was dropped leaves the pipes within a line.
    pub(crate) is_idle: bool,
}

/// A process group. Its leader is reaped only after the drop, so no other group can have its id.
struct Group {
    id: Pid,
    _guard: Child,
}

impl Program {
    /// Starts a process, and returns it with the result of its first request.
    pub(crate) async fn start<T: Part>(&self, first: &Request<'_>) -> Result<(Process, T), Fault> {
        let failed = |error| self.named(Fault::temporary(format!("/bin/sh cannot start it: {error}")));
        let mut process = self.spawn().map_err(failed)?;
        let result = process.call(first).await?;
        Ok((process, result))
    }

    fn spawn(&self) -> std::io::Result<Process> {
        const PIPED: &str = "a new child has its pipes";
        let group = Group::new()?;
        let mut child = shell(LAUNCHER)
            .arg(&self.path)
            .arg((self.memory_mib << 10).to_string())
            .envs(VARIABLES.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?))))
            // Interpreters load code from the working directory, and connectors can write into that of the worker.
            .current_dir(self.path.parent().unwrap_or(Path::new("/")))
            .process_group(group.id.as_raw_nonzero().get())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        // The task is not owned, so that it still logs the last lines of a process that has crashed.
        let printed = child.stderr.take().expect(PIPED);
        drop(io::spawn(output::log(printed, self.name(), self.passwords.clone()).in_current_span()));
        let requests = child.stdin.take().expect(PIPED);
        let answers = BufReader::new(child.stdout.take().expect(PIPED));
        Ok(Process { program: self.clone(), group, child, requests, answers, last_id: 0, is_idle: true })
    }

    fn name(&self) -> String {
        self.path.file_name().unwrap_or_default().to_string_lossy().into()
    }

    fn named(&self, fault: Fault) -> Fault {
        let shown = |text: String| self.passwords.shown(&text);
        Fault { cause: shown(fault.cause), remedy: fault.remedy.map(shown), ..fault }.about(self.name())
    }
}

impl Process {
    /// The result of a request. After a fault, the caller drops the process.
    pub(crate) async fn call<T: Part>(&mut self, request: &Request<'_>) -> Result<T, Fault> {
        self.last_id += 1;
        self.is_idle = false;
        let (line, time) = (request.line(self.last_id), self.program.answer_time);
        let late = |_| Err(Fault::temporary(format!("there is no response within {} ms", time.as_millis())));
        let answer = timeout(time, self.exchange(&line)).await.unwrap_or_else(late);
        self.is_idle = answer.is_ok();
        answer.and_then(|line| result_of(&line, self.last_id)).map_err(|fault| self.program.named(fault))
    }

    async fn exchange(&mut self, request: &[u8]) -> Result<Vec<u8>, Fault> {
        let mut answer = Vec::new();
        let talking = async {
            match self.requests.write_all(request).await {
                Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error),
                _ => (&mut self.answers).take(ANSWER_BYTES_MAX as u64).read_until(b'\n', &mut answer).await,
            }
        };
        // The children of a dead process would keep the pipes open.
        let watching = async {
            _ = self.child.wait().await;
            self.group.kill();
            pending().await
        };
        let read = tokio::select! {
            biased;
            read = talking => read,
            never = watching => never,
        };
        match read.map_err(Fault::temporary)? {
            _ if answer.ends_with(b"\n") => Ok(answer),
            ANSWER_BYTES_MAX => Err(Fault::temporary("a response has more than 8 MiB")),
            _ => {
                let status = self.child.wait().await.map_err(Fault::temporary)?;
                Err(Fault::temporary(format!(
                    "the process has ended ({status}); the worker's log has its output"
                )))
            }
        }
    }
}

impl Group {
    fn new() -> std::io::Result<Self> {
        let guard = shell(GUARD).process_group(0).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        let id = guard.id().and_then(|id| Pid::from_raw(id.cast_signed())).expect("a new child has an id");
        Ok(Self { id, _guard: guard })
    }

    fn kill(&self) {
        _ = kill_process_group(self.id, Signal::KILL);
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.kill();
    }
}

fn shell(script: &str) -> Command {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", script]).env_clear().stdin(Stdio::piped()).kill_on_drop(true);
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The program is a shell, and the first line that it gets is its script.
    async fn answer_of(script: &str) -> Result<String, String> {
        let program = Program {
            path: "/bin/sh".into(),
            answer_time: Duration::MAX,
            memory_mib: 64,
            passwords: Default::default(),
        };
        let answer = program.spawn().unwrap().exchange(format!("{script}\n").as_bytes()).await;
        answer.map(|line| String::from_utf8(line).unwrap()).map_err(|fault| fault.cause)
    }

    #[tokio::test]
    async fn neither_printed_lines_nor_the_variables_of_the_worker_reach_an_answer() {
        assert_eq!(answer_of("echo stray; echo ${CARGO_PKG_NAME-none} >&3; exit").await.unwrap(), "none\n");
    }

    #[tokio::test]
    async fn a_crash_is_seen_although_a_child_holds_the_pipes() {
        let cause = answer_of("tail -f /dev/null & printf half >&3; exit 7").await.unwrap_err();
        assert!(cause.contains("exit status: 7"), "{cause}");
    }

    #[tokio::test]
    async fn an_endless_answer_is_cut_off() {
        assert_eq!(answer_of("cat /dev/zero >&3").await.unwrap_err(), "a response has more than 8 MiB");
    }
}
