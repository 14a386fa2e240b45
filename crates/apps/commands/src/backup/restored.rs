//! The partitions that a restore or `milena backup --verify` finds in a backup, and their missing records.

use client::admin::restore::{RestoreReport, RestoredPartition};
use operations::first_few::some_of;
use operations::shortfall::Shortfall;
use terminal::output::Value;

use super::{ARCHIVING_COMMAND, tiering_command};

/// Which records are missing or cannot be counted.
pub(crate) fn missing_records(report: &RestoreReport) -> Shortfall {
    let RestoreReport { partitions, left_out, .. } = report;
    let lacking = some_of(partitions.iter().filter(|it| missing(it) > 0).map(|it| &it.name));
    let advice = partitions.iter().find_map(help).filter(|_| report.losses.is_empty()).map(|command| {
        format!("; no backup has the records of a local topic until the source archives it ({ARCHIVING_COMMAND}) or makes it tiered ({command}). On the source, milena backup also lists the topics that are withheld because they may contain secrets")
    });
    let unknown = some_of(partitions.iter().filter(|it| it.is_source_end_unknown).map(|it| &it.name));
    let mut losses = Vec::new();
    if !lacking.is_empty() {
        losses.push(format!("records are missing in {lacking}{}", advice.unwrap_or_default()));
    }
    if !unknown.is_empty() {
        losses
            .push(format!("the catalog lacks the end of {unknown}, so it is unknown what is missing there"));
    }
    if !left_out.is_empty() {
        losses.push(format!("topics in object storage are skipped: {}", some_of(left_out)));
    }
    Shortfall::from_iter(losses)
}

/// A number of missing offsets, or null where 0 would claim too much.
pub(crate) fn count(missing: i64, has_uncounted: bool) -> Value {
    (missing > 0 || !has_uncounted).then_some(missing).into()
}

/// The command that lets later backups have the records of a local partition.
fn help(partition: &RestoredPartition) -> Option<String> {
    let is_unsaved = partition.offsets.is_empty() && missing(partition) > 0;
    (partition.storage == "local" && is_unsaved).then(|| tiering_command(&partition.name.topic))
}

/// The number of offsets that the source is known to have had, and the partition lacks.
pub(crate) fn missing(partition: &RestoredPartition) -> i64 {
    let RestoredPartition { offsets, source_offsets, .. } = partition;
    (offsets.start - source_offsets.start).max(0) + (source_offsets.end - offsets.end).max(0)
}

pub(crate) fn row(partition: &RestoredPartition) -> Value {
    Value::object([
        ("topic", Value::from(&*partition.name.topic)),
        ("partition", partition.name.partition.0.into()),
        ("storage", partition.storage.as_str().into()),
        ("start_offset", partition.offsets.start.into()),
        ("end_offset", partition.offsets.end.into()),
        ("source_start_offset", partition.source_offsets.start.into()),
        ("source_end_offset", partition.source_offsets.end.into()),
        ("missing", count(missing(partition), partition.is_source_end_unknown)),
        ("help", help(partition).into()),
        ("segments", partition.segments.into()),
        ("aborted_transactions", partition.aborted.into()),
        ("lowered_groups", Value::list(partition.lowered_groups.clone())),
    ])
}
