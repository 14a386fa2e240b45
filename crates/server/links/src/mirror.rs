//! The topics of a link, as the metadata has them.

use metadata::{MetadataImage, TopicImage};
use protocol::link_codes::LinkState;
use protocol::private_messages::mirror_record::MirrorRecord;
use types::Uuid;

/// A topic that is or was a mirror.
#[derive(Clone, Copy)]
pub(crate) struct Mirror<'a> {
    pub(crate) topic: &'a TopicImage,
    pub(crate) record: &'a MirrorRecord,
    pub(crate) state: LinkState,
}

/// The topics of a link.
pub(crate) fn mirrors(image: &MetadataImage, link_id: Uuid) -> impl Iterator<Item = Mirror<'_>> {
    image.links.mirrors().filter(move |it| it.link_id == link_id).filter_map(|record| {
        Some(Mirror {
            topic: image.topics.by_id(record.topic_id)?,
            record,
            state: LinkState::of(record.state),
        })
    })
}
