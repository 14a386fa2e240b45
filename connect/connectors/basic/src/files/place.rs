//! The offset of the file source: Java's `position`, and a `fingerprint` of the content before it, which Java ignores. An inode
//! could not identify the file: its number is used again, and differs between the machines of a group.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;

use connect_model::{Map, Value};
use connector::{Fault, Offsets};

/// The checksum covers so many bytes at the start of the file, and as many before the position.
const SAMPLE_BYTES: u64 = 4096;

#[derive(Clone, Copy, Default)]
pub(super) struct Place {
    /// In bytes, after the last line that was read.
    pub(super) position: u64,
    /// `None` if Java or a user has set the position.
    checksum: Option<u32>,
}

impl Place {
    /// A fingerprint is `POSITION:CHECKSUM`, so that it no longer counts when a user edits the position.
    pub(super) fn of_offsets(offsets: &Offsets, partition: &Map) -> Result<Self, Fault> {
        let position = offsets.number(partition, "position")?.unwrap_or(0).unsigned_abs();
        let fingerprint = offsets.get(partition).and_then(|offset| offset.get("fingerprint")?.as_str());
        let checksum = fingerprint.and_then(|text| text.strip_prefix(&format!("{position}:"))?.parse().ok());
        Ok(Self { position, checksum })
    }

    pub(super) fn offset(self) -> Map {
        let fingerprint = self.checksum.map(|sum| ("fingerprint", format!("{}:{sum}", self.position).into()));
        [("position", Value::from(self.position.cast_signed()))].into_iter().chain(fingerprint).collect()
    }

    /// The place `bytes` further on; `None` if the file is too short, or has other content before this place.
    pub(super) fn advanced(self, file: &File, bytes: u64) -> io::Result<Option<Self>> {
        let position = self.position + bytes;
        // The old place is checked last, so that a change of the file before this moment shows.
        let (new, old) = (checksum(file, position)?, checksum(file, self.position)?);
        let is_same = new.is_some() && self.checksum.is_none_or(|known| old == Some(known));
        Ok(is_same.then_some(Self { position, checksum: new }))
    }
}

/// `None` if the file ends before the position.
fn checksum(file: &File, position: u64) -> io::Result<Option<u32>> {
    let length = position.min(SAMPLE_BYTES);
    let mut samples = vec![0; 2 * length as usize];
    let (first, last) = samples.split_at_mut(length as usize);
    match file.read_exact_at(first, 0).and_then(|()| file.read_exact_at(last, position - length)) {
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(None),
        read => read.map(|()| Some(types::murmur2(&samples))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_offset_fits_only_its_content_unless_its_position_was_edited() {
        let file = |content: &str| {
            let file = tempfile::tempfile().unwrap();
            file.write_all_at(content.as_bytes(), 0).unwrap();
            file
        };
        let fits = |offset: &Map, content: &str| {
            let place = Place::of_offsets(&Offsets::of(Map::default(), offset.clone()), &Map::default());
            place.unwrap().advanced(&file(content), 0).unwrap().is_some()
        };
        let middle = "-".repeat(9998);
        let stored =
            Place::default().advanced(&file(&format!("a{middle}z")), 10_000).unwrap().unwrap().offset();
        assert!(fits(&stored, &format!("a{middle}z and more")));
        for other in [format!("b{middle}z"), format!("a{middle}y"), format!("a{middle}")] {
            assert!(!fits(&stored, &other));
        }
        let edited = Map::from_iter(stored.iter().cloned().chain([("position".into(), 3_i64.into())]));
        for offset in [edited, Map::from_iter([("position", 3_i64)])] {
            assert!(fits(&offset, "other") && !fits(&offset, "ot"));
        }
    }
}
