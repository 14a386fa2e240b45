//! Which of the partitions that this broker leads are archived, and where their chains end.

use std::sync::Arc;

use backup::{ChainedLog, Chains, Content, Selection, Treatment, chain_of, partition_in};
use broker::each_record;
use broker::partition::Partition;
use broker::tiered_storage::Failed;
use config::INTERNAL_TOPICS;
use record::Batches;
use storage::{ReadRequest, ReadUpTo};
use types::{LeaderEpoch, Offset, Uuid};

use super::Backups;

/// A partition in one leader epoch.
#[derive(Clone, Debug, Default)]
pub(super) struct Selected {
    pub(super) epoch: Option<LeaderEpoch>,
    /// `None` until a compacted log has a record that tells.
    content: Option<Content>,
    /// `None` until the catalog is read.
    pub(super) chains: Option<Chains>,
    /// The last offset that no replica had intact.
    pub(super) damaged: Option<Offset>,
    /// Whether a check has found packs missing, and has asked for a new chain.
    pub(super) is_renewed: bool,
    /// The high watermark at the start of the last round.
    pub(super) target: Offset,
    /// The chains that have failed in this round.
    pub(super) postponed: Vec<i64>,
    /// The oldest target that the chain has not reached, and its time.
    milestone: Option<(Offset, i64)>,
    /// When this broker first had to save the partition.
    since_ms: Option<i64>,
}

impl Selected {
    /// The time up to which all records are saved.
    pub(super) fn complete_ms(&self) -> Option<i64> {
        self.chains
            .as_ref()
            .map(|it| &it.current)
            .map(|it| if it.complete_ms >= 0 { it.complete_ms } else { it.id })
            .or(self.since_ms)
    }

    /// Notes that nothing below `offset` is left to copy.
    pub(super) fn reach(&mut self, offset: Offset) {
        if let Some(Chains { current: chain, .. }) = &mut self.chains
            && let Some((_, at_ms)) =
                self.milestone.take_if(|(end, _)| *end <= offset.max(Offset(chain.end_offset)))
        {
            chain.complete_ms = at_ms;
        }
    }
}

impl Backups {
    pub(super) fn may_save_secrets(&self) -> bool {
        self.tier.segments.encrypts() || self.tier.config().saves_plaintext_secrets
    }

    /// What becomes of a partition, and what is known about its chain.
    pub(super) fn treatment(&self, selection: &Selection, partition: &Partition) -> (Treatment, Selected) {
        let epoch = self.saving_epoch(partition);
        let known = self.state.lock().selected.get(&partition.id()).filter(|it| it.epoch == epoch).cloned();
        let known = known.unwrap_or_default();
        // By making a topic tiered, the operator has chosen to put it into the store.
        let may_have_secrets = self.may_save_secrets() || partition.log().is_tiered();
        (
            selection.treatment(
                &partition.name().topic,
                known.content.unwrap_or(Content::Records),
                may_have_secrets,
            ),
            known,
        )
    }

    /// Sets the targets of a round, and returns the archived partitions. One that cannot be read does not stop the others.
    #[io::boxed]
    pub(super) async fn select_partitions(&self) -> Vec<Arc<Partition>> {
        let (selection, mut archived, mut outcome) = (self.tier.selection(), Vec::new(), Ok(()));
        let mut intact = Ok(());
        for partition in self.tier.partitions.all() {
            let epoch = self.saving_epoch(&partition);
            let Some(epoch) = epoch.filter(|_| !INTERNAL_TOPICS.contains(&&*partition.name().topic)) else {
                continue;
            };
            let (now_ms, offsets) = (self.tier.ports.clock.now_ms(), partition.log().offsets());
            let content = match self.treatment(&selection, &partition).1.content {
                None => self.find_content(&partition, epoch).await,
                known => Ok(known),
            };
            self.with_selected(&partition, epoch, &mut |it| {
                it.content = it.content.or(content.clone().ok().flatten())
            });
            // The store may have the secrets of a tiered topic, whose first record cannot be read during a stop.
            let may_copy = content.is_ok() || partition.log().is_tiered();
            let is_archived = self.treatment(&selection, &partition).0 == Treatment::Archived;
            self.with_selected(&partition, epoch, &mut |it| {
                if !is_archived {
                    return *it = Selected { epoch: it.epoch, content: it.content, ..Selected::default() };
                }
                it.since_ms.get_or_insert(now_ms);
                if let Some(offset) = it.damaged.filter(|it| *it >= offsets.log_start) {
                    intact = Err(format!("offset {offset} of {}", partition.name()).into());
                }
                if may_copy {
                    it.target = it.target.max(offsets.high_watermark);
                    it.milestone.get_or_insert((it.target, now_ms));
                    it.reach(offsets.log_start);
                }
            });
            if let Err(Failed(reason)) = content {
                outcome = Err(format!("{}: {reason}", partition.name()).into());
            }
            archived.extend((is_archived && may_copy).then_some(partition));
        }
        self.tier.problems.note("a compacted topic cannot be read", outcome);
        self.tier
            .problems
            .note("records are corrupt on all replicas, and the backup continues without them", intact);
        archived
    }

    /// Gives each partition the chain that gets its next records. A new leader finds it in the newest catalog.
    #[io::boxed]
    pub(super) async fn find_chains(&self, source: Uuid, archived: &[Arc<Partition>]) -> Result<(), Failed> {
        let mut catalog = None;
        for partition in archived {
            let Some(epoch) = self.saving_epoch(partition) else { continue };
            let (id, log, mut current) = (partition.id(), partition.log(), None);
            self.with_selected(partition, epoch, &mut |it| current.clone_from(&it.chains));
            if current.is_none() {
                if catalog.is_none() {
                    catalog = Some(self.catalogs.newest_catalog(source).await?);
                }
                let known = catalog
                    .as_ref()
                    .and_then(|it| partition_in(it, &partition.name().topic, id.topic_id, id.partition.0));
                current = known.and_then(|it| chain_of(&it.chain)).map(Chains::from);
            }
            let (config, offsets, epochs) = (log.config(), log.offsets(), &log.leader_epochs());
            let stored =
                if log.is_tiered() { partition.tier_summary().map(|it| it.stored.bytes) } else { Some(0) };
            let compaction = stored
                .filter(|_| config.cleanup_policy.compact)
                .map(|it| (it + log.data_bytes(), config.delete_retention_ms));
            let log = ChainedLog {
                start: offsets.log_start,
                end: offsets.log_end,
                epochs,
                compaction,
                chains_from_ms: self.ownership.chains_from_ms(),
            };
            let previous = current.as_ref().map(|it| &it.current);
            if let Some(lost) = previous.filter(|it| !log.continues(it)) {
                tracing::warn!(code = "remote-storage", partition = %partition.name(), saved_end = lost.end_offset, "the log is missing records that the backup has; `milena restore --until` brings them back");
            }
            let now_ms = self.tier.ports.clock.now_ms();
            self.with_selected(partition, epoch, &mut |it| {
                let mut chains = match std::mem::take(&mut it.is_renewed) {
                    true => log.new_chain(previous, now_ms).into(),
                    false => log.chains(current.as_ref(), now_ms),
                };
                chains.current.has_positions |= it.content == Some(Content::Positions);
                it.chains = Some(chains);
                it.postponed.clear();
                it.milestone.get_or_insert((it.target, now_ms));
                it.reach(log.start);
            });
        }
        Ok(())
    }

    /// Does nothing if a later epoch has begun.
    pub(super) fn with_selected(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        change: &mut dyn FnMut(&mut Selected),
    ) {
        let mut state = self.state.lock();
        let selected = state.selected.entry(partition.id()).or_default();
        if selected.epoch < Some(epoch) {
            *selected = Selected { epoch: Some(epoch), ..Selected::default() };
        }
        if selected.epoch == Some(epoch) {
            change(selected);
        }
    }

    /// `None` for a compacted log without a record.
    async fn find_content(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
    ) -> Result<Option<Content>, Failed> {
        let (topic, log) = (&*partition.name().topic, partition.log());
        let has_schemas =
            log.is_tiered() && self.tier.node_config().as_ref().is_some_and(|it| it.schemas_topic == topic);
        let mut content = Content::of_name(topic).or(has_schemas.then_some(Content::State));
        content = content.or((!log.config().cleanup_policy.compact).then_some(Content::Records));
        let mut from = log.log_start_offset();
        while content.is_none() && from < log.high_watermark() {
            let request = ReadRequest {
                from,
                bytes_max: 4096,
                up_to: ReadUpTo::HighWatermark,
                whole_first_batch: true,
            };
            let Some((piece, batches)) = self.read_piece(partition, epoch, request).await? else { break };
            let first_record = move || {
                let mut found = None;
                for batch in Batches::new(batches).map_while(Result::ok) {
                    each_record(&batch, from, &mut |it| {
                        found.get_or_insert_with(|| Content::of_record(it.key.unwrap_or_default(), it.value));
                    })?;
                }
                Ok::<_, String>(found)
            };
            (content, from) = (self.tier.ports.blocking.run(first_record).await?, Offset(piece.end_offset));
        }
        Ok(content)
    }
}
