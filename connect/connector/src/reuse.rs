//! The signs that Kafka has lost records and uses their offsets again, as after an unclean election or a restored backup. A sink
//! that keeps offsets in its target would skip the new records.

use types::{Offset, TopicPartition};

use crate::fault::Fault;
use crate::lookup::Lookup;
use crate::sink::Origin;

/// The last record that a target has from a partition. A sink stores it together with its offset.
#[derive(Clone, Copy)]
pub struct LastRecord {
    /// That of the record itself, not of the next one.
    pub offset: Offset,
    /// Its [`fingerprint`].
    pub fingerprint: u32,
}

impl LastRecord {
    /// Notices a loss from before the task had the partition. A record that retention or compaction has deleted is no sign of one.
    ///
    /// # Errors
    /// Lasting, with the name `table`, if the partition ends before the record or has another one in its place. Those of `lookup`.
    pub async fn check(
        self,
        partition: &TopicPartition,
        table: &str,
        lookup: &dyn Lookup,
    ) -> Result<(), Fault> {
        let (offset, mut differs) = (self.offset, false);
        let mut compare = |found, _| differs = fingerprint(&found) != self.fingerprint;
        if lookup.read(partition, [offset].into(), &mut compare).await? <= offset || differs {
            return Err(reused(format!(
                "{partition} has lost the record that {table} has from offset {offset}"
            )));
        }
        Ok(())
    }
}

/// Tells a record from another one that Kafka has given the same offset. Targets store it, so it must never change.
pub fn fingerprint(origin: &Origin) -> u32 {
    let mut sum = crc_fast::Digest::new(crc_fast::CrcAlgorithm::Crc32Iscsi);
    sum.update(&origin.timestamp_ms.unwrap_or(-1).to_be_bytes());
    origin.key.iter().chain(&origin.value).for_each(|bytes| sum.update(bytes));
    sum.finalize() as u32
}

/// Notices a loss while the task runs. The task has passed all records before `floor`.
///
/// # Errors
/// Lasting if the record is before `floor`.
pub fn check_order(Origin { partition, offset, .. }: &Origin, floor: Offset) -> Result<(), Fault> {
    if *offset < floor {
        return Err(reused(format!("{partition} has gone back from offset {floor} to {offset}")));
    }
    Ok(())
}

fn reused(sign: String) -> Fault {
    Fault::lasting(
        sign + ", so the sink could skip or repeat records",
        "stop the connector, set its offsets to the first new record, and resume it",
    )
}
