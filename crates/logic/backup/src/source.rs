//! Whose catalog is restored, if a store has those of several clusters. Age never decides: the newest catalog may be that of an empty
//! cluster, which was started for the restore.

use config::StorageMode;
use protocol::private_messages::catalog::Catalog;
use types::Uuid;

use crate::topic::settings_of;

/// A cluster with a catalog in the store.
#[derive(Clone, Debug, Default)]
pub struct Source {
    /// Its source id.
    pub id: Uuid,
    /// Its newest catalog.
    pub catalog: Catalog,
    /// When that was written, by the clock of the store.
    pub modified_ms: i64,
    /// Whether another cluster has adopted its objects, and has written a catalog of them.
    pub is_succeeded: bool,
}

impl Source {
    /// Whether it has a tiered or diskless topic; with `name`, that one.
    pub fn has_tiered(&self, name: Option<&str>) -> bool {
        let mut topics =
            self.catalog.topics.iter().filter(|topic| name.is_none_or(|name| topic.name == name));
        topics.any(|topic| StorageMode::of(&settings_of(topic)) != StorageMode::Local)
    }
}

/// The source for a restore of one topic or of everything into the cluster `own`; `None` if no catalog fits.
///
/// # Errors
/// The sources between which the operator has to choose.
pub fn choose_source(
    mut sources: Vec<Source>,
    own: Option<Uuid>,
    topic: Option<&str>,
) -> Result<Option<Source>, Vec<Source>> {
    sources.retain(|it| topic.is_none_or(|name| it.catalog.topics.iter().any(|topic| topic.name == name)));
    let rank = |it: &Source| (!it.is_succeeded, it.has_tiered(topic), topic.is_none() && Some(it.id) != own);
    let best = sources.iter().map(rank).max();
    sources.retain(|it| Some(rank(it)) == best);
    if sources.len() > 1 { Err(sources) } else { Ok(sources.pop()) }
}
