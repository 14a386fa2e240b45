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
        let head = table.parent(&rules.of(&table.name).branch)?;
        let ancestors =
            std::iter::successors(head, |it| table.metadata.snapshot_by_id(it.parent_snapshot_id()?));
        // The parents of a damaged table can form a circle.
        let history =
            ancestors.take(table.metadata.snapshots().len()).map(|it| (it.snapshot_id(), it.timestamp_ms()));
        let last = last_snapshot(table, rules);
        let has_older_records = spans.values().any(|span| span.first.0 > 0);
        let event = if last.is_some_and(|last| lacks(&Vec::from_iter(history), last)) {
            "was rolled back behind the last commit of this connector"
        } else if has_older_records && table.offsets.is_empty() && self.written.contains(&table.name) {
            "is new or was recreated"
        } else {
            return Ok(());
        };
        self.notices.warn(
            &table.name.to_string(),
            format_args!(
                "the table {event}, and can be missing older records. To write them again, stop the connector and set its offsets"
            ),
        );
        Ok(())
    }
}

/// Whether another program has moved the branch since the last commit, so that [`Losses::check`] needs all snapshots.
pub(super) fn needs_history(table: &Table, rules: &Rules) -> Result<bool, Fault> {
    let head = table.parent(&rules.of(&table.name).branch)?.map(|it| it.snapshot_id());
    Ok(last_snapshot(table, rules).is_some_and(|(id, _)| head != Some(id)))
}

/// The id and the time of the connector's last snapshot.
fn last_snapshot(table: &Table, rules: &Rules) -> Option<(i64, i64)> {
    let text = table.property::<String>(&rules.snapshot_property)?;
    let (id, time_ms) = text.split_once('@')?;
    id.parse().ok().zip(time_ms.parse().ok())
}

/// Whether a history has lost a snapshot. Each is an id and a time in milliseconds. Expiry removes the oldest snapshots, so a history that
/// begins after this one can well have its records.
fn lacks(history: &[(i64, i64)], (id, time_ms): (i64, i64)) -> bool {
    history.iter().all(|it| it.0 != id)
        && history.iter().map(|it| it.1).min().is_none_or(|oldest| oldest < time_ms)
}

#[test]
fn a_rollback_is_told_from_an_expiry_also_after_commits_of_others() {
    let histories: [&[_]; 6] =
        [&[(2, 20), (1, 10)], &[(3, 15), (2, 20)], &[(3, 30)], &[(1, 10)], &[(3, 30), (1, 10)], &[]];
    assert_eq!(histories.map(|history| lacks(history, (2, 20))), [false, false, false, true, true, true]);
}
