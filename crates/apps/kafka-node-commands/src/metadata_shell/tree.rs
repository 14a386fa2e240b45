//! The directories and files that Kafka makes of an image.

use std::fmt::Display;
use std::rc::Rc;
use std::sync::Arc;

use config::{ClientMetricsKey, GroupKey, TopicKey};
use kafka_commands::print::joined;
use kafka_commands::{KAFKA_VERSION, java};
use metadata::{ClientQuotaEntity, ConfigResourceType, MetadataImage, PartitionImage, TopicImage};

use super::leaves;

/// A directory or a file. Cheap to clone.
#[derive(Clone)]
pub(super) enum Node {
    /// Sorted by name, as Java sorts texts.
    Directory(Rc<[(String, Node)]>),
    Text(Rc<str>),
    /// There may be millions: the text is made when it is printed.
    Partition(Arc<PartitionImage>),
    /// A name that is listed, and has nothing behind it: Kafka spells the quotas of a default so that it does not find them.
    Unreachable,
}

impl Node {
    pub(super) fn text(text: impl Display) -> Self {
        Self::Text(text.to_string().into())
    }

    pub(super) fn is_directory(&self) -> bool {
        matches!(self, Self::Directory(_))
    }

    /// The text of a file.
    pub(super) fn content(&self) -> Option<String> {
        match self {
            Self::Text(text) => Some(text.to_string()),
            Self::Partition(partition) => Some(leaves::partition(partition)),
            Self::Directory(_) | Self::Unreachable => None,
        }
    }

    /// A file has none.
    pub(super) fn children(&self) -> &[(String, Self)] {
        if let Self::Directory(children) = self { children } else { &[] }
    }

    pub(super) fn child(&self, name: &str) -> Option<&Self> {
        let found = self.children().iter().find(|(known, _)| known == name);
        found.map(|(_, child)| child).filter(|child| !matches!(child, Self::Unreachable))
    }
}

fn directory<N: Display>(children: impl IntoIterator<Item = (N, Node)>) -> Node {
    sorted(children.into_iter().map(|(name, child)| (name.to_string(), child)).collect())
}

fn sorted(mut children: Vec<(String, Node)>) -> Node {
    children.sort_by(|(one, _), (other, _)| one.encode_utf16().cmp(other.encode_utf16()));
    Node::Directory(children.into())
}

/// The root.
pub(super) fn of(image: &MetadataImage) -> Node {
    let acls = image.acls.iter().map(|(id, acl)| (id, Node::text(leaves::acl(&acl))));
    let brokers = image.cluster.brokers().map(|it| (it.id, Node::text(leaves::broker(it))));
    let controllers = image.cluster.controllers().map(|it| (it.id, Node::text(leaves::controller(it))));
    let tokens = image.delegation_tokens.iter().map(|it| {
        let text = format!(
            "DelegationTokenDatatokenId={}(owner={}(tokenRequester={}(renewers={}, issueTimestamp={}, maxTimestamp={}), \
             expiryTimestamp={}",
            it.token_id,
            it.owner,
            it.requester,
            it.renewers.join(" "),
            it.issue_timestamp,
            it.max_timestamp,
            it.expiration_timestamp
        );
        (&it.token_id, Node::text(text))
    });
    let next_producer_id = Node::text(image.producer_ids.next().map_or(-1, |id| id.0));
    let parts = [
        ("acls", directory([("byId", directory(acls))])),
        ("clientQuotas", quotas(image)),
        ("cluster", directory([("brokers", directory(brokers)), ("controllers", directory(controllers))])),
        ("configs", configs(image)),
        ("delegationToken", directory(tokens)),
        ("features", features(image)),
        ("producerIds", directory([("nextProducerId", next_producer_id)])),
        ("provenance", Node::text(leaves::provenance(image.provenance))),
        ("scram", directory([("SCRAM-SHA-256", users(image, 1)), ("SCRAM-SHA-512", users(image, 2))])),
        ("topics", topics(image)),
    ];
    let local = [("commitId", Node::text("unknown")), ("version", Node::text(KAFKA_VERSION))];
    directory([("image", directory(parts)), ("local", directory(local))])
}

fn topics(image: &MetadataImage) -> Node {
    let of_topic = |topic: &TopicImage| {
        let partitions =
            topic.partitions.iter().map(|(index, it)| (index.to_string(), Node::Partition(it.clone())));
        let own = [("name".to_owned(), Node::text(&topic.name)), ("id".to_owned(), Node::text(topic.id))];
        sorted(partitions.chain(own).collect())
    };
    let all: Vec<_> = image.topics.iter().map(|topic| (topic, of_topic(topic))).collect();
    directory([
        ("byName", directory(all.iter().map(|(topic, node)| (&topic.name, node.clone())))),
        ("byId", directory(all.iter().map(|(topic, node)| (topic.id, node.clone())))),
    ])
}

fn features(image: &MetadataImage) -> Node {
    let version = leaves::optional(image.features.metadata_version().map(|version| version.name()));
    let levels =
        image.features.levels().iter().map(|(name, level)| (format!("finalized_{name}"), Node::text(level)));
    sorted(levels.chain([("metadataVersion".to_owned(), Node::text(version))]).collect())
}

/// Like Kafka's nodes, its shell drops the settings that no longer exist.
fn configs(image: &MetadataImage) -> Node {
    directory(image.configs.iter().filter_map(|(resource, settings)| {
        let (kind, exists): (&str, fn(&str) -> bool) = match resource.resource_type {
            ConfigResourceType::Topic => ("TOPIC", |key| TopicKey::find(key).is_some()),
            ConfigResourceType::Broker => ("BROKER", |_| true),
            ConfigResourceType::ClientMetrics => {
                ("CLIENT_METRICS", |key| ClientMetricsKey::find(key).is_some())
            }
            ConfigResourceType::Group => ("GROUP", |key| GroupKey::find(key).is_some()),
            ConfigResourceType::BrokerLogger | ConfigResourceType::Other(_) => return None,
        };
        let node = directory(
            settings.iter().filter(|(key, _)| exists(key)).map(|(key, value)| (key, Node::text(value))),
        );
        let name =
            if resource.name.is_empty() { kind.to_owned() } else { format!("{kind}:{}", resource.name) };
        (!node.children().is_empty()).then_some((name, node))
    }))
}

/// A name omits the defaults of its entity, and leads to the entity without them.
fn quotas(image: &MetadataImage) -> Node {
    directory(image.client_quotas.iter().map(|(entity, _)| {
        let named: ClientQuotaEntity =
            entity.clone().into_iter().filter(|(_, name)| name.is_some()).collect();
        let parts = named.iter().map(|(kind, name)| {
            let name = name
                .as_deref()
                .unwrap_or_default()
                .replace('\\', "\\\\")
                .replace('(', "\\(")
                .replace(')', "\\)");
            format!("{}({name})", if kind == "client-id" { "clientId" } else { kind })
        });
        let values = image.client_quotas.of(&named);
        let node = directory(values.iter().map(|(key, value)| (key, Node::text(java::decimal(*value)))));
        (joined(parts, "_"), if values.is_empty() { Node::Unreachable } else { node })
    }))
}

fn users(image: &MetadataImage, mechanism: i8) -> Node {
    let names = image.scram.users().filter(|(of_user, _)| *of_user == mechanism);
    directory(names.filter_map(|(_, name)| image.scram.get(mechanism, name)).map(|it| {
        let text = format!(
            "ScramCredentialData(salt={}, storedKey={}, serverKey={}, iterations={})",
            hex::encode(&it.salt),
            hex::encode(&it.stored_key),
            hex::encode(&it.server_key),
            it.iterations
        );
        (&it.name, Node::text(text))
    }))
}
