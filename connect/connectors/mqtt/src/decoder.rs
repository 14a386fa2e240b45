//! Cuts bytes into packets. A message of any size can be passed over with little memory.

use bytes::{Buf, Bytes, BytesMut};
use mqttbytes::v4::{self, Packet, Publish};
use mqttbytes::{Error, FixedHeader, PacketType};

/// The longest topic with its length, and a packet id.
const HEAD_BYTES_MAX: usize = 2 + 65_535 + 2;

#[derive(Debug, PartialEq)]
pub(crate) enum Received {
    Packet(Packet),
    /// A message without its payload, and the size of that in bytes.
    Oversized(Publish, usize),
}

pub(crate) struct Decoder {
    pub(crate) input: BytesMut,
    payload_bytes_max: usize,
    /// The rest of an oversized message.
    unwanted_bytes: usize,
}

impl Decoder {
    pub(crate) fn new(payload_bytes_max: usize) -> Self {
        Self { input: BytesMut::new(), payload_bytes_max, unwanted_bytes: 0 }
    }

    /// `None` if the next packet needs more input.
    pub(crate) fn packet(&mut self) -> Result<Option<Received>, Error> {
        let discarded = self.unwanted_bytes.min(self.input.len());
        self.input.advance(discarded);
        self.unwanted_bytes -= discarded;
        match v4::read(&mut self.input, self.payload_bytes_max + HEAD_BYTES_MAX) {
            Ok(Packet::Publish(message)) if message.payload.len() > self.payload_bytes_max => {
                Ok(Some(self.oversized(message)))
            }
            Ok(packet) => Ok(Some(Received::Packet(packet))),
            Err(Error::InsufficientBytes(_)) => Ok(None),
            Err(Error::PayloadSizeLimitExceeded(size_bytes)) => self.head(size_bytes),
            Err(error) => Err(error),
        }
    }

    /// Reads the beginning of a message that has `size_bytes` after its fixed header.
    fn head(&mut self, size_bytes: usize) -> Result<Option<Received>, Error> {
        let length_bytes = 1 + self.input[1..].iter().take_while(|byte| **byte >= 0x80).count();
        let header = FixedHeader::new(self.input[0], length_bytes, HEAD_BYTES_MAX);
        if header.packet_type()? != PacketType::Publish {
            return Err(Error::MalformedPacket);
        }
        if self.input.len() < header.frame_length() {
            return Ok(None);
        }
        self.unwanted_bytes = size_bytes - HEAD_BYTES_MAX;
        let message = Publish::read(header, self.input.split_to(header.frame_length()).freeze())?;
        Ok(Some(self.oversized(message)))
    }

    fn oversized(&self, message: Publish) -> Received {
        let size_bytes = message.payload.len() + self.unwanted_bytes;
        Received::Oversized(Publish { payload: Bytes::new(), ..message }, size_bytes)
    }
}

#[cfg(test)]
mod tests {
    use mqttbytes::QoS;

    use super::*;

    #[test]
    fn oversized_messages_are_passed_over_wherever_the_input_is_cut() {
        let message = |size| Publish { pkid: 7, ..Publish::new("a/b", QoS::AtLeastOnce, vec![0xFF; size]) };
        let (sizes, mut stream) = ([10, 11, 65_542, 65_543, 300_000, 0], BytesMut::new());
        let expected = sizes.map(|size| {
            message(size).write(&mut stream).unwrap();
            if size > 10 {
                Received::Oversized(message(0), size)
            } else {
                Received::Packet(Packet::Publish(message(size)))
            }
        });
        for step in [3, 4096, stream.len()] {
            let (mut decoder, mut found) = (Decoder::new(10), Vec::new());
            for part in stream.chunks(step) {
                decoder.input.extend_from_slice(part);
                found.extend(std::iter::from_fn(|| decoder.packet().unwrap()));
                assert!(decoder.input.len() < 66_000);
            }
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn other_protocols_are_errors() {
        for input in [&b"\x20\xFF\xFF\xFF\x7F"[..], b"\x30\xFF\xFF\xFF\xFF\x01", b"\x30\x02\x00\x09", b"\0\0"]
        {
            assert!(Decoder { input: input.into(), ..Decoder::new(10) }.packet().is_err(), "{input:?}");
        }
    }
}
