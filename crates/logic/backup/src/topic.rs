//! The id and the settings of a restored topic.

use config::{NodeKey, Properties, StorageMode, TopicOverrides};
use metadata::{ConfigResource, DISKLESS_FEATURE, MetadataImage, TIERING_FEATURE};
use protocol::private_messages::catalog::CatalogTopic;
use types::Uuid;

const POLICY: &str = "cleanup.policy";

/// The topic of a node's audit trail. Brokers create it whenever it is absent, so nobody can free its name for a restore.
pub fn audit_topic(of_node: &Properties) -> &str {
    const KEY: &str = "milena.audit.topic";
    of_node.get(KEY).or_else(|| NodeKey::find(KEY)?.default).unwrap_or_default().trim()
}

/// The id of the restore that keeps a topic closed to clients; `None` for an open topic.
pub fn restore_of<'a>(image: &'a MetadataImage, topic: &str) -> Option<&'a str> {
    image.configs.of(&ConfigResource::topic(topic)).get(RestoredSettings::CLOSED_KEY).map(String::as_str)
}

/// The id for a copy of the topic `source`. It keeps the second half, by which a repeated restore knows the copy, and
/// the UUID version, which says whether somebody has chosen the replication factor.
pub fn id_of_copy(source: Uuid, random: Uuid) -> Uuid {
    let mut bytes = *random.as_bytes();
    bytes[8..].copy_from_slice(&source.as_bytes()[8..]);
    bytes[6] = (source.as_bytes()[6] & 0xf0) | (bytes[6] & 0x0f);
    Uuid::from_bytes(bytes)
}

/// Whether the topic `id` is `source`, or was restored from it.
pub fn is_same_or_copy(source: Uuid, id: Uuid) -> bool {
    source.as_bytes()[8..] == id.as_bytes()[8..]
}

/// The settings that a topic had.
pub fn settings_of(topic: &CatalogTopic) -> TopicOverrides {
    topic.settings.iter().map(|it| (it.name.clone(), it.value.clone())).collect()
}

/// The settings with which a topic is restored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestoredSettings {
    /// The settings.
    pub overrides: TopicOverrides,
    /// The options of `milena topic alter` that set the source's retention again; empty if it is unchanged.
    pub retention_options: Vec<String>,
    /// The features that the topic needs.
    pub features: &'static [&'static str],
}

impl RestoredSettings {
    /// While a topic has this setting, no replica leads or follows. Only a restore sets and removes it.
    pub const CLOSED_KEY: &str = "milena.restore.id";

    /// For a local topic whose records come from the archive, and go to the disks of its replicas.
    pub fn of_local(overrides: TopicOverrides) -> Self {
        let tiered = overrides
            .get(StorageMode::TIERED_KEY)
            .map(|value| (StorageMode::TIERED_KEY.to_owned(), value.clone()));
        let mut settings = Self { features: &[], ..Self::new(overrides, true, false) };
        settings.overrides.remove(StorageMode::TIERED_KEY);
        settings.overrides.extend(tiered);
        settings
    }

    /// From the settings of the source. `has_cleaned` says that some of its segments were compacted in the tier.
    pub fn new(mut overrides: TopicOverrides, has_records: bool, has_cleaned: bool) -> Self {
        // Moves and switches of the source do not go on.
        let is_diskless = StorageMode::of(&overrides) == StorageMode::Diskless;
        overrides.retain(|key, _| {
            !key.ends_with(".throttled.replicas")
                && key != StorageMode::RECALL_KEY
                && (is_diskless || key != StorageMode::DISKLESS_KEY)
        });
        let has_policy = |name| overrides.get(POLICY).map(|it| it.contains(name));
        let (compacts, deletes) = (has_policy("compact") == Some(true), has_policy("delete") != Some(false));
        let mut retention_options = Vec::new();
        if has_records {
            overrides.insert(StorageMode::TIERED_KEY.to_owned(), "true".to_owned());
        }
        for key in ["retention.ms", "retention.bytes"].into_iter().filter(|_| has_records && deletes) {
            match overrides.insert(key.to_owned(), "-1".to_owned()) {
                Some(value) if value == "-1" => {}
                Some(value) => retention_options.push(format!("-c {key}={value}")),
                None => retention_options.push(format!("--unset {key}")),
            }
            // Without copies, the local retention has to be the total one.
            if StorageMode::flag(&overrides, "remote.log.copy.disable") == Some(true) {
                overrides.insert(format!("local.{key}"), "-2".to_owned());
            }
        }
        let features: &[&str] = match StorageMode::of(&overrides) {
            StorageMode::Diskless => &[TIERING_FEATURE, DISKLESS_FEATURE],
            StorageMode::Tiered if compacts || has_cleaned => &[TIERING_FEATURE],
            _ => &[],
        };
        Self { overrides, retention_options, features }
    }
}
