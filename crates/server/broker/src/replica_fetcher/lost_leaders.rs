//! Leaders that a fetcher has just lost. The controller probably elects others in a moment.
//!
//! Clients notice the death of a leader at the same time, and ask for the new one. An answer from before the election ends
//! the quick retries of librdkafka, whose next question comes up to a second later.

use std::collections::BTreeMap;
use std::time::Duration;

use metadata::MetadataImage;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use types::NodeId;

use crate::AppliedMetadata;

/// How long an election may delay the answer to a client, from the loss on.
const GRACE_PERIOD: Duration = Duration::from_millis(300);

/// When the connections to leaders were lost. It has at most one entry for each broker.
#[derive(Debug, Default)]
pub struct LostLeaders {
    since: watch::Sender<BTreeMap<NodeId, Instant>>,
}

impl LostLeaders {
    /// A leader that answered until now does not.
    pub(super) fn note_loss(&self, leader: NodeId) {
        self.since.send_modify(|since| {
            since.insert(leader, Instant::now());
        });
    }

    /// It answers again.
    pub(super) fn note_answer(&self, leader: NodeId) {
        self.since.send_if_modified(|since| since.remove(&leader).is_some());
    }

    /// Waits until `metadata` has no lost leader for which `is_leader` is true, but for at most 300 ms after its loss.
    pub async fn elections(
        &self,
        metadata: &AppliedMetadata,
        is_leader: impl Fn(&MetadataImage, NodeId) -> bool,
    ) {
        let mut lost = self.since.subscribe();
        loop {
            let (image, now) = (metadata.image(), Instant::now());
            let recent = lost.borrow_and_update().iter().find_map(|(leader, since)| {
                let until = *since + GRACE_PERIOD;
                (until > now && is_leader(&image, *leader)).then_some((*leader, until))
            });
            let Some((leader, until)) = recent else { return };
            tokio::select! {
                biased;
                () = metadata.until(|| !is_leader(&metadata.image(), leader)) => {}
                _ = lost.changed() => {}
                () = sleep_until(until) => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::Arc;

    use io::Entropy;
    use metadata::Provenance;
    use types::Offset;

    use super::*;

    const DEAD: NodeId = NodeId(2);

    fn metadata() -> AppliedMetadata {
        let images = (watch::Sender::default().subscribe(), watch::Sender::default().subscribe());
        AppliedMetadata::new(NodeId(1), String::new(), images, Entropy::from_seed(1))
    }

    /// How long a client waits whose partitions are led by [`DEAD`] until the image has an offset above 0.
    async fn wait_ms(lost: &LostLeaders, metadata: &AppliedMetadata) -> u128 {
        let begun = Instant::now();
        lost.elections(metadata, |image, leader| leader == DEAD && image.provenance.offset <= Offset(0))
            .await;
        begun.elapsed().as_millis()
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_waits_for_the_successor_of_a_leader_but_not_for_long() {
        let (lost, metadata) = (LostLeaders::default(), metadata());
        assert_eq!(wait_ms(&lost, &metadata).await, 0);
        lost.note_loss(NodeId(3));
        assert_eq!(wait_ms(&lost, &metadata).await, 0, "it leads nothing that the client asks for");
        lost.note_loss(DEAD);
        assert_eq!(wait_ms(&lost, &metadata).await, 300);
        assert_eq!(wait_ms(&lost, &metadata).await, 0, "the time counts from the loss on");
    }

    #[tokio::test(start_paused = true)]
    async fn an_election_or_an_answer_ends_the_wait() {
        let (lost, metadata) = (LostLeaders::default(), metadata());
        lost.note_loss(DEAD);
        let elected = async {
            tokio::time::advance(Duration::from_millis(70)).await;
            let provenance = Provenance { offset: Offset(1), ..Default::default() };
            metadata.set_image(Arc::new(MetadataImage { provenance, ..Default::default() }));
            metadata.notify_applied();
        };
        assert_eq!(tokio::join!(wait_ms(&lost, &metadata), elected).0, 70);

        metadata.set_image(Arc::default());
        lost.note_loss(DEAD);
        let mut waiting = pin!(wait_ms(&lost, &metadata));
        assert!(tokio::time::timeout(Duration::from_millis(50), &mut waiting).await.is_err());
        lost.note_answer(DEAD);
        assert_eq!(waiting.await, 50);
    }
}
