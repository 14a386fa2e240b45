//! What the sides of a foreign-key join send each other, in Java's formats.

use crate::codec::{Codec, CodecError, Fields, Part, Place, SharedCodec};
use crate::engine::Context;
use crate::error::{Flow, Stage};
use crate::record::Headers;

/// The bit in the version that says that no hash follows.
const NO_HASH: u8 = 0x80;

/// What the right side does with a subscription.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Instruction {
    Unsubscribe = 0,
    UnsubscribeAndAnswer = 1,
    AlwaysAnswer = 2,
    AnswerIfFound = 3,
}

/// A left row's interest in a right row, whose key is that of the record.
pub(super) struct Subscription {
    pub instruction: Instruction,
    /// The hash of the left row, unless that is deleted.
    pub hash: Option<u128>,
    pub primary_key: Vec<u8>,
    /// The partition of the left row. Version 0 has none.
    pub partition: Option<i32>,
}

pub(super) struct SubscriptionCodec;

impl Codec<Subscription> for SubscriptionCodec {
    fn encode(&self, value: &Subscription, out: &mut Vec<u8>, _: &mut Place<'_>) -> Result<(), CodecError> {
        out.extend([first_byte(u8::from(value.partition.is_some()), value.hash), value.instruction as u8]);
        out.extend(value.hash.into_iter().flat_map(u128::to_be_bytes));
        out.extend_from_slice(&value.primary_key);
        out.extend(value.partition.into_iter().flat_map(i32::to_be_bytes));
        Ok(())
    }

    fn decode(&self, bytes: &[u8], _: &Place<'_>) -> Result<Subscription, CodecError> {
        read_subscription(Fields(bytes))
            .ok_or_else(|| CodecError::invalid("the value is not a subscription of version 0 or 1"))
    }
}

fn read_subscription(mut fields: Fields<'_>) -> Option<Subscription> {
    use Instruction::*;
    let first = fields.u8()?;
    let instruction =
        *[Unsubscribe, UnsubscribeAndAnswer, AlwaysAnswer, AnswerIfFound].get(usize::from(fields.u8()?))?;
    let hash = read_hash(first, &mut fields)?;
    let (key, partition) = match (first & !NO_HASH, fields.0.split_last_chunk()) {
        (0, _) => (fields.0, None),
        (1, Some((key, partition))) => (key, Some(i32::from_be_bytes(*partition))),
        _ => return None,
    };
    Some(Subscription { instruction, hash, primary_key: key.to_vec(), partition })
}

/// A right row for the left row whose key is that of the record.
pub(super) struct Answer<W> {
    /// The hash from the subscription.
    pub hash: Option<u128>,
    /// The format cannot tell a row of no bytes from no row.
    pub row: Option<W>,
    /// Where it is sent. It is not among the bytes.
    pub partition: Option<i32>,
}

pub(super) struct AnswerCodec<W>(pub SharedCodec<W>);

impl<W: 'static> Codec<Answer<W>> for AnswerCodec<W> {
    fn encode(&self, value: &Answer<W>, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        out.push(first_byte(0, value.hash));
        out.extend(value.hash.into_iter().flat_map(u128::to_be_bytes));
        value.row.as_ref().map_or(Ok(()), |row| self.0.encode(row, out, place))
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<Answer<W>, CodecError> {
        let mut fields = Fields(bytes);
        let hash =
            fields.u8().filter(|first| first & !NO_HASH == 0).and_then(|first| read_hash(first, &mut fields));
        let hash = hash.ok_or_else(|| {
            CodecError::invalid("the value is not an answer of version 0 to a subscription")
        })?;
        let row = (!fields.0.is_empty()).then(|| self.0.decode(fields.0, place)).transpose()?;
        Ok(Answer { hash, row, partition: None })
    }
}

/// Reads what an [`Encoder`] has written. The headers of that record come from an input, and may name another schema.
pub(super) struct WithoutHeaders<T>(pub SharedCodec<T>);

impl<T: 'static> Codec<T> for WithoutHeaders<T> {
    fn encode(&self, value: &T, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        self.0.encode(value, out, &mut Place { headers: &mut Headers::default(), ..*place })
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<T, CodecError> {
        self.0.decode(bytes, &Place { headers: &mut Headers::default(), ..*place })
    }

    fn is_null(&self, value: &T) -> bool {
        self.0.is_null(value)
    }

    fn partition_bytes<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        self.0.partition_bytes(key)
    }
}

fn first_byte(version: u8, hash: Option<u128>) -> u8 {
    if hash.is_some() { version } else { version | NO_HASH }
}

fn read_hash(first: u8, fields: &mut Fields<'_>) -> Option<Option<u128>> {
    Some(if first & NO_HASH == 0 { Some(u128::from_be_bytes(fields.array()?)) } else { None })
}

/// A codec for a part of a message, with the topic that Java names to it. Schema registries derive subjects from that.
pub(super) struct Encoder<T> {
    pub codec: SharedCodec<T>,
    pub topic: String,
    pub part: Part,
}

impl<T: 'static> Encoder<T> {
    /// Replaces the content of `out`.
    pub fn write(&self, cx: &mut Context<'_>, value: &T, out: &mut Vec<u8>) -> Flow {
        let written = cx.output.patiently(|| {
            self.codec.write(value, out, &mut Place::new(&self.topic, self.part, &mut Headers::default()))
        });
        written.map(drop).map_err(|cause| match cause {
            CodecError::Invalid(_) => cx.refuse(Stage::Producing, cause.into()),
            _ => cx.halt(Stage::Producing, cause.into()),
        })
    }

    pub fn bytes(&self, cx: &mut Context<'_>, value: &T) -> Flow<Vec<u8>> {
        let mut out = Vec::new();
        self.write(cx, value, &mut out).map(|()| out)
    }
}
