//! The runs of a task. A run ends as soon as its commits would no longer prove that all records that its sink took are delivered.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use connector::{Origin, Positions, SinkRecord};
use io::Entropy;
use types::{Offset, TopicPartition};

use super::entries;
use super::store::Change;

pub(super) struct Runs {
    runs: BTreeMap<TopicPartition, Run>,
    entropy: Entropy,
}

#[derive(Default)]
pub(super) struct Run {
    pub(super) name: String,
    /// Behind the last record that has got an id.
    pub(super) claimed: i64,
    /// The last record that was skipped before its owner was delivered.
    pub(super) skipped: i64,
    committed: i64,
    /// The next offered record has at least this offset, unless the partition has gone back.
    next: i64,
    /// Behind all offered records.
    end: i64,
}

impl Runs {
    pub(super) fn new(entropy: Entropy) -> Self {
        Self { runs: BTreeMap::new(), entropy }
    }

    pub(super) fn of(&mut self, partition: &TopicPartition) -> &mut Run {
        let new = || Run { name: self.entropy.new_id().to_string(), ..Run::default() };
        self.runs.entry(partition.clone()).or_insert_with(new)
    }

    /// Notes a record before it is claimed, and ends the run if the partition has gone back.
    pub(super) fn offer(&mut self, Origin { partition, offset, .. }: &Origin) -> Option<Change> {
        let run = self.of(partition);
        let has_gone_back = offset.0 < std::mem::replace(&mut run.next, offset.0 + 1);
        run.end = if has_gone_back { run.next } else { run.end.max(run.next) };
        has_gone_back.then(|| self.end(partition))
    }

    /// Notes the records that will be offered again.
    pub(super) fn expect(&mut self, records: &VecDeque<SinkRecord>) {
        self.runs.values_mut().for_each(|run| run.next = run.end);
        for SinkRecord { origin, .. } in records {
            let run = self.of(&origin.partition);
            run.next = run.next.min(origin.offset.0);
        }
    }

    /// The sink rejects a record that it took in an earlier call. Copies may have been skipped for it, and are read again.
    pub(super) fn retract(
        &mut self,
        Origin { partition, offset, .. }: &Origin,
        seeks: &mut Positions,
    ) -> Change {
        let run = self.of(partition);
        if offset.0 < run.skipped {
            (run.skipped, run.next) = (offset.0, run.next.min(offset.0 + 1));
            run.end = run.next;
            let next = Offset(run.next);
            seeks.entry(partition.clone()).and_modify(|seek| *seek = next.min(*seek)).or_insert(next);
        }
        self.end(partition)
    }

    /// Begins another run. The change is a wish of long ago, so that no copy waits for the old run.
    pub(super) fn end(&mut self, partition: &TopicPartition) -> Change {
        let name = self.entropy.new_id().to_string();
        let run = self.of(partition);
        let old = std::mem::replace(run, Run { name, claimed: 0, committed: 0, ..*run });
        entries::wish(&old.name, old.committed, 0)
    }

    pub(super) fn commit(&mut self, partition: &TopicPartition, offset: Offset) -> Option<Change> {
        let run = self.runs.get_mut(partition).filter(|run| run.committed < run.claimed.min(offset.0))?;
        run.committed = offset.0.min(run.claimed);
        Some(entries::commit(&run.name, run.committed))
    }

    /// The names of the runs for which a copy can be waiting.
    pub(super) fn open(&self) -> BTreeSet<String> {
        self.runs.values().filter(|run| run.committed < run.claimed).map(|run| run.name.clone()).collect()
    }

    pub(super) fn remove(&mut self, partition: &TopicPartition) {
        self.runs.remove(partition);
    }
}
