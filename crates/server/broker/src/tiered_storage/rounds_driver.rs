//! The periodic task of tiered storage. Each run, called a *round*, reads the *ledger*: the list of remote segments in
//! `__remote_log_metadata`. The round then inspects every partition, and starts the work that is due.
//!
//! The kinds of work are copying, cleaning, recalling and deleting segments, and *sweeping*, which compares the store's objects with the ledger.
//! The work runs in separate tasks. A partition has at most one running task of each kind.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use io::TaskSet;
use metadata::{MetadataImage, TIERING_FEATURE};
use tiering::ledger_partition;
use tokio::time::{Instant, sleep};
use types::{LeaderEpoch, REMOTE_LOG_METADATA_TOPIC, TopicIdPartition};
use waits::TierWork;

use super::context::report;
use super::inspection::{DueWork, update_tiered_end};
use super::ledger_topic::Shard;
use super::{TieredStorage, recall};
use crate::TopicCreation;
use crate::partition::{Partition, TierError};

/// The shortest time between two rounds (runs of the periodic task), unless the configured interval is shorter. If a round could not read
/// all of `__remote_log_metadata`, the round is repeated after this time.
const PAUSE: Duration = Duration::from_secs(1);
/// The time in which the leaders of a new `__remote_log_metadata` open its logs. Until then, a failed read is not reported.
const LEDGER_OPENING: Duration = Duration::from_secs(10);
/// The disk space that each replica of `__remote_log_metadata` reserves, so that a broker can recover from a full disk. Copying segments to
/// remote storage frees space, but each copy must begin with a write to `__remote_log_metadata`, which itself needs space. A failed copy
/// also writes to that topic; the reserve is large enough for one day of failed copies.
const LEDGER_RESERVE_BYTES: u64 = 1 << 20;

type Shards = Result<Vec<Result<Arc<Shard>, TierError>>, TierError>;
/// A partition on this broker, and the leader epoch at the start of the round. The epoch is `None` if this broker was not the leader.
type Hosted = (Arc<Partition>, Option<LeaderEpoch>);

struct Rounds {
    storage: Arc<TieredStorage>,
    tasks: TaskSet<(TopicIdPartition, TierWork)>,
    under_way: BTreeSet<(TopicIdPartition, TierWork)>,
    /// The partitions of deleted topics, each with the time at which this broker deletes the partition's remaining segments.
    orphans: BTreeMap<TopicIdPartition, Instant>,
    /// The partitions that this broker led in the previous round.
    led: BTreeSet<TopicIdPartition>,
    next_sweep: Instant,
    /// From when on all partitions of the ledger should be readable; `None` while it does not exist.
    ledger_due: Option<Instant>,
}

/// Runs rounds until the future is dropped. If dropping the future interrupts a copy or a deletion, a later leader of the partition
/// completes or cleans up the interrupted work.
///
/// # Panics
/// If a task for a copy, a deletion or a sweep panics.
#[io::boxed]
pub async fn run(storage: Arc<TieredStorage>, creation: TopicCreation) {
    let config = storage.config();
    let metadata = storage.tier.partitions.metadata().clone();
    let mut rounds = Rounds {
        storage,
        tasks: TaskSet::new(),
        under_way: BTreeSet::new(),
        orphans: BTreeMap::new(),
        led: BTreeSet::new(),
        next_sweep: Instant::now() + config.sweep_interval / 10,
        ledger_due: Some(Instant::now()),
    };
    loop {
        let image = metadata.image();
        let is_complete = rounds.round(&creation).await;
        sleep(PAUSE.min(config.interval)).await;
        if is_complete && !diskless::storage_modes(&image).any(|(_, mode)| mode.is_switching()) {
            let changed = metadata.until(|| has_changed(&image, &metadata.image()));
            tokio::select! {
                biased;
                _ = tokio::time::timeout(config.interval.saturating_sub(PAUSE), changed) => {}
                () = rounds.storage.tier.round_wanted.notified() => {}
            }
        }
    }
}

fn has_changed(before: &MetadataImage, image: &MetadataImage) -> bool {
    !image.topics.changes_since(&before.topics).is_empty()
        || image.configs.changed_since(&before.configs).next().is_some()
}

fn shard_in(shards: &Shards, of: TopicIdPartition) -> Result<Arc<Shard>, TierError> {
    let shards = shards.as_ref().map_err(Clone::clone)?;
    shards[ledger_partition(of, shards.len()).0 as usize].clone()
}

impl Rounds {
    /// Runs one round: reads the ledger (`__remote_log_metadata`), inspects the partitions, and starts the work that is due. Returns
    /// whether the whole ledger could be read.
    async fn round(&mut self, creation: &TopicCreation) -> bool {
        let storage = self.storage.clone();
        let hosted: Vec<Hosted> =
            storage.tier.partitions.all().into_iter().map(|it| (it.clone(), it.led_epoch())).collect();
        let exists = storage.tier.ledger.exists();
        self.ledger_due = self.ledger_due.filter(|_| exists);
        let created = match exists {
            true => Ok(()),
            false if hosted.iter().any(|(partition, _)| partition.log().is_tiered()) => {
                storage.tier.ledger.create(creation).await
            }
            false => return true,
        };
        let shards = Arc::new(match created {
            Ok(()) => storage.tier.ledger.all_current().await,
            Err(error) => Err(error),
        });
        while let Some(ended) = self.tasks.try_join_next() {
            self.under_way.remove(&ended.expect("the work of tiered storage does not panic"));
        }
        let is_sweep_due = Instant::now() >= self.next_sweep;
        if is_sweep_due {
            self.next_sweep = Instant::now() + storage.config().sweep_interval;
        }
        let current: Vec<Arc<Shard>> = shards.iter().flatten().flatten().cloned().collect();
        let is_complete = shards.as_ref().as_ref().is_ok_and(|shards| shards.len() == current.len());
        let now = Instant::now();
        if is_complete {
            self.ledger_due = Some(now);
        }
        let is_opening = shards.is_ok() && now < *self.ledger_due.get_or_insert(now + LEDGER_OPENING);
        self.remove_due_orphans(&current, is_sweep_due);
        // The ledger of a replaced cluster is outdated, and must move no log start.
        if storage.ownership.replacement().is_some() {
            return is_complete;
        }
        if storage.tier.partitions.metadata().image().features.level(TIERING_FEATURE) > 0 {
            self.begin_recalls(&hosted);
            self.begin_trims(&current);
        }
        self.led =
            hosted.iter().filter(|(_, epoch)| epoch.is_some()).map(|(partition, _)| partition.id()).collect();
        let inspecting = storage.clone();
        let read = shards.clone();
        for (partition, epoch, shard, due) in
            storage.tier.ports.blocking.run(move || inspecting.inspect_all(hosted, &read, is_opening)).await
        {
            self.begin_work(partition, epoch, shard, due, is_sweep_due);
        }
        let image = storage.tier.partitions.metadata().image();
        [&*storage.copies, &storage.removals, &storage.cold.reads]
            .iter()
            .for_each(|limits| limits.backoff.tidy());
        storage.tier.counts.keep(|topic| image.topics.id_of(topic).is_some());
        is_complete
    }

    fn begin_work(
        &mut self,
        partition: Arc<Partition>,
        epoch: LeaderEpoch,
        shard: Arc<Shard>,
        due: DueWork,
        sweeps: bool,
    ) {
        let id = partition.id();
        let is_switched_off = due.is_switched_off;
        for (work, is_due) in [
            (TierWork::Copy, due.copies || self.storage.is_copy_wanted(&partition)),
            (TierWork::Removal, !due.removals.is_empty()),
            (TierWork::Cleaning, due.cleans),
            (TierWork::Sweep, sweeps || self.storage.sweeps.is_wanted(id)),
        ] {
            if !is_due {
                // This kind of work is not due, so it has either succeeded meanwhile or is no longer needed. An earlier failure of this
                // work is therefore cleared from the partition's status.
                if work != TierWork::Sweep {
                    partition.tier().note(work, None);
                }
                continue;
            }
            let storage = self.storage.clone();
            let partition = partition.clone();
            let shard = shard.clone();
            let removals = if work == TierWork::Removal { due.removals.clone() } else { Vec::new() };
            self.begin(id, work, async move {
                let meter = &partition.tier().meter;
                let outcome = match work {
                    TierWork::Copy => storage.copy_due(&partition, epoch).await,
                    TierWork::Removal if is_switched_off => {
                        storage.remove_switched_off(&partition, epoch, &shard, &removals).await
                    }
                    TierWork::Removal => storage.remove(&shard, &removals, meter).await,
                    TierWork::Cleaning => storage.clean(&partition, epoch).await,
                    _ => storage.sweep(&partition, epoch).await,
                };
                report(&partition, work, &outcome);
            });
        }
    }

    /// Each replica of a topic that becomes local downloads its own segments.
    fn begin_recalls(&mut self, hosted: &[Hosted]) {
        for (partition, _) in hosted {
            if recall::is_due(partition.log()) {
                let (storage, partition) = (self.storage.clone(), partition.clone());
                self.begin(partition.id(), TierWork::Recall, async move {
                    report(&partition, TierWork::Recall, &storage.recall(&partition).await);
                });
            } else if let Some(status) = partition.known_tier() {
                status.note(TierWork::Recall, None);
            }
        }
    }

    fn begin_trims(&mut self, shards: &[Arc<Shard>]) {
        for shard in shards {
            let (storage, shard) = (self.storage.clone(), shard.clone());
            self.begin(shard.id, TierWork::Ledger, async move {
                if let Err(error) = storage.trim_ledger(&shard).await {
                    tracing::info!(%error, "the first records of the ledger are not deleted yet");
                }
            });
        }
    }

    /// Deletes the remote segments of deleted topics. The broker that last led a partition begins to delete immediately. Because that
    /// broker may fail, the other brokers also begin, but later and one by one. The broker with the lowest id waits for one
    /// `remote.log.manager.task.interval.ms`, the broker with the next id waits for two intervals, and so on.
    fn remove_due_orphans(&mut self, shards: &[Arc<Shard>], sweeps: bool) {
        let metadata = self.storage.tier.partitions.metadata().clone();
        let now = Instant::now();
        let image = metadata.image();
        let before = image.cluster.unfenced_brokers().filter(|broker| broker.id < metadata.node_id()).count();
        let takeover_delay = self.storage.config().interval.max(PAUSE).saturating_mul(1 + before as u32);
        let known = std::mem::take(&mut self.orphans);
        for shard in shards {
            shard.state_mut().ledger.tidy(self.storage.tier.ports.clock.now_ms());
            let state = shard.state();
            let orphans = state.ledger.tiers().filter(|(id, _)| image.topics.by_id(id.topic_id).is_none());
            let orphans: Vec<_> = orphans.map(|(id, tier)| (id, tier.entries().next().is_some())).collect();
            drop(state);
            for (id, has_segments) in orphans {
                let first =
                    if self.led.contains(&id) { now } else { now.checked_add(takeover_delay).unwrap_or(now) };
                let at = *self.orphans.entry(id).or_insert(known.get(&id).copied().unwrap_or(first));
                if has_segments && at <= now || sweeps && !has_segments {
                    let storage = self.storage.clone();
                    let shard = shard.clone();
                    self.begin(id, TierWork::Removal, async move { storage.remove_orphan(id, &shard).await });
                }
            }
        }
    }

    fn begin(
        &mut self,
        id: TopicIdPartition,
        work: TierWork,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        if self.under_way.insert((id, work)) {
            self.tasks.spawn(async move {
                task.await;
                (id, work)
            });
        }
    }
}

impl TieredStorage {
    /// Inspects all partitions on this broker, and returns the due work of the partitions that this broker leads. May block on disk IO.
    fn inspect_all(
        &self,
        hosted: Vec<Hosted>,
        shards: &Shards,
        is_ledger_opening: bool,
    ) -> Vec<(Arc<Partition>, LeaderEpoch, Arc<Shard>, DueWork)> {
        let mut all = Vec::new();
        for (partition, epoch) in hosted {
            if &*partition.name().topic == REMOTE_LOG_METADATA_TOPIC && partition.log().size() > 0 {
                // A failure to reserve the space is ignored. The only consequence is that an operator has to free some space if the disk
                // becomes full.
                _ = partition.log().reserve(LEDGER_RESERVE_BYTES);
            }
            let shard = shard_in(shards, partition.id());
            let is_tiered = partition.log().is_tiered();
            if let Ok(shard) = &shard {
                update_tiered_end(&partition, shard, self.tier.ports.clock.now_ms());
            }
            let due = match (epoch, &shard) {
                (Some(epoch), Ok(shard)) if !is_tiered => {
                    Ok(Self::inspect_switched_off(&partition, epoch, shard))
                }
                (Some(epoch), Ok(shard)) => self.inspect(&partition, epoch, shard).map(Some),
                (Some(_), Err(_)) if is_tiered => {
                    if !is_ledger_opening {
                        report(&partition, TierWork::Ledger, &shard);
                    }
                    continue;
                }
                _ => Ok(None),
            };
            match (due, epoch.zip(shard.ok())) {
                (Ok(Some(due)), Some((epoch, shard))) => {
                    report(&partition, TierWork::Ledger, &Ok(()));
                    all.push((partition, epoch, shard, due));
                }
                (failed @ Err(_), _) => report(&partition, TierWork::Copy, &failed),
                _ => partition.known_tier().into_iter().for_each(|status| status.clear()),
            }
        }
        let moved =
            all.iter().filter(|(.., due)| due.has_new_start).map(|(partition, ..)| partition.name().clone());
        if let Err(error) = self.tier.partitions.log_dirs().checkpoint_deletions(&moved.collect::<Vec<_>>()) {
            tracing::warn!(%error, "after a crash, logs may start too early until the ledger is read");
        }
        all
    }

    /// Finds the remote segments of a partition whose remote storage is switched off, and returns them as due for deletion. `epoch` is the
    /// leader epoch in which this broker leads. Segments with a later epoch are left out, because a later leader has copied them.
    fn inspect_switched_off(partition: &Partition, epoch: LeaderEpoch, shard: &Shard) -> Option<DueWork> {
        // The remote segments of an internal topic are kept. An earlier release of Milena may have copied such segments, and no user has
        // asked to delete them.
        if config::INTERNAL_TOPICS.contains(&&*partition.name().topic) {
            return None;
        }
        let state = shard.state();
        let tier = state.ledger.tier(&partition.id());
        let removals: Vec<_> = tier.up_to_epoch(epoch).map(|it| it.segment.clone()).collect();
        // The objects of an interrupted copy can arrive after their deletion, so the sweeps go on.
        let has_work = !removals.is_empty() || tier.abandoned().next().is_some();
        has_work.then(|| DueWork { removals, is_switched_off: true, ..DueWork::default() })
    }
}
