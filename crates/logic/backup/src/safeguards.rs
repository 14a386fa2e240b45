//! Protects the cluster that a catalog is restored into: its records, its current ACLs, and the confidentiality of the restored topics.

use std::collections::BTreeMap;

use config::INTERNAL_TOPICS;
use metadata::{
    ConfigResource, ConfigResourceType, MetadataImage, MetadataRecord, RecordError, acl_of_record, acl_record,
};
use protocol::private_messages::catalog::Catalog;
use protocol::records::config_record::ConfigRecord;

use crate::catalog::{LITERAL_TOPIC, restored_records};
use crate::topic::{is_same_or_copy, restore_of};

/// The code of the permission type of an ACL that denies.
const DENY: i8 = 2;

/// Whether a topic of the catalog is open in this cluster. With `counts_copies`, a restored copy under the same name counts too.
pub fn has_topics_of(image: &MetadataImage, catalog: &Catalog, counts_copies: bool) -> bool {
    catalog.topics.iter().any(|saved| {
        let is_it = |id| id == saved.topic_id || counts_copies && is_same_or_copy(saved.topic_id, id);
        image.topics.id_of(&saved.name).is_some_and(is_it) && restore_of(image, &saved.name).is_none()
    })
}

/// The ACLs for topics that are restored into a live cluster. `names` maps their old names to the new ones.
///
/// They get the current ACLs of the old name, so a revoked permission never returns. The catalog adds only its denials, which may have
/// been deleted together with the topic.
///
/// # Errors
/// If a record cannot be decoded.
pub fn live_acls(
    catalog: &Catalog,
    image: &MetadataImage,
    names: &BTreeMap<&str, &str>,
) -> Result<Vec<MetadataRecord>, RecordError> {
    let denials = restored_records(catalog, None)?.into_iter().filter_map(|record| match record {
        MetadataRecord::AccessControlEntry(acl)
            if acl.permission_type == DENY && !image.acls.contains(acl.id) =>
        {
            Some(acl)
        }
        _ => None,
    });
    let current = image.acls.iter().map(|(id, acl)| acl_record(id, &acl));
    let literal = denials.chain(current).filter(|acl| (acl.resource_type, acl.pattern_type) == LITERAL_TOPIC);
    let renamed = literal.filter_map(|mut acl| {
        acl.resource_name = (*names.get(acl.resource_name.as_str())?).to_owned();
        Some(acl.into())
    });
    Ok(renamed.collect())
}

/// Checks the records of another cluster's catalog before anything is restored.
///
/// # Errors
/// The reason, if nothing would enforce their ACLs, or if a setting for all brokers could delete records of an existing topic.
pub fn check_records(
    image: &MetadataImage,
    restored: &[MetadataRecord],
    has_authorizer: bool,
) -> Result<(), String> {
    restored.iter().try_for_each(|record| match record {
        MetadataRecord::AccessControlEntry(_) if !has_authorizer => Err(
            "the backup has ACLs and this cluster has no authorizer, so every client could read the restored topics; set authorizer.class.name".to_owned(),
        ),
        MetadataRecord::AccessControlEntry(acl)
            if acl.permission_type == DENY && acl_of_record(acl).is_for_group() && !image.cluster.uses_groups() =>
        {
            Err(format!(
                "the backup denies access to {}, and this cluster does not know the groups of users; set milena.user.groups.*",
                acl.principal
            ))
        }
        MetadataRecord::Config(setting) if setting.resource_type == ConfigResourceType::Broker.id() => {
            check_default(image, setting)
        }
        _ => Ok(()),
    })
}

fn check_default(
    image: &MetadataImage,
    ConfigRecord { name, value, .. }: &ConfigRecord,
) -> Result<(), String> {
    let (Some(key @ ("retention.ms" | "retention.bytes" | "cleanup.policy")), Some(value)) =
        (name.strip_prefix("log."), value)
    else {
        return Ok(());
    };
    if value == "-1" || image.configs.of(&ConfigResource::broker_defaults()).get(name) == Some(value) {
        return Ok(());
    }
    let is_affected = |topic: &str| {
        let own = image.configs.of(&ConfigResource::topic(topic));
        !INTERNAL_TOPICS.contains(&topic)
            && restore_of(image, topic).is_none()
            && !own.contains_key(key)
            && own.get("cleanup.policy").is_none_or(|policy| policy != "compact")
    };
    match image.topics.iter().find(|it| is_affected(&it.name)) {
        Some(topic) => Err(format!(
            "the backup's {name}={value} could delete records of existing topics, such as {}; set {key} on these topics, or accept it with: milena config set broker all {name}={value}",
            topic.name
        )),
        None => Ok(()),
    }
}
