//! A metadata record as bytes: frame version, type and version, each an unsigned varint, then the body.
//!
//! The bytes are the value of a record of the metadata log; its key is null.

use bytes::Bytes;
use protocol::layout::{Family, Layout, Shown};
use protocol::{FieldValue, Reader, Writer};

use crate::{MetadataRecord, MetadataVersion, RecordError};

const FRAME_VERSION: u32 = 1;

/// The record in `value`.
///
/// # Errors
/// When the frame version or the type is not known, or the body is not an encoding of the type at its version.
pub fn decode_record(value: Bytes) -> Result<MetadataRecord, RecordError> {
    let mut reader = Reader::new(value);
    let (record_type, version) = frame(&mut reader)?;
    let record = MetadataRecord::decode_body(&mut reader, record_type, version)?;
    reader.finish()?;
    Ok(record)
}

/// All fields of the record in `value`, for programs that show it.
///
/// # Errors
/// When the frame version or the type is not known, or the body is not an encoding of the type.
pub fn decode_fields(value: Bytes) -> Result<FieldValue, RecordError> {
    let mut reader = Reader::new(value);
    let (record_type, version) = frame(&mut reader)?;
    let layout = i16::try_from(record_type).ok().and_then(|key| Layout::find(Family::Metadata, key));
    let layout = layout.ok_or(RecordError::UnknownType(record_type))?;
    Ok(layout.read(&mut reader, version, Shown::All).map_err(|unread| unread.error)?)
}

/// The type and the version.
fn frame(reader: &mut Reader) -> Result<(u32, i16), RecordError> {
    let frame_version = reader.unsigned_varint()?;
    if frame_version != FRAME_VERSION {
        return Err(RecordError::FrameVersion(frame_version));
    }
    let record_type = reader.unsigned_varint()?;
    let version = reader.unsigned_varint()?;
    // A version above 32,767 is unknown like every other above the newest one.
    Ok((record_type, i16::try_from(version).unwrap_or(i16::MAX)))
}

/// The bytes of `record` at the version that `metadata_version` requires.
///
/// # Errors
/// If that version does not have all fields of the record.
pub fn encode_record(
    record: &MetadataRecord,
    metadata_version: MetadataVersion,
) -> Result<Bytes, RecordError> {
    let version = record.version_at(metadata_version);
    let mut writer = Writer::new();
    writer.unsigned_varint(FRAME_VERSION);
    writer.unsigned_varint(record.record_type().unsigned_abs().into());
    writer.unsigned_varint(version.unsigned_abs().into());
    record.encode_body(&mut writer, version)?;
    Ok(writer.into_bytes())
}
