//! The controller's requests about teams.

use controller::Decision;
use teams::Change;
use teams::leases::{Leases, Report};

use crate::{CallError, ControllerHandle};

impl ControllerHandle {
    /// Changes teams, or only validates the changes. Returns what is outside the new limits.
    ///
    /// # Errors
    /// For the first invalid change; then nothing changes.
    #[io::boxed]
    pub async fn alter_teams(
        &self,
        changes: Vec<Change>,
        validate_only: bool,
    ) -> Result<Vec<String>, CallError> {
        self.decide(move |context| {
            let entropy = context.entropy().clone();
            context.controller().decide_alter_teams(&changes, validate_only, &mut || entropy.next_u64())
        })
        .await
    }

    /// Gives a broker its shares of the teams' rates and free storage.
    ///
    /// # Errors
    /// If this controller is not the active one.
    #[io::boxed]
    pub async fn lease_limits(&self, report: Report) -> Result<Leases, CallError> {
        self.decide(move |context| {
            let now = context.now();
            Ok(Decision::unchanged(context.controller().lease_limits(&report, now)))
        })
        .await
    }
}
