//! The brokers that were fenced in the last second: clients may not have heard of it.

use std::collections::BTreeMap;
use std::time::Duration;

use metadata::MetadataImage;
use tokio::time::Instant;
use types::{Mutex, NodeId};

/// How long a broker counts as fenced lately.
const LATELY: Duration = Duration::from_secs(1);

/// When brokers were fenced.
#[derive(Debug, Default)]
pub(crate) struct FencedLately {
    since: Mutex<BTreeMap<NodeId, Instant>>,
}

impl FencedLately {
    /// The metadata has changed.
    pub(crate) fn update(&self, before: &MetadataImage, after: &MetadataImage) {
        let now = Instant::now();
        let was_in_service = |node| before.cluster.broker(node).is_some_and(|broker| !broker.fenced);
        let is_fenced = |node| after.cluster.broker(node).is_some_and(|broker| broker.fenced);
        let mut since = self.since.lock();
        since.retain(|node, since| now - *since < LATELY && is_fenced(*node));
        let nodes = after.cluster.brokers().map(|broker| broker.id);
        since.extend(nodes.filter(|node| is_fenced(*node) && was_in_service(*node)).map(|node| (node, now)));
    }

    /// Whether the broker was in service a second ago, and is fenced now.
    pub(crate) fn contains(&self, node: NodeId) -> bool {
        let since = self.since.lock();
        since.get(&node).is_some_and(|since| since.elapsed() < LATELY)
    }
}

#[cfg(test)]
mod tests {
    use metadata::MetadataRecord;
    use protocol::records::fence_broker_record::FenceBrokerRecord;
    use protocol::records::register_broker_record::RegisterBrokerRecord;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_broker_is_fenced_lately_for_a_second() {
        let (node, fenced) = (NodeId(2), FencedLately::default());
        let mut in_service = MetadataImage::default();
        let broker =
            RegisterBrokerRecord { broker_id: node.0, broker_epoch: 5, fenced: false, ..Default::default() };
        in_service.replay(&MetadataRecord::RegisterBroker(broker)).expect("it is new");
        fenced.update(&MetadataImage::default(), &in_service);
        assert!(!fenced.contains(node), "it is in service");
        let mut dead = in_service.clone();
        let fence = FenceBrokerRecord { id: node.0, epoch: 5, ..Default::default() };
        dead.replay(&MetadataRecord::FenceBroker(fence)).expect("it is registered");
        fenced.update(&in_service, &dead);
        assert!(fenced.contains(node));
        tokio::time::advance(LATELY).await;
        assert!(!fenced.contains(node));
        fenced.update(&in_service, &dead);
        fenced.update(&dead, &in_service);
        assert!(!fenced.contains(node), "it is back");
    }
}
