//! Reads this cluster's catalogs. The crate `backup-service` writes them.

use std::sync::Arc;

use protocol::private_messages::catalog::Catalog;
use remote_storage::{ListedParcel, ParcelKind};
use types::{Mutex, Uuid};

use super::requests::{retried, unless_lost};
use super::{Failed, TierContext};

/// The catalogs of this cluster.
#[derive(Debug)]
pub struct Catalogs {
    tier: Arc<TierContext>,
    newest_ms: Mutex<Option<i64>>,
}

/// When a catalog was written, by its name.
pub fn written_ms(catalog: &ListedParcel) -> Option<i64> {
    catalog.id.name.parse().ok()
}

impl Catalogs {
    pub(super) fn new(tier: Arc<TierContext>) -> Self {
        Self { tier, newest_ms: Mutex::default() }
    }

    /// The time of the newest catalog that this broker has written or listed.
    pub fn newest_ms(&self) -> Option<i64> {
        *self.newest_ms.lock()
    }

    /// Records that this broker has written the catalog with this time.
    pub fn note_written(&self, ms: i64) {
        *self.newest_ms.lock() = Some(ms);
    }

    /// The present time, unless the clock of the last catalog's writer was ahead.
    pub fn after_last_catalog_ms(&self) -> i64 {
        self.tier.ports.clock.now_ms().max(self.newest_ms().unwrap_or(0).saturating_add(1))
    }

    /// This cluster's catalogs, oldest first. Notes the time of the newest.
    #[io::boxed]
    pub async fn list_catalogs(&self, source: Uuid) -> Result<Vec<ListedParcel>, Failed> {
        let mut listed = self.tier.segments.list_parcels(ParcelKind::Catalog, Some(source)).await?;
        listed.retain(|it| written_ms(it).is_some());
        let mut newest_ms = self.newest_ms.lock();
        *newest_ms = listed.last().and_then(written_ms).max(*newest_ms);
        Ok(listed)
    }

    /// This cluster's newest catalog, or an empty one.
    pub async fn newest_catalog(&self, source: Uuid) -> Result<Catalog, Failed> {
        self.last_intact(&self.list_catalogs(source).await?).await
    }

    /// The last of the catalogs that is not damaged, or an empty one.
    #[io::boxed]
    pub async fn last_intact(&self, catalogs: &[ListedParcel]) -> Result<Catalog, Failed> {
        for listed in catalogs.iter().rev() {
            if let Some((content, _)) =
                unless_lost(retried(|| self.tier.segments.open_parcel(&listed.id, None)).await)?
            {
                return Ok(backup::decode(content)?);
            }
        }
        Ok(Catalog::default())
    }
}
