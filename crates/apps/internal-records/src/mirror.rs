//! The records of MirrorMaker's own topics (KIP-382), as its formatters print them (KIP-597).

use protocol::{DecodeError, Reader};

/// A kind of record that MirrorMaker writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MirrorRecord {
    /// A record of `heartbeats`.
    Heartbeat,
    /// A group's offset in both clusters, in `CLUSTER.checkpoints.internal`.
    Checkpoint,
    /// A record's offset in both clusters, in `mm2-offset-syncs.CLUSTER.internal`.
    OffsetSync,
}

impl MirrorRecord {
    /// The text of a record, without a line break.
    ///
    /// # Errors
    /// If key and value are no such record, or of an unknown version.
    pub fn text(self, key: &[u8], value: &[u8]) -> Result<String, String> {
        let [mut key, mut value] = [key, value].map(|bytes| Reader::new(bytes.to_vec().into()));
        let version = if self == Self::OffsetSync { Ok(0) } else { value.i16() };
        match version.map_err(|error| error.to_string())? {
            0 => self.read(&mut key, &mut value).map_err(|error| error.to_string()),
            other => Err(format!("unknown version {other}")),
        }
    }

    fn read(self, key: &mut Reader, value: &mut Reader) -> Result<String, DecodeError> {
        Ok(match self {
            Self::Heartbeat => {
                let (source, target, timestamp) = (key.string(false)?, key.string(false)?, value.i64()?);
                format!(
                    "Heartbeat{{sourceClusterAlias={source}, targetClusterAlias={target}, timestamp={timestamp}}}"
                )
            }
            Self::Checkpoint => {
                let (group, offsets, metadata) =
                    (key.string(false)?, offsets(key, value)?, value.string(false)?);
                format!("Checkpoint{{consumerGroupId={group}, {offsets}, metadata={metadata}}}")
            }
            Self::OffsetSync => format!("OffsetSync{{{}}}", offsets(key, value)?),
        })
    }
}

fn offsets(key: &mut Reader, value: &mut Reader) -> Result<String, DecodeError> {
    let (topic, partition, upstream, downstream) =
        (key.string(false)?, key.i32()?, value.i64()?, value.i64()?);
    Ok(format!(
        "topicPartition={topic}-{partition}, upstreamOffset={upstream}, downstreamOffset={downstream}"
    ))
}
