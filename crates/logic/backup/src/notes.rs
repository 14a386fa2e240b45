//! What the operator is told about the effects of a catalog on the cluster that gets it.

use config::INTERNAL_TOPICS;
use metadata::{ConfigResourceType, MetadataImage, MetadataRecord};

use crate::topic::restore_of;

/// A note for each restored default, such as `log.retention.ms`, that can delete records of topics that the cluster had before.
pub fn notes_on_defaults(image: &MetadataImage, restored: &[MetadataRecord]) -> Vec<String> {
    let own = image
        .topics
        .iter()
        .find(|it| !INTERNAL_TOPICS.contains(&&*it.name) && restore_of(image, &it.name).is_none());
    let Some(own) = own else { return Vec::new() };
    let mut notes = Vec::new();
    for record in restored {
        if let MetadataRecord::Config(setting) = record
            && setting.resource_type == ConfigResourceType::Broker.id()
            && setting.name.starts_with("log.")
        {
            notes.push(format!(
                "the source's {} also applies to this cluster's own topics, such as {}",
                setting.name, own.name
            ));
        }
    }
    notes
}

/// The note for a cluster that gets this number of ACLs, if it has no authorizer that enforces them.
pub fn note_on_acls(acls: i32, has_authorizer: bool) -> Option<String> {
    (acls > 0 && !has_authorizer)
        .then(|| "the ACLs protect nothing until authorizer.class.name is set".to_owned())
}
