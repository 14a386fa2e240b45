//! Writes catalogs. Each cluster deletes only its own, so a new cluster never pushes out those from which it can be restored.

use std::sync::Arc;
use std::time::Duration;

use metadata::{MetadataImage, TopicChange};
use remote_storage::{ListedParcel, ParcelId, ParcelKind};
use tokio::time::{Instant, sleep};
use types::Uuid;

use super::{Failed, PAUSE};
use crate::TopicCreation;
use crate::tiered_storage::TieredStorage;

const KEPT_CATALOGS: usize = 60;
/// The next catalog follows this soon after a failure, or after a topic was created or deleted.
const SOON: Duration = Duration::from_secs(5);
const NOT_WRITTEN: &str = "no catalog can be written";
pub(super) const HIDDEN_GROUPS: &str = "the offsets of some groups may not be saved";

impl TieredStorage {
    pub(super) async fn write_catalogs(&self, creation: &TopicCreation) {
        let (mut tried_at, mut written) = (Instant::now(), None::<Arc<MetadataImage>>);
        loop {
            sleep(PAUSE).await;
            let (interval, image) = (self.config().catalog_interval, self.partitions.metadata().image());
            if interval.is_zero() || !self.is_keeper(&image) {
                self.backups.note(NOT_WRITTEN, Ok(()));
                self.backups.note(HIDDEN_GROUPS, Ok(()));
                written = None;
                continue;
            }
            let has_same_topics = |earlier: &MetadataImage| {
                image
                    .topics
                    .changes_since(&earlier.topics)
                    .iter()
                    .all(|it| matches!(it, TopicChange::Changed { .. }))
            };
            if tried_at.elapsed() >= interval
                || tried_at.elapsed() >= SOON && !written.as_deref().is_some_and(has_same_topics)
            {
                tried_at = Instant::now();
                let outcome = self.write_catalog(creation).await.map(drop);
                if outcome.is_ok() {
                    self.backups.note(HIDDEN_GROUPS, self.check_groups_are_listed(&image).await);
                }
                written = outcome.is_ok().then_some(image);
                self.backups.note(NOT_WRITTEN, outcome);
            }
        }
    }

    /// Writes a catalog, or nothing if the offsets of a group cannot be had. Returns the number of secrets that it leaves out.
    #[io::boxed]
    pub(in crate::tiered_storage) async fn write_catalog(
        &self,
        creation: &TopicCreation,
    ) -> Result<i32, Failed> {
        self.segments.source("")?;
        let (source, metadata) = (self.become_source(creation).await?, self.partitions.metadata());
        self.check_not_adopted().await?;
        if !metadata.catch_up(&self.controller).await {
            return Err("no controller answers".into());
        }
        let image = metadata.image();
        let mut catalog = backup::catalog_of(&image, self.segments.encrypts())?;
        (catalog.cluster_id, catalog.written_ms) =
            (metadata.cluster_id().to_owned(), self.ports.clock.now_ms());
        catalog.groups = self.group_offsets(&image).await?;
        self.add_log_offsets(&image, &mut catalog.topics).await?;

        let earlier = self.list_catalogs(source).await?;
        // The clock of the previous writer may be ahead.
        let ms = catalog.written_ms.max(self.backups.state.lock().catalog_ms.unwrap_or(0).saturating_add(1));
        let id = ParcelId { kind: ParcelKind::Catalog, source, name: format!("{ms:020}") };
        self.segments.put_parcel(id, vec![backup::encode(&catalog)?]).await?;
        self.backups.state.lock().catalog_ms = Some(ms);
        let mut deleted = Ok(());
        for old in earlier.iter().rev().skip(KEPT_CATALOGS - 1) {
            if let Err(error) = self.segments.delete_parcel(&old.id).await {
                deleted = Err(Failed::from(error));
                break;
            }
        }
        self.backups.note("old catalogs cannot be deleted", deleted);
        Ok(catalog.omitted_secrets)
    }

    /// This cluster's catalogs, oldest first. Notes the time of the newest.
    pub(super) async fn list_catalogs(&self, source: Uuid) -> Result<Vec<ListedParcel>, Failed> {
        let listed = self.segments.list_parcels(ParcelKind::Catalog, Some(source)).await?;
        let mut state = self.backups.state.lock();
        state.catalog_ms =
            listed.iter().filter_map(|it| it.id.name.parse().ok()).chain(state.catalog_ms).max();
        state.is_findable |= !listed.is_empty();
        Ok(listed)
    }
}
