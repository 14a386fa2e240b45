//! `milena backup --verify`.

use client::admin::Admin;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::first_few::named;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

use super::{Steps, backup_failure, restored};

const FACTS: &[Column] = &[
    column("catalog", "catalog_ms"),
    column("objects", "objects"),
    column("size", "bytes"),
    column("intact", "intact"),
];
const PARTITIONS: &[Column] = &[
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("STORAGE", "storage"),
    column("START", "start_offset"),
    column("END", "end_offset"),
    column("MISSING", "missing"),
];

/// Fails if saved records cannot be read. Records that were never saved are only a warning.
pub(super) async fn verify(admin: &Admin, ask: &AskArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let steps = Steps::default();
    let found = admin.verify_backup(&|step| steps.tell(step)).await.map_err(backup_failure)?;
    let catalog_ms = found.catalog_ms.ok_or_else(|| {
        Failure::runtime("backup", "object storage has no catalog of this cluster; milena backup writes one")
    })?;
    let report = Value::object([
        ("catalog_ms", Value::time_ms(catalog_ms)),
        ("objects", found.objects.into()),
        ("bytes", Value::bytes(found.bytes)),
        ("intact", found.losses.is_empty().into()),
        ("losses", Value::list(found.losses.clone())),
        ("partitions", Value::list(found.partitions.iter().map(restored::row))),
    ]);
    caller.show(
        ask,
        Report::one(report, View::Pages { facts: FACTS, tables: &[("partitions", PARTITIONS)] }),
    )?;
    if let Some(shortfall) = restored::missing_records(&found).summary().filter(|_| found.losses.is_empty()) {
        caller.warn(shortfall);
    }
    let losses: Vec<_> = named(&found.losses).collect();
    match losses.is_empty() {
        true => Ok(()),
        false => Err(Failure::runtime(
            "backup",
            format!(
                "the backup is corrupt: {}. Put the objects back; or move corrupt packs away, and run milena backup, which archives existing topics again",
                losses.join("; ")
            ),
        )),
    }
}
