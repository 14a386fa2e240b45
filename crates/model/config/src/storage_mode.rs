//! Where a topic keeps its records, and the topic keys that choose this. Apache Kafka does not have these keys, so they are only shown for
//! topics that set them.

use crate::TopicOverrides;
use crate::node_key::KeyType::{Boolean, Long};
use crate::node_key::Valid::{Any, AtLeast};
use crate::topic_key::{TopicKey, topic_key};

#[rustfmt::skip]
pub(crate) const KEYS: &[TopicKey] = &[
    topic_key(StorageMode::DISKLESS_KEY, Boolean, Some("false"), Any, &[],
        "Whether brokers put new batches into remote storage immediately, and replicate only pointers. After a change to false, the cluster removes the setting when no disk has a pointer. Apache Kafka does not have this setting.").internal(),
    topic_key(StorageMode::SKIP_LOST_KEY, Long, Some("-1"), AtLeast(-1), &[],
        "The generation up to which records are discarded if remote storage has lost or corrupted their shared object. Consumers then skip their offsets. Apache Kafka does not have this setting.").internal(),
    topic_key(StorageMode::RECALL_KEY, Boolean, Some("false"), Any, &[],
        "Whether the replicas download all records from remote storage. The cluster then switches remote storage off for the topic, deletes its objects, and removes the setting. Apache Kafka does not have this setting.").internal(),
];

/// Where a topic keeps its records. The modes are ordered by their distance from the brokers' disks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum StorageMode {
    /// On the brokers' disks.
    #[default]
    Local,
    /// From tiered to local: nothing is copied, and the replicas download what only remote storage has.
    Recalling,
    /// Closed segments are copied to remote storage (KIP-405).
    Tiered,
    /// From diskless to tiered: leaders refuse pointers, and disks may still have some.
    Draining,
    /// Tiered, and new batches go to remote storage at once. The logs have pointers to them.
    Diskless,
}

impl StorageMode {
    /// `true` for all modes but [`Self::Local`].
    pub const TIERED_KEY: &str = "remote.storage.enable";
    /// `true` for [`Self::Diskless`], `false` for [`Self::Draining`], and otherwise not set.
    pub const DISKLESS_KEY: &str = "milena.diskless.enable";
    /// `true` for [`Self::Recalling`]. A topic that is draining begins its recall afterwards.
    pub const RECALL_KEY: &str = "milena.recall.enable";
    /// An operator's consent to the loss of shared objects.
    pub const SKIP_LOST_KEY: &str = "milena.diskless.skip.lost.generation";

    /// The mode of a topic with these settings of its own.
    pub fn of(overrides: &TopicOverrides) -> Self {
        let flag = |key| Self::flag(overrides, key);
        match flag(Self::DISKLESS_KEY) {
            _ if flag(Self::TIERED_KEY) != Some(true) => Self::Local,
            Some(true) => Self::Diskless,
            Some(false) => Self::Draining,
            None if flag(Self::RECALL_KEY) == Some(true) => Self::Recalling,
            None => Self::Tiered,
        }
    }

    /// The value of a boolean key; `None` if the topic does not set the key.
    pub fn flag(overrides: &TopicOverrides, key: &str) -> Option<bool> {
        overrides.get(key).map(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    /// Whether the logs may have pointers.
    pub fn may_have_pointers(self) -> bool {
        self >= Self::Draining
    }

    /// Whether the cluster ends this mode by itself.
    pub fn is_switching(self) -> bool {
        matches!(self, Self::Recalling | Self::Draining)
    }

    /// The mode in commands and messages.
    pub fn name(self) -> &'static str {
        match self {
            Self::Local => "local",
            Self::Recalling => "recalling",
            Self::Tiered => "tiered",
            Self::Draining => "draining",
            Self::Diskless => "diskless",
        }
    }
}
