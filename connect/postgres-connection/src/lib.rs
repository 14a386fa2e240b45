//! A connection to PostgreSQL, for queries and for replication.

mod errors;
mod login;
mod reader;
mod tls;

use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use connector::Fault;
pub use errors::{malformed, number};
pub use login::{Login, Purpose, Server};
use net::client::Stream;
pub use postgres_protocol::escape::{escape_identifier as identifier, escape_literal as literal};
use postgres_protocol::message::frontend;
pub use reader::Reader;
pub use tls::{Tls, TlsOptions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

const READ_BYTES: usize = 64 << 10;
/// The server's own limit.
const MESSAGE_BYTES_MAX: usize = 1 << 30;

/// After an error of a statement, the caller has to read up to the message `Z`. After other errors, a connection is of no use.
pub struct Connection {
    stream: Box<dyn Stream>,
    received: BytesMut,
    query_time: Duration,
}

/// A message of the server, without its length.
pub struct Frame {
    /// The letter that names the kind of message.
    pub tag: u8,
    /// The fields.
    pub body: Bytes,
}

impl Connection {
    /// The first `N` columns of all rows, within the time limit of queries. Null is an empty text.
    pub async fn query<const N: usize>(&mut self, sql: &str) -> Result<Vec<[String; N]>, Fault> {
        within(self.query_time, async {
            self.start(sql).await?;
            let mut rows = Vec::new();
            while let Some(row) = self.next_of(b'D').await? {
                let cells = Reader(&row).row().filter(|cells| cells.len() >= N).ok_or_else(malformed)?;
                rows.push(std::array::from_fn(|at| cells[at].unwrap_or_default().to_owned()));
            }
            Ok(rows)
        })
        .await
    }

    /// The only row of a query.
    pub async fn row<const N: usize>(&mut self, sql: &str) -> Result<[String; N], Fault> {
        self.query(sql).await?.pop().ok_or_else(malformed)
    }

    /// Runs statements within the time limit of queries, and drops their rows.
    pub async fn execute(&mut self, sql: &str) -> Result<(), Fault> {
        self.query::<0>(sql).await.map(drop)
    }

    /// Sends statements, and leaves their answer to the caller.
    pub async fn start(&mut self, sql: &str) -> Result<(), Fault> {
        self.send(|out| frontend::query(sql, out)).await
    }

    /// The next message with this tag; `None` at the end of the answer.
    pub async fn next_of(&mut self, tag: u8) -> Result<Option<Bytes>, Fault> {
        loop {
            match self.next().await? {
                frame if frame.tag == tag => return Ok(Some(frame.body)),
                Frame { tag: b'Z', .. } => return Ok(None),
                _ => {}
            }
        }
    }

    /// The future can be dropped without a loss.
    pub async fn next(&mut self) -> Result<Frame, Fault> {
        loop {
            if let Some(frame) = self.buffered()? {
                return Ok(frame);
            }
            self.received.reserve(READ_BYTES);
            if self.stream.read_buf(&mut self.received).await.map_err(errors::of_socket)? == 0 {
                return Err(Fault::temporary("the server has closed the connection"));
            }
        }
    }

    /// The next message, if it has arrived.
    pub fn buffered(&mut self) -> Result<Option<Frame>, Fault> {
        let Some(&[tag, a, b, c, d]) = self.received.first_chunk() else { return Ok(None) };
        let length = u32::from_be_bytes([a, b, c, d]) as usize;
        if !(4..=MESSAGE_BYTES_MAX).contains(&length) {
            return Err(malformed());
        }
        if self.received.len() <= length {
            return Ok(None);
        }
        self.received.advance(5);
        let body = self.received.split_to(length - 4).freeze();
        if length > 16 * READ_BYTES {
            // Otherwise the buffer keeps the size of the largest message.
            self.received = BytesMut::from(&self.received[..]);
        }
        if tag == b'E' { Err(errors::of_server(&body)) } else { Ok(Some(Frame { tag, body })) }
    }

    /// Sends data during `COPY` or replication.
    pub async fn send_data(&mut self, data: &[u8]) -> Result<(), Fault> {
        self.send(|out| frontend::CopyData::new(data).map(|message| message.write(out))).await
    }

    /// Sends all data of a `COPY FROM STDIN` in one message, and ends the copy. The server reads a whole message before it writes a row.
    pub async fn finish_copy(&mut self, data: &[u8]) -> Result<(), Fault> {
        self.send(|out| {
            frontend::CopyData::new(data)?.write(out);
            frontend::copy_done(out);
            Ok(())
        })
        .await
    }

    /// Waits until the server has ended the session, and so has released its slots.
    pub async fn close(mut self) {
        let closing = within(self.query_time, async {
            self.send(|out| {
                frontend::terminate(out);
                Ok(())
            })
            .await?;
            tokio::io::copy(&mut self.stream, &mut tokio::io::sink()).await.map_err(errors::of_socket)
        });
        drop(closing.await);
    }

    async fn send(&mut self, write: impl FnOnce(&mut BytesMut) -> std::io::Result<()>) -> Result<(), Fault> {
        let mut out = BytesMut::new();
        write(&mut out).map_err(|error| Fault::lasting(error, "correct the settings of the connector"))?;
        self.stream.write_all(&out).await.map_err(errors::of_socket)?;
        self.stream.flush().await.map_err(errors::of_socket)
    }
}

async fn within<T>(limit: Duration, work: impl Future<Output = Result<T, Fault>>) -> Result<T, Fault> {
    timeout(limit, work).await.map_err(|_| Fault::temporary(format!("no response within {limit:?}")))?
}
