//! What explicit settings leave out of a good record, or make ambiguous. The status shows each such case.

use std::ops::Range;

use connector::{Notices, SinkRecord};

use crate::formats::{Format, bytes_of};
use crate::layout::{Layout, Output};
use crate::times::TimeSource;
use crate::views::{Part, View};

/// As seconds, these are the years 1970 to 2286.
const EARLY_1970_MS: Range<i64> = 1..10_000_000_000;

pub(crate) fn report(layout: &Layout, SinkRecord { record, origin }: &SinkRecord, notices: &Notices) {
    let place = format_args!("{} at offset {}", origin.partition, origin.offset);
    let outputs = layout.outputs_of(record).unwrap_or_default();
    notices.dropped("tombstones, by behavior.on.null.values", outputs.is_empty().into(), place);
    for Output { view, format, .. } in outputs {
        if let View::Csv { parts, encodes_value: false } = view
            && parts.len() > 1
            && parts.contains(&Part::Value)
            && bytes_of(&record.value.value).is_ok_and(|bytes| bytes.contains(&b','))
        {
            notices.warn("comma", format_args!("{place} contains one, so readers see further columns"));
        }
        if matches!(format, Format::Parquet(parquet) if parquet.fine_times.take_cut()) {
            notices.warn("milena.rounding", format_args!("times are cut to microseconds (last: {place})"));
        }
        let unescaped = match view {
            View::Only(Part::Key) => &record.key,
            View::Only(Part::Value) => &record.value,
            View::Csv { parts, encodes_value: false } if parts.contains(&Part::Value) => &record.value,
            _ => continue,
        };
        if let Format::Lines(lines) = format
            && lines.json.is_none()
            && !lines.rejects_separator
            && lines.splits(&unescaped.value)
        {
            notices.warn("separator", format_args!("{place} contains it, so readers see several rows"));
        }
    }
}

/// Warns of a time that is probably in seconds. It is enough to look at the first record of each file.
pub(crate) fn report_names(layout: &Layout, first: &SinkRecord, notices: &Notices) {
    if matches!(layout.time, TimeSource::Field(_))
        && let Ok(Some(time_ms)) = layout.time.of(&first.record)
        && EARLY_1970_MS.contains(&time_ms)
    {
        notices
            .warn("timestamp.field", "a time is in 1970; TimestampConverter makes milliseconds of seconds");
    }
}

#[cfg(test)]
#[path = "losses_test.rs"]
mod tests;
