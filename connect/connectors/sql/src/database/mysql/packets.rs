//! The messages of MySQL's protocol, and their fields.

use std::pin::Pin;
use std::task::{Context, Waker};

use connector::Fault;
use net::client::Stream;
use postgres_connection::Reader;
use tokio::io::{AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};

use super::errors::{malformed, of_server, of_socket};
use crate::database::answers::Error;

/// A packet of this size is continued in the next one.
const PACKET_BYTES_MAX: usize = 0xff_ffff;
/// The server's own limit.
pub(super) const MESSAGE_BYTES_MAX: usize = 1 << 30;
const LOGIN_MESSAGE_BYTES_MAX: usize = 64 << 10;
const READ_BYTES: usize = 64 << 10;

pub(super) struct Packets {
    stream: BufReader<Box<dyn Stream>>,
    /// The number of the next packet within its exchange.
    sequence: u8,
}

impl Packets {
    pub(super) fn new(stream: Box<dyn Stream>, sequence: u8) -> Self {
        Self { stream: BufReader::with_capacity(READ_BYTES, stream), sequence }
    }

    /// Discards what is buffered, so that no plain text is later taken as encrypted.
    pub(super) fn into_stream(self) -> Box<dyn Stream> {
        self.stream.into_inner()
    }

    /// The next message, or the error that it reports.
    pub(super) async fn read(&mut self) -> Result<Vec<u8>, Error> {
        self.read_up_to(MESSAGE_BYTES_MAX).await
    }

    /// As [`Self::read`], from a peer that may be no database at all.
    pub(super) async fn read_in_login(&mut self) -> Result<Vec<u8>, Error> {
        self.read_up_to(LOGIN_MESSAGE_BYTES_MAX).await
    }

    async fn read_up_to(&mut self, bytes_max: usize) -> Result<Vec<u8>, Error> {
        let mut message = Vec::new();
        loop {
            let header = self.stream.read_u32_le().await.map_err(of_socket)?;
            let length = header as usize & PACKET_BYTES_MAX;
            let start = message.len();
            if start + length > bytes_max {
                return Err(malformed());
            }
            message.resize(start + length, 0);
            self.stream.read_exact(&mut message[start..]).await.map_err(of_socket)?;
            // A server that ends a session sends its error outside any exchange.
            if let [0xff, body @ ..] = &message[..] {
                return Err(of_server(body));
            }
            if header.to_le_bytes()[3] != self.sequence {
                return Err(Fault::temporary("a packet is out of order").into());
            }
            self.sequence = self.sequence.wrapping_add(1);
            if length < PACKET_BYTES_MAX {
                return Ok(message);
            }
        }
    }

    /// Begins an exchange with `COM_QUERY`.
    pub(super) async fn query(&mut self, statements: &str) -> Result<(), Error> {
        self.sequence = 0;
        self.send(&[&[3], statements.as_bytes()].concat()).await
    }

    pub(super) async fn send(&mut self, message: &[u8]) -> Result<(), Error> {
        for start in (0..=message.len()).step_by(PACKET_BYTES_MAX) {
            let part = &message[start..message.len().min(start + PACKET_BYTES_MAX)];
            let packet = [&part.len().to_le_bytes()[..3], &[self.sequence], part].concat();
            self.stream.write_all(&packet).await.map_err(of_socket)?;
            self.sequence = self.sequence.wrapping_add(1);
        }
        self.stream.flush().await.map_err(of_socket)
    }

    /// Sends `COM_QUIT` if the socket takes it at once. Without that command, the server logs an aborted connection.
    pub(super) fn quit(&mut self) {
        drop(
            Pin::new(&mut self.stream).poll_write(&mut Context::from_waker(Waker::noop()), &[1, 0, 0, 0, 1]),
        );
    }
}

/// An integer of `width` bytes, little-endian.
pub(super) fn integer(fields: &mut Reader<'_>, width: usize) -> Option<u64> {
    Some(fields.bytes(width)?.iter().rfold(0, |sum, byte| sum << 8 | u64::from(*byte)))
}

/// An integer whose first byte tells its width.
pub(super) fn count(fields: &mut Reader<'_>) -> Option<u64> {
    match fields.u8()? {
        small @ ..=0xfa => Some(small.into()),
        0xfc => integer(fields, 2),
        0xfd => integer(fields, 3),
        0xfe => integer(fields, 8),
        _ => None,
    }
}

/// Bytes after their [`count`], or null.
pub(super) fn cell<'a>(fields: &mut Reader<'a>) -> Option<Option<&'a [u8]>> {
    if fields.0.starts_with(&[0xfb]) {
        return fields.u8().map(|_| None);
    }
    let length = count(fields)?.try_into().ok()?;
    fields.bytes(length).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_message_can_fill_or_exceed_a_packet() {
        let (near, far) = tokio::io::duplex(2 * PACKET_BYTES_MAX);
        let [mut near, mut far] = [near, far].map(|end| Packets::new(Box::new(end), 0));
        for (length, sequence) in [(0, 1), (PACKET_BYTES_MAX, 3), (PACKET_BYTES_MAX + 1, 5)] {
            near.send(&vec![7; length]).await.unwrap();
            assert_eq!((far.read().await.unwrap().len(), far.sequence), (length, sequence));
        }
    }

    #[tokio::test]
    async fn a_stray_packet_or_another_protocol_is_no_answer() {
        for (bytes, cause) in [
            (&b"\x01\0\0\x05\0"[..], "out of order"),
            (b"\x03\0\0\x05\xff\xbf\x0f", "4031"),
            (b"SSH-2.0", "protocol"),
        ] {
            let (near, mut far) = tokio::io::duplex(64);
            far.write_all(bytes).await.unwrap();
            drop(far);
            let error = Packets::new(Box::new(near), 0).read_in_login().await.unwrap_err();
            assert!(Fault::from(error).cause.contains(cause), "{cause}");
        }
    }

    #[test]
    fn a_cell_cannot_exceed_its_message() {
        assert_eq!(cell(&mut Reader(b"\xfc\x02\0abc")), Some(Some(&b"ab"[..])));
        assert_eq!(cell(&mut Reader(b"\xfe\xff\xff\xff\xff\xff\xff\xff\xffa")), None);
    }
}
