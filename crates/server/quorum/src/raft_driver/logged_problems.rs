//! Problems with other controllers. A problem that lasts is logged once, not at each attempt.

use std::fmt::Display;

use raft::QuorumResponse;
use types::ErrorCode;

/// What was logged last.
#[derive(Debug, Default)]
pub(crate) struct LoggedProblems {
    /// Another controller does not answer, or refuses to send the metadata.
    is_cut_off: bool,
    /// Why the leader refused the last change of this replica's entry among the voters.
    entry_error: ErrorCode,
}

impl LoggedProblems {
    /// Another controller did not answer.
    pub(crate) fn no_response(&mut self, error: &impl Display) {
        if !std::mem::replace(&mut self.is_cut_off, true) {
            tracing::warn!(%error, "another controller did not respond");
        }
    }

    /// Another controller refuses to send the metadata.
    pub(crate) fn refused(&mut self, from: &impl Display, error: ErrorCode) {
        if !std::mem::replace(&mut self.is_cut_off, true) {
            tracing::warn!(controller = %from, error = error.name(), "a controller refuses to send the metadata");
        }
    }

    /// Other controllers answer, so that the next problem is a new one.
    pub(crate) fn solved(&mut self) {
        self.is_cut_off = false;
    }

    /// Logs why the leader refuses to change this replica's entry among the voters, once for each reason.
    pub(crate) fn entry_answered(&mut self, response: &QuorumResponse) {
        let code = match response {
            QuorumResponse::AddRaftVoter(response) => response.error_code,
            QuorumResponse::RemoveRaftVoter(response) => response.error_code,
            QuorumResponse::UpdateRaftVoter(response) => response.error_code,
            _ => return,
        };
        let error = ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError);
        if std::mem::replace(&mut self.entry_error, error) != error && error != ErrorCode::None {
            let error = error.name();
            tracing::info!(error, "the leader does not change this controller's entry among the voters yet");
        }
    }
}
