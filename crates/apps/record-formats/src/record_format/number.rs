//! The numbers of a record, and their formats.

use std::io::{self, Write};
use std::str::Chars;

use record::{BatchHeader, RecordView, TimestampType};
use terminal::output::suggest::{nearest, or_nearest};

use super::{Place, word};

/// The numbers of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Number {
    ValueLength,
    KeyLength,
    Partition,
    Offset,
    Timestamp,
    HeaderCount,
    LeaderEpoch,
    ProducerId,
    ProducerEpoch,
    /// Its number in the output.
    Written,
    Codec,
    TimestampType,
    IsTransactional,
    IsControl,
}

impl Number {
    /// The names after `%a`, as in rpk.
    pub(super) const ATTRIBUTES: [(&str, Self); 4] = [
        ("compression", Self::Codec),
        ("timestamp-type", Self::TimestampType),
        ("transactional-bit", Self::IsTransactional),
        ("control-bit", Self::IsControl),
    ];

    pub(super) fn of_letter(letter: char) -> Option<Self> {
        Some(match letter {
            'S' | 'V' => Self::ValueLength,
            'K' => Self::KeyLength,
            'p' => Self::Partition,
            'o' => Self::Offset,
            'H' => Self::HeaderCount,
            'e' => Self::LeaderEpoch,
            'x' => Self::ProducerId,
            'y' => Self::ProducerEpoch,
            'i' => Self::Written,
            _ => return None,
        })
    }

    /// The value for a record; −1 if it has none.
    pub(super) fn of(self, place: Place<'_>, record: &RecordView<'_>) -> i64 {
        let of_batch = |number: fn(&BatchHeader) -> i64| place.batch.map_or(-1, number);
        match self {
            Self::ValueLength => record.value.map_or(-1, |value| count(value.len())),
            Self::KeyLength => record.key.map_or(-1, |key| count(key.len())),
            Self::Partition => place.partition.into(),
            Self::Offset => record.offset.0,
            Self::Timestamp => record.timestamp,
            Self::HeaderCount => count(record.headers.len()),
            Self::LeaderEpoch => of_batch(|batch| batch.partition_leader_epoch.0.into()),
            Self::ProducerId => of_batch(|batch| batch.producer_id.0),
            Self::ProducerEpoch => of_batch(|batch| batch.producer_epoch.0.into()),
            Self::Written => place.number,
            Self::Codec => of_batch(|batch| batch.attributes.codec().map_or(-1, |codec| codec.id().into())),
            Self::TimestampType => of_batch(|batch| match batch.attributes.timestamp_type() {
                TimestampType::CreateTime => 0,
                TimestampType::LogAppendTime => 1,
            }),
            Self::IsTransactional => of_batch(|batch| batch.attributes.is_transactional().into()),
            Self::IsControl => of_batch(|batch| batch.attributes.is_control().into()),
        }
    }
}

fn count(length: usize) -> i64 {
    i64::try_from(length).unwrap_or(i64::MAX)
}

/// The format of a number; digits that do not fit are cut off at the front.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Digits {
    Ascii,
    /// This many hexadecimal digits.
    Hex(usize),
    /// This many bytes, big-endian.
    Big(usize),
    /// This many bytes, little-endian.
    Little(usize),
    /// Whether it is not 0.
    Bool,
}

impl Digits {
    /// The names in rpk.
    const WORDS: [(&str, Self); 16] = [
        ("ascii", Self::Ascii),
        ("hex64", Self::Hex(16)),
        ("hex32", Self::Hex(8)),
        ("hex16", Self::Hex(4)),
        ("hex8", Self::Hex(2)),
        ("hex4", Self::Hex(1)),
        ("big64", Self::Big(8)),
        ("big32", Self::Big(4)),
        ("big16", Self::Big(2)),
        ("big8", Self::Big(1)),
        ("little64", Self::Little(8)),
        ("little32", Self::Little(4)),
        ("little16", Self::Little(2)),
        ("little8", Self::Little(1)),
        ("byte", Self::Big(1)),
        ("bool", Self::Bool),
    ];

    /// Reads the part after a letter.
    pub(super) fn read(letters: &mut Chars<'_>) -> Result<Self, String> {
        Ok(word(letters, &Self::WORDS)?.unwrap_or(Self::Ascii))
    }

    pub(super) fn of_word(typed: &str) -> Result<Self, String> {
        let found = Self::WORDS.into_iter().find(|(word, _)| *word == typed);
        found.map(|(_, digits)| digits).ok_or_else(|| {
            let meant = or_nearest(nearest(typed, Self::WORDS.map(|(word, _)| word)));
            format!("unknown number format {typed:?}{meant}")
        })
    }

    pub(super) fn write(self, output: &mut impl Write, number: i64) -> io::Result<()> {
        match self {
            Self::Ascii => write!(output, "{number}"),
            Self::Hex(digits) => output.write_all(&format!("{number:016x}").as_bytes()[16 - digits..]),
            Self::Big(bytes) => output.write_all(&number.to_be_bytes()[8 - bytes..]),
            Self::Little(bytes) => output.write_all(&number.to_le_bytes()[..bytes]),
            Self::Bool => write!(output, "{}", number != 0),
        }
    }
}
