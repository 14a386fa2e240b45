//! The sink around a sink, which withholds copies.
//!
//! *Invariant:* no commit passes a skipped record before a record with its id is delivered and committed.
//!
//! A copy that waits leaves a wish, at which the task of the owner ends its open files. So tasks with open files do not block each other.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use connector::{Fault, Feedback, Flush, Origin, Positions, Sink, SinkRecord, Step};
use io::Entropy;
use types::TopicPartition;

use super::entries::Claim;
use super::ledger::Ledger;
use super::rule::{Place, Stage, Verdict};
use super::runs::Runs;
use crate::id::Ids;

const WINDOW_MIN: usize = 16;
/// Redis serves no other client during a script.
const WINDOW_MAX: usize = 1000;
/// How often a task with undelivered ids commits, and looks for wishes.
const FLUSH_INTERVAL: Duration = Duration::from_millis(250);
/// The interval while a copy of the task itself waits.
const URGENT_INTERVAL: Duration = Duration::from_millis(20);

pub(super) struct Filter {
    inner: Box<dyn Sink>,
    ledger: Ledger,
    ids: Ids,
    runs: Runs,
    /// How many records the next call looks at. It follows the progress, so that few claims are sent in vain.
    window: usize,
}

type Position = (TopicPartition, i64);

/// The records of one call.
#[derive(Default)]
struct Admission {
    /// For the inner sink.
    records: VecDeque<SinkRecord>,
    /// Their positions, with the claims of those that own their ids.
    claims: BTreeMap<Position, Option<Claim>>,
    /// Skipped records, after the position of the equal record whose fate they share.
    twins: Vec<(Position, SinkRecord)>,
}

impl Filter {
    pub(super) fn new(inner: Box<dyn Sink>, ledger: Ledger, ids: Ids, entropy: Entropy) -> Self {
        Self { inner, ledger, ids, runs: Runs::new(entropy), window: WINDOW_MAX }
    }

    /// A claim for each record in the window that has an id.
    fn claims(&mut self, records: &VecDeque<SinkRecord>) -> Vec<Option<Claim>> {
        let mut firsts = BTreeMap::new();
        let claims = records.iter().take(self.window).map(|each| {
            let Origin { partition, offset, .. } = &*each.origin;
            self.ledger.unsent.extend(self.runs.offer(&each.origin));
            let place = Place { partition: partition.partition.0, offset: offset.0 };
            let mut claim = Claim::of_run(self.ids.of(each)?, self.runs.of(partition).name.clone(), place);
            let first = *firsts.entry(claim.id.clone()).or_insert(each);
            claim.twin =
                (!std::ptr::eq(first, each) && are_twins(first, each)).then_some(first.origin.offset.0);
            Some(claim)
        });
        claims.collect()
    }

    /// Removes the first records, up to one that has to wait.
    async fn admit(&mut self, records: &mut VecDeque<SinkRecord>) -> Result<Admission, Fault> {
        let claims = self.claims(records);
        let asked = Vec::from_iter(claims.iter().flatten());
        let (mut verdicts, mut admission) =
            (self.ledger.claim(&asked).await?.into_iter(), Admission::default());
        for claim in claims {
            let Some(verdict) = claim.as_ref().map_or(Some(Verdict::New), |_| verdicts.next()) else { break };
            let each = records.pop_front().expect("each claim has its record");
            let (partition, offset) = position(&each.origin);
            let run = self.runs.of(&partition);
            if verdict == Verdict::Behind {
                run.skipped = run.skipped.max(offset);
                match claim.and_then(|claim| claim.twin) {
                    Some(first) => admission.twins.push(((partition, first), each)),
                    None => self.ids.count_copies(1, &each.origin),
                }
            } else if verdict == Verdict::Copy {
                self.ids.count_copies(1, &each.origin);
            } else {
                let granted = claim.filter(|_| verdict != Verdict::Former);
                run.claimed = run.claimed.max(granted.as_ref().map_or(0, |_| offset + 1));
                admission.claims.insert((partition, offset), granted);
                admission.records.push_back(each);
            }
        }
        Ok(admission)
    }

    /// Ends the claims of a `put`, and returns to `queue` what the inner sink has left.
    fn end_claims(
        &mut self,
        admission: Admission,
        queue: &mut VecDeque<SinkRecord>,
        feedback: &mut Feedback,
    ) {
        let Admission { mut records, claims, twins } = admission;
        let left = BTreeSet::from_iter(records.iter().map(|each| position(&each.origin)));
        let rejected =
            feedback.rejected.iter().map(|(origin, error)| (position(origin), Some(error.clone())));
        let bad = BTreeMap::from_iter(
            rejected.chain(feedback.dropped.iter().map(|origin| (position(origin), None))),
        );
        let late = Vec::from_iter(refused(feedback).filter(|origin| !claims.contains_key(&position(origin))));
        for (first, twin) in twins {
            match bad.get(&first) {
                Some(Some(error)) => feedback.rejected.push((twin.origin, error.clone())),
                Some(None) => {
                    self.ids.count_copies(1, &twin.origin);
                    feedback.dropped.push(twin.origin);
                }
                None if left.contains(&first) => records.push_back(twin),
                None => self.ids.count_copies(1, &twin.origin),
            }
        }
        records.make_contiguous().sort_by_key(|each| each.origin.offset);
        records.into_iter().rev().for_each(|each| queue.push_front(each));
        self.runs.expect(queue);

        for (at, claim) in claims.iter().filter(|(at, _)| !left.contains(*at)) {
            let stage = (!bad.contains_key(at)).then_some(Stage::Taken);
            self.ledger.unsent.extend(claim.as_ref().map(|claim| claim.ending(stage)));
        }
        self.follow(&late, feedback);
    }

    /// Ends the runs in which the inner sink jumps, or refuses the `late` records of earlier calls.
    fn follow(&mut self, late: &[Arc<Origin>], feedback: &mut Feedback) {
        let unsent = &mut self.ledger.unsent;
        unsent.extend(feedback.seeks.keys().map(|partition| self.runs.end(partition)));
        unsent.extend(late.iter().map(|origin| self.runs.retract(origin, &mut feedback.seeks)));
        if !unsent.is_empty() || !self.runs.open().is_empty() {
            flush_within(feedback, FLUSH_INTERVAL);
        }
    }
}

fn refused(feedback: &Feedback) -> impl Iterator<Item = Arc<Origin>> {
    feedback.rejected.iter().map(|(origin, _)| origin).chain(&feedback.dropped).cloned()
}

fn position(origin: &Origin) -> Position {
    (origin.partition.clone(), origin.offset.0)
}

/// Whether a sink that rejects one record would reject the other, too.
fn are_twins(one: &SinkRecord, other: &SinkRecord) -> bool {
    let [one, other] = [one, other].map(|SinkRecord { record, origin }| {
        (&origin.partition, &record.topic, &record.key, &record.value, &record.headers)
    });
    one == other
}

fn flush_within(feedback: &mut Feedback, time: Duration) {
    feedback.flush_within = Some(feedback.flush_within.map_or(time, |own| own.min(time)));
}

impl Sink for Filter {
    fn reads_notes(&self) -> bool {
        self.inner.reads_notes()
    }

    fn assigned<'a>(&'a mut self, partitions: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        self.ids.learn_topics(feedback);
        self.inner.assigned(partitions, feedback)
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async move {
            let offered = records.len();
            let mut admission = self.admit(records).await.inspect_err(|_| self.runs.expect(records))?;
            if records.len() == offered && !self.runs.open().is_empty() {
                flush_within(feedback, URGENT_INTERVAL);
            }
            let admitted = &mut admission.records;
            let put = if admitted.is_empty() { Ok(()) } else { self.inner.put(admitted, feedback).await };
            self.end_claims(admission, records, feedback);
            let wanted = if records.is_empty() { WINDOW_MAX } else { 2 * (offered - records.len()) };
            self.window = wanted.clamp(WINDOW_MIN, WINDOW_MAX);
            put.and(self.ledger.settle().await)
        })
    }

    fn flush<'a>(
        &'a mut self,
        mut why: Flush,
        positions: &'a mut Positions,
        feedback: &'a mut Feedback,
    ) -> Step<'a> {
        Box::pin(async move {
            if why == Flush::Due {
                self.ledger.settle().await?;
                if self.ledger.progress(self.runs.open()).await?.values().any(|run| run.awaited_ms.is_some())
                {
                    why = Flush::Final;
                }
            }
            let flushed = self.inner.flush(why, positions, feedback).await;
            let late = Vec::from_iter(refused(feedback));
            self.follow(&late, feedback);
            flushed
        })
    }

    fn committed<'a>(&'a mut self, positions: &'a Positions) -> Step<'a> {
        self.ledger
            .unsent
            .extend(positions.iter().filter_map(|(partition, at)| self.runs.commit(partition, *at)));
        Box::pin(async {
            let settled = self.ledger.settle().await;
            self.inner.committed(positions).await.and(settled)
        })
    }

    fn removed<'a>(&'a mut self, partitions: &'a [TopicPartition]) -> Step<'a> {
        partitions.iter().for_each(|partition| self.runs.remove(partition));
        self.inner.removed(partitions)
    }
}
