//! Links to other clusters. A cluster without links has no series.

use crate::Unit::{Bytes, Count, Seconds};

items! {
    LAG = gauge("milena_link_lag_records", &["link"], Count, "offsets of the source that the mirrors led by this broker are missing, as far as it knows");
    LAG_TIME = gauge("milena_link_lag_seconds", &["link"], Seconds, "how far the most lagging mirror led by this broker is behind; it grows while the source does not respond");
    COPIED = counter("milena_link_copied_bytes_total", &["link"], Bytes, "batches that this broker has fetched from the source and appended");
    MIRRORS = gauge("milena_link_mirrors", &["link", "state"], Count, "topics of the link in this state; only from the coordinator of links");
    PROBLEMS = gauge("milena_link_problems", &["link"], Count, "problems that the last sync of topics, settings, ACLs and groups has found; only from the coordinator");
    LATE = gauge("milena_link_late_records", &["link"], Count, "offsets that the source has beyond the stop points of promoted topics; only from the coordinator");
}
