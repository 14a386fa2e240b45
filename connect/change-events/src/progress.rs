//! How far a source is, for the metrics and the status. A line in the status changes seldom, because each change is a record.

use connector::{Gauge, Notices};

use crate::now_us;

const MINUTE_MS: i64 = 60_000;
const NAMES_SHOWN_MAX: usize = 10;

/// `time_us` is that of the last change, and `None` while the source is idle.
pub fn lag(time_us: Option<i64>, notices: &Notices) {
    let lag_ms = time_us.map_or(0, |time_us| (now_us() - time_us).max(0) / 1000);
    notices.measure(Gauge::LagMs, lag_ms);
    match lag_ms / MINUTE_MS {
        0 => notices.clear("lag"),
        minutes => notices.note("lag", format_args!("the changes that are read now are {minutes} min old")),
    }
}

/// The sizes of the server's log, in bytes.
pub fn log(unread: i64, retained: i64, notices: &Notices) {
    notices.measure(Gauge::UnreadBytes, unread.max(0));
    notices.measure(Gauge::RetainedBytes, retained.max(0));
    match unread >> 30 {
        ..=0 => notices.clear("the log"),
        unread => notices.note(
            "the log",
            format_args!("{unread} GiB are not read yet; the server retains {} GiB", retained >> 30),
        ),
    }
}

/// The first snapshot has read `rows` of `table`; `tables` are not finished, with this one.
pub fn snapshot(table: &str, rows: i64, tables: usize, notices: &Notices) {
    notices.measure(Gauge::SnapshotTables, tables as i64);
    notices.measure(Gauge::SnapshotRows, rows);
    match tables {
        0 => notices.clear("the snapshot"),
        _ => notices.note(
            "the snapshot",
            format_args!("has read {rows} rows of {table}; further tables: {}", tables - 1),
        ),
    }
}

/// A list of bounded length for a message; `None` without names.
pub fn some_of(names: impl IntoIterator<Item: ToString>) -> Option<String> {
    let mut names = names.into_iter();
    let shown = Vec::from_iter(names.by_ref().take(NAMES_SHOWN_MAX).map(|name| name.to_string())).join(", ");
    match names.count() {
        0 => (!shown.is_empty()).then_some(shown),
        more => Some(format!("{shown} and {more} more")),
    }
}
