//! The list of manifests, and the snapshot that names it.

use connector::Fault;
use iceberg::spec::{FormatVersion, ManifestFile, ManifestListWriter, SnapshotRef};
use io::Clock;
use serde_json::{Value as Json, json};
use uuid::Uuid;

use super::manifests::Manifests;
use crate::data_file::Entry;
use crate::library;

impl Manifests<'_> {
    /// Stores the list, and returns the snapshot as the catalog takes it.
    pub(super) async fn snapshot(
        &self,
        parent: Option<&SnapshotRef>,
        list: Vec<ManifestFile>,
        added: &[Entry],
    ) -> Result<Json, Fault> {
        let (metadata, id, parent_id) =
            (&self.table.metadata, self.snapshot_id, parent.map(|it| it.snapshot_id()));
        let (version, sequence, first_row_id) =
            (metadata.format_version(), metadata.next_sequence_number(), metadata.next_row_id());
        let location = format!("{}/snap-{id}-{}.avro", self.directory()?, Uuid::new_v4());
        let (next_row_id, content) = library::encode(location.clone(), async move |output| {
            let file = output.writer().await?;
            let mut writer = match version {
                FormatVersion::V1 => ManifestListWriter::v1(file, id, parent_id),
                FormatVersion::V2 => ManifestListWriter::v2(file, id, parent_id, sequence),
                FormatVersion::V3 => {
                    ManifestListWriter::v3(file, id, parent_id, sequence, Some(first_row_id))
                }
            };
            writer.add_manifests(list.into_iter())?;
            let next_row_id = writer.next_row_id();
            writer.close().await.map(|_| next_row_id)
        })
        .await?;
        self.stores.put(self.table, &location, content).await?;
        let mut snapshot = json!({
            "snapshot-id": id,
            "sequence-number": sequence,
            // Catalogs refuse a snapshot that is older than the table.
            "timestamp-ms": Clock::System.now_ms().max(metadata.last_updated_ms()),
            "manifest-list": location,
            "schema-id": metadata.current_schema_id(),
            "summary": summary(parent, added),
        });
        if let Some(parent_id) = parent_id {
            snapshot["parent-snapshot-id"] = parent_id.into();
        }
        if let Some(next_row_id) = next_row_id {
            snapshot["first-row-id"] = first_row_id.into();
            snapshot["added-rows"] = (next_row_id - first_row_id).into();
        }
        Ok(snapshot)
    }
}

/// A total that the parent lacks stays unknown.
fn summary(parent: Option<&SnapshotRef>, added: &[Entry]) -> Json {
    let mut summary = json!({ "operation": "append" });
    for (name, count) in [
        ("data-files", added.len() as u64),
        ("records", added.iter().map(|it| it.file.record_count()).sum()),
        ("files-size", added.iter().map(|it| it.file.file_size_in_bytes()).sum()),
        ("delete-files", 0),
        ("position-deletes", 0),
        ("equality-deletes", 0),
    ] {
        let total = format!("total-{name}");
        if let Some(before) =
            parent.map_or(Some(0), |it| it.summary().additional_properties.get(&total)?.parse().ok())
        {
            summary[total] = count.saturating_add(before).to_string().into();
        }
        if count > 0 {
            summary[format!("added-{name}")] = count.to_string().into();
        }
    }
    summary
}
