//! What impairs the backup or keeps logs from being served, for `milena doctor`.

use std::collections::BTreeMap;

use types::Mutex;

/// Why a backup or a restore has failed, for the operator.
#[derive(Clone, Debug)]
pub struct Failed(pub String);

impl<E: ToString> From<E> for Failed {
    fn from(error: E) -> Self {
        Self(error.to_string())
    }
}

/// The current problems of ownership, backups and held logs.
#[derive(Debug, Default)]
pub struct Problems {
    /// What fails, and why.
    failures: Mutex<BTreeMap<&'static str, String>>,
    waiting_logs: Mutex<Vec<String>>,
}

impl Problems {
    /// What fails and why, one sentence each.
    pub fn failures(&self) -> Vec<String> {
        self.failures.lock().iter().map(|(problem, reason)| format!("{problem}: {reason}")).collect()
    }

    /// Why logs that have lost records are still held, for at most ten of them.
    pub fn waiting_logs(&self) -> Vec<String> {
        self.waiting_logs.lock().iter().take(10).cloned().collect()
    }

    /// For a cluster that is the owner again.
    pub(super) fn forget(&self) {
        self.failures.lock().clear();
    }

    /// Keeps the reasons for `milena doctor`, and logs new ones.
    pub(super) fn note_waiting_logs(&self, reasons: Vec<String>) {
        let mut known = self.waiting_logs.lock();
        if let Some(first) = reasons.first().filter(|_| reasons.len() > known.len()) {
            tracing::error!(
                code = "log-not-served",
                partitions = reasons.len(),
                first,
                "partitions are not served"
            );
        }
        *known = reasons;
    }

    /// Keeps the outcome of regular work for `milena doctor`, and logs the first failure.
    pub fn note(&self, problem: &'static str, outcome: Result<(), Failed>) {
        let mut problems = self.failures.lock();
        let is_new = problems.remove(problem).is_none();
        if let Err(Failed(reason)) = outcome {
            if is_new {
                tracing::warn!(code = "remote-storage", problem, reason, "the backup is impaired");
            }
            problems.insert(problem, reason);
        }
    }
}
