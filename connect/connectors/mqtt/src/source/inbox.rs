//! The messages between their arrival and their acknowledgement. MQTT demands acknowledgements in the order of arrival.

use std::collections::{BTreeSet, VecDeque};

use connect_model::Record;
use connector::{Batch, Commit, Offsets};
use mqttbytes::QoS;
use mqttbytes::v4::Publish;

const WAITING_BYTES_MAX: usize = 16 << 20;
/// About what a record with its headers needs besides topic and payload.
const OVERHEAD_BYTES: usize = 512;

/// The quality of service and the packet id of a message.
pub(super) type Receipt = (QoS, u16);

#[derive(Default)]
pub(super) struct Inbox {
    /// The changes that the next batch carries.
    pub(super) offsets: Offsets,
    waiting: VecDeque<Waiting>,
    waiting_bytes: usize,
    /// The messages that the worker has, with the numbers of their batches.
    passed: VecDeque<(u64, Receipt)>,
    /// The number of the last batch.
    pub(super) batches: u64,
    open_ids: BTreeSet<u16>,
}

struct Waiting {
    record: Option<Record>,
    receipt: Receipt,
    size_bytes: usize,
}

impl Inbox {
    pub(super) fn new(offsets: Offsets) -> Self {
        Self { offsets, ..Self::default() }
    }

    pub(super) fn has_room(&self, messages_max: usize) -> bool {
        self.waiting.len() < messages_max && self.waiting_bytes < WAITING_BYTES_MAX
    }

    pub(super) fn unacknowledged(&self) -> usize {
        self.open_ids.len()
    }

    pub(super) fn has_batch(&self) -> bool {
        !self.waiting.is_empty() || self.offsets.iter().next().is_some()
    }

    /// A message without a record is skipped, and acknowledged in its turn.
    pub(super) fn add(&mut self, message: &Publish, record: Option<Record>) {
        // Some servers repeat a message while it waits. A second acknowledgement could hit the next message with this id.
        if message.qos != QoS::AtMostOnce && !self.open_ids.insert(message.pkid) && message.dup {
            return;
        }
        let size_bytes = message.len() + OVERHEAD_BYTES;
        self.waiting_bytes += size_bytes;
        self.waiting.push_back(Waiting { record, receipt: (message.qos, message.pkid), size_bytes });
    }

    /// The caller sends each batch and no other, so that the numbers here are those of the outlet.
    pub(super) fn batch(&mut self, messages_max: usize) -> Batch {
        self.batches += 1;
        let mut records = Vec::new();
        for Waiting { record, receipt, size_bytes } in
            self.waiting.drain(..messages_max.min(self.waiting.len()))
        {
            records.extend(record);
            self.waiting_bytes -= size_bytes;
            self.passed.push_back((self.batches, receipt));
        }
        // A server sends only a few further messages until it gets acknowledgements.
        Batch { records, offsets: std::mem::take(&mut self.offsets), commit: Commit::Now }
    }

    /// The next message to acknowledge, if Kafka has the batches up to `durable`.
    pub(super) fn next_receipt(&mut self, durable: u64) -> Option<Receipt> {
        let (_, receipt) = self.passed.pop_front_if(|(batch, _)| *batch <= durable)?;
        self.open_ids.remove(&receipt.1);
        Some(receipt)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(pkid: u16, size_bytes: usize) -> Publish {
        Publish { pkid, dup: true, ..Publish::new("a", QoS::AtLeastOnce, vec![0; size_bytes]) }
    }

    #[test]
    fn each_message_is_acknowledged_once_in_order_and_after_its_batch() {
        let due = |inbox: &mut Inbox, durable| {
            Vec::from_iter(std::iter::from_fn(|| Some(inbox.next_receipt(durable)?.1)))
        };
        let mut inbox = Inbox::default();
        for id in [9, 3, 9, 5, 6] {
            inbox.add(&message(id, 0), (id != 3).then(Record::default));
        }
        assert_eq!([2, 1].map(|count| inbox.batch(count).records.len()), [1, 1]);
        assert_eq!([0, 1, 9].map(|durable| due(&mut inbox, durable)), [vec![], vec![9, 3], vec![5]]);
        inbox.add(&message(9, 0), Some(Record::default()));
        assert_eq!(inbox.batch(9).records.len(), 2, "an acknowledged id is free again");
    }

    #[test]
    fn the_number_and_the_size_of_waiting_messages_are_limited() {
        let mut inbox = Inbox::default();
        inbox.add(&message(1, 0), None);
        assert!(inbox.has_room(2) && !inbox.has_room(1));
        inbox.add(&message(2, WAITING_BYTES_MAX), None);
        assert!(!inbox.has_room(9));
        inbox.batch(9);
        assert!(inbox.has_room(1) && !inbox.has_batch());
    }
}
