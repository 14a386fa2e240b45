//! Records that a foreign key has refused, with those behind them in their partitions. Topics have no common order, so the
//! row that they need can still come: from another task, or from another partition of this one, which therefore goes on.

use std::collections::{BTreeMap, VecDeque};

use connector::{Notices, Origin, Positions, SinkRecord};
use tokio::time::Instant;
use types::TopicPartition;

/// Above this size, further records of a waiting partition stay with the worker, which then reads nothing.
const BYTES_MAX: usize = 32 << 20;
/// About what a record needs besides its content.
const RECORD_BYTES: usize = 400;

pub(super) struct Waiting {
    /// No line and no group is empty.
    lines: BTreeMap<TopicPartition, VecDeque<Group>>,
    size_bytes: usize,
    notices: Notices,
}

/// Records that have come together, and share their time.
pub(super) struct Group {
    pub(super) records: VecDeque<SinkRecord>,
    pub(super) since: Instant,
    /// As of `since`.
    size_bytes: usize,
}

impl Waiting {
    pub(super) fn new(notices: Notices) -> Self {
        Self { lines: BTreeMap::new(), size_bytes: 0, notices }
    }

    /// The first waiting offset of each partition.
    pub(super) fn starts(&self) -> Positions {
        self.lines
            .iter()
            .map(|(partition, line)| (partition.clone(), line[0].records[0].origin.offset))
            .collect()
    }

    /// Takes the first record, and the others of its partition.
    pub(super) fn begin(&mut self, records: &mut VecDeque<SinkRecord>, why: &str) {
        let partition = records[0].origin.partition.clone();
        self.notices.warn(&partition.to_string(), format_args!("waits for another row: {why}"));
        self.append(partition, records);
    }

    /// Takes the records of the partitions that wait. Returns false if there is no room for them.
    pub(super) fn admit(&mut self, records: &mut VecDeque<SinkRecord>) -> bool {
        while let Some(first) = records.iter().find(|it| self.lines.contains_key(&it.origin.partition)) {
            let origin = first.origin.clone();
            self.go_back(&origin);
            if self.lines.contains_key(&origin.partition) {
                if self.size_bytes > BYTES_MAX {
                    return false;
                }
                self.append(origin.partition.clone(), records);
            }
        }
        true
    }

    /// Lends the first group of a partition, until [`Self::put_back`].
    pub(super) fn take(&mut self, partition: &TopicPartition) -> Option<Group> {
        self.lines.get_mut(partition)?.pop_front().inspect(|group| self.size_bytes -= group.size_bytes)
    }

    pub(super) fn put_back(&mut self, partition: &TopicPartition, group: Group) {
        let Some(line) = self.lines.get_mut(partition) else { return };
        if !group.records.is_empty() {
            self.size_bytes += group.size_bytes;
            line.push_front(group);
        } else if line.is_empty() {
            self.remove(partition);
        }
    }

    pub(super) fn remove(&mut self, partition: &TopicPartition) {
        self.size_bytes -=
            self.lines.remove(partition).iter().flatten().map(|group| group.size_bytes).sum::<usize>();
        self.notices.clear(&partition.to_string());
    }

    fn append(&mut self, partition: TopicPartition, offered: &mut VecDeque<SinkRecord>) {
        let records: VecDeque<_>;
        (records, *offered) =
            std::mem::take(offered).into_iter().partition(|it| it.origin.partition == partition);
        let size = |SinkRecord { record, origin }: &SinkRecord| {
            let headers = origin.headers.iter().filter_map(|header| header.1.as_ref());
            let raw_bytes: usize =
                headers.chain(&origin.key).chain(&origin.value).map(|bytes| bytes.len()).sum();
            RECORD_BYTES + raw_bytes + record.value.value.size_bytes()
        };
        let size_bytes = records.iter().map(size).sum();
        self.size_bytes += size_bytes;
        self.lines.entry(partition).or_default().push_back(Group {
            records,
            since: Instant::now(),
            size_bytes,
        });
    }

    /// Forgets the records from this one on, which come again after a seek of dedupe.
    fn go_back(&mut self, Origin { partition, offset, .. }: &Origin) {
        let Some(line) = self.lines.get_mut(partition) else { return };
        while let Some(mut group) = line.pop_back() {
            group.records.retain(|it| it.origin.offset < *offset);
            if !group.records.is_empty() {
                return line.push_back(group);
            }
            self.size_bytes -= group.size_bytes;
        }
        self.remove(partition);
    }
}

impl Drop for Waiting {
    /// Warnings outlast a sink.
    fn drop(&mut self) {
        self.lines.keys().for_each(|partition| self.notices.clear(&partition.to_string()));
    }
}
