//! The arithmetic of windows: when they close, and when they expire. All numbers are milliseconds.
//!
//! The *position* of a window is its start, and that of a session is its end. Stores order their rows by it.

use std::sync::Arc;

use crate::error::Flow;
use crate::windowed_store::{End, WindowLayout};

/// Under at-least-once, a changelog can be ahead of the committed offsets. A restore keeps the windows that the repeated
/// records need if they span at most this time. Older windows stay closed.
const RESTORE_MARGIN: i64 = 10 * 60 * 1000;

#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    Hopping { size: i64, advance: i64 },
    Unlimited { start: i64 },
    Sliding { size: i64 },
    Sessions { gap: i64 },
    Custom { size: i64 },
}

/// How the records of a key are divided.
pub struct Division {
    pub(super) shape: Shape,
    pub(super) rules: Option<Rules>,
}

/// The closures of custom windows.
#[derive(Clone)]
pub(super) struct Rules {
    pub starts: Starts,
    pub end: End,
}

/// Calls back with the start of each window of a time.
pub(super) type Starts = Arc<dyn Fn(i64, &mut dyn FnMut(i64) -> Flow) -> Flow + Send + Sync>;

/// A kind of windows with its options.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shape {
    pub(super) kind: Kind,
    pub(super) grace: i64,
    /// Whether the application has said what is late. Otherwise a late record is an error.
    pub(super) drops_late: bool,
    pub(super) retention: Option<i64>,
    pub(super) emits_on_close: bool,
}

impl Shape {
    pub(super) fn new(kind: Kind) -> Self {
        let drops_late = matches!(kind, Kind::Unlimited { .. });
        Self { kind, grace: 0, drops_late, retention: None, emits_on_close: false }
    }

    pub(super) fn mistake(&self) -> Option<String> {
        Some(match self.kind {
            Kind::Hopping { size: 0, .. } | Kind::Sliding { size: 0 } | Kind::Custom { size: 0 } => {
                "the size of a window must be at least 1 ms".into()
            }
            Kind::Hopping { size, advance } if !(1..=size).contains(&advance) => {
                format!("the windows advance by {advance} ms, but must advance by 1 to {size} ms")
            }
            Kind::Unlimited { start: ..0 } => "the start of a window must not be negative".into(),
            Kind::Sessions { gap: 0 } => "the gap between sessions must be at least 1 ms".into(),
            _ => {
                let needed = self.lifetime();
                let retention = self.retention.filter(|retention| *retention < needed)?;
                format!("the retention is {retention} ms, but must be at least {needed} ms")
            }
        })
    }

    /// The time that is compared with the ends of windows. Java commits it as the progress of emits on close.
    pub(super) fn close_time(&self, stream_time: i64) -> i64 {
        stream_time.saturating_sub(self.delay())
    }

    /// The first position that takes records.
    pub(super) fn open_from(&self, close_time: i64) -> i64 {
        match self.kind {
            Kind::Hopping { size, advance } => first_start(size, advance, close_time),
            Kind::Unlimited { .. } => 0,
            Kind::Custom { size } => first_start(size, 1, close_time),
            Kind::Sliding { size } => close_time.saturating_sub(size).max(0),
            Kind::Sessions { .. } => close_time.max(0),
        }
    }

    /// How far the stream time is after the end of a window when that closes. Some windows include their ends.
    pub(super) fn closes_after(&self) -> i64 {
        self.delay().saturating_add(matches!(self.kind, Kind::Sliding { .. } | Kind::Sessions { .. }).into())
    }

    /// The largest position that can exist.
    pub(super) fn newest(&self, stream_time: i64) -> i64 {
        match self.kind {
            Kind::Hopping { advance, .. } => stream_time - stream_time % advance,
            Kind::Unlimited { start } => start,
            Kind::Sliding { .. } | Kind::Sessions { .. } | Kind::Custom { .. } => stream_time,
        }
    }

    /// What decides the bounds of the windows, in a text that never changes.
    pub(super) fn outline(&self) -> String {
        match self.kind {
            Kind::Hopping { size, advance } => format!("{size} ms every {advance} ms"),
            Kind::Unlimited { start } => format!("unlimited from {start}"),
            Kind::Sliding { size } => format!("{size} ms sliding"),
            Kind::Custom { size } => format!("custom, at most {size} ms"),
            Kind::Sessions { gap } => format!("sessions with gaps of {gap} ms"),
        }
    }

    pub(super) fn layout(&self) -> WindowLayout {
        // Each window of the lifetime that includes its end needs another millisecond.
        let (size_ms, included_ends) = match self.kind {
            Kind::Hopping { size, .. } | Kind::Custom { size } => (Some(size), 0),
            Kind::Unlimited { .. } => (Some(i64::MAX), 0),
            Kind::Sliding { size } => (Some(size), 2),
            Kind::Sessions { .. } => (None, 1),
        };
        WindowLayout {
            size_ms,
            retention_ms: self.lifetime().saturating_add(included_ends).max(self.retention.unwrap_or(0)),
            logged_ms: self.retention.unwrap_or(self.lifetime()),
            restore_margin_ms: RESTORE_MARGIN,
            is_indexed: matches!(self.kind, Kind::Sliding { .. } | Kind::Sessions { .. }),
        }
    }

    fn delay(&self) -> i64 {
        if let Kind::Sessions { gap } = self.kind { self.grace.saturating_add(gap) } else { self.grace }
    }

    /// How long the aggregate needs a row. A new sliding window is made from one that may have closed.
    fn lifetime(&self) -> i64 {
        self.grace.saturating_add(match self.kind {
            Kind::Hopping { size, .. } | Kind::Custom { size } => size,
            Kind::Unlimited { .. } => i64::MAX,
            Kind::Sliding { size } => size.saturating_mul(2),
            Kind::Sessions { gap } => gap,
        })
    }
}

/// The start of the first hopping window that ends after `time`.
pub(super) fn first_start(size: i64, advance: i64, time: i64) -> i64 {
    time.saturating_sub(size - advance).max(0) / advance * advance
}
