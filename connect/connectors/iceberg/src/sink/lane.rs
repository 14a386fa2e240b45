//! A partition of the task, and the signs that Kafka has lost some of its records and uses their offsets again.

use std::collections::BTreeSet;

use connector::{Fault, Lookup, Origin};
use types::{Offset, TopicPartition};

use crate::name::Name;
use crate::offsets::{Input, fingerprint};
use crate::table::Table;

pub(super) struct Lane {
    pub(super) input: Input,
    /// The task has passed all records before this offset.
    pub(super) floor: Offset,
    /// The tables whose last record was compared with Kafka's.
    checked: BTreeSet<Name>,
}

impl Lane {
    pub(super) fn new(input: Input) -> Self {
        Self { input, floor: Offset(0), checked: BTreeSet::new() }
    }

    /// Notices a loss while the task runs.
    pub(super) fn check_record(&self, Origin { partition, offset, .. }: &Origin) -> Result<(), Fault> {
        if *offset < self.floor {
            return Err(reused(format!("{partition} has gone back from offset {} to {offset}", self.floor)));
        }
        Ok(())
    }

    /// Notices a loss from before the task had the partition. A record that retention or compaction has deleted is no sign of one.
    pub(super) async fn check_table(
        &mut self,
        table: &Table,
        partition: &TopicPartition,
        lookup: &dyn Lookup,
    ) -> Result<(), Fault> {
        if self.checked.contains(&table.name) {
            return Ok(());
        }
        if let Some((last, expected)) = table.offsets.last_record(&self.input) {
            let mut differs = false;
            let mut compare = |found, _| differs = fingerprint(&found) != expected;
            if lookup.read(partition, [last].into(), &mut compare).await? <= last || differs {
                let name = &table.name;
                return Err(reused(format!(
                    "{partition} has lost the record that {name} has from offset {last}"
                )));
            }
        }
        self.checked.insert(table.name.clone());
        Ok(())
    }
}

fn reused(sign: String) -> Fault {
    Fault::lasting(
        sign + ", so tables would skip new records",
        "stop the connector, set its offsets to the first new record, and resume it",
    )
}
