//! How far a sink's task may commit. A position never passes a record that the sink has not taken, or at which the task fails.

use std::collections::VecDeque;

use client::{Offset, TopicPartition};
use connector::{Fault, Feedback, Notes, Origin, Positions, SinkRecord};

#[derive(Default)]
pub(super) struct Progress {
    /// The records that the sink has not taken yet.
    pub(super) pending: VecDeque<SinkRecord>,
    /// The records that follow those, and are not converted yet.
    pub(super) unconverted: VecDeque<Origin>,
    /// Behind the records that were read.
    pub(super) read: Positions,
    pub(super) committed: Positions,
    /// The committed notes.
    pub(super) notes: Notes,
    /// With which the task ends, when the records before the bad one are delivered.
    pub(super) failure: Option<Fault>,
    /// The first record of each partition at which the task fails.
    barriers: Positions,
}

impl Progress {
    pub(super) fn positions(&self) -> Positions {
        let mut positions = self.read.clone();
        let pending = self.pending.iter().map(|record| (&record.origin.partition, &record.origin.offset));
        let unconverted = self.unconverted.iter().map(|origin| (&origin.partition, &origin.offset));
        for (partition, limit) in pending.chain(unconverted).chain(&self.barriers) {
            positions.entry(partition.clone()).and_modify(|position| *position = *limit.min(position));
        }
        positions
    }

    pub(super) fn feedback(&self) -> Feedback {
        Feedback { notes: self.notes.clone(), ..Feedback::default() }
    }

    /// Makes a position new again if its note differs from the committed one.
    pub(super) fn compare_notes(&mut self, wanted: &Notes) {
        self.committed.retain(|partition, _| wanted.get(partition) == self.notes.get(partition));
    }

    pub(super) fn confirm(&mut self, positions: Positions, notes: &Notes) {
        for (partition, position) in positions {
            match notes.get(&partition) {
                Some(note) => self.notes.insert(partition.clone(), note.clone()),
                None => self.notes.remove(&partition),
            };
            self.committed.insert(partition, position);
        }
    }

    /// What is new and safe of the positions that a sink wants to commit.
    pub(super) fn to_commit(&self, wanted: &Positions) -> Positions {
        let safe = self
            .positions()
            .into_iter()
            .filter_map(|(partition, limit)| wanted.get(&partition).map(|at| (partition, limit.min(*at))));
        safe.filter(|(partition, position)| self.committed.get(partition) != Some(position)).collect()
    }

    pub(super) fn fail_at(&mut self, bad: &Origin, fault: Fault) {
        self.failure.get_or_insert(fault);
        let barrier = self.barriers.entry(bad.partition.clone()).or_insert(bad.offset);
        *barrier = bad.offset.min(*barrier);
        self.pending
            .retain(|record| record.origin.partition != bad.partition || record.origin.offset < bad.offset);
    }

    pub(super) fn seek(&mut self, partition: TopicPartition, offset: Offset) {
        self.discard(&partition);
        self.read.insert(partition, offset);
    }

    fn discard(&mut self, partition: &TopicPartition) {
        self.pending.retain(|record| record.origin.partition != *partition);
        self.unconverted.retain(|origin| origin.partition != *partition);
    }

    pub(super) fn remove(&mut self, partition: &TopicPartition) {
        self.discard(partition);
        self.read.remove(partition);
        self.committed.remove(partition);
        self.notes.remove(partition);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_commit_passes_a_pending_record_a_bad_one_or_the_wish_of_the_sink() {
        let partition = TopicPartition::new("orders", 0);
        let at = |offset| Positions::from([(partition.clone(), Offset(offset))]);
        let origin = |at| Origin {
            partition: partition.clone(),
            offset: Offset(at),
            timestamp_ms: None,
            key: None,
            value: None,
            headers: Vec::new(),
        };
        let pending = [5, 6, 8]
            .map(|offset| SinkRecord { record: Default::default(), origin: origin(offset).into() })
            .into();
        let mut progress = Progress { pending, read: at(9), ..Progress::default() };
        assert_eq!((progress.to_commit(&at(99)), progress.to_commit(&at(3))), (at(5), at(3)));
        assert!(progress.to_commit(&Positions::new()).is_empty());
        progress.fail_at(&origin(7), Fault::lasting("cause", "remedy"));
        assert_eq!(progress.pending.drain(..).count(), 2);
        assert_eq!(progress.to_commit(&at(9)), at(7));
        progress.notes.insert(partition.clone(), "committed".into());
        progress.seek(partition.clone(), Offset(2));
        assert_eq!(progress.feedback().notes.len(), 1, "a seek keeps the note");
        assert_eq!(progress.to_commit(&at(9)), at(2));
        progress.unconverted.push_back(origin(1));
        assert_eq!(progress.to_commit(&at(9)), at(1));
        progress.remove(&partition);
        assert!(progress.unconverted.is_empty());
        assert!(progress.to_commit(&at(9)).is_empty());
    }
}
