//! The metadata of a committed offset in Java's format: Base64 of a version, the partition's time, and from version 2 on
//! optionally a count and that many names with numbers.

use types::{Offset, Uuid, base64, murmur2};

use crate::codec::{Fields, put_sized};
use crate::engine::NO_TIME;

const VERSION: u8 = 2;

pub(super) struct Metadata {
    pub partition_time: i64,
    pub times: Vec<(String, i64)>,
}

impl Metadata {
    pub fn encode(&self) -> String {
        let mut bytes = vec![VERSION];
        bytes.extend(self.partition_time.to_be_bytes());
        if !self.times.is_empty() {
            bytes.extend((self.times.len() as i32).to_be_bytes());
        }
        for (name, time) in &self.times {
            put_sized(&mut bytes, name.as_bytes());
            bytes.extend(time.to_be_bytes());
        }
        base64::encode(&bytes)
    }

    /// Tools that reset offsets leave an empty text, which is valid.
    pub fn decode(text: &str) -> Option<Self> {
        let mut times = Vec::new();
        if text.is_empty() {
            return Some(Self { partition_time: NO_TIME, times });
        }
        let bytes = base64::decode_data(text)?;
        let mut fields = Fields(&bytes);
        let version = fields.u8().filter(|version| (1..=VERSION).contains(version))?;
        let partition_time = fields.i64()?;
        if version == VERSION && !fields.0.is_empty() {
            for _ in 0..fields.i32()? {
                times.push((str::from_utf8(fields.sized()?).ok()?.to_owned(), fields.i64()?));
            }
        }
        fields.0.is_empty().then_some(Self { partition_time, times })
    }
}

/// The ids of the topics to which an offset belongs, as one of the numbers in its metadata.
///
/// Java's library and earlier releases carry unknown numbers along, and mirrors copy them to other clusters. So half of the number
/// is a hash of the place and the offset, and a stamp says nothing anywhere else.
#[derive(Clone, Debug)]
pub struct Stamp {
    name: &'static str,
    place: u32,
    ids: u32,
}

impl Stamp {
    /// No name of a store begins with it.
    pub(super) const PREFIX: char = '@';

    /// `name` tells the stamps of one offset apart. `place` names the cluster and the topics that have these ids.
    pub fn new(name: &'static str, place: &str, ids: &[Uuid]) -> Self {
        let ids = Vec::from_iter(ids.iter().flat_map(|id| *id.as_bytes()));
        Self { name, place: murmur2(place.as_bytes()), ids: murmur2(&ids) }
    }

    /// Whether this offset was committed when the same topics had other ids.
    pub fn contradicts(&self, offset: Offset, metadata: &str) -> bool {
        let (name, own) = self.entry(offset);
        let mut entries = Metadata::decode(metadata).into_iter().flat_map(|metadata| metadata.times);
        entries.any(|(found, number)| found == name && number >> 32 == own >> 32 && number != own)
    }

    pub(super) fn entry(&self, offset: Offset) -> (String, i64) {
        let place = self.place ^ murmur2(&offset.0.to_be_bytes());
        (format!("{}{}", Self::PREFIX, self.name), (i64::from(place) << 32) | i64::from(self.ids))
    }
}
