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
    /// Its newest catalog, or that of the time to which a restore goes back.
    pub catalog: Catalog,
    /// When that was written, by the clock of the store.
    pub modified_ms: i64,
    /// Whether another cluster has adopted its objects, and has written a catalog of them.
    pub is_succeeded: bool,
    /// Whether the catalog is that of an earlier time, or the last one with a deleted topic.
    pub is_of_past: bool,
}

impl Source {
    /// Whether it has a topic whose records are in the store: a tiered, diskless or archived one. With `wanted`, that topic.
    pub fn has_records(&self, wanted: Option<&str>) -> bool {
        let mut topics = self.catalog.topics.iter().filter(|it| is_wanted(wanted, &it.name, it.topic_id));
        topics.any(|topic| {
            StorageMode::of(&settings_of(topic)) != StorageMode::Local
                || topic.partitions.iter().any(|it| !it.chain.is_empty())
        })
    }

    /// Whether its catalog has the topic with this name or id.
    pub fn has_topic(&self, wanted: &str) -> bool {
        self.catalog.topics.iter().any(|it| is_wanted(Some(wanted), &it.name, it.topic_id))
    }
}

/// Whether `wanted` is the name or the id of a topic, or asks for all topics.
pub fn is_wanted(wanted: Option<&str>, name: &str, id: Uuid) -> bool {
    wanted.is_none_or(|wanted| wanted == name || wanted.parse().ok() == Some(id))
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
    sources.retain(|it| topic.is_none_or(|name| it.has_topic(name)));
    let rank = |it: &Source| (!it.is_succeeded, it.has_records(topic), topic.is_none() && Some(it.id) != own);
    let best = sources.iter().map(rank).max();
    sources.retain(|it| Some(rank(it)) == best);
    if sources.len() > 1 { Err(sources) } else { Ok(sources.pop()) }
}
