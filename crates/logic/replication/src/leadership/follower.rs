//! What a leader knows of one follower: what it fetched last, and when it had everything last.

use std::time::Duration;

use types::{BrokerEpoch, LeaderEpoch, NodeId, Offset};

use super::{BrokerState, LeaderLog, Leadership};

/// An offset that is not known, because the follower has not fetched.
const UNKNOWN: Offset = Offset(-1);

/// For how long, and how often, a follower may ask for the same records again. Answers may have been lost.
const REFUSING_MAX: (Duration, u32) = (Duration::from_secs(3), 2);

/// One follower as its leader knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Follower {
    id: NodeId,
    log_start: Offset,
    log_end: Offset,
    /// Where the leader's log ended when the follower fetched last.
    leader_end: Offset,
    /// The last one that it was sent, if consumers read from followers.
    pub(super) high_watermark: Offset,
    last_fetch: Option<Duration>,
    last_caught_up: Option<Duration>,
    /// It was sent records after its last fetch.
    was_sent_records: bool,
    /// Since when, and how often, it has asked for the same records again, such as with a full disk.
    refusing: Option<(Duration, u32)>,
    incarnation: Incarnation,
}

/// Which start of a follower's broker its fetches come from (KIP-903).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Incarnation {
    /// It has not fetched yet.
    Unknown,
    /// Its fetches have a version without this field.
    Untold,
    Of(BrokerEpoch),
}

/// A fetch, which reports the end of the follower's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerFetch {
    /// Who fetched.
    pub follower: NodeId,
    /// The registration of its broker; `None` before Fetch v15.
    pub broker_epoch: Option<BrokerEpoch>,
    /// The epoch in which the records were read.
    pub leader_epoch: LeaderEpoch,
    /// The first offset that the follower lacks.
    pub fetch_offset: Offset,
    /// First offset of its log.
    pub log_start: Offset,
    /// Where the leader's log ended before the records were read.
    pub leader_end: Offset,
    /// Whether there are records in the answer.
    pub gets_records: bool,
}

/// Why a fetch is not accepted as that of a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FollowerError {
    /// The replica is not assigned, or not that this leader knows of yet.
    #[error("node {follower} has no replica of the partition that its leader knows of")]
    NotAssigned {
        /// Who fetched.
        follower: NodeId,
    },
    /// The fetch was sent before the last start of the broker, whose log may have changed since.
    #[error(
        "the fetch of node {follower} is of broker epoch {found}, it has registered with {current} since"
    )]
    StaleBrokerEpoch {
        /// Who fetched.
        follower: NodeId,
        /// The epoch of the fetch.
        found: BrokerEpoch,
        /// The epoch in the metadata.
        current: BrokerEpoch,
    },
    /// This replica does not lead any more, or not in the epoch in which it read.
    #[error("leader epoch {leader_epoch} has ended")]
    EpochEnded {
        /// The epoch in which the records were read.
        leader_epoch: LeaderEpoch,
    },
}

impl Follower {
    /// One that has not fetched from this leader.
    pub(super) fn unknown(id: NodeId) -> Self {
        Self {
            id,
            log_start: UNKNOWN,
            log_end: UNKNOWN,
            leader_end: UNKNOWN,
            high_watermark: UNKNOWN,
            last_fetch: None,
            last_caught_up: None,
            was_sent_records: false,
            refusing: None,
            incarnation: Incarnation::Unknown,
        }
    }

    /// A follower at the start of a leader epoch. An in-sync replica has `replica.lag.time.max.ms` from `in_sync_since` to fetch;
    /// other replicas do not hold back the high watermark.
    pub(super) fn in_new_epoch(
        id: NodeId,
        known: Option<Self>,
        epoch_start: Offset,
        in_sync_since: Option<Duration>,
    ) -> Self {
        match known {
            // The same leader was elected again: its state is still valid.
            Some(known) => {
                let (last_fetch, last_caught_up) = (in_sync_since, in_sync_since);
                Self { leader_end: epoch_start, last_fetch, last_caught_up, refusing: None, ..known }
            }
            None => Self { last_caught_up: in_sync_since, ..Self::unknown(id) },
        }
    }

    /// Its node.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// First offset of its log; −1 before its first fetch.
    pub fn log_start(&self) -> Offset {
        self.log_start
    }

    /// First offset that it lacks; −1 before its first fetch.
    pub fn log_end(&self) -> Offset {
        self.log_end
    }

    /// When it fetched last.
    pub fn last_fetch(&self) -> Option<Duration> {
        self.last_fetch
    }

    /// When it had all that the leader had.
    pub fn last_caught_up(&self) -> Option<Duration> {
        self.last_caught_up
    }

    /// The broker epoch of its fetches; `None` if their version has no such field.
    pub(super) fn broker_epoch(&self) -> Option<BrokerEpoch> {
        match self.incarnation {
            Incarnation::Of(epoch) => Some(epoch),
            Incarnation::Unknown | Incarnation::Untold => None,
        }
    }

    /// Whether it does not write what it is sent, as its last fetches show.
    pub fn is_refusing(&self) -> bool {
        let (duration_max, times_max) = REFUSING_MAX;
        self.refusing.zip(self.last_fetch).is_some_and(|((since, times), last_fetch)| {
            times > times_max && last_fetch.saturating_sub(since) >= duration_max
        })
    }

    /// Whether it has everything, or had it `lag_max` ago or later and takes more.
    pub(super) fn is_caught_up(&self, leader_end: Offset, now: Duration, lag_max: Duration) -> bool {
        let had_all = |caught_up: Duration| now.saturating_sub(caught_up) <= lag_max;
        self.log_end == leader_end || (self.last_caught_up.is_some_and(had_all) && !self.is_refusing())
    }

    /// Whether the controller would accept it as an in-sync replica: the broker is active, and the fetches are from its last
    /// start.
    pub(super) fn is_eligible(&self, broker: BrokerState) -> bool {
        match (self.incarnation, broker) {
            (Incarnation::Untold, BrokerState::Active(_)) => true,
            (Incarnation::Of(fetched), BrokerState::Active(current)) => fetched == current,
            _ => false,
        }
    }

    fn note(&mut self, fetch: &FollowerFetch, now: Duration) {
        // It had everything at its last fetch, if it has now what the leader had then.
        let caught_up = if fetch.fetch_offset >= fetch.leader_end {
            Some(now)
        } else if fetch.fetch_offset >= self.leader_end {
            self.last_fetch
        } else {
            None
        };
        self.last_caught_up = self.last_caught_up.max(caught_up);
        let asks_again = self.was_sent_records && fetch.fetch_offset == self.log_end;
        let (since, times) = self.refusing.unwrap_or((now, 0));
        self.refusing = asks_again.then_some((since, times.saturating_add(1)));
        self.was_sent_records = fetch.gets_records;
        self.log_start = fetch.log_start;
        self.log_end = fetch.fetch_offset;
        self.leader_end = self.leader_end.max(fetch.leader_end);
        self.last_fetch = Some(now);
        self.incarnation = fetch.broker_epoch.map_or(Incarnation::Untold, Incarnation::Of);
    }
}

impl Leadership {
    /// Whether `follower` may fetch as a replica.
    ///
    /// # Errors
    /// [`FollowerError::NotAssigned`], [`FollowerError::StaleBrokerEpoch`].
    pub fn admit_follower(
        &self,
        follower: NodeId,
        broker_epoch: Option<BrokerEpoch>,
        broker: BrokerState,
    ) -> Result<(), FollowerError> {
        if !self.followers().iter().any(|known| known.id == follower) {
            return Err(FollowerError::NotAssigned { follower });
        }
        match (broker_epoch, broker.alive_epoch()) {
            (Some(found), Some(current)) if found < current => {
                Err(FollowerError::StaleBrokerEpoch { follower, found, current })
            }
            _ => Ok(()),
        }
    }

    /// Notes how far a follower is, whose broker is in the state `broker` now. Proposes to take it into the ISR if it has caught up
    /// with `log`. The high watermark may have to move: see [`Self::high_watermark`].
    ///
    /// # Errors
    /// See [`FollowerError`]; nothing is noted then.
    pub fn follower_fetched(
        &mut self,
        fetch: &FollowerFetch,
        broker: BrokerState,
        now: Duration,
        log: impl FnOnce() -> LeaderLog,
    ) -> Result<(), FollowerError> {
        if self.leader_epoch != fetch.leader_epoch || !self.leads() {
            return Err(FollowerError::EpochEnded { leader_epoch: fetch.leader_epoch });
        }
        self.admit_follower(fetch.follower, fetch.broker_epoch, broker)?;
        let followers = self.followers.as_mut().into_iter().flat_map(|followers| &mut followers.each);
        for follower in followers.filter(|known| known.id == fetch.follower) {
            follower.note(fetch, now);
        }
        self.propose_expansion(fetch.follower, log, broker);
        Ok(())
    }
}
