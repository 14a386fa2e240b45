//! Warns of a table that has lost commits. Their records are not written again, because a person may have removed them on purpose.

use std::collections::BTreeSet;

use connector::{Fault, Notices};

use crate::name::Name;
use crate::offsets::Spans;
use crate::settings::Rules;
use crate::table::Table;

pub(crate) struct Losses {
    notices: Notices,
    /// The tables that should have offsets of the connector.
    pub(crate) written: BTreeSet<Name>,
}

impl Losses {
    pub(crate) fn new(notices: Notices) -> Self {
        Self { notices, written: BTreeSet::new() }
    }

    /// Precedes the commit of `spans`, which removes the signs of a loss. Fails as [`Table::parent`] does.
    pub(super) fn check(&self, table: &Table, spans: &Spans, rules: &Rules) -> Result<(), Fault> {
        let head = table.parent(&rules.of(&table.name).branch)?.map_or(0, |it| it.sequence_number());
        let has_older_records = spans.values().any(|span| span.first.0 > 0);
        let event = if table.property(&rules.sequence_property).is_some_and(|last: i64| head < last) {
            "was rolled back behind the last commit of this connector"
        } else if has_older_records && table.offsets.is_empty() && self.written.contains(&table.name) {
            "is new or was created again"
        } else {
            return Ok(());
        };
        self.notices.warn(
            &table.name.to_string(),
            format_args!(
                "the table {event}, and can lack older records. To write them again, stop the connector and set its offsets"
            ),
        );
        Ok(())
    }
}
