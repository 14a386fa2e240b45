//! The types of record in the log of a group coordinator.

use bytes::Bytes;
use coordinator::MalformedRecord;

use super::versioned;

/// What a record is about, by the first two bytes of its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecordType {
    /// A committed offset (0, 1).
    Offset,
    /// A classic group (2).
    ClassicGroup,
    /// A record of a consumer group (3–8, 16).
    Consumer,
    /// A record of a share group (10–15).
    Share,
    /// A record of a streams group (17, 19–23).
    Streams,
    /// A type that Kafka 4.4 does not know.
    Unknown,
}

impl RecordType {
    /// The type of the record with this key.
    ///
    /// # Errors
    /// If the key is too short.
    pub(crate) fn of(key: &[u8]) -> Result<Self, MalformedRecord> {
        let Some((number, _)) = key.split_first_chunk::<2>() else {
            return Err(MalformedRecord { kind: "record key", reason: "it has no type".to_owned() });
        };
        Ok(match i16::from_be_bytes(*number) {
            0 | 1 => Self::Offset,
            2 => Self::ClassicGroup,
            3..=8 | 16 => Self::Consumer,
            10..=15 => Self::Share,
            17 | 19..=23 => Self::Streams,
            _ => Self::Unknown,
        })
    }
}

/// The group id in a key: every key has it first, as a string.
pub(crate) fn group_of(key: &Bytes) -> Result<String, MalformedRecord> {
    versioned("record key", key, |reader, _| reader.string(false))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_of_no_known_type_is_told_apart() {
        assert_eq!(RecordType::of(&[0, 99, 0, 0]), Ok(RecordType::Unknown));
        assert_eq!(RecordType::of(&[0, 2, 0, 0]), Ok(RecordType::ClassicGroup));
    }

    #[test]
    fn a_key_that_is_cut_off_is_malformed() {
        assert!(RecordType::of(&[0]).is_err());
        assert!(group_of(&Bytes::from_static(&[0, 2, 0, 9, b'g'])).is_err());
        assert_eq!(group_of(&Bytes::from_static(&[0, 3, 0, 1, b'g'])), Ok("g".to_owned()));
    }
}
