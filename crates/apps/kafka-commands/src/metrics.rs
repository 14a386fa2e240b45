//! `--print-metrics`. The clients have no metrics of their own, so these are the ones that a command counts itself.

use std::time::Duration;

use crate::java::fixed;
use crate::print::length;
use crate::say;

/// Prints each count of a group as `NAME-rate`, per second, and as `NAME-total`.
pub(crate) fn print(client_id: &str, group: &str, counts: &[(&str, u64)], elapsed: Duration) {
    let mut rows = Vec::new();
    for (name, count) in counts {
        for (kind, value) in [("rate", *count as f64 / elapsed.as_secs_f64()), ("total", *count as f64)] {
            rows.push((format!("{group}:{name}-{kind}:{{client-id={client_id}}}"), value));
        }
    }
    let width = rows.iter().map(|(name, _)| length(name)).max().unwrap_or(0);
    say!("\n{:width$}   Value", "Metric Name");
    rows.iter().for_each(|(name, value)| say!("{name:width$} : {}", fixed(*value, 3)));
}
