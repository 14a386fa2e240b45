//! What the source has got beside the partitions of its promoted topics. `describe` compares the ends of those.

use metadata::MetadataImage;
use protocol::link_codes::LinkState;

use super::Round;
use crate::findings::late_writes;
use crate::mirror::mirrors;
use crate::source::LATEST;

impl Round<'_> {
    pub(super) async fn find_late_topics(&mut self, image: &MetadataImage) {
        // Each with the number of its partitions that were copied.
        let mut watched = Vec::new();
        for mirror in
            mirrors(image, self.record.id).filter(|it| it.state == LinkState::Stopped && self.is_watched(it))
        {
            let Some(topic) = self.topic(&mirror.topic.name) else { continue };
            let copied = if topic.is_other_than(mirror.record.source_topic_id, 0) {
                0
            } else {
                mirror.record.stops.len()
            };
            watched
                .extend((copied < topic.partitions.len()).then_some(((&*mirror.topic.name, topic), copied)));
        }
        if self.record.state == LinkState::Stopped.code() {
            let names = self.topics.keys().filter(|name| self.source.is_uncopied(name, image, self.record));
            watched.extend(names.filter_map(|name| Some(((name.as_str(), self.topic(name)?), 0))));
        }
        let ends = self.source.offsets(&Vec::from_iter(watched.iter().map(|it| it.0)), LATEST).await;
        let late = watched.iter().filter(|((name, _), copied)| {
            ends.iter()
                .any(|(it, end)| *it.topic == **name && it.partition.0 as usize >= *copied && end.0 > 0)
        });
        let text =
            "the source has records in a new topic with this name or in new partitions, which are not copied";
        let findings = Vec::from_iter(late.map(|((name, _), _)| late_writes(self.record, name, text)));
        self.found.findings.extend(findings);
    }
}
