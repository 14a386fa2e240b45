//! What the settings or the formats of Java's sinks leave out of a good record. The status shows each such loss.

use std::collections::BTreeSet;

use connector::{Notices, SinkRecord};

use crate::formats::{Format, Lines, bytes_of};
use crate::layout::{Layout, Output};
use crate::views::{Part, View};

pub(crate) fn report(layout: &Layout, SinkRecord { record, origin }: &SinkRecord, notices: &Notices) {
    let place = format_args!("{} at offset {}", origin.partition, origin.offset);
    let outputs = layout.outputs_of(record).unwrap_or_default();
    notices.dropped("tombstones, by behavior.on.null.values", outputs.is_empty().into(), place);
    for Output { view, format, .. } in outputs {
        if record.headers.len() > 1 && has_map_of_headers(view) {
            let names = BTreeSet::from_iter(record.headers.iter().map(|header| header.name.as_str()));
            let count = record.headers.len() - names.len();
            notices.dropped("headers before the last one of their name", count as u64, place);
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
        if let Format::Lines(Lines { json: None, separator, .. }) = format
            && bytes_of(&unescaped.value).is_ok_and(|bytes| contains(bytes, separator.as_bytes()))
        {
            notices.warn("separator", format_args!("{place} contains it, so readers see several rows"));
        }
    }
}

fn has_map_of_headers(view: &View) -> bool {
    match view {
        View::Only(part) => *part == Part::Headers,
        View::Struct(parts) => parts.contains(&Part::Headers),
        View::HeaderList | View::Json { .. } | View::Csv { .. } => false,
    }
}

/// The search for single bytes comes first, because it is much faster.
fn contains(bytes: &[u8], separator: &[u8]) -> bool {
    separator.iter().all(|byte| bytes.contains(byte))
        && bytes.windows(separator.len()).any(|part| part == separator)
}
