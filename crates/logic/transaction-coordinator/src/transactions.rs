//! The transactional ids of one shard, with indexes by deadline and by missing markers, and the committed states of
//! those with uncommitted changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coordinator::{Now, Token, Uncommitted};
use types::{Offset, TopicPartition};

use crate::{Transaction, TransactionState};

/// A transactional id; cheap to clone.
pub(crate) type TransactionalId = Arc<str>;

/// The transactional ids of one shard.
#[derive(Debug, Default)]
pub(crate) struct Transactions {
    by_id: BTreeMap<TransactionalId, Entry>,
    /// Open transactions with a timeout, by deadline; in `uptime_ms`.
    deadlines: BTreeSet<(i64, TransactionalId)>,
    /// Decided transactions that were not handed out to the driver.
    to_hand_out: BTreeSet<TransactionalId>,
    /// The earlier state of changed transactional ids; `None` if the id was new.
    befores: Uncommitted<(TransactionalId, Option<Entry>)>,
}

/// A transactional id.
#[derive(Debug)]
pub(crate) struct Entry {
    /// Its state in the log.
    pub(crate) transaction: Transaction,
    /// State that is not in the log.
    pub(crate) progress: Progress,
}

/// The progress of a transaction since the shard was loaded.
#[derive(Clone, Debug)]
pub(crate) enum Progress {
    /// There is none.
    Idle,
    /// It is open.
    Open {
        /// Since when, if known; in `uptime_ms`.
        since_ms: i64,
        /// Its deadline, if any; in `uptime_ms`.
        deadline_ms: Option<i64>,
    },
    /// It is decided.
    Decided {
        /// Since when, or since the shard was loaded; in `uptime_ms`.
        since_ms: i64,
        /// The token with which its markers were handed out.
        handed_out: Option<Token>,
        /// The partitions without a marker.
        unwritten: BTreeSet<TopicPartition>,
    },
}

impl Transactions {
    /// The transactional id, if it is known.
    pub(crate) fn get(&self, id: &str) -> Option<&Entry> {
        self.by_id.get(id)
    }

    /// The progress of the transaction.
    pub(crate) fn progress_mut(&mut self, id: &str) -> Option<&mut Progress> {
        self.by_id.get_mut(id).map(|entry| &mut entry.progress)
    }

    /// All of them, in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&TransactionalId, &Entry)> {
        self.by_id.iter()
    }

    /// Applies a record while the log is loaded.
    pub(crate) fn replay(&mut self, id: String, transaction: Transaction) {
        let entry = Entry { transaction, progress: Progress::Idle };
        self.by_id.insert(id.into(), entry);
    }

    /// The log is loaded: open transactions continue for the rest of their timeout; decided ones become due.
    pub(crate) fn loaded(&mut self, now: Now) {
        self.befores.begin();
        for (id, entry) in &mut self.by_id {
            entry.progress = Progress::of(&entry.transaction, now);
            match &entry.progress {
                Progress::Open { deadline_ms: Some(at_ms), .. } => {
                    _ = self.deadlines.insert((*at_ms, id.clone()))
                }
                Progress::Decided { .. } => _ = self.to_hand_out.insert(id.clone()),
                _ => {}
            }
        }
    }

    /// Sets the state of the transactional id.
    pub(crate) fn put(&mut self, id: &str, transaction: Transaction, now: Now) {
        let (id, before) = match self.by_id.remove_entry(id) {
            Some((id, entry)) => (id, Some(entry)),
            None => (id.into(), None),
        };
        let progress = match before.as_ref().map(|entry| &entry.progress) {
            Some(open @ Progress::Open { .. }) if transaction.state == TransactionState::Ongoing => {
                open.clone()
            }
            other => {
                if let Some(other) = other {
                    self.leave(&id, other);
                }
                let progress = Progress::of(&transaction, now);
                self.enter(&id, &progress);
                progress
            }
        };
        self.befores.note(|| (id.clone(), before));
        self.by_id.insert(id, Entry { transaction, progress });
    }

    fn enter(&mut self, id: &TransactionalId, progress: &Progress) {
        match progress {
            Progress::Open { deadline_ms: Some(at_ms), .. } => {
                _ = self.deadlines.insert((*at_ms, id.clone()))
            }
            Progress::Decided { handed_out: None, .. } => _ = self.to_hand_out.insert(id.clone()),
            _ => {}
        }
    }

    fn leave(&mut self, id: &TransactionalId, progress: &Progress) {
        match progress {
            Progress::Open { deadline_ms: Some(at_ms), .. } => {
                _ = self.deadlines.remove(&(*at_ms, id.clone()))
            }
            Progress::Decided { handed_out: None, .. } => _ = self.to_hand_out.remove(id),
            _ => {}
        }
    }

    /// Removes the transactional id.
    pub(crate) fn remove(&mut self, id: &str) {
        if let Some((id, entry)) = self.by_id.remove_entry(id) {
            self.leave(&id, &entry.progress);
            self.befores.note(|| (id, Some(entry)));
        }
    }

    /// The last changes are in the log, below `end`.
    pub(crate) fn appended(&mut self, end: Offset) {
        self.befores.appended(end);
    }

    /// Everything below `high_watermark` is committed.
    pub(crate) fn committed(&mut self, high_watermark: Offset) {
        self.befores.committed(high_watermark);
    }

    /// The last changes are not in the log: restores the earlier states, except for markers that were written in the
    /// meantime.
    pub(crate) fn undo(&mut self) {
        while let Some((id, before)) = self.befores.undo() {
            if let Some(entry) = self.by_id.remove(&id) {
                self.leave(&id, &entry.progress);
            }
            if let Some(entry) = before {
                self.enter(&id, &entry.progress);
                self.by_id.insert(id, entry);
            }
        }
    }

    /// Whether the state of the transactional id is committed.
    pub(crate) fn is_committed(&self, id: &str) -> bool {
        !self.befores.iter().any(|(changed, _)| **changed == *id)
    }

    /// The transactional id, as committed.
    pub(crate) fn get_committed(&self, id: &str) -> Option<&Entry> {
        match self.befores.iter().find(|(changed, _)| **changed == *id) {
            Some((_, before)) => before.as_ref(),
            None => self.by_id.get(id),
        }
    }

    /// All of them, as committed, in order.
    pub(crate) fn iter_committed(&self) -> impl Iterator<Item = (&str, &Transaction)> {
        let mut committed: BTreeMap<&str, Option<&Entry>> = BTreeMap::new();
        for (id, before) in self.befores.iter() {
            committed.entry(id).or_insert(before.as_ref());
        }
        for (id, entry) in &self.by_id {
            committed.entry(id).or_insert(Some(entry));
        }
        committed.into_iter().filter_map(|(id, entry)| Some((id, &entry?.transaction)))
    }

    /// The first deadline of an open transaction; in `uptime_ms`.
    pub(crate) fn first_deadline_ms(&self) -> Option<i64> {
        self.deadlines.first().map(|(at_ms, _)| *at_ms)
    }

    /// Open transactions past their deadline, the earliest deadline first.
    pub(crate) fn overdue(&self, now: Now) -> impl Iterator<Item = (&TransactionalId, &Transaction)> {
        let overdue = self.deadlines.iter().take_while(move |(at_ms, _)| *at_ms < now.uptime_ms);
        overdue.filter_map(|(_, id)| Some((id, &self.by_id.get(id)?.transaction)))
    }

    /// Whether there are decided transactions that were not handed out.
    pub(crate) fn has_any_to_hand_out(&self) -> bool {
        !self.to_hand_out.is_empty()
    }

    /// Hands out all decided transactions that were not handed out yet, with `token`.
    pub(crate) fn hand_out(&mut self, token: Token) -> Vec<(TransactionalId, &Transaction)> {
        let ids = std::mem::take(&mut self.to_hand_out);
        for id in &ids {
            if let Some(Progress::Decided { handed_out, .. }) = self.progress_mut(id) {
                *handed_out = Some(token);
            }
        }
        let by_id = &self.by_id;
        ids.into_iter().filter_map(|id| Some((id.clone(), &by_id.get(&id)?.transaction))).collect()
    }

    /// Withdraws everything that was handed out: all markers must be written again.
    pub(crate) fn take_back(&mut self) {
        for (id, entry) in &mut self.by_id {
            if let Progress::Decided { handed_out, unwritten, .. } = &mut entry.progress {
                *handed_out = None;
                unwritten.clone_from(&entry.transaction.partitions);
                self.to_hand_out.insert(id.clone());
            }
        }
    }
}

impl Progress {
    /// The progress of a transaction that was loaded from the log.
    fn of(transaction: &Transaction, now: Now) -> Self {
        match transaction.state {
            TransactionState::Ongoing => {
                // If the clock was changed, a transaction is neither older than its timeout nor younger than now.
                let timeout_ms = i64::from(transaction.timeout_ms.max(0));
                let open_for_ms = now.clock_ms.saturating_sub(transaction.started_at_ms).clamp(0, timeout_ms);
                let since_ms = now.uptime_ms - open_for_ms;
                let deadline_ms = (!transaction.has_no_timeout()).then_some(since_ms + timeout_ms);
                Self::Open { since_ms, deadline_ms }
            }
            TransactionState::PrepareCommit | TransactionState::PrepareAbort => Self::Decided {
                since_ms: now.uptime_ms,
                handed_out: None,
                unwritten: transaction.partitions.clone(),
            },
            _ => Self::Idle,
        }
    }
}
