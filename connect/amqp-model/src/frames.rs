//! Frames: their boundaries, and the bytes that wait for a client (AMQP 1.0, section 2.3).

use std::collections::VecDeque;

use crate::codec::{Fields, Value, Writer, codes};
use crate::error::{Condition, Error};

pub(crate) const AMQP_HEADER: &[u8; 8] = b"AMQP\x00\x01\x00\x00";
pub(crate) const SASL_HEADER: &[u8; 8] = b"AMQP\x03\x01\x00\x00";
pub(crate) const FRAME_BYTES_MAX: usize = 128 << 10;

pub(crate) struct Frame<'a> {
    /// With the header.
    pub(crate) size: usize,
    pub(crate) channel: u16,
    /// `None` in a heartbeat.
    pub(crate) performative: Option<Fields<'a>>,
    pub(crate) payload: &'a [u8],
}

impl<'a> Frame<'a> {
    /// The first frame; `None` while a part of it is missing.
    pub(crate) fn read(bytes: &'a [u8], size_max: usize) -> Result<Option<Self>, Error> {
        let Some(&[a, b, c, d, words, _, high, low]) = bytes.first_chunk() else { return Ok(None) };
        let (size, body_at) = (u32::from_be_bytes([a, b, c, d]) as usize, usize::from(words) * 4);
        if size > size_max || !(8..=size).contains(&body_at) {
            let text =
                format!("a frame has {size} bytes and a header of {body_at}; it may have 8 to {size_max}");
            return Err(Condition::FramingError.because(text));
        }
        let Some(mut payload) = bytes.get(body_at..size) else { return Ok(None) };
        let performative = if payload.is_empty() { None } else { Fields::of(Value::read(&mut payload)?)? };
        Ok(Some(Self { size, channel: u16::from_be_bytes([high, low]), performative, payload }))
    }
}

/// What a client gets next. A part of it may wait for a commit of the state.
#[derive(Default)]
pub(crate) struct Output {
    bytes: Vec<u8>,
    /// Where waiting parts begin, and the number of the commit for which each waits.
    holds: VecDeque<(usize, u64)>,
}

impl Output {
    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    pub(crate) fn header(&mut self, header: &[u8]) {
        self.bytes.extend_from_slice(header);
    }

    pub(crate) fn frame(&mut self, channel: u16, performative: u64, fields: &dyn Fn(&mut Writer<'_>)) {
        self.frame_with(channel, performative, fields, &[]);
    }

    pub(crate) fn frame_with(
        &mut self,
        channel: u16,
        performative: u64,
        fields: &dyn Fn(&mut Writer<'_>),
        payload: &[&[u8]],
    ) {
        let (at, [high, low]) = (self.bytes.len(), channel.to_be_bytes());
        let is_sasl = performative >= codes::SASL_MECHANISMS;
        self.bytes.extend_from_slice(&[0, 0, 0, 0, 2, is_sasl.into(), high, low]);
        Writer::new(&mut self.bytes).composite(performative, fields);
        payload.iter().for_each(|part| self.bytes.extend_from_slice(part));
        let size = (self.bytes.len() - at) as u32;
        self.bytes[at..at + 4].copy_from_slice(&size.to_be_bytes());
    }

    /// All that is written from now on waits for this commit.
    pub(crate) fn hold(&mut self, commit: u64) {
        if self.holds.back().is_none_or(|(_, known)| *known < commit) {
            self.holds.push_back((self.bytes.len(), commit));
        }
    }

    pub(crate) fn is_held(&self) -> bool {
        !self.holds.is_empty()
    }

    /// Where the part begins that waits for a later commit than `stored`.
    pub(crate) fn held_from(&self, stored: u64) -> Option<usize> {
        self.holds.iter().find(|(_, commit)| *commit > stored).map(|(at, _)| *at)
    }

    /// Drops that part.
    pub(crate) fn discard_held(&mut self, stored: u64) {
        self.bytes.truncate(self.held_from(stored).unwrap_or(usize::MAX));
        self.holds.clear();
    }

    /// Removes what may be sent, now that the commit with the number `stored` is done.
    pub(crate) fn take(&mut self, stored: u64) -> Vec<u8> {
        self.holds.retain(|(_, commit)| *commit > stored);
        let Some(&(free, _)) = self.holds.front() else { return std::mem::take(&mut self.bytes) };
        self.holds.iter_mut().for_each(|(at, _)| *at -= free);
        self.bytes.drain(..free).collect()
    }
}
