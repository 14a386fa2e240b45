//! `group.protocol`, and the keys that only the members of a classic group have.

use std::collections::{BTreeMap, BTreeSet};

use super::values::{Values, refused};
use crate::error::StreamsError;
use crate::rules::assignor::Limits;

/// The keys of consumers that have no effect in a streams group.
pub(super) const CONSUMER_KEYS: [&str; 2] = ["session.timeout.ms", "heartbeat.interval.ms"];

/// Returns `None` for a streams group.
pub(super) fn read(
    values: &mut Values,
    client_tags: &BTreeMap<String, String>,
) -> Result<Option<Limits>, StreamsError> {
    let known = |name: &str| ["streams", "classic"].into_iter().find(|it| it.eq_ignore_ascii_case(name));
    if values.parsed("group.protocol", "streams or classic", known)? != Some("classic") {
        return Ok(None);
    }
    // Members learn of a rebalance by their heartbeats, and those that have joined wait for the last one.
    values.rest.entry("heartbeat.interval.ms".into()).or_insert("500".into());
    let listed = values.text("rack.aware.assignment.tags");
    let listed: BTreeSet<_> = listed.iter().flat_map(|list| list.split(',')).map(str::trim).collect();
    if !listed.into_iter().eq(client_tags.keys().map(String::as_str)) {
        return Err(refused("rack.aware.assignment.tags", "it must list exactly the keys of client.tag.*"));
    }
    Ok(Some(Limits {
        standbys: values.number("num.standby.replicas", 0, 0..=i16::MAX.into())? as usize,
        warmups_max: values.number("max.warmup.replicas", 2, 1..=i32::MAX.into())? as usize,
        lag_max: values.number("acceptable.recovery.lag", 10_000, 0..=i64::MAX)?,
    }))
}
