//! How many partitions clients may create and delete (`controller_mutation_rate`, KIP-599).

use std::sync::Arc;
use std::time::Duration;

use controller::ControllerError;
use metadata::ClientQuotasImage;
use quota::{Client, QuotaKey, TokenQuota};
use tokio::time::Instant;
use types::{Mutex, SampleWindows};

/// The quotas of all clients of this controller, and what they have used. Another controller starts with full quotas, as in Kafka.
#[derive(Debug)]
pub(crate) struct MutationQuotas {
    started_at: Instant,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    quota: TokenQuota,
    /// The metadata with the limits of `quota`.
    limits_of: ClientQuotasImage,
}

/// The client that pays for the partitions that a request creates or deletes.
#[derive(Debug)]
pub(crate) struct Payer {
    quotas: Arc<MutationQuotas>,
    user: String,
    client_id: String,
    is_strict: bool,
    /// Until when the client has to wait.
    waits_until: Mutex<Option<Instant>>,
}

impl MutationQuotas {
    pub(crate) fn new(windows: SampleWindows) -> Self {
        let state = State { quota: TokenQuota::new(windows), limits_of: ClientQuotasImage::default() };
        Self { started_at: Instant::now(), state: Mutex::new(state) }
    }

    /// The payer of a request. `quotas` are those in the metadata now.
    pub(crate) fn payer(
        self: &Arc<Self>,
        quotas: &ClientQuotasImage,
        client: Client<'_>,
        is_strict: bool,
    ) -> Payer {
        let state = &mut *self.state.lock();
        state.quota.limits_mut().update(QuotaKey::ControllerMutation, quotas.changes_since(&state.limits_of));
        state.limits_of = quotas.clone();
        Payer {
            quotas: Arc::clone(self),
            user: client.user.to_owned(),
            client_id: client.client_id.to_owned(),
            is_strict,
            waits_until: Mutex::default(),
        }
    }
}

impl Payer {
    /// Charges the client for partitions.
    ///
    /// # Errors
    /// If the quota is strict and already used up.
    pub(crate) fn charge(&self, partitions: usize) -> Result<(), ControllerError> {
        let (client, amount) = (Client { user: &self.user, client_id: &self.client_id }, partitions as f64);
        let now = self.quotas.started_at.elapsed();
        let quota = &mut self.quotas.state.lock().quota;
        let (wait, result) = match self.is_strict {
            false => (quota.record(client, amount, now), Ok(())),
            true => match quota.try_record(client, amount, now) {
                Ok(()) => return Ok(()),
                Err(exhausted) => {
                    (exhausted.wait, Err(ControllerError::QuotaExceeded { wait: exhausted.wait }))
                }
            },
        };
        if !wait.is_zero() {
            *self.waits_until.lock() = Instant::now().checked_add(wait);
        }
        result
    }

    /// How long the client has to wait from now on.
    pub(crate) fn throttle_time(&self) -> Duration {
        let until = *self.waits_until.lock();
        until.map_or(Duration::ZERO, |until| until.saturating_duration_since(Instant::now()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    const ANN: Client<'_> = Client { user: "ann", client_id: "app" };

    /// The quotas of a cluster in which `ann` may create a partition a second.
    fn one_a_second() -> ClientQuotasImage {
        fixture::user_quota("ann", "controller_mutation_rate", 1.0)
    }

    fn quotas() -> Arc<MutationQuotas> {
        Arc::new(MutationQuotas::new(SampleWindows::default()))
    }

    #[tokio::test(start_paused = true)]
    async fn a_strict_quota_refuses_and_tells_how_long_to_wait() {
        let (quotas, limits) = (quotas(), one_a_second());
        let payer = quotas.payer(&limits, ANN, true);
        assert_eq!(payer.charge(15), Ok(()), "the last one may exceed the quota");
        assert_eq!(payer.throttle_time(), Duration::ZERO);
        let wait = Duration::from_secs(4);
        assert_eq!(payer.charge(1), Err(ControllerError::QuotaExceeded { wait }));
        assert_eq!(payer.throttle_time(), wait);
        tokio::time::advance(Duration::from_secs(3)).await;
        assert_eq!(payer.throttle_time(), Duration::from_secs(1), "the time since then counts");
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!(quotas.payer(&limits, ANN, true).charge(1), Ok(()));
    }

    #[tokio::test(start_paused = true)]
    async fn older_versions_are_only_told_to_wait() {
        let payer = quotas().payer(&one_a_second(), ANN, false);
        assert_eq!(payer.charge(15), Ok(()));
        assert_eq!(payer.throttle_time(), Duration::from_secs(4));
        assert_eq!(payer.charge(1), Ok(()));
        assert_eq!(payer.throttle_time(), Duration::from_secs(5));
    }

    #[tokio::test(start_paused = true)]
    async fn limits_follow_the_metadata() {
        let quotas = quotas();
        assert_eq!(quotas.payer(&one_a_second(), ANN, true).charge(100), Ok(()));
        assert!(quotas.payer(&one_a_second(), ANN, true).charge(1).is_err());
        assert_eq!(quotas.payer(&ClientQuotasImage::default(), ANN, true).charge(1), Ok(()));
    }
}
