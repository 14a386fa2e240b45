//! The handle that takes events, on any thread.

use std::fmt;
use std::hash::Hash;
use std::sync::Arc;

use audit::{Counters, Destination, Event, Journal, Kind, Kinds};
use io::Clock;
use tokio::sync::Notify;
use types::Mutex;

use crate::noted_cache::NotedCache;

/// The audit trail of a process; cheap to clone. The default is off.
#[derive(Clone, Default)]
pub struct Trail(pub(crate) Option<Arc<Shared>>);

pub(crate) struct Shared {
    pub(crate) kinds: Kinds,
    pub(crate) clock: Clock,
    pub(crate) noted: NotedCache,
    pub(crate) journal: Mutex<Journal>,
    pub(crate) interval_begun: Notify,
    /// By destination.
    pub(crate) lines_added: [Notify; 2],
}

impl Shared {
    pub(crate) fn wake_writers(&self) {
        self.lines_added.iter().for_each(Notify::notify_one);
    }
}

impl Trail {
    /// Whether any kind is audited.
    #[inline]
    pub fn is_on(&self) -> bool {
        self.0.is_some()
    }

    /// Whether it is worth building such an event.
    #[inline]
    pub fn wants(&self, kind: Kind, is_allowed: bool) -> bool {
        self.0.as_ref().is_some_and(|shared| shared.kinds.wants(kind, is_allowed))
    }

    /// Takes an event, if its kind is audited. Equal events are summed, except allowed changes.
    pub fn record(&self, event: Event) {
        let is_wanted = event.kind == Kind::Trail || self.wants(event.kind, event.is_allowed());
        let Some(shared) = self.0.as_ref().filter(|_| is_wanted) else { return };
        let mut journal = shared.journal.lock();
        let late = journal.late_change(&event);
        let had_interval = journal.has_interval();
        if journal.record(event, shared.clock.now_ms()) {
            shared.wake_writers();
        }
        if !had_interval && journal.has_interval() {
            shared.interval_begun.notify_one();
        }
        drop(journal);
        if let Some(change) = late {
            tracing::warn!(%change, "a change follows the end of the audit trail");
        }
    }

    /// Notes an allowed access once in an interval. `key` says who does what to which resource; a repeat of it takes no lock and
    /// no memory, and does not call `event`.
    #[inline]
    pub fn note(&self, kind: Kind, key: impl Hash, event: &dyn Fn() -> Event) {
        if let Some(shared) = &self.0
            && shared.kinds.wants(kind, true)
            && shared.noted.insert(key)
        {
            self.note_first(kind, event);
        }
    }

    #[cold]
    fn note_first(&self, kind: Kind, event: &dyn Fn() -> Event) {
        self.record(Event { kind, noted: true, ..event() });
    }

    /// `None` for a destination that is not used.
    pub fn counters(&self, destination: Destination) -> Option<Counters> {
        self.0.as_ref()?.journal.lock().counters(destination)
    }
}

impl fmt::Debug for Trail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_on() { "Trail(on)" } else { "Trail(off)" })
    }
}
