//! What the settings or the formats of Java's sinks leave out of a good record. The status shows each such loss.

use std::collections::BTreeSet;
use std::ops::Range;

use connect_model::{Record, Value};
use connector::{Notices, Origin, SinkRecord};

use crate::formats::{Format, Lines, bytes_of};
use crate::layout::{Layout, Output};
use crate::naming::Piece;
use crate::times::TimeSource;
use crate::views::{Part, View};

/// As seconds, these are the years 1970 to 2286.
const EARLY_1970_MS: Range<i64> = 1..10_000_000_000;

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
        if has_headers(view) && has_changed_header(record, origin) {
            notices.warn(
                "header.converter",
                format_args!("it changes headers, unlike ByteArrayConverter (last: {place})"),
            );
        }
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
        if let Format::Lines(Lines { json: None, separator, .. }) = format
            && bytes_of(&unescaped.value).is_ok_and(|bytes| contains(bytes, separator.as_bytes()))
        {
            notices.warn("separator", format_args!("{place} contains it, so readers see several rows"));
        }
    }
}

/// Warns of names that mislead readers. It is enough to look at the first record of each file.
pub(crate) fn report_names(layout: &Layout, first: &SinkRecord, notices: &Notices) {
    if matches!(layout.time, TimeSource::Field(_))
        && let Ok(Some(time_ms)) = layout.time.of(&first.record)
        && EARLY_1970_MS.contains(&time_ms)
    {
        notices
            .warn("timestamp.field", "a time is in 1970; TimestampConverter makes milliseconds of seconds");
    }
    for Output { name, .. } in layout.outputs.iter().filter(|it| matches!(it.view, View::Only(Part::Value))) {
        let path = name.group(first, layout.moment(0)).unwrap_or_default();
        for (column, _) in path.split('/').filter_map(|part| part.split_once('=')) {
            let is_of_field =
                name.0.iter().any(|piece| matches!(piece, Piece::Field(field) if field == column));
            if !is_of_field && first.record.value.field(column).is_some() {
                notices.warn(
                    &format!("field {column}"),
                    "readers take its value from the directory with that name; rename it with ReplaceField",
                );
            }
        }
    }
}

fn has_headers(view: &View) -> bool {
    match view {
        View::Only(part) => *part == Part::Headers,
        View::HeaderList => true,
        View::Struct(parts) | View::Json { parts, .. } | View::Csv { parts, .. } => {
            parts.contains(&Part::Headers)
        }
    }
}

/// Whether a header has lost bytes that are no text, or its spelling, as `007` does as a number.
fn has_changed_header(record: &Record, origin: &Origin) -> bool {
    record
        .headers
        .iter()
        .zip(&origin.headers)
        .filter(|(header, (name, _))| header.name.as_bytes() == &name[..])
        .any(|(header, (_, bytes))| {
            match (&header.data.value, bytes.as_deref()) {
                // JSON has many spellings of one value.
                (Value::Bytes(_), _) | (_, None | Some([b'{' | b'[', ..])) => false,
                (Value::String(text), Some(bytes)) => text.as_bytes() != bytes && text.contains('\u{FFFD}'),
                (_, Some(bytes)) => header.data.to_string().as_bytes() != bytes,
            }
        })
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

#[cfg(test)]
#[path = "losses_test.rs"]
mod tests;
