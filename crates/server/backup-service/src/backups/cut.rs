//! The *cut* of a catalog: the offsets of groups at a moment up to which all records are saved afterwards.

use std::time::Duration;

use backup::Progress;
use broker::leaders::checked;
use broker::tiered_storage::{Failed, savers};
use futures_util::future::join_all;
use metadata::MetadataImage;
use protocol::messages::list_transactions_request::ListTransactionsRequest;
use protocol::messages::list_transactions_response::TransactionState;
use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::backup_response::LedPartition;
use protocol::private_messages::catalog::Catalog;
use tokio::time::{Instant, sleep};
use types::NodeId;

use super::Backups;
use super::catalog::HIDDEN_GROUPS;
use super::steps::SAVE_WAIT;

const PAUSE: Duration = Duration::from_millis(100);
/// How long a catalog waits for the markers and the records of its cut. A request that waits for its turn must not time out.
const PATIENCE: Duration = Duration::from_secs(10);

impl Backups {
    /// A catalog with only the offsets of groups, and after them those of partitions. Its omissions tell a restore
    /// that groups may be missing.
    #[io::boxed]
    pub(super) async fn take_cut(&self) -> Result<Catalog, Failed> {
        let image = self.tier.current_image().await?;
        let are_listed = self.check_groups_are_listed(&image).await;
        let (groups, mut topics) =
            (self.group_offsets(&image).await?, backup::catalog_of(&image, false)?.topics);
        // A coordinator that was still loading may have finished before its groups were listed.
        let are_listed =
            if are_listed.is_ok() { are_listed } else { self.check_groups_are_listed(&image).await };
        let omissions = Vec::from_iter(
            are_listed.as_ref().err().map(|Failed(reason)| format!("{HIDDEN_GROUPS}: {reason}")),
        );
        self.tier.problems.note(HIDDEN_GROUPS, are_listed);
        if !groups.is_empty() {
            self.await_commits(&image).await?;
        }
        self.add_log_offsets(&image, &mut topics).await?;
        Ok(Catalog { groups, topics, omissions, ..Default::default() })
    }

    /// Has all leaders save their records. Returns what they say, and why the store may lack records from before this call.
    #[io::boxed]
    pub(super) async fn save_up_to(&self, cut: &Catalog) -> (Vec<Progress>, Result<(), Failed>) {
        let (began, mut ends) = (Instant::now(), None);
        loop {
            let (led, answered) = self.ask_leaders().await;
            // The ends in the cut are not of one moment: a connector's position may be newer than the end of its topic.
            let ends = ends.get_or_insert_with(|| backup::with_ends(cut, &led));
            let late = led.iter().find(|it| backup::lags_behind(ends, it));
            let late = late
                .map(|it| Failed(format!("the records of {}-{} are not saved yet", it.topic, it.partition)));
            if late.is_none() || began.elapsed() >= PATIENCE {
                return (led, late.map_or(answered, Err));
            }
            sleep(SAVE_WAIT).await;
        }
    }

    /// Begins a round of tails and packs on each broker. Returns the partitions of those that answer, and the first failure.
    #[io::boxed]
    pub(crate) async fn ask_leaders(&self) -> (Vec<Progress>, Result<(), Failed>) {
        let calls: Vec<_> = savers(&self.tier.partitions.metadata().image())
            .into_iter()
            .map(|node| self.ask_leader(node))
            .collect();
        let (mut led, mut outcome) = (Vec::new(), Ok(()));
        for answer in join_all(calls).await {
            outcome = outcome.and(answer.map(|partitions| led.extend(partitions.into_iter().map(progress))));
        }
        (led, outcome)
    }

    #[io::boxed]
    async fn ask_leader(&self, node: NodeId) -> Result<Vec<LedPartition>, Failed> {
        if node == self.tier.partitions.metadata().node_id() {
            self.save_now(SAVE_WAIT).await;
            return Ok(self.saved_partitions());
        }
        let response = self.tier.ask(node, &BackupRequest { saves_now: true, ..Default::default() }).await?;
        checked(response.error_code).map_err(|error| format!("node {node}: {error}"))?;
        Ok(response.partitions)
    }

    /// A transaction's offsets can be visible before its other partitions have their markers, and a restore would abort it there.
    async fn await_commits(&self, image: &MetadataImage) -> Result<(), Failed> {
        let began = Instant::now();
        for node in super::offsets::brokers(image) {
            let mut committing = self.committing(node).await?;
            while let Some(first) = committing.first() {
                if began.elapsed() >= PATIENCE {
                    return Err(format!(
                        "the transaction {} does not finish its commit",
                        first.transactional_id
                    )
                    .into());
                }
                sleep(PAUSE).await;
                let still = self.committing(node).await?;
                committing.retain(|it| still.contains(it));
            }
        }
        Ok(())
    }

    async fn committing(&self, node: NodeId) -> Result<Vec<TransactionState>, Failed> {
        let state_filters = vec!["PrepareCommit".to_owned()];
        let listed =
            self.tier.ask(node, &ListTransactionsRequest { state_filters, ..Default::default() }).await?;
        checked(listed.error_code).map_err(|error| format!("the transactions of node {node}: {error}"))?;
        Ok(listed.transaction_states)
    }
}

fn progress(led: LedPartition) -> Progress {
    let LedPartition {
        topic,
        topic_id,
        partition,
        end_offset,
        saved_end,
        is_archived,
        unsaved_ms,
        chain,
        ..
    } = led;
    Progress {
        topic,
        topic_id,
        partition,
        end_offset,
        saved_end,
        is_archived,
        is_continuous: unsaved_ms >= 0,
        chain,
    }
}
