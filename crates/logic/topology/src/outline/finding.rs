//! A place where a topology does not fit what another application has left in the cluster.

use std::fmt;

use types::TopicName;

/// Something that would go wrong, or change, if a topology took over. `Display` explains it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Finding {
    /// What was found.
    pub kind: FindingKind,
    /// The topic, which need not exist.
    pub topic: TopicName,
    /// The particulars, such as the first record and its bytes.
    pub detail: String,
}

/// The kinds of findings. `Display` says what follows from one, and what to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum FindingKind {
    /// A source topic does not exist.
    MissingSource,
    /// The group has no offsets for a source topic that has records.
    NoOffsets,
    /// A store has no changelog in the cluster.
    EmptyStore,
    /// A changelog of the application belongs to no store of the topology.
    UnreadChangelog,
    /// An internal topic has another number of partitions than the topology needs.
    PartitionCount,
    /// A codec refuses a key or a value, or a changelog record does not fit the kind of its store.
    Undecodable,
    /// A key has other bytes after it is decoded and encoded.
    UnequalKey,
    /// The topology would send a key to another partition.
    WrongPartition,
    /// A value has other bytes after it is decoded and encoded.
    UnequalValue,
    /// A codec was not able to work, for example because its schema registry is down.
    Unchecked,
}

impl Finding {
    /// For runtimes.
    #[doc(hidden)]
    pub fn new(kind: FindingKind, topic: &str, detail: String) -> Self {
        Self { kind, topic: topic.into(), detail }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}\n  {}", self.topic, self.detail, self.kind)
    }
}

impl fmt::Display for FindingKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::MissingSource => "The application would not start. Correct the name, or create the topic.",
            Self::NoOffsets => "Reading would start where auto.offset.reset says. Check the id of the application.",
            Self::EmptyStore => "The store would start empty. If it has a predecessor, give it that name.",
            Self::UnreadChangelog => "Its state would not be used. To keep it, give a store this name.",
            Self::PartitionCount => "The tasks would not run. Keep the number of partitions, or use another name.",
            Self::Undecodable => "The formats differ. Use the codecs, and the kind of store, that wrote the topic.",
            Self::UnequalKey => "Old and new records would count as different keys. The codec must write equal bytes.",
            Self::WrongPartition => {
                "Old and new records of a key would not meet. Use `partition_by`, unless the topic has only grown."
            }
            Self::UnequalValue => "That is harmless unless a field is lost, or a reader needs the old form.",
            Self::Unchecked => "These records were not checked. Repeat the check when the codec works.",
        })
    }
}
