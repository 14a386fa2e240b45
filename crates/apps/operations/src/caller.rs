//! Who has called a verb: that decides which client it uses, and where its result goes.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::{self, BufRead, IsTerminal, Read, Write};

use client::Secret;
use client::admin::Admin;
use connection::{block_in, no_threads};
use registry_client::RegistryClient;
use terminal::failure::Failure;
use terminal::log_output;
use terminal::output::Report;
use tokio::runtime::Handle;
use types::Mutex;

use crate::arguments::AskArguments;
use crate::last_moves;
use crate::workers::Worker;

/// The most that is read of a typed answer.
const ANSWER_BYTES_MAX: u64 = 4_096;

/// Who has called a verb.
pub enum Caller<'a> {
    /// A person or a script. The options name the cluster and the format, and the result is printed.
    Shell,
    /// Another part of the program, such as the console.
    Program(&'a Program<'a>),
}

/// A part of the program that calls a verb from a thread that may block. The options for cluster, output and log have no effect.
pub struct Program<'a> {
    /// The client for all requests.
    pub admin: &'a Admin,
    /// Runs the client's tasks.
    pub runtime: &'a Handle,
    /// The only schema registry that verbs may use.
    pub registry: Option<&'a RegistryLogin>,
    /// The only Connect workers that verbs may use.
    pub workers: &'a [Worker],
    pub(crate) amqp: &'a [Worker],
    /// Replaces the file that a verb names.
    pub input: &'a str,
    last_moves: &'a LastMoves,
    password: Option<Secret>,
    report: Mutex<Option<Report>>,
    warnings: Mutex<Vec<String>>,
}

/// A user at a schema registry.
#[derive(Clone, Debug)]
pub struct RegistryLogin {
    /// It sends the user's login, if there is one.
    pub client: RegistryClient,
    /// Whether the login is that at the cluster.
    pub is_of_cluster: bool,
}

/// What a program has last moved in each cluster, so that it can undo this. A shell has a file instead.
#[derive(Debug, Default)]
pub struct LastMoves(Mutex<BTreeMap<String, String>>);

/// Where a long task says how far it is.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    is_shown: bool,
}

impl Progress {
    /// Prints a line, if a shell waits for the task.
    pub fn tell(self, line: impl Display) {
        if self.is_shown {
            log_output::print(line);
        }
    }
}

impl<'a> Program<'a> {
    /// The requests go through `admin`, whose tasks run in `runtime`. `password` takes the place of standard input.
    pub fn new(
        admin: &'a Admin,
        runtime: &'a Handle,
        last_moves: &'a LastMoves,
        password: Option<Secret>,
    ) -> Self {
        Self {
            admin,
            runtime,
            last_moves,
            password,
            registry: None,
            workers: &[],
            amqp: &[],
            input: "",
            report: Mutex::default(),
            warnings: Mutex::default(),
        }
    }

    /// For the verbs of `milena schema` and `milena connector`, which reach no other registry or workers than these.
    pub fn with_services(self, registry: Option<&'a RegistryLogin>, workers: &'a [Worker]) -> Self {
        Self { registry, workers, ..self }
    }

    /// For the verbs of `milena jms`, which reach no other servers than these.
    pub fn with_amqp(self, amqp: &'a [Worker]) -> Self {
        Self { amqp, ..self }
    }

    /// `input` takes the place of the file that such a verb names: for a program, no file is read.
    pub fn with_input(self, input: &'a str) -> Self {
        Self { input, ..self }
    }

    /// Takes the warnings that the verb would have printed, such as the number of records that it deletes.
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut *self.warnings.lock())
    }

    /// What the verb would have printed. It may also have failed, for other items or afterwards.
    pub fn into_report(self) -> Option<Report> {
        self.report.lock().take()
    }

    /// The password that replaces standard input; an error if there is none.
    pub fn password(&self) -> Result<Secret, Failure> {
        self.password.clone().ok_or_else(|| Failure::usage("password", "the password is empty"))
    }
}

impl Caller<'_> {
    /// Sends requests to the cluster.
    pub fn ask<T>(
        &self,
        arguments: &AskArguments,
        question: impl AsyncFnOnce(&Admin) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        match self {
            Self::Shell => arguments.ask(question),
            Self::Program(program) => block_in(program.runtime, question(program.admin)),
        }
    }

    /// Warns of a loss of data, or of a gap in the result. A shell prints the warning at once, on standard error.
    pub fn warn(&self, warning: String) {
        match self {
            Self::Shell => log_output::print(format_args!("warning: {warning}")),
            Self::Program(program) => program.warnings.lock().push(warning),
        }
    }

    /// Asks a person at a terminal for confirmation. Scripts and programs are not asked.
    ///
    /// # Errors
    /// `yes`, with the message `declined`, unless the answer is `y` or `yes`.
    pub fn confirm(&self, question: &str, declined: &str) -> Result<(), Failure> {
        if !(matches!(self, Self::Shell) && io::stdin().is_terminal() && io::stderr().is_terminal()) {
            return Ok(());
        }
        let mut answer = String::new();
        let asked = write!(io::stderr(), "{question} [y/N] ")
            .and_then(|()| io::stdin().lock().take(ANSWER_BYTES_MAX).read_line(&mut answer));
        if asked.is_ok() && ["y", "yes"].iter().any(|word| answer.trim().eq_ignore_ascii_case(word)) {
            return Ok(());
        }
        Err(Failure::usage("yes", declined))
    }

    /// As a warning, for what needs no action.
    pub fn note(&self, note: String) {
        match self {
            Self::Shell => log_output::print(format_args!("note: {note}")),
            Self::Program(_) => self.warn(note),
        }
    }

    /// Passes the result on.
    pub fn show(&self, arguments: &AskArguments, report: Report) -> Result<(), Failure> {
        match self {
            Self::Shell => return report.print(&arguments.output.output),
            Self::Program(program) => *program.report.lock() = Some(report),
        }
        Ok(())
    }

    /// Does the long rest of a verb. A shell waits for it; for a program, it goes on in a thread, and its failure is logged.
    pub async fn carry_on(
        &self,
        admin: &Admin,
        rest: impl AsyncFnOnce(&Admin, Progress) -> Result<(), Failure> + Send + 'static,
    ) -> Result<(), Failure> {
        let Self::Program(program) = self else { return rest(admin, Progress { is_shown: true }).await };
        let (admin, runtime) = (admin.clone(), program.runtime.clone());
        let run = move || {
            if let Err(failure) = block_in(&runtime, rest(&admin, Progress { is_shown: false })) {
                tracing::warn!(%failure, "moves have not ended as planned");
            }
        };
        std::thread::Builder::new().name("milena-moves".to_owned()).spawn(run).map(drop).map_err(no_threads)
    }

    /// Keeps the note of the last moves in a cluster.
    pub(crate) fn keep_moves(&self, cluster_id: &str, note: String) {
        match self {
            Self::Shell => {
                if let Err(error) = last_moves::write(cluster_id, &note) {
                    tracing::warn!(%error, "these moves are not noted, so --undo will not know them");
                }
            }
            Self::Program(program) => {
                program.last_moves.0.lock().insert(cluster_id.to_owned(), note);
            }
        }
    }

    /// The note that was kept last for a cluster.
    pub fn last_moves(&self, cluster_id: &str) -> Option<String> {
        match self {
            Self::Shell => last_moves::read(cluster_id),
            Self::Program(program) => program.last_moves.0.lock().get(cluster_id).cloned(),
        }
    }

    /// Tells a person in a shell what to type next.
    pub fn advise(&self, advice: impl Display) {
        if let Self::Shell = self {
            log_output::print(advice);
        }
    }
}
