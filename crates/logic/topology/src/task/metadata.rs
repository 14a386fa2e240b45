//! The metadata of a committed offset in Java's format: Base64 of a version, the partition's time, and from version 2 on
//! optionally a count and that many names with numbers.

use types::base64;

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
