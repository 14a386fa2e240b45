//! The part of `milena topic tier` that compares the storage modes. A figure has no value if a broker's part of it is missing.

use client::admin::TopicDescription;
use client::admin::backup::BackupStatus;
use config::StorageMode;
use operations::tiering::reports::{MODES, StorageReports};
use terminal::output::{Column, Value, column, words};
use tiering::Bill;
use types::TopicPartition;

pub(super) const BILLS: &[Column] = &[
    column("MODE", "mode"),
    column("MONTHLY-COST", "total"),
    column("ZONES", "zones"),
    column("DISKS", "disks"),
    column("BUCKET", "bucket"),
    column("REQUESTS", "requests"),
    column("ACROSS-ZONES", "cross_zone_bytes"),
];

/// Brokers do not say for how long they have measured, so every bill has this note.
const BILLS_NOTE: &str = "use recent rates: too low for some minutes after a start or a change of leader";

pub(super) fn figures(
    topic: &str,
    current: StorageMode,
    reports: &StorageReports,
) -> [(&'static str, Value); 4] {
    let counted =
        reports.topics.get(topic).filter(|_| current.may_have_pointers() && reports.failures.is_empty());
    let bytes = |name| counted.map(|facts| Value::bytes(facts.sum(name) as i64)).into();
    let money = |cost: f64| Value::Float(cost).in_words(format!("{cost:.2}"));
    let row = |(mode, bill): (StorageMode, Bill)| {
        let mark = if mode == current { " (now)" } else { "" };
        Value::object([
            ("mode", Value::from(mode.name()).in_words(format!("{}{mark}", mode.name()))),
            ("total", money(bill.total())),
            ("zones", money(bill.zones)),
            ("disks", money(bill.disks)),
            ("bucket", money(bill.bucket)),
            ("requests", money(bill.requests)),
            ("cross_zone_bytes", Value::bytes(bill.cross_zone_bytes as i64)),
        ])
    };
    let bills = reports.bills(topic);
    let note = bills.is_some().then(|| Value::from(BILLS_NOTE));
    let bills = bills.into_iter().flat_map(|(_, bills)| MODES.into_iter().zip(bills));
    [
        ("cross_zone_bytes", bytes("bytes across zones")),
        ("unknown_zone_bytes", bytes("bytes without zone")),
        ("bills", Value::list(bills.map(row))),
        ("bills_note", note.into()),
    ]
}

/// The offsets that a restore would not bring back.
pub(super) fn unsaved(topic: &TopicDescription, status: &BackupStatus) -> Value {
    let mut saved = topic
        .partitions
        .iter()
        .map(|it| status.partitions.get(&TopicPartition::new(topic.name.as_str(), it.index)));
    let offsets = saved.try_fold(0_i64, |sum, it| Some(sum.saturating_add(it?.unsaved())));
    let rest = if status.catalog_age_ms.is_none() { ", and the settings: there is no catalog" } else { "" };
    offsets
        .map(|offsets| Value::from(offsets).in_words(format!("{}{rest}", words::counted(offsets, "offset"))))
        .into()
}
