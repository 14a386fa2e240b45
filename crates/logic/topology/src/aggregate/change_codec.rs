//! Java's format of a change in the repartition topic of a grouped table (KIP-904). The last byte says what precedes it.

use crate::codec::{Codec, CodecError, Place, SharedCodec};
use crate::table::Change;

const OLD: u8 = 0;
const NEW: u8 = 1;
/// The length of the new value as a zigzag varint, the new value, and the old value.
const BOTH: u8 = 2;

pub(super) struct ChangeCodec<V>(pub SharedCodec<V>);

impl<V: 'static> Codec<Change<V>> for ChangeCodec<V> {
    fn encode(&self, change: &Change<V>, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        let (last, flag) = match (&change.new, &change.old) {
            (Some(new), Some(old)) => {
                let start = out.len();
                self.0.encode(new, out, place)?;
                insert_length(out, start);
                (old, BOTH)
            }
            (Some(new), None) => (new, NEW),
            (None, Some(old)) => (old, OLD),
            (None, None) => return Err(malformed()),
        };
        self.0.encode(last, out, place)?;
        out.push(flag);
        Ok(())
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<Change<V>, CodecError> {
        let (new, old) = match bytes {
            [old @ .., OLD] => (None, Some(old)),
            [new @ .., NEW] => (Some(new), None),
            [both @ .., BOTH] => Some(split(both).ok_or_else(malformed)?).unzip(),
            _ => return Err(malformed()),
        };
        let decode = |bytes: Option<&[u8]>| bytes.map(|bytes| self.0.decode(bytes, place)).transpose();
        Ok(Change::new(decode(new)?, decode(old)?))
    }
}

/// Puts the length of `out[start..]` before it.
fn insert_length(out: &mut Vec<u8>, start: usize) {
    let length = out.len() - start;
    let mut rest = length << 1;
    while rest >= 0x80 {
        out.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    out.push(rest as u8);
    out[start..].rotate_left(length);
}

fn split(both: &[u8]) -> Option<(&[u8], &[u8])> {
    let (varint, values) = both.split_at(both.iter().take(5).position(|byte| *byte < 0x80)? + 1);
    let zigzag = varint.iter().rfold(0, |number, byte| number << 7 | u64::from(byte & 0x7f));
    values.split_at_checked(usize::try_from(zigzag >> 1).ok().filter(|_| zigzag & 1 == 0)?)
}

fn malformed() -> CodecError {
    CodecError::invalid("the value is not a change of a grouped table")
}
