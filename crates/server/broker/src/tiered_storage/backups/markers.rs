//! Markers keep two clusters from owning the same objects. A restore writes a *claim* with a random id, and gives up if the source writes
//! that id as its *answer*. Otherwise it writes an *adoption*. A source that comes back finds the adoption, and copies and deletes no more.

use std::time::Duration;

use protocol::private_messages::marker::Marker;
use remote_storage::{Cause, ParcelId, ParcelKind, RemoteSegments, StoreError};
use tokio::time::{Instant, sleep};
use types::Uuid;

use crate::tiered_storage::TieredStorage;

pub(in crate::tiered_storage) const CLAIM: &str = "claim";
pub(in crate::tiered_storage) const ANSWER: &str = "answer";
pub(in crate::tiered_storage) const ADOPTION: &str = "adoption";
/// How often a source looks for a claim.
pub(in crate::tiered_storage) const CLAIM_INTERVAL: Duration = Duration::from_secs(2);
/// How long a broker relies on its last look for an adoption.
const ADOPTION_INTERVAL: Duration = Duration::from_secs(5);

pub(in crate::tiered_storage) fn id(source: Uuid, name: &str) -> ParcelId {
    ParcelId { kind: ParcelKind::Marker, source, name: name.to_owned() }
}

#[io::boxed]
pub(in crate::tiered_storage) async fn read(
    store: &RemoteSegments,
    id: ParcelId,
) -> Result<Option<Marker>, StoreError> {
    match store.open_parcel(&id, None).await {
        // Without the right to list, S3 denies a missing object.
        Err(error) if matches!(error.cause, Cause::NotFound | Cause::Denied) => Ok(None),
        opened => backup::decode(opened?.0).map(Some).map_err(|error| id.damaged(error)),
    }
}

#[io::boxed]
pub(in crate::tiered_storage) async fn write(
    store: &RemoteSegments,
    id: ParcelId,
    marker: &Marker,
) -> Result<(), StoreError> {
    store.put_parcel(id, vec![backup::encode(marker).expect("a marker has no text")]).await
}

impl TieredStorage {
    pub(super) async fn watch_markers(&self) {
        let (mut next_listing, mut answered) = (Some(Instant::now()), None);
        loop {
            self.forget_unled();
            if let Some(source) = self.source_id() {
                if next_listing.is_some_and(|at| at <= Instant::now()) {
                    next_listing = self
                        .list_catalogs(source)
                        .await
                        .is_err()
                        .then(|| Instant::now() + 10 * CLAIM_INTERVAL);
                }
                // Copies report what is wrong with the store.
                if self.backups.state.lock().is_findable || !self.config().catalog_interval.is_zero() {
                    _ = self.check_not_adopted().await;
                    if let Ok(Some(claim)) = read(&self.segments, id(source, CLAIM)).await
                        && answered != Some(claim.id)
                        && write(&self.segments, id(source, ANSWER), &claim).await.is_ok()
                    {
                        answered = Some(claim.id);
                    }
                }
            }
            sleep(CLAIM_INTERVAL).await;
        }
    }

    /// Fails if another cluster has adopted this cluster's objects, or if the store does not tell.
    #[io::boxed]
    pub(in crate::tiered_storage) async fn check_not_adopted(&self) -> Result<(), StoreError> {
        let Some(source) = self.source_id().filter(|_| self.segments.source("").is_ok()) else {
            return Ok(());
        };
        if self.backups.state.lock().adoption.is_none_or(|(at, _)| at.elapsed() >= ADOPTION_INTERVAL) {
            let looked =
                (Instant::now(), read(&self.segments, id(source, ADOPTION)).await?.map(|marker| marker.id));
            self.backups.state.lock().adoption = Some(looked);
            self.backups.note(
                "nothing is copied or deleted",
                self.known_adoption().map_err(|error| error.detail.into()),
            );
        }
        self.known_adoption()
    }

    /// Fails if the last look has found an adoption.
    pub(in crate::tiered_storage) fn known_adoption(&self) -> Result<(), StoreError> {
        let Some((_, Some(adopter))) = self.backups.state.lock().adoption else { return Ok(()) };
        let marker = id(self.source_id().unwrap_or_default(), ADOPTION);
        Err(Cause::Denied.because(format!("a restore has given this cluster's objects to the cluster with the source id {adopter} ({marker})")))
    }
}
