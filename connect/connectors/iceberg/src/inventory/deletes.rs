//! The two formats of deleted positions: Parquet files in version 2 of the table format, and deletion vectors in version 3.

use std::collections::HashMap;
use std::sync::{Arc, LazyLock};

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use arrow_array::{ArrayRef, Int64Array, RecordBatch, StringArray};
use bytes::Bytes;
use connector::Fault;
use crc_fast::CrcAlgorithm;
use iceberg::arrow::schema_to_arrow_schema;
use iceberg::compression::CompressionCodec;
use iceberg::metadata_columns::{RESERVED_FIELD_ID_POS, delete_file_path_field, delete_file_pos_field};
use iceberg::puffin::{Blob, DELETION_VECTOR_V1, PuffinWriter};
use iceberg::spec::{DataFileBuilder, DataFileFormat, Schema, SchemaRef};
use iceberg::writer::file_writer::ParquetWriterBuilder;
use parquet::basic::{Compression, ZstdLevel};
use parquet::file::properties::WriterProperties;
use roaring::RoaringTreemap;

use super::{LiveFile, Positions};
use crate::files::{Encoder, Reader};
use crate::library::{self, unsupported};
use crate::stores::Stores;
use crate::table::Table;

const VECTOR_MAGIC: [u8; 4] = [0xD1, 0xD3, 0x39, 0x64];
/// The first blob of a Puffin file follows its magic number.
const FIRST_BLOB_OFFSET: i64 = 4;
const BATCH_ROWS: usize = 4096;

static SCHEMA: LazyLock<SchemaRef> = LazyLock::new(|| {
    let fields = [delete_file_path_field().clone(), delete_file_pos_field().clone()];
    Schema::builder().with_fields(fields).build().expect("the specification has this schema").into()
});

pub(super) async fn read(table: &Table, live: &LiveFile, stores: &Stores) -> Result<Positions, Fault> {
    let file = &live.entry.data_file;
    let corrupt = || unsupported(format!("the deletes in {} are corrupt", file.file_path()));
    if file.file_format() == DataFileFormat::Puffin {
        let number = |it: Option<i64>| u64::try_from(it?).ok();
        let place = number(file.content_offset()).zip(number(file.content_size_in_bytes()));
        let (start, size) =
            place.filter(|it| it.0 + it.1 <= file.file_size_in_bytes()).ok_or_else(corrupt)?;
        let blob = stores.source(table, file.file_path()).await?.read(start..start + size).await?;
        return Ok([file.referenced_data_file().zip(parse_vector(&blob)).ok_or_else(corrupt)?].into());
    }
    let (mut reader, mut found) = (Reader::open(stores, table, live, &SCHEMA).await?, Positions::new());
    while let Some((_, batch)) = reader.next().await? {
        let locations = batch.column(0).as_string::<i32>();
        let rows = Vec::from_iter(batch.column(1).as_primitive::<Int64Type>().values().iter().enumerate());
        for run in rows.chunk_by(|one, other| locations.value(one.0) == locations.value(other.0)) {
            let positions = found.entry(locations.value(run[0].0).to_owned()).or_default();
            positions.extend(run.iter().map(|(_, position)| position.cast_unsigned()));
        }
    }
    Ok(found)
}

/// A position delete file. There is at least one position.
pub(crate) async fn encode_file(
    location: String,
    positions: Positions,
) -> Result<(DataFileBuilder, Bytes), Fault> {
    let properties = WriterProperties::builder()
        .set_compression(Compression::ZSTD(ZstdLevel::default()))
        .set_column_dictionary_enabled(delete_file_pos_field().name.as_str().into(), false)
        // With whole locations as bounds, readers skip the file for other data files.
        .set_statistics_truncate_length(None);
    let builder = ParquetWriterBuilder::new(properties.build(), SCHEMA.clone());
    let columns = Arc::new(schema_to_arrow_schema(&SCHEMA).map_err(unsupported)?);
    let batches = positions.into_iter().flat_map(move |(location, positions)| {
        let (columns, mut positions) = (columns.clone(), positions.into_iter().map(u64::cast_signed));
        std::iter::from_fn(move || {
            let some = Int64Array::from_iter_values(positions.by_ref().take(BATCH_ROWS));
            let locations = StringArray::from_iter_values(std::iter::repeat_n(&location, some.len()));
            let values: Vec<ArrayRef> = vec![Arc::new(locations), Arc::new(some)];
            let batch = RecordBatch::try_new(columns.clone(), values).expect("the columns fit the schema");
            (batch.num_rows() > 0).then_some(batch)
        })
    });
    let encoder = Encoder::new(&builder, &SCHEMA, location).await?.write(batches).await?;
    Ok(encoder.finish().await?.expect("there is a position"))
}

/// A Puffin file with a deletion vector for each data file, and their entries in the same order.
pub(crate) async fn encode_vectors(
    location: String,
    positions: Positions,
) -> Result<(Vec<DataFileBuilder>, Bytes), Fault> {
    let (mut entries, content) = library::encode(location.clone(), async move |output| {
        let mut writer = PuffinWriter::new(&output, HashMap::new(), false).await?;
        let (mut entries, mut offset) = (Vec::new(), FIRST_BLOB_OFFSET);
        for (data_file, positions) in positions {
            let (mut entry, blob) = (DataFileBuilder::default(), vector(&positions));
            entry
                .file_path(location.clone())
                .file_format(DataFileFormat::Puffin)
                .record_count(positions.len());
            entry.content_offset(Some(offset)).content_size_in_bytes(Some(blob.len() as i64));
            entry.referenced_data_file(Some(data_file.clone()));
            entries.push(entry);
            offset += blob.len() as i64;
            let properties =
                [("referenced-data-file", data_file), ("cardinality", positions.len().to_string())];
            let blob = Blob::builder()
                .r#type(DELETION_VECTOR_V1.into())
                .fields(vec![RESERVED_FIELD_ID_POS])
                .snapshot_id(-1)
                .sequence_number(-1)
                .data(blob)
                .properties(properties.map(|(name, value)| (name.to_owned(), value)).into());
            writer.add(blob.build(), CompressionCodec::None).await?;
        }
        writer.close().await.map(|_| entries)
    })
    .await?;
    entries.iter_mut().for_each(|entry| _ = entry.file_size_in_bytes(content.len() as u64));
    Ok((entries, content))
}

fn vector(positions: &RoaringTreemap) -> Vec<u8> {
    let mut body = VECTOR_MAGIC.to_vec();
    positions.serialize_into(&mut body).expect("a vector takes all bytes");
    [&(body.len() as u32).to_be_bytes()[..], &body, &checksum(&body)].concat()
}

fn parse_vector(blob: &[u8]) -> Option<RoaringTreemap> {
    let (length, rest) = blob.split_first_chunk()?;
    let (body, sum) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    RoaringTreemap::deserialize_from(body.strip_prefix(&VECTOR_MAGIC).filter(|_| sum == checksum(body))?).ok()
}

fn checksum(body: &[u8]) -> [u8; 4] {
    (crc_fast::checksum(CrcAlgorithm::Crc32IsoHdlc, body) as u32).to_be_bytes()
}

#[test]
fn a_changed_or_cut_deletion_vector_is_rejected() {
    let positions = RoaringTreemap::from_iter([0, 70_000, 1 << 33]);
    let blob = vector(&positions);
    assert_eq!(parse_vector(&blob), Some(positions));
    for at in 0..blob.len() {
        let mut changed = blob.clone();
        changed[at] ^= 1;
        assert_eq!((parse_vector(&changed), parse_vector(&blob[..at])), (None, None));
    }
}
