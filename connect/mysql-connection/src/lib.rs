//! A connection to MySQL or MariaDB, for the SQL connectors and the source of changes: statements and rows as text, and raw commands.

mod errors;
mod fields;
mod login;
mod packets;
mod tls;

use bytes::Bytes;
pub use errors::{Error, ServerError, malformed};
pub use fields::Fields;
pub use login::Login;
pub use packets::MESSAGE_BYTES_MAX;
use packets::Packets;
pub use tls::{TlsMode, read_store};

const BINARY_CHARACTER_SET: u64 = 63;
const UNSIGNED: u64 = 1 << 5;
const MORE_RESULTS: u64 = 1 << 3;

/// A session. Its methods fail with the error of the server, or with a fault of the socket.
pub struct Connection {
    packets: Packets,
    next: Next,
    /// The columns of the last result that had any.
    pub columns: Vec<Column>,
    /// How many statements of the answer were updates that found no row. The server must speak English.
    pub idle_updates: u64,
}

/// A column of a result.
#[allow(missing_docs, reason = "the names say it")]
pub struct Column {
    pub name: String,
    /// The protocol's number for the type.
    pub code: u8,
    pub length: u64,
    pub scale: u8,
    pub is_unsigned: bool,
    pub is_binary: bool,
}

/// What the server sends next.
#[derive(PartialEq)]
enum Next {
    Result,
    Row,
    Nothing,
}

impl Connection {
    /// The fault is temporary if the server is away, and lasting if it refuses the login or TLS fails.
    #[io::boxed]
    pub async fn open(login: &Login) -> Result<Self, Error> {
        Ok(Self {
            packets: login::log_in(login).await?,
            next: Next::Nothing,
            columns: Vec::new(),
            idle_updates: 0,
        })
    }

    /// Sends statements, and leaves their answer to [`Self::next_row`].
    pub async fn start(&mut self, statements: &str) -> Result<(), Error> {
        self.idle_updates = 0;
        self.command(&[&[3], statements.as_bytes()].concat()).await
    }

    /// As [`Self::start`] for one query, whose [`Self::columns`] are then known.
    pub async fn start_described(&mut self, query: &str) -> Result<(), Error> {
        self.start(query).await?;
        let message = self.message().await?;
        self.read_columns(&message).await
    }

    /// The next row of any result, for [`Fields::cell`]; `None` at the end of the answer.
    pub async fn next_row(&mut self) -> Result<Option<Bytes>, Error> {
        while self.next != Next::Nothing {
            let message = self.message().await?;
            let status = match (&self.next, &message[..]) {
                (Next::Row, [0xfe, _, _, status, _]) => u64::from(*status),
                (Next::Row, _) => return Ok(Some(message)),
                (_, [0, summary @ ..]) => self.sum_up(Fields(summary)).ok_or_else(malformed)?,
                (_, head) => {
                    self.read_columns(head).await?;
                    continue;
                }
            };
            self.next = if status & MORE_RESULTS == 0 { Next::Nothing } else { Next::Result };
        }
        Ok(None)
    }

    /// The first `N` cells of all rows of the answer. Null, and a cell that a row lacks, are empty.
    pub async fn query<const N: usize>(&mut self, statements: &str) -> Result<Vec<[String; N]>, Error> {
        self.start(statements).await?;
        let mut rows = Vec::new();
        while let Some(row) = self.next_row().await? {
            let mut fields = Fields(&row);
            rows.push(std::array::from_fn(|_| {
                String::from_utf8_lossy(fields.cell().flatten().unwrap_or_default()).into_owned()
            }));
        }
        Ok(rows)
    }

    /// Begins an exchange with a command and its arguments.
    pub async fn command(&mut self, message: &[u8]) -> Result<(), Error> {
        self.next = Next::Result;
        self.packets.command(message).await
    }

    /// The next message of an exchange. The future can be dropped without a loss.
    pub async fn message(&mut self) -> Result<Bytes, Error> {
        self.packets.read().await
    }

    /// The next message, if it has arrived.
    pub fn buffered(&mut self) -> Result<Option<Bytes>, Error> {
        self.packets.buffered(MESSAGE_BYTES_MAX)
    }

    /// `head` is the first message of a result, with the number of its columns.
    async fn read_columns(&mut self, head: &[u8]) -> Result<(), Error> {
        let columns = Fields(head).count().and_then(|count| u16::try_from(count).ok());
        self.columns.clear();
        for _ in 0..columns.filter(|count| *count > 0).ok_or_else(malformed)? {
            self.columns.push(column(Fields(&self.packets.read().await?)).ok_or_else(malformed)?);
        }
        self.next = Next::Row;
        matches!(self.message().await?[..], [0xfe, _, _, _, _]).then_some(()).ok_or_else(malformed)
    }

    /// Reads the end of a statement without a result, and returns the status of the session.
    fn sum_up(&mut self, mut fields: Fields<'_>) -> Option<u64> {
        let found_rows = fields.count()?;
        let _last_id = fields.count()?;
        let status = fields.integer(2)?;
        let _warnings = fields.bytes(2)?;
        if found_rows == 0 && fields.cell().flatten().is_some_and(|text| text.starts_with(b"Rows matched")) {
            self.idle_updates += 1;
        }
        Some(status)
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        if self.next == Next::Nothing {
            self.packets.quit();
        }
    }
}

fn column(mut fields: Fields<'_>) -> Option<Column> {
    let [_catalog, _schema, _alias, _table, name, _origin, facts] = std::array::from_fn(|_| fields.cell());
    let mut facts = Fields(facts??);
    Some(Column {
        name: format!("{:.256}", String::from_utf8_lossy(name??)),
        is_binary: facts.integer(2)? == BINARY_CHARACTER_SET,
        length: facts.integer(4)?,
        code: facts.u8()?,
        is_unsigned: facts.integer(2)? & UNSIGNED != 0,
        scale: facts.u8()?,
    })
}
