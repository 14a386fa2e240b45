//! Reads and writes the manifests of a new snapshot.

use std::collections::BTreeMap;

use connector::Fault;
use iceberg::spec::{
    FormatVersion, ManifestFile, ManifestList, ManifestWriter, ManifestWriterBuilder, PartitionSpec,
    SchemaRef, SnapshotRef, UNASSIGNED_SEQUENCE_NUMBER,
};
use io::Blocking;
use serde_json::json;
use uuid::Uuid;

use crate::data_file::Entry;
use crate::library::{self, unsupported};
use crate::stores::Stores;
use crate::table::Table;

pub(super) struct Manifests<'a> {
    pub(super) table: &'a Table,
    pub(super) stores: &'a Stores,
    pub(super) snapshot_id: i64,
}

impl Manifests<'_> {
    /// The manifests of a snapshot that still have files.
    pub(super) async fn of(&self, snapshot: Option<&SnapshotRef>) -> Result<Vec<ManifestFile>, Fault> {
        let Some(location) = snapshot.map(|it| it.manifest_list()) else { return Ok(Vec::new()) };
        let (content, version) =
            (self.stores.get(self.table, location).await?, self.table.metadata.format_version());
        // The parser for version 1 drops the numbers of files if they have their newer names.
        let first = if version == FormatVersion::V1 { FormatVersion::V2 } else { version };
        let parsing = move || {
            [first, version].into_iter().find_map(|it| ManifestList::parse_with_version(&content, it).ok())
        };
        let list = Blocking::Threads.run(parsing).await;
        let list = list.ok_or_else(|| unsupported(format!("{location} is not a list of manifests")))?;
        Ok(list
            .consume_entries()
            .into_iter()
            .filter(|it| it.has_added_files() || it.has_existing_files())
            .collect())
    }

    /// Writes a manifest for each schema and partitioning of the new files.
    pub(super) async fn add(&self, entries: &[Entry]) -> Result<Vec<ManifestFile>, Fault> {
        let (mut groups, mut manifests) = (BTreeMap::new(), Vec::new());
        for Entry { shape, file } in entries {
            groups
                .entry((shape.schema.schema_id(), shape.spec.spec_id()))
                .or_insert((shape, Vec::new()))
                .1
                .push(file.clone());
        }
        for (shape, files) in groups.into_values() {
            let fill = move |writer: &mut ManifestWriter| {
                files.into_iter().try_for_each(|file| writer.add_file(file, UNASSIGNED_SEQUENCE_NUMBER))
            };
            manifests.push(self.write(&shape.schema, &shape.spec, fill).await?);
        }
        Ok(manifests)
    }

    pub(super) async fn write(
        &self,
        schema: &SchemaRef,
        spec: &PartitionSpec,
        fill: impl FnOnce(&mut ManifestWriter) -> iceberg::Result<()> + Send + 'static,
    ) -> Result<ManifestFile, Fault> {
        let location = format!("{}{}.avro", self.prefix(schema, spec)?, Uuid::new_v4());
        let (id, version) = (self.snapshot_id, self.table.metadata.format_version());
        let (schema, spec) = (schema.clone(), with_avro_names(spec)?);
        let (manifest, content) = library::encode(location, async move |output| {
            let builder = ManifestWriterBuilder::new(output, Some(id), schema, spec);
            let mut writer = match version {
                FormatVersion::V1 => builder.build_v1(),
                FormatVersion::V2 => builder.build_v2_data(),
                FormatVersion::V3 => builder.build_v3_data(),
            };
            fill(&mut writer)?;
            writer.write_manifest_file().await
        })
        .await?;
        self.stores.put(self.table, &manifest.manifest_path, content).await?;
        Ok(manifest)
    }

    /// The locations of this sink's manifests begin alike if their partitions have the same fields and types.
    pub(super) fn prefix(&self, schema: &SchemaRef, spec: &PartitionSpec) -> Result<String, Fault> {
        let kinds = json!(spec.partition_type(schema).map_err(unsupported)?).to_string();
        Ok(format!(
            "{}/milena-{}-{:08x}-",
            self.directory()?,
            spec.spec_id(),
            types::murmur2(kinds.as_bytes())
        ))
    }

    pub(super) fn directory(&self) -> Result<String, Fault> {
        self.table.metadata.metadata_location().map_err(unsupported)
    }
}

/// The library copies names such as `user.country` into the schema of a manifest, where Avro forbids them. Readers go by ids.
fn with_avro_names(spec: &PartitionSpec) -> Result<PartitionSpec, Fault> {
    let escaped = |(at, letter): (usize, char)| match letter {
        '0'..='9' if at == 0 => format!("_{letter}"),
        _ if letter.is_ascii_alphanumeric() || letter == '_' => letter.to_string(),
        _ => format!("_x{:X}", u32::from(letter)),
    };
    let mut fields = spec.fields().to_vec();
    fields.iter_mut().for_each(|field| field.name = field.name.char_indices().map(escaped).collect());
    serde_json::from_value(json!({ "spec-id": spec.spec_id(), "fields": fields })).map_err(unsupported)
}
