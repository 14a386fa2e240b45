//! The result of a check.

use client::ClientError;
use terminal::cluster_failure::failure;
use terminal::failure::Failure;
use terminal::missing_right;
use terminal::output::Value;

const UNANSWERED: &str = "this could not be checked";
const UNASKED: &str = " could not be checked";

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The check.
    pub check: &'static str,
    /// How severe it is.
    pub state: State,
    /// What was found.
    pub text: String,
    /// Names and numbers that prove it.
    pub evidence: Vec<String>,
    /// The solution: a command, if there is one.
    pub help: Option<String>,
}

/// How severe a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum State {
    /// No problem.
    Fine,
    /// It could not be checked, or does not apply.
    Skipped,
    /// It works, but may fail soon.
    Warning,
    /// It does not work.
    Problem,
}

impl State {
    /// Its name for programs.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fine => "fine",
            Self::Skipped => "skipped",
            Self::Warning => "warning",
            Self::Problem => "problem",
        }
    }
}

impl Finding {
    /// Creates a result without evidence and solution.
    pub fn new(check: &'static str, state: State, text: impl Into<String>) -> Self {
        Self { check, state, text: text.into(), evidence: Vec::new(), help: None }
    }

    /// A question that the cluster did not answer: this is a problem, unless the cluster cannot answer it, or not to this user.
    pub fn unanswered(check: &'static str, error: &ClientError) -> Self {
        let failure = failure(error);
        let state = match () {
            () if failure.is_unsupported() => State::Skipped,
            () if failure.is_denied() => State::Warning,
            () => State::Problem,
        };
        let seen = match error {
            ClientError::Timeout { address, api, after, .. } => {
                format!("no response to {api} from {address} within {} s", after.as_secs())
            }
            ClientError::Server { api, code, .. } => {
                missing_right::of(api, *code).unwrap_or_else(|| error.to_string())
            }
            error => error.to_string(),
        };
        Self::new(check, state, UNANSWERED).seen([seen])
    }

    /// A service that did not answer: this is a problem, unless it only refuses this user.
    pub(super) fn unasked(check: &'static str, subject: &str, failure: &Failure) -> Self {
        let state = if failure.is_denied() { State::Warning } else { State::Problem };
        Self::new(check, state, format!("{subject}{UNASKED}")).seen([failure.each()[0].1.to_owned()])
    }

    /// Whether it only says that this user may not ask the question.
    pub fn is_denied(&self) -> bool {
        self.state == State::Warning && self.text.ends_with(UNASKED)
    }

    /// Adds evidence.
    pub fn seen(mut self, evidence: impl IntoIterator<Item = String>) -> Self {
        self.evidence.extend(evidence);
        self
    }

    /// Sets the solution.
    pub fn help(self, help: impl Into<String>) -> Self {
        Self { help: Some(help.into()), ..self }
    }

    /// For programs.
    pub fn item(&self) -> Value {
        Value::object([
            ("name", self.check.into()),
            ("state", self.state.name().into()),
            ("finding", self.text.as_str().into()),
            ("evidence", Value::list(self.evidence.iter().map(String::as_str))),
            ("help", self.help.as_deref().into()),
        ])
    }

    /// For people.
    pub fn in_words(&self) -> String {
        let mut lines = vec![format!("{:<8} {:<12} {}", self.state.name(), self.check, self.text)];
        lines.extend(self.evidence.iter().map(|seen| format!("{:22}seen: {seen}", "")));
        lines.extend(self.help.iter().map(|help| format!("{:22}help: {help}", "")));
        lines.join("\n")
    }
}
