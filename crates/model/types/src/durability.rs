//! Which records a replica has: those that it has written, or those that it has synced.

use crate::Offset;

/// From when on the records of a replica count for the high watermark, with any number of replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReplicaDurability {
    /// Once the disk has them. If all replicas do so, what was acknowledged survives a power cut of all of them at once.
    #[default]
    Synced,
    /// Once they are written, as in Apache Kafka: a power cut of all replicas at once may lose them.
    PageCache,
}

impl ReplicaDurability {
    /// Up to where a replica has the records of its partition. Everything below `synced_end` is on the disk.
    pub fn replicated_end(self, synced_end: Offset, log_end: Offset) -> Offset {
        match self {
            Self::Synced => synced_end.min(log_end),
            Self::PageCache => log_end,
        }
    }
}
