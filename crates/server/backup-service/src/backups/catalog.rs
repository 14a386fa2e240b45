//! Writes catalogs. Each cluster deletes only its own, so a new cluster never pushes out those from which it can be restored.

use std::sync::Arc;
use std::time::Duration;

use backup::{Candidate, Standing};
use broker::TopicCreation;
use broker::tiered_storage::{Failed, written_ms};
use metadata::{DISKLESS_FEATURE, MetadataImage, TopicChange};
use protocol::private_messages::catalog::Catalog;
use remote_storage::{ListedParcel, ParcelId, ParcelKind};
use tokio::time::{Instant, sleep};
use types::Uuid;

use super::{Backups, PAUSE};

const DEFAULT_INTERVAL: Duration = Duration::from_secs(60);
/// The next catalog follows this soon after a failure, or after a topic was created, deleted, configured or cut back by a link.
const SOON: Duration = Duration::from_secs(5);
/// Regular catalogs bring a stamp this often. Without the feature `milena.tiering`, each stamp stays in the ledger.
const STAMP_MS: i64 = 600_000;
const NOT_WRITTEN: &str = "no catalog can be written";
const OLD_OFFSETS: &str = "the catalog keeps earlier offsets of groups";
pub(super) const HIDDEN_GROUPS: &str = "the offsets of some groups may not be saved";

/// Why a catalog is written.
pub(crate) enum Occasion {
    /// Its time has come.
    Regular,
    /// `milena backup` has taken this cut, and has waited for its records.
    Backup(Box<Catalog>),
    /// The packs of this topic are erased, so no leader may continue their chains.
    Erasure(Uuid),
}

impl Backups {
    /// The time between regular catalogs; zero if there are none.
    pub(super) fn catalog_interval(&self) -> Duration {
        let (set, image) = (self.tier.config().catalog_interval, self.tier.partitions.metadata().image());
        let has_diskless = || {
            image.features.level(DISKLESS_FEATURE) > 0
                && diskless::storage_modes(&image).any(|(_, mode)| mode.may_have_pointers())
        };
        match set.filter(|it| !it.is_zero()) {
            _ if !self.tier.has_backups() => Duration::ZERO,
            Some(interval) => interval,
            None if !self.tier.selection().0.is_empty() || set.is_none() && has_diskless() => {
                DEFAULT_INTERVAL
            }
            None => Duration::ZERO,
        }
    }

    #[io::boxed]
    pub(super) async fn write_catalogs(&self, creation: &TopicCreation) {
        let (mut tried_at, mut written) = (Instant::now(), None::<Arc<MetadataImage>>);
        let mut next_listing = Some(Instant::now());
        loop {
            if let Some(source) =
                self.tier.source_id().filter(|_| next_listing.is_some_and(|at| at <= Instant::now()))
            {
                next_listing =
                    self.catalogs.list_catalogs(source).await.is_err().then(|| Instant::now() + 4 * SOON);
            }
            sleep(PAUSE).await;
            self.forget_unled();
            let (interval, image) = (self.catalog_interval(), self.tier.partitions.metadata().image());
            if interval.is_zero() || !self.tier.is_keeper(&image) {
                [NOT_WRITTEN, HIDDEN_GROUPS, OLD_OFFSETS]
                    .into_iter()
                    .for_each(|it| self.tier.problems.note(it, Ok(())));
                written = None;
                continue;
            }
            let is_unchanged = |earlier: &MetadataImage| {
                image
                    .topics
                    .changes_since(&earlier.topics)
                    .iter()
                    .all(|it| matches!(it, TopicChange::Changed { .. }))
                    && image.configs.changed_since(&earlier.configs).next().is_none()
                    && image.links.changed_since(&earlier.links).next().is_none()
            };
            if tried_at.elapsed() >= interval
                || tried_at.elapsed() >= SOON && !written.as_deref().is_some_and(is_unchanged)
            {
                tried_at = Instant::now();
                let outcome = self.write_catalog(creation, Occasion::Regular).await.map(drop);
                written = outcome.is_ok().then_some(image);
                self.tier.problems.note(NOT_WRITTEN, outcome);
            }
        }
    }

    /// Writes a catalog, or nothing if the offsets of a group cannot be had. Returns what it leaves out, in sentences.
    #[io::boxed]
    pub(crate) async fn write_catalog(
        &self,
        creation: &TopicCreation,
        occasion: Occasion,
    ) -> Result<Vec<String>, Failed> {
        self.tier.segments.source("")?;
        let source = self.tier.become_source(creation).await?;
        let standing = self.ownership.check_owner().await?;
        let mut is_last_written = self.catalog_turn.lock().await;
        // Brokers that stop together each ask for one. A second would find some of them gone.
        if *is_last_written && matches!(occasion, Occasion::Regular) {
            return Ok(Vec::new());
        }
        let is_stopping = self.state.lock().is_stopping;
        let (mut cut, (led, saved)) = match &occasion {
            Occasion::Backup(cut) => (Catalog::clone(cut), self.ask_leaders().await),
            Occasion::Regular | Occasion::Erasure(_) => {
                let cut = self.take_cut().await?;
                let saved = self.save_up_to(&cut).await;
                (cut, saved)
            }
        };
        // Before the metadata, which then have every topic of the previous catalog that is not deleted.
        let earlier = self.catalogs.list_catalogs(source).await?;
        let mut previous = self.catalogs.last_intact(&earlier).await?;
        previous.deleted.append(&mut self.state.lock().never_catalogued);
        let late = led
            .iter()
            .find(|it| backup::lags_behind(&cut, it))
            .map(|it| format!("{}-{}", it.topic, it.partition));
        let late = late.or_else(|| backup::unled_partition(&cut, &led, &self.tier.selection()));
        let saved = late.map_or(saved, |name| Err(format!("the records of {name} are not saved yet").into()));
        let mut omissions = cut.omissions.clone();
        if let Err(Failed(reason)) = &saved {
            backup::hold_back(&mut cut, &previous);
            omissions.extend((!cut.groups.is_empty()).then(|| format!("{OLD_OFFSETS}: {reason}")));
        }
        self.tier.problems.note(OLD_OFFSETS, if cut.groups.is_empty() { Ok(()) } else { saved });
        let image = self.tier.current_image().await?;
        let mut catalog = backup::catalog_of(&image, self.may_save_secrets())?;
        self.add_log_offsets(&image, &mut catalog.topics).await?;
        let ms = self.catalogs.after_last_catalog_ms();
        (catalog.cluster_id, catalog.written_ms) =
            (self.tier.partitions.metadata().cluster_id().to_owned(), ms);
        if standing == Standing::Forgetful {
            backup::keep_forgotten(&mut catalog, &previous);
        }
        backup::complete(&mut catalog, &previous, cut, &led, self.period_ms());
        if let Occasion::Erasure(id) = occasion {
            catalog.erased = id;
            let erased = catalog.topics.iter_mut().filter(|it| it.topic_id == id);
            erased.flat_map(|it| &mut it.partitions).for_each(|it| it.chain.clear());
        }
        // An older disk would take a topic that it lacks for a deleted one, and would not have what a backup calls saved.
        let has_new_topic =
            catalog.topics.iter().any(|it| backup::topic_in(&previous, &it.name, it.topic_id).is_none());
        if !matches!(occasion, Occasion::Regular) {
            self.ownership.stamp().await?;
        } else if has_new_topic || ms / STAMP_MS != previous.written_ms / STAMP_MS {
            // A cluster that has lost brokers needs its catalogs most. The stamp is repeated later.
            _ = self.ownership.stamp().await;
        }
        self.ownership.check_owner().await?;
        let id = ParcelId { kind: ParcelKind::Catalog, source, name: format!("{ms:020}") };
        self.tier.segments.put_parcel(id, vec![backup::encode(&catalog)?]).await?;
        self.catalogs.note_written(ms);
        *is_last_written = is_stopping;
        self.tier.problems.note(
            "old catalogs cannot be deleted",
            self.delete_catalogs(&earlier, catalog.has_archive).await,
        );
        let secrets = Some(catalog.omitted_secrets).filter(|count| *count > 0);
        omissions.extend(
            secrets.map(|count| {
                format!("passwords and secret settings are not saved without encryption: {count}")
            }),
        );
        Ok(omissions)
    }

    /// `earlier` are all but the newest.
    async fn delete_catalogs(&self, earlier: &[ListedParcel], has_archive: bool) -> Result<(), Failed> {
        let before_period = self.catalogs_before_period(earlier);
        let ground = |index: usize| {
            Candidate::Catalog {
                newer: earlier.len() - index,
                has_archive,
                is_before_horizon: index + 1 < before_period,
            }
            .ground()
        };
        let Some(first) = ground(0) else { return Ok(()) };
        let old: Vec<_> =
            (0..earlier.len()).map_while(|index| ground(index).map(|_| earlier[index].id.clone())).collect();
        assert!(old.len() < earlier.len(), "the previous catalog is never deleted");
        Ok(self.deletions.delete_parcels(&old, first).await?)
    }

    /// `milena.backup.retention.ms`.
    pub(super) fn period_ms(&self) -> i64 {
        self.tier.config().backup_retention.as_millis() as i64
    }

    /// How many of the catalogs are older than the backup's period. The last of them is the *horizon*. A broker whose clock is ahead of
    /// the store's does not shorten the period.
    pub(crate) fn catalogs_before_period(&self, catalogs: &[ListedParcel]) -> usize {
        let now_ms =
            self.tier.ports.clock.now_ms().min(catalogs.iter().map(|it| it.modified_ms).max().unwrap_or(0));
        catalogs.partition_point(|it| written_ms(it) <= Some(now_ms.saturating_sub(self.period_ms())))
    }
}
