//! What is known of a partition in remote storage, for `milena why` and the metrics. The service of tiered storage writes it down.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::Sum;
use std::sync::MutexGuard;
use std::time::Duration;

use remote_storage::Meter;
use storage::ReadError;
use tiering::Requests;
use tokio::time::Instant;
use types::{LeaderEpoch, Mutex, Offset, Uuid};
use waits::{TierWait, TierWork};

use super::activity::Activity;
use super::{Partition, TierError};

/// A read that has failed is not told any longer than this, unless it fails again: nobody may ask for another.
const READ_TOLD: Duration = Duration::from_secs(60);

/// Some segments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount {
    /// Their number.
    pub segments: u64,
    /// Bytes of their batches.
    pub bytes: u64,
}

impl Sum<u64> for Amount {
    fn sum<I: Iterator<Item = u64>>(sizes: I) -> Self {
        sizes
            .fold(Self::default(), |sum, bytes| Self { segments: sum.segments + 1, bytes: sum.bytes + bytes })
    }
}

/// A tiered partition as its leader has last seen it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TierSummary {
    /// What is in remote storage.
    pub stored: Amount,
    /// The closed segments that are not.
    pub to_copy: Amount,
    /// Those there that wait for their deletion.
    pub to_delete: Amount,
    /// Of this broker.
    pub requests: Requests,
    /// What 30 days cost, in millionths of the currency of `milena.tiering.price.…`.
    pub monthly_cost: u64,
    /// What has waited then.
    pub waits: Vec<TierWait>,
}

/// What a sweep has found.
#[derive(Clone, Debug, Default)]
pub(crate) struct Findings {
    /// Segments with objects that the ledger does not know, and their bytes.
    pub(crate) strays: BTreeMap<Uuid, u64>,
    /// Finished copies that lack objects.
    pub(crate) missing: BTreeSet<Uuid>,
}

/// See the module's text.
#[derive(Debug)]
pub(crate) struct TierStatus {
    pub(crate) meter: Meter,
    /// When the meter began.
    pub(crate) since: Instant,
    pub(crate) activity: Mutex<Activity>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    summary: Option<TierSummary>,
    /// The start of the segment that was to be copied at the last look.
    due: Option<Offset>,
    failures: BTreeMap<TierWork, Failure>,
    suspected: Findings,
    confirmed: Findings,
}

#[derive(Debug)]
struct Failure {
    error: TierError,
    since: Instant,
    last: Instant,
}

impl TierStatus {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    pub(crate) fn set_summary(&self, summary: TierSummary) {
        self.lock().summary = Some(summary);
    }

    /// Notes which segment is to be copied next. Returns whether it was the same the last time.
    pub(crate) fn note_due(&self, start: Option<Offset>) -> bool {
        std::mem::replace(&mut self.lock().due, start) == start && start.is_some()
    }

    /// Notes how an attempt has ended. Returns whether the one before has ended otherwise.
    pub(crate) fn note(&self, work: TierWork, error: Option<&TierError>) -> bool {
        let (failures, last) = (&mut self.lock().failures, Instant::now());
        let before = failures.remove(&work);
        let since = before.as_ref().map_or(last, |failure| failure.since);
        failures.extend(error.map(|error| (work, Failure { error: error.clone(), since, last })));
        before.is_some() != error.is_some()
    }

    /// Returns what this sweep and the one before have both found: a listing may be behind.
    pub(crate) fn note_sweep(&self, found: Findings) -> Findings {
        let mut state = self.lock();
        let (mut confirmed, before) = (found.clone(), std::mem::replace(&mut state.suspected, found));
        confirmed.strays.retain(|id, _| before.strays.contains_key(id));
        confirmed.missing.retain(|id| before.missing.contains(id));
        state.confirmed.clone_from(&confirmed);
        confirmed
    }

    /// This broker does not lead the partition, or it is not tiered.
    pub(crate) fn clear(&self) {
        let mut state = self.lock();
        // Followers do this work, too.
        state.failures.retain(|work, _| matches!(work, TierWork::Recall | TierWork::Fill));
        *state = State { failures: std::mem::take(&mut state.failures), ..State::default() };
    }
}

impl Partition {
    pub(crate) fn tier(&self) -> &TierStatus {
        let new = || TierStatus {
            meter: Meter::default(),
            since: Instant::now(),
            activity: Mutex::default(),
            state: Mutex::default(),
        };
        self.tier.get_or_init(|| Box::new(new()))
    }

    /// `None` if nothing was ever done for it.
    pub(crate) fn known_tier(&self) -> Option<&TierStatus> {
        self.tier.get().map(AsRef::as_ref)
    }

    /// `None` unless this broker leads it, and has read the ledger.
    pub fn tier_summary(&self) -> Option<TierSummary> {
        self.known_tier()?.lock().summary.clone().filter(|_| self.led_epoch().is_some())
    }

    /// The first offset that is neither copied nor deleted.
    pub fn copied_end(&self) -> Offset {
        self.log().offsets().local_start.max(self.log().tiered_end().unwrap_or_default())
    }

    /// What waits for remote storage, and what is wrong there.
    pub(crate) fn tier_waits(&self) -> Vec<TierWait> {
        match self.check_fence() {
            Err(super::PartitionAppendError::Replaced(reason)) => {
                return vec![TierWait::NotOwner { reason: reason.to_string() }];
            }
            fence if fence.is_err() || self.is_held() => return vec![TierWait::NotCompared],
            _ => {}
        }
        let Some(state) = self.known_tier().map(TierStatus::lock) else { return Vec::new() };
        let is_told = |(work, failure): &(&TierWork, &Failure)| {
            **work != TierWork::Read || failure.last.elapsed() < READ_TOLD
        };
        let failing = state.failures.iter().filter(is_told).map(|(work, failure)| TierWait::Failing {
            work: *work,
            reason: failure.error.to_string(),
            since_ms: i64::try_from(failure.since.elapsed().as_millis()).unwrap_or(i64::MAX),
        });
        let Findings { strays, missing } = &state.confirmed;
        let missing = (!missing.is_empty()).then_some(TierWait::Missing { segments: missing.len() as u64 });
        let strays = (!strays.is_empty()).then(|| TierWait::Strays { bytes: strays.values().sum() });
        let waiting = state.summary.iter().flat_map(|summary| summary.waits.clone());
        failing.chain(missing).chain(strays).chain(waiting).collect()
    }

    /// Moves the log start, because retention has reached remote segments. False if this broker no longer leads in `epoch`.
    ///
    /// # Errors
    /// If the log has failed.
    pub(crate) fn expire_below(&self, epoch: LeaderEpoch, offset: Offset) -> Result<bool, ReadError> {
        let _writing = self.writing();
        Ok(self.led_epoch() == Some(epoch) && self.log.maybe_increment_log_start(offset).map(|_| true)?)
    }
}
