//! Merges small manifests, so that their number follows the files of a table, and not its commits.
//!
//! The manifests of other programs stay as they are, because the library would drop the fields that it does not know.

use connector::Fault;
use iceberg::spec::{DataFile, DataFileBuilder, Manifest, ManifestFile, ManifestWriter};
use io::TaskSet;

use super::manifests::Manifests;
use crate::stores::REQUESTS_MAX;

/// Iceberg's default, and also the limit, because a merge happens in memory.
const TARGET_BYTES: i64 = 8 << 20;
const COUNT_MIN: usize = 100;

impl Manifests<'_> {
    pub(super) async fn merge(&self, mut list: Vec<ManifestFile>) -> Result<Vec<ManifestFile>, Fault> {
        let (table, metadata) = (self.table, &self.table.metadata);
        let (schema, spec) = (metadata.current_schema(), metadata.default_partition_spec());
        let prefix = self.prefix(schema, spec)?;
        let own = list.iter().enumerate().filter(|(_, it)| it.manifest_path.starts_with(&prefix));
        let chosen = choose(
            own.map(|(at, it)| (it.manifest_length, at)).collect(),
            table.property("commit.manifest.min-count-to-merge").unwrap_or(COUNT_MIN),
            table.property("commit.manifest.target-size-bytes").unwrap_or(TARGET_BYTES).min(TARGET_BYTES),
        );
        if chosen.is_empty() || table.property("commit.manifest-merge.enabled") == Some(false) {
            return Ok(list);
        }
        let mut sources = Vec::new();
        for some in chosen.chunks(REQUESTS_MAX) {
            let mut reads = TaskSet::new();
            for at in some {
                let manifest = list.remove(*at);
                let (store, key) = self.stores.open(table, &manifest.manifest_path).await?;
                reads.spawn(async move { store.get(&key).await.map(|content| (manifest, content)) });
            }
            sources.extend(reads.join_all().await.into_iter().collect::<Result<Vec<_>, _>>()?);
        }
        let fill = move |writer: &mut ManifestWriter| {
            sources.iter().try_for_each(|(manifest, content)| copy(manifest, content, writer))
        };
        list.push(self.write(schema, spec, fill).await?);
        Ok(list)
    }
}

/// Of manifests with their sizes and positions: the positions of those that become one, in falling order.
fn choose(mut manifests: Vec<(i64, usize)>, count_min: usize, target_bytes: i64) -> Vec<usize> {
    manifests.retain(|(bytes, _)| *bytes <= target_bytes / 2);
    if manifests.len() < count_min.max(2) {
        return Vec::new();
    }
    manifests.sort_unstable();
    let mut chosen = Vec::from_iter(manifests.into_iter().scan(0, |sum, (bytes, at)| {
        *sum += bytes;
        (*sum <= target_bytes).then_some(at)
    }));
    chosen.sort_unstable_by(|one, other| other.cmp(one));
    chosen
}

/// Entries keep the numbers that they have inherited from their manifest. Deletes and the ids of rows depend on them.
fn copy(source: &ManifestFile, content: &[u8], writer: &mut ManifestWriter) -> iceberg::Result<()> {
    let mut next_row_id = source.first_row_id;
    for entry in Manifest::parse_avro(content)?.entries().iter().filter(|entry| entry.is_alive()) {
        let mut file = entry.data_file.clone();
        if let (None, Some(id)) = (file.first_row_id(), &mut next_row_id) {
            file = with_first_row_id(&file, source.partition_spec_id, *id);
            *id += file.record_count();
        }
        writer.add_existing_file(
            file,
            entry.snapshot_id.unwrap_or(source.added_snapshot_id),
            entry.sequence_number.unwrap_or(source.sequence_number),
            entry.file_sequence_number.or(Some(source.sequence_number)),
        )?;
    }
    Ok(())
}

fn with_first_row_id(file: &DataFile, spec_id: i32, id: u64) -> DataFile {
    DataFileBuilder::default()
        .content(file.content_type())
        .file_path(file.file_path().into())
        .file_format(file.file_format())
        .partition(file.partition().clone())
        .partition_spec_id(spec_id)
        .record_count(file.record_count())
        .file_size_in_bytes(file.file_size_in_bytes())
        .column_sizes(file.column_sizes().clone())
        .value_counts(file.value_counts().clone())
        .null_value_counts(file.null_value_counts().clone())
        .nan_value_counts(file.nan_value_counts().clone())
        .lower_bounds(file.lower_bounds().clone())
        .upper_bounds(file.upper_bounds().clone())
        .split_offsets(file.split_offsets().map(<[i64]>::to_vec))
        .first_row_id(Some(id.cast_signed()))
        .build()
        .expect("all required fields are set")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_months_of_commits_leave_few_manifests() {
        const HEADER_BYTES: i64 = 5000;
        let mut sizes = Vec::new();
        for _commit in 0..90 * 288 {
            let chosen = choose(sizes.iter().copied().zip(0..).collect(), COUNT_MIN, TARGET_BYTES);
            let entry_bytes: i64 = chosen.iter().map(|at| sizes.remove(*at) - HEADER_BYTES).sum();
            sizes.extend((entry_bytes > 0).then_some(HEADER_BYTES + entry_bytes));
            sizes.push(HEADER_BYTES + 1000);
            assert!(sizes.len() <= COUNT_MIN + 6 && entry_bytes < TARGET_BYTES);
        }
    }
}
