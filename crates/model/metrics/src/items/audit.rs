//! The audit trail. A destination that is not used has no series.

use crate::Unit::Count;

items! {
    WRITTEN = counter("milena_audit_events_written_total", &["destination"], Count, "events that the topic or the file has taken");
    MISSING = counter("milena_audit_events_missing_total", &["destination"], Count, "events that were dropped because too many were waiting or arrived in one interval");
    WAITING = gauge("milena_audit_events_waiting", &["destination"], Count, "events in memory that are not written yet");
}
