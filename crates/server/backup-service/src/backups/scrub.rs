//! The *scrub* reads the indexes of all packs once a day. If a chain lacks offsets that the newest catalog calls saved, the partition is
//! archived again.

use std::ops::Range;

use backup::{chain_of, uncovered};
use broker::leaders::checked;
use broker::tiered_storage::requests::{READS_AT_ONCE, retried, unless_lost};
use broker::tiered_storage::{Failed, parcels, savers};
use protocol::private_messages::backup_request::{BackupRequest, WantedCopy};
use protocol::private_messages::catalog::{CatalogPartition, CatalogTopic};
use tokio::time::sleep;
use types::Uuid;

use super::{Backups, PAUSE};

/// A scrub costs a request for each pack, so it is rarer than the sweep of the tier.
const SWEEPS_OF_SCRUB: u32 = 4;
const UNCHECKED: &str = "the archive cannot be checked";
const LOST: &str = "the archive has lost records, and gets those again that the topic still has";

/// The offsets of a chain that no pack has shown yet.
#[derive(Default)]
struct Unseen {
    chain_id: i64,
    offsets: Vec<Range<i64>>,
}

impl Unseen {
    fn of(known: &CatalogPartition) -> Self {
        // Without a leader, the log start is an earlier one.
        let chain = chain_of(&known.chain).filter(|_| known.end_offset >= 0);
        chain.map_or_else(Self::default, |it| Self {
            chain_id: it.id,
            offsets: uncovered(known.start_offset..it.end_offset, &[]),
        })
    }
}

impl Backups {
    #[io::boxed]
    pub(super) async fn scrub_packs(&self) {
        // The first time comes sooner, for brokers that never run long.
        sleep(self.tier.config().sweep_interval / 5).await;
        let mut scrubbed_ms = None;
        loop {
            let source = self
                .tier
                .source_id()
                .filter(|_| self.tier.is_keeper(&self.tier.partitions.metadata().image()));
            let catalog_ms = self.catalogs.newest_ms();
            let mut pause = self.tier.config().sweep_interval.saturating_mul(SWEEPS_OF_SCRUB);
            match source {
                // The same catalog would have the same chains renewed again.
                Some(_) if catalog_ms == scrubbed_ms => {}
                Some(source) => {
                    let outcome = self.scrub(source).await;
                    scrubbed_ms = self.catalogs.newest_ms().filter(|_| outcome.is_ok());
                    if outcome.is_err() {
                        pause = self.tier.config().sweep_interval / 5;
                    }
                    self.tier.problems.note(UNCHECKED, outcome);
                }
                None => [LOST, UNCHECKED].into_iter().for_each(|it| self.tier.problems.note(it, Ok(()))),
            }
            sleep(pause.max(PAUSE)).await;
        }
    }

    async fn scrub(&self, source: Uuid) -> Result<(), Failed> {
        self.ownership.check_owner().await?;
        let mut request = BackupRequest::default();
        let mut intact = Ok(());
        for topic in self.catalogs.newest_catalog(source).await?.topics {
            let mut unseen: Vec<_> = topic.partitions.iter().map(Unseen::of).collect();
            // A merge can hide offsets from one listing.
            for _ in 0..3 {
                if unseen.iter().any(|it| !it.offsets.is_empty()) {
                    self.look_for(source, &topic, &mut unseen).await?;
                }
            }
            for (partition, gap) in
                (0..).zip(&unseen).filter_map(|(index, it)| Some((index, it.offsets.first()?)))
            {
                intact = Err(format!(
                    "the offsets {} to {} of {}-{partition}",
                    gap.start,
                    gap.end - 1,
                    topic.name
                )
                .into());
                request.wanted.push(WantedCopy {
                    topic: topic.name.clone(),
                    partition,
                    begins_chain: true,
                    ..Default::default()
                });
            }
        }
        self.tier.problems.note(LOST, intact);
        for node in savers(&self.tier.partitions.metadata().image())
            .into_iter()
            .filter(|_| !request.wanted.is_empty())
        {
            checked(self.tier.ask(node, &request).await?.error_code)?;
        }
        Ok(())
    }

    async fn look_for(
        &self,
        source: Uuid,
        topic: &CatalogTopic,
        unseen: &mut [Unseen],
    ) -> Result<(), Failed> {
        for some in self.tier.list_packs(source, &topic.name, topic.topic_id).await?.chunks(READS_AT_ONCE) {
            let reads: Vec<_> =
                some.iter().map(|it| retried(move || parcels::open(&self.tier.segments, it))).collect();
            for opened in futures_util::future::join_all(reads).await {
                for (piece, _) in unless_lost(opened)?.into_iter().flat_map(|it| it.pieces) {
                    if let Some(chain) =
                        unseen.get_mut(piece.partition as usize).filter(|it| it.chain_id == piece.chain_id)
                    {
                        let seen = piece.start_offset..piece.end_offset;
                        chain.offsets = chain
                            .offsets
                            .drain(..)
                            .flat_map(|it| uncovered(it, std::slice::from_ref(&seen)))
                            .collect();
                    }
                }
            }
        }
        Ok(())
    }
}
