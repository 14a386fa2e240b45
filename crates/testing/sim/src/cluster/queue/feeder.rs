//! Writes to the topics whose records vanish while the queue has them in flight, or before it has reached them.

use std::rc::Rc;

use super::{COMPACTED, Queue, SHED};
use crate::cluster::client::{Client, Lost};
use crate::cluster::ledger::PartitionId;

/// It sends no record twice.
pub(super) struct Feeder {
    client: Client,
    queue: Rc<Queue>,
    number: u64,
}

impl Feeder {
    pub(super) fn new(client: Client, queue: Rc<Queue>) -> Self {
        Self { client, queue, number: 0 }
    }

    /// Works until the run ends.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(cluster.plan.pause).await;
            let topic = [SHED, COMPACTED][self.client.entropy.below(2) as usize];
            let id = (cluster.ledger.borrow().single[topic], 0);
            if self.feed(topic, id).await.is_err() {
                self.client.doubt_leader(id);
            }
        }
    }

    async fn feed(&mut self, topic: &str, id: PartitionId) -> Result<(), Lost> {
        let leader = self.client.leader(id).await?.node;
        let values: Vec<_> = (0..=self.client.entropy.below(40)).map(|_| self.next_value()).collect();
        let base_offset = self.client.append(leader, id.0, &values).await?;
        if topic == SHED && self.client.entropy.below(10) == 0 {
            // Within the batch, or at one of its ends.
            let offset = base_offset + self.client.entropy.below(values.len() as u64 + 1) as i64;
            self.queue.deleted_below.set(offset);
            self.client.delete_records(leader, SHED, offset).await?;
        }
        Ok(())
    }

    /// Few keys are not repeated, so that compaction leaves holes of any size.
    fn next_value(&mut self) -> String {
        self.number += 1;
        let key = if self.client.entropy.below(80) == 0 { self.number } else { self.number % 3 };
        format!("{}-{}-k{key}-", self.client.who, self.number)
    }
}
