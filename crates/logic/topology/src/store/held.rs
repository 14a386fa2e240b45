//! The changelog value of a record that an operator holds back: Java's format for `suppress` and for joins with a grace period.
//!
//! It consists of the context, three values with their lengths, and a time. The context consists of the timestamp, the offset,
//! the topic, the partition and the headers.

use types::{Offset, PartitionIndex};

use crate::codec::{Fields, put_sized};
use crate::engine::{Current, Origin};
use crate::error::StateError;
use crate::record::Header;

/// The length of null.
const NULL: i32 = -1;
/// The length of an old value that equals the prior one.
const SAME_AS_PRIOR: i32 = -2;

/// The values of a held record. `None` is null.
#[derive(Clone, Copy, Default)]
pub(crate) struct Held<'a> {
    /// The value that the following operators have last seen.
    pub prior: Option<&'a [u8]>,
    /// The value before the last update.
    pub old: Option<&'a [u8]>,
    pub new: Option<&'a [u8]>,
    /// The time from which the wait is counted.
    pub time: i64,
}

/// The context of a held record, which is checked but not copied.
pub(crate) struct HeldContext<'a> {
    pub timestamp: i64,
    offset: i64,
    topic: &'a str,
    partition: i32,
    headers: &'a [u8],
}

impl<'a> Held<'a> {
    /// Appends the bytes. A record from a punctuation has an empty topic, and −1 as its partition and offset.
    pub fn encode(&self, current: &Current, out: &mut Vec<u8>) {
        let origin = current.origin.as_ref();
        out.extend(current.timestamp.to_be_bytes());
        out.extend(origin.map_or(-1, |origin| origin.offset.0).to_be_bytes());
        put_sized(out, origin.map_or("", |origin| &origin.topic).as_bytes());
        out.extend(origin.map_or(-1, |origin| origin.partition.0).to_be_bytes());
        out.extend((current.headers.len() as i32).to_be_bytes());
        for header in current.headers.iter() {
            put_sized(out, &header.key);
            put_nullable(out, header.value.as_deref());
        }
        put_nullable(out, self.prior);
        match self.old {
            Some(_) if self.old == self.prior => out.extend(SAME_AS_PRIOR.to_be_bytes()),
            old => put_nullable(out, old),
        }
        put_nullable(out, self.new);
        out.extend(self.time.to_be_bytes());
    }

    pub fn decode(bytes: &'a [u8]) -> Result<(Self, HeldContext<'a>), StateError> {
        Self::read(&mut Fields(bytes))
            .ok_or_else(|| StateError::Corrupt("a buffered record does not have Java's format".into()))
    }

    fn read(fields: &mut Fields<'a>) -> Option<(Self, HeldContext<'a>)> {
        let context = HeldContext::read(fields)?;
        let prior = nullable(fields)?;
        let old = if skip(fields, SAME_AS_PRIOR) { prior } else { nullable(fields)? };
        let held = Self { prior, old, new: nullable(fields)?, time: fields.i64()? };
        fields.0.is_empty().then_some((held, context))
    }

    /// What Java counts against a limit of bytes, without the key: three times or offsets, the partition, and all contents.
    pub fn weight(&self, context: &HeldContext<'_>) -> usize {
        let values = [self.prior, self.old.filter(|_| self.old != self.prior), self.new];
        let headers = context.headers().flat_map(|(key, value)| [Some(key), value]);
        3 * 8 + 4 + context.topic.len() + headers.chain(values).flatten().map(<[u8]>::len).sum::<usize>()
    }
}

impl<'a> HeldContext<'a> {
    /// The argument of `Context::with`.
    pub fn current(&self) -> Current {
        let origin = (!self.topic.is_empty()).then(|| Origin {
            topic: self.topic.into(),
            partition: PartitionIndex(self.partition),
            offset: Offset(self.offset),
        });
        let headers =
            self.headers().map(|(key, value)| Header { key: key.into(), value: value.map(Vec::from) });
        Current { origin, headers: headers.collect(), ..Current::at(self.timestamp) }
    }

    fn read(fields: &mut Fields<'a>) -> Option<Self> {
        let (timestamp, offset) = (fields.i64().filter(|time| *time >= 0)?, fields.i64()?);
        let (topic, partition) = (str::from_utf8(fields.sized()?).ok()?, fields.i32()?);
        let (count, rest) = (fields.i32()?, fields.0);
        (0..count).try_for_each(|_| header(fields).map(drop))?;
        Some(Self { timestamp, offset, topic, partition, headers: &rest[..rest.len() - fields.0.len()] })
    }

    fn headers(&self) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        let mut fields = Fields(self.headers);
        std::iter::from_fn(move || header(&mut fields))
    }
}

fn header<'a>(fields: &mut Fields<'a>) -> Option<(&'a [u8], Option<&'a [u8]>)> {
    Some((fields.sized()?, nullable(fields)?))
}

fn nullable<'a>(fields: &mut Fields<'a>) -> Option<Option<&'a [u8]>> {
    if skip(fields, NULL) { Some(None) } else { fields.sized().map(Some) }
}

/// Reads the next number if it is `marker`.
fn skip(fields: &mut Fields<'_>, marker: i32) -> bool {
    fields.0.starts_with(&marker.to_be_bytes()) && fields.i32().is_some()
}

fn put_nullable(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    match bytes {
        Some(bytes) => put_sized(out, bytes),
        None => out.extend(NULL.to_be_bytes()),
    }
}
