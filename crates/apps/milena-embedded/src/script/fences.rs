//! Producers whose epoch is too old, as if another instance of each had taken over.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use broker::Broker;
use protocol::messages::produce_request::ProduceRequest;
use record::{AnyBatch, Batches};
use types::{Mutex, ProducerEpoch, ProducerId};

/// The last refused epoch of each producer; clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fences {
    last: Arc<Mutex<BTreeMap<ProducerId, ProducerEpoch>>>,
}

impl Fences {
    /// Refuses the producers that these brokers know of a topic, up to their present epochs. Returns their number.
    pub(crate) fn raise_for<'a>(&self, brokers: impl IntoIterator<Item = &'a Broker>, topic: &str) -> usize {
        let partitions = brokers.into_iter().flat_map(|broker| broker.partitions().all());
        let mut fenced = BTreeSet::new();
        for producer in partitions.filter(|it| *it.name().topic == *topic).flat_map(|it| it.log().producers())
        {
            let mut last = self.last.lock();
            let fence = last.entry(producer.producer_id).or_insert(producer.producer_epoch);
            *fence = producer.producer_epoch.max(*fence);
            fenced.insert(producer.producer_id);
        }
        fenced.len()
    }

    pub(super) fn are_none(&self) -> bool {
        self.last.lock().is_empty()
    }

    /// Whether a batch of this request comes from a producer that is fenced.
    pub(super) fn refuse(&self, request: &ProduceRequest) -> bool {
        let last = self.last.lock();
        let records = request.topic_data.iter().flat_map(|topic| &topic.partition_data);
        let batches = records.filter_map(|it| it.records.clone()).flat_map(Batches::new);
        batches.flatten().any(|batch| match batch {
            AnyBatch::Batch(batch) => {
                let header = batch.header();
                last.get(&header.producer_id).is_some_and(|last| header.producer_epoch <= *last)
            }
            _ => false,
        })
    }
}
