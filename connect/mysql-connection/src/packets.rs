//! The messages of MySQL's protocol.

use std::pin::Pin;
use std::task::{Context, Waker};

use bytes::{Buf, Bytes, BytesMut};
use connector::Fault;
use net::client::Stream;
use tokio::io::{AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::errors::{Error, malformed, of_server, of_socket};

/// A packet of this size is continued in the next one.
const PACKET_BYTES_MAX: usize = 0xff_ffff;
/// The server's own limit.
pub const MESSAGE_BYTES_MAX: usize = 1 << 30;
const LOGIN_MESSAGE_BYTES_MAX: usize = 64 << 10;
const READ_BYTES: usize = 64 << 10;

pub(super) struct Packets {
    stream: Box<dyn Stream>,
    received: BytesMut,
    /// The number of the next packet within its exchange.
    sequence: u8,
}

impl Packets {
    pub(super) fn new(stream: Box<dyn Stream>, sequence: u8) -> Self {
        Self { stream, received: BytesMut::new(), sequence }
    }

    /// Discards what is buffered, so that no plain text is later taken as encrypted.
    pub(super) fn into_stream(self) -> Box<dyn Stream> {
        self.stream
    }

    /// The next message, or the error that it reports. The future can be dropped without a loss.
    pub(super) async fn read(&mut self) -> Result<Bytes, Error> {
        self.read_up_to(MESSAGE_BYTES_MAX).await
    }

    /// As [`Self::read`], from a peer that may be no database at all.
    pub(super) async fn read_in_login(&mut self) -> Result<Bytes, Error> {
        self.read_up_to(LOGIN_MESSAGE_BYTES_MAX).await
    }

    async fn read_up_to(&mut self, bytes_max: usize) -> Result<Bytes, Error> {
        loop {
            if let Some(message) = self.buffered(bytes_max)? {
                return Ok(message);
            }
            self.received.reserve(READ_BYTES);
            if self.stream.read_buf(&mut self.received).await.map_err(of_socket)? == 0 {
                return Err(Fault::temporary("the server has closed the connection").into());
            }
        }
    }

    /// The next message, if all its packets have arrived.
    pub(super) fn buffered(&mut self, bytes_max: usize) -> Result<Option<Bytes>, Error> {
        let (mut end, mut packets, mut is_in_order) = (0, 0_u8, true);
        loop {
            let Some(&[low, middle, high, number]) = self.received[end..].first_chunk() else {
                return Ok(None);
            };
            let length = usize::from_le_bytes([low, middle, high, 0, 0, 0, 0, 0]);
            is_in_order &= number == self.sequence.wrapping_add(packets);
            (end, packets) = (end + 4 + length, packets + 1);
            if end - 4 * usize::from(packets) > bytes_max {
                return Err(malformed());
            } else if end > self.received.len() {
                return Ok(None);
            } else if length < PACKET_BYTES_MAX {
                break;
            }
        }
        self.sequence = self.sequence.wrapping_add(packets);
        self.received.advance(4);
        let mut message = self.received.split_to(end - 4);
        for joined in 1..usize::from(packets) {
            let (to, from) = (joined * PACKET_BYTES_MAX, joined * (PACKET_BYTES_MAX + 4));
            let rest = (message.len() - from).min(PACKET_BYTES_MAX);
            message.copy_within(from..from + rest, to);
        }
        message.truncate(end - 4 * usize::from(packets));
        if end > 16 * READ_BYTES {
            // Otherwise the buffer keeps the size of the largest message.
            self.received = BytesMut::from(&self.received[..]);
        }
        match &message[..] {
            // A server that ends a session sends its error outside any exchange.
            [0xff, body @ ..] => Err(of_server(body)),
            _ if is_in_order => Ok(Some(message.freeze())),
            _ => Err(Fault::temporary("a packet is out of order").into()),
        }
    }

    /// Begins an exchange.
    pub(super) async fn command(&mut self, message: &[u8]) -> Result<(), Error> {
        self.sequence = 0;
        self.send(message).await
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

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_message_can_fill_or_exceed_a_packet() {
        let (near, far) = tokio::io::duplex(2 * PACKET_BYTES_MAX);
        let [mut near, mut far] = [near, far].map(|end| Packets::new(Box::new(end), 0));
        for (length, sequence) in [(0, 1), (PACKET_BYTES_MAX, 3), (PACKET_BYTES_MAX + 1, 5)] {
            let message = Vec::from_iter((0..length).map(|at| (at % 251) as u8));
            near.send(&message).await.unwrap();
            assert_eq!((far.read().await.unwrap() == message, far.sequence), (true, sequence));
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
}
