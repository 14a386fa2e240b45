//! A partition of the task, and what the task knows for the checks of [`connector::reuse`].

use std::collections::BTreeSet;

use connector::{Fault, Lookup};
use types::{Offset, TopicPartition};

use crate::name::Name;
use crate::offsets::Input;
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

    /// Asks Kafka only once for each table.
    pub(super) async fn check_table(
        &mut self,
        table: &Table,
        partition: &TopicPartition,
        lookup: &dyn Lookup,
    ) -> Result<(), Fault> {
        if self.checked.contains(&table.name) {
            return Ok(());
        }
        if let Some(last) = table.offsets.last_record(&self.input) {
            last.check(partition, &table.name.to_string(), lookup).await?;
        }
        self.checked.insert(table.name.clone());
        Ok(())
    }
}
