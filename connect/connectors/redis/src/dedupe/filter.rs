//! The sink around a sink, which withholds copies.
//!
//! An id is done when the inner sink has taken its record, which can be long before the record is durable. If copies waited for
//! that, two tasks with open files could wait for each other without end.
//!
//! *Invariant:* the owner of an id is never withheld. No commit passes it before it is durable, so after a crash it is read and
//! offered again. The inner sink then sees the same records as before, and cuts the same files. For that, a copy
//! stays a copy for a whole lifetime, also if its id expires earlier.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use connect_model::Record;
use connector::{Fault, Feedback, Flush, Positions, Sink, SinkRecord, Step};
use types::TopicPartition;

use super::ledger::{Claim, Ledger, Verdict};
use crate::id::{Ids, position};

const WINDOW_MIN: usize = 16;
/// Redis serves no other client during a script.
const WINDOW_MAX: usize = 1000;

pub(super) struct Filter {
    inner: Box<dyn Sink>,
    ledger: Ledger,
    ids: Ids,
    /// How many records the next call looks at. It follows the progress, so that few claims are sent in vain.
    window: usize,
    /// What Redis has yet to learn. No further claim and no commit comes before that.
    done: Vec<Claim>,
    rejected: Vec<String>,
}

impl Filter {
    pub(super) fn new(inner: Box<dyn Sink>, ledger: Ledger, ids: Ids) -> Self {
        Self { inner, ledger, ids, window: WINDOW_MAX, done: Vec::new(), rejected: Vec::new() }
    }

    /// A claim for each record in the window that has an id.
    fn claims(&mut self, records: &VecDeque<SinkRecord>) -> Vec<Option<Claim>> {
        let mut firsts = BTreeMap::new();
        let claims = records.iter().take(self.window).map(|each| {
            let mut claim = Claim::new(self.ids.of(each)?, position(&each.origin));
            let first = *firsts.entry(claim.id.clone()).or_insert(each);
            claim.twin = (!std::ptr::eq(first, each) && are_twins(&first.record, &each.record))
                .then(|| position(&first.origin));
            Some(claim)
        });
        claims.collect()
    }

    /// Removes the first records, up to one that has to wait. Returns those that are no copies, and their claims.
    async fn admit(
        &mut self,
        records: &mut VecDeque<SinkRecord>,
    ) -> Result<(VecDeque<SinkRecord>, Vec<Claim>), Fault> {
        let claims = self.claims(records);
        let asked = Vec::from_iter(claims.iter().flatten().cloned());
        let mut verdicts = self.ledger.claim(&asked).await?.into_iter();
        let (mut admitted, mut granted) = (VecDeque::new(), Vec::new());
        for claim in claims {
            let Some(verdict) = claim.as_ref().map_or(Some(Verdict::New), |_| verdicts.next()) else { break };
            admitted.extend(records.pop_front().filter(|_| verdict != Verdict::Copy));
            granted.extend(claim.filter(|_| verdict == Verdict::New));
        }
        Ok((admitted, granted))
    }

    /// Tells Redis the effects of a call of the inner sink.
    async fn follow(&mut self, called: Result<(), Fault>, feedback: &Feedback) -> Result<(), Fault> {
        self.rejected.extend(feedback.rejected.iter().map(|(origin, _)| position(origin)));
        self.rejected.extend(feedback.dropped.iter().map(|origin| position(origin)));
        called.and(self.settle().await)
    }

    async fn settle(&mut self) -> Result<(), Fault> {
        if !self.done.is_empty() || !self.rejected.is_empty() {
            self.ledger.settle(&self.done, &self.rejected).await?;
            (self.done, self.rejected) = Default::default();
        }
        Ok(())
    }
}

/// Whether a sink that rejects one record would reject the other, too.
fn are_twins(one: &Record, other: &Record) -> bool {
    (&one.topic, &one.key, &one.value, &one.headers)
        == (&other.topic, &other.key, &other.value, &other.headers)
}

impl Sink for Filter {
    fn assigned<'a>(&'a mut self, partitions: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async {
            // The ledger learns its epoch before the first record is read. A fault recurs in `put`, where the task can wait.
            _ = self.ledger.claim(&[]).await;
            self.inner.assigned(partitions, feedback).await
        })
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async move {
            self.settle().await?;
            let offered = records.len();
            let (mut admitted, mut granted) = self.admit(records).await?;
            let put =
                if admitted.is_empty() { Ok(()) } else { self.inner.put(&mut admitted, feedback).await };
            // A sink that fails may have dropped records. Their claims end with the lease.
            if put.as_ref().err().is_none_or(Fault::is_temporary) {
                let left = BTreeSet::from_iter(admitted.iter().map(|each| position(&each.origin)));
                granted.retain(|claim| !left.contains(&claim.position));
                self.done = granted;
            }
            admitted.into_iter().rev().for_each(|each| records.push_front(each));
            self.window = if records.is_empty() {
                WINDOW_MAX
            } else {
                (2 * (offered - records.len())).clamp(WINDOW_MIN, WINDOW_MAX)
            };
            // The worker does not repeat a `put` that has taken all records, so the next flush has to.
            self.follow(put, feedback).await.inspect_err(|_| feedback.flush_within = Some(Duration::ZERO))
        })
    }

    fn flush<'a>(
        &'a mut self,
        why: Flush,
        positions: &'a mut Positions,
        feedback: &'a mut Feedback,
    ) -> Step<'a> {
        Box::pin(async move {
            let flushed = self.inner.flush(why, positions, feedback).await;
            self.follow(flushed, feedback).await
        })
    }

    fn removed<'a>(&'a mut self, partitions: &'a [TopicPartition]) -> Step<'a> {
        self.inner.removed(partitions)
    }
}
