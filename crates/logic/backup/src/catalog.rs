//! What a catalog takes from the metadata, and what a restore takes from a catalog.

use std::collections::BTreeMap;

use bytes::Bytes;
use config::{INTERNAL_TOPICS, NodeKey};
use metadata::{
    ConfigResource, ConfigResourceType, MetadataImage, MetadataRecord, RecordError, TopicImage,
    decode_record, encode_record,
};
use protocol::private_messages::catalog::{Catalog, CatalogPartition, CatalogSetting, CatalogTopic};
use protocol::{DecodeError, EncodeError, Message, Reader, Writer};

use crate::reversal::Reversal;
use crate::topic::restore_of;

/// The codes of the resource type and the pattern type of an ACL for exactly one topic.
pub(crate) const LITERAL_TOPIC: (i8, i8) = (2, 3);

/// The catalog of a cluster, without its time and all offsets. It has secrets only if it `may_have_secrets`.
///
/// # Errors
/// If a record cannot be encoded.
pub fn catalog_of(image: &MetadataImage, may_have_secrets: bool) -> Result<Catalog, RecordError> {
    let topics = image
        .topics
        .iter()
        .filter(|it| !INTERNAL_TOPICS.contains(&&*it.name) && restore_of(image, &it.name).is_none());
    let mut catalog = Catalog {
        next_producer_id: image.producer_ids.next().map_or(0, |id| id.0),
        topics: topics.map(|topic| catalog_topic(image, topic)).collect(),
        ..Default::default()
    };
    for record in image.snapshot_records() {
        let is_secret = match &record {
            MetadataRecord::AccessControlEntry(_) | MetadataRecord::ClientQuota(_) => false,
            MetadataRecord::UserScramCredential(_) => true,
            MetadataRecord::Config(setting) if metadata::team_of_record(setting).is_some() => false,
            MetadataRecord::Config(setting) => match ConfigResourceType::from_id(setting.resource_type) {
                ConfigResourceType::Group | ConfigResourceType::ClientMetrics => false,
                // The settings of a single broker belong to its machine.
                ConfigResourceType::Broker if setting.resource_name.is_empty() => {
                    NodeKey::of_broker(&setting.name).is_none_or(NodeKey::is_sensitive)
                }
                _ => continue,
            },
            _ => continue,
        };
        if is_secret && !may_have_secrets {
            catalog.omitted_secrets += 1;
        } else {
            catalog.records.push(encode_record(&record, image.metadata_version())?);
        }
    }
    Ok(catalog)
}

fn catalog_topic(image: &MetadataImage, topic: &TopicImage) -> CatalogTopic {
    let settings = image.configs.of(&ConfigResource::topic(&*topic.name)).iter();
    let factor =
        topic.partitions.values().map(|it| it.replicas.len().saturating_sub(it.adding_replicas.len())).max();
    let mut entry = CatalogTopic {
        name: topic.name.to_string(),
        topic_id: topic.id,
        replication_factor: factor.unwrap_or(1) as i16,
        settings: settings
            .map(|(name, value)| CatalogSetting {
                name: name.clone(),
                value: value.clone(),
                ..Default::default()
            })
            .collect(),
        partitions: topic
            .partitions
            .values()
            .map(|it| CatalogPartition { leader_epoch: it.leader_epoch.0, ..Default::default() })
            .collect(),
        ..Default::default()
    };
    Reversal::record(image, &mut entry);
    entry
}

/// All records of a catalog. For one topic, with its old and its new name, only the ACLs that name exactly this topic.
///
/// # Errors
/// If a record cannot be decoded.
pub fn restored_records(
    catalog: &Catalog,
    topic: Option<(&str, &str)>,
) -> Result<Vec<MetadataRecord>, RecordError> {
    let mut records = Vec::new();
    for bytes in &catalog.records {
        match (decode_record(bytes.clone())?, topic) {
            (record, None) => records.push(record),
            (MetadataRecord::AccessControlEntry(mut acl), Some((old, new)))
                if (acl.resource_type, acl.pattern_type) == LITERAL_TOPIC && acl.resource_name == old =>
            {
                new.clone_into(&mut acl.resource_name);
                records.push(acl.into());
            }
            _ => {}
        }
    }
    Ok(records)
}

/// Divides records among requests to the controller. The credentials of a user stay together, because an existing user gets none.
/// The settings of teams follow all prefixes, which create the teams.
pub fn in_requests(records: &[MetadataRecord], records_max: usize) -> Vec<Vec<&MetadataRecord>> {
    let (mut units, mut users) = (Vec::new(), BTreeMap::<&str, Vec<_>>::new());
    let mut records = Vec::from_iter(records);
    records.sort_by_key(|record| match record {
        MetadataRecord::Config(it) => {
            metadata::team_of_record(it).map(|_| teams::Key::parse(&it.name) != Some(teams::Key::Prefix))
        }
        _ => None,
    });
    for record in records {
        match record {
            MetadataRecord::UserScramCredential(it) => {
                users.entry(it.name.as_str()).or_default().push(record)
            }
            _ => units.push(vec![record]),
        }
    }
    let mut requests = Vec::<Vec<&MetadataRecord>>::new();
    for unit in units.into_iter().chain(users.into_values()) {
        match requests.last_mut().filter(|last| last.len() + unit.len() <= records_max) {
            Some(last) => last.extend(unit),
            None => requests.push(unit),
        }
    }
    requests
}

/// The bytes of a catalog, a marker, or the index of a tail.
///
/// # Errors
/// If a text is too long.
pub fn encode<M: Message>(message: &M) -> Result<Bytes, EncodeError> {
    let mut writer = Writer::new();
    message.encode(&mut writer, 0).map(|()| writer.into_bytes())
}

/// The inverse of [`encode`].
///
/// # Errors
/// If the bytes are something else.
pub fn decode<M: Message>(bytes: Bytes) -> Result<M, DecodeError> {
    M::decode(&mut Reader::new(bytes), 0)
}
