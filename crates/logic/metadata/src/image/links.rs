//! Links to other clusters, and the topics that are or were their mirrors. Both are kept as their records.

use std::sync::Arc;

use protocol::link_codes::LinkState;
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::mirror_record::MirrorRecord;
use types::Uuid;

use crate::MetadataRecord;
use crate::chunked_map::ChunkedMap;

/// Links by their ids, and mirrors by the ids of their topics. The record of a stopped mirror outlives its link: replicas need it to tell
/// the producers of this cluster from those of the source.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LinksImage {
    links: ChunkedMap<Uuid, Arc<LinkRecord>>,
    mirrors: ChunkedMap<Uuid, Arc<MirrorRecord>>,
}

impl LinksImage {
    /// Every link.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<LinkRecord>> {
        self.links.iter().map(|(_, link)| link)
    }

    /// The link with this id.
    pub fn by_id(&self, id: Uuid) -> Option<&Arc<LinkRecord>> {
        self.links.get(&id)
    }

    /// The link with this name.
    pub fn by_name(&self, name: &str) -> Option<&Arc<LinkRecord>> {
        self.iter().find(|link| link.name == name)
    }

    /// Every topic that is or was a mirror.
    pub fn mirrors(&self) -> impl Iterator<Item = &Arc<MirrorRecord>> {
        self.mirrors.iter().map(|(_, mirror)| mirror)
    }

    /// The record of a topic that is or was a mirror.
    pub fn mirror(&self, topic_id: Uuid) -> Option<&Arc<MirrorRecord>> {
        self.mirrors.get(&topic_id)
    }

    /// The state of a topic that is or was a mirror.
    pub fn state_of(&self, topic_id: Uuid) -> Option<LinkState> {
        self.mirror(topic_id).map(|mirror| LinkState::of(mirror.state))
    }

    /// Whether a topic is a mirror that has not stopped.
    pub fn is_read_only(&self, topic_id: Uuid) -> bool {
        self.state_of(topic_id).is_some_and(|state| state != LinkState::Stopped)
    }

    /// The topics whose records as mirrors are not the same as in `before`.
    pub fn changed_since<'a>(&'a self, before: &'a Self) -> impl Iterator<Item = Uuid> {
        self.mirrors.changes_since(&before.mirrors).map(|(id, _)| *id)
    }

    pub(super) fn put_link(&mut self, record: &LinkRecord) {
        match LinkState::of(record.state) {
            LinkState::Deleted => drop(self.links.remove(&record.id)),
            _ => self.links.insert(record.id, Arc::new(record.clone())),
        }
    }

    pub(super) fn put_mirror(&mut self, record: &MirrorRecord) {
        self.mirrors.insert(record.topic_id, Arc::new(record.clone()));
    }

    pub(super) fn remove_topic(&mut self, id: Uuid) {
        self.mirrors.remove(&id);
    }

    pub(super) fn records(&self) -> impl Iterator<Item = MetadataRecord> {
        let links = self.iter().map(|link| LinkRecord::clone(link).into());
        links.chain(self.mirrors().map(|mirror| MirrorRecord::clone(mirror).into()))
    }
}
