//! A task that brings records into Kafka.

use std::collections::BTreeMap;

use connect_model::Record;
use tokio::sync::{mpsc, watch};
use types::TopicPartition;

use crate::fault::{Step, done};
use crate::offsets::Offsets;

/// A source has its own loop, so it can keep a connection alive while Kafka is slow or the connector is paused.
pub trait Source: Send {
    /// Sends batches until the future is dropped. After `Ok` the source has no more data, and the task stays RUNNING. After a
    /// temporary fault, the worker opens a new task at the committed offsets.
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a>;

    /// The orderly end, after the future of [`Self::run`] was dropped and the last offsets were committed.
    fn close<'a>(&'a mut self, _durable: &'a Durable) -> Step<'a> {
        done()
    }

    /// Precedes [`Self::run`] for each topic that has refused a record in an earlier attempt. The source sends nothing to it,
    /// and keeps its offsets.
    ///
    /// # Errors
    /// The refusal, if the source cannot go on without the topic.
    fn leave_out(&mut self, _topic: &str, refusal: crate::Fault) -> Result<(), crate::Fault> {
        Err(refusal)
    }
}

/// Records, and where the source continues after them. A batch without records is a heartbeat: it only moves offsets.
///
/// No commit divides a batch. The worker holds two batches at most, and the source limits their size.
#[derive(Debug, Default)]
pub struct Batch {
    /// The records, in order.
    pub records: Vec<Record>,
    /// The offsets that have changed.
    pub offsets: Offsets,
    /// When this batch and all earlier ones are committed.
    pub commit: Commit,
}

/// What a source wishes for the end of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Commit {
    /// The settings decide.
    #[default]
    Later,
    /// With `transaction.boundary=connector`, the transaction ends here.
    Boundary,
    /// At once, whatever the settings are: the source waits for [`Outlet::durable`].
    Now,
}

/// What Kafka has for certain, so that the source can confirm it to its system.
#[derive(Clone, Debug, Default)]
pub struct Durable {
    /// The number of the last committed batch; 0 before the first commit.
    pub batch: u64,
    /// The committed offsets of the partitions that this task has sent.
    pub offsets: Offsets,
    /// Where Kafka has put some of the records that came with an offset, by the partition that has got them.
    pub copies: BTreeMap<TopicPartition, Copies>,
}

/// The offsets of some records in their partition, each with the offset of its copy. Both ascend. The first and the last pair are
/// kept, and between them more new ones than old ones.
#[derive(Clone, Debug, Default)]
pub struct Copies(pub Vec<(i64, i64)>);

impl Copies {
    const PAIRS_MAX: usize = 128;

    /// Adds the newest pair. It replaces the pairs that are not before it, as after a restart, or in a topic that was created again.
    pub fn add(&mut self, original: i64, copy: i64) {
        let pairs = &mut self.0;
        pairs.truncate(pairs.partition_point(|pair| pair.0 < original && pair.1 < copy));
        pairs.push((original, copy));
        if pairs.len() > Self::PAIRS_MAX {
            // The gap that a pair leaves is weighed against its age.
            let loss = |at: usize| {
                (pairs[at + 1].0 as f64 - pairs[at - 1].0 as f64)
                    / (original as f64 - pairs[at].0 as f64).max(1.0)
            };
            let least = (1..pairs.len() - 1).min_by(|left, right| loss(*left).total_cmp(&loss(*right)));
            pairs.remove(least.expect("there are more than two pairs"));
        }
    }

    /// Where a reader that would continue at `offset` continues in the copy. It can repeat records, but skips none. `None` before the
    /// first pair.
    pub fn translate(&self, offset: i64) -> Option<i64> {
        let (original, copy) = *self.0.iter().rfind(|(original, _)| *original <= offset)?;
        Some(copy.saturating_add(i64::from(original < offset)))
    }
}

/// The way from a source to the worker.
pub struct Outlet {
    batches: mpsc::Sender<Batch>,
    durable: watch::Receiver<Durable>,
    sent: u64,
}

impl Outlet {
    /// An outlet and its other ends, for the worker and for tests.
    pub fn new() -> (Self, mpsc::Receiver<Batch>, watch::Sender<Durable>) {
        let ((batches, received), (committed, durable)) =
            (mpsc::channel(1), watch::channel(Durable::default()));
        (Self { batches, durable, sent: 0 }, received, committed)
    }

    /// Hands a batch over, and returns its number, from 1. Waits while the worker is busy or paused. A dropped future drops the
    /// batch: in `select!`, wait for [`Self::ready`] instead.
    pub async fn send(&mut self, batch: Batch) -> u64 {
        if self.batches.send(batch).await.is_err() {
            // The worker is about to drop the source.
            return std::future::pending().await;
        }
        self.sent += 1;
        self.sent
    }

    /// Waits until the next [`Self::send`] will not wait. The future can be dropped at any time.
    pub async fn ready(&self) {
        drop(self.batches.reserve().await);
    }

    /// Changes after each commit.
    pub fn durable(&self) -> watch::Receiver<Durable> {
        self.durable.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::Copies;

    #[test]
    fn a_translation_skips_nothing_and_repeats_a_small_part_of_the_lag() {
        let mut copies = Copies::default();
        (70..100_000).for_each(|offset| copies.add(offset, offset - 70));
        assert_eq!([69, 70, 100_000].map(|offset| copies.translate(offset)), [None, Some(0), Some(99_930)]);
        for offset in 70..100_000 {
            let repeated = offset - 70 - copies.translate(offset).unwrap();
            assert!((0..=(100_000 - offset) / 4).contains(&repeated), "{repeated} at {offset}");
        }
    }

    #[test]
    fn a_copy_that_begins_again_forgets_its_former_offsets() {
        let mut copies = Copies(vec![(0, 0), (50, 50)]);
        copies.add(60, 0);
        assert_eq!([55, 61].map(|offset| copies.translate(offset)), [None, Some(1)]);
    }
}
