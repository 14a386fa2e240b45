//! MySQL and MariaDB, with the part of their protocol that has statements and rows as text.

mod errors;
mod login;
mod options;
mod packets;

use connect_model::Type;
use postgres_connection::Reader;

use super::answers::{CellType, Error, Row, Shape};
use errors::malformed;
pub(super) use options::Options;
use packets::{MESSAGE_BYTES_MAX, Packets, cell, count, integer};

const BINARY_CHARACTER_SET: u64 = 63;
const UNSIGNED: u64 = 1 << 5;
const MORE_RESULTS: u64 = 1 << 3;

pub(super) struct Link {
    packets: Packets,
    next: Next,
    /// The columns of the last result that had any.
    shape: Shape,
    /// How many statements of the answer were updates that found no row.
    idle_updates: u64,
    /// The server closes the connection after a longer message, which would look like a temporary fault.
    message_bytes_max: usize,
    has_null_for_zero_dates: bool,
}

/// What the server sends next.
#[derive(PartialEq)]
enum Next {
    Result,
    Row,
    Nothing,
}

impl Link {
    pub(super) async fn open(options: &Options) -> Result<Self, Error> {
        let mut link = Self {
            packets: login::log_in(options).await?,
            next: Next::Nothing,
            shape: Shape::new(),
            idle_updates: 0,
            message_bytes_max: MESSAGE_BYTES_MAX,
            has_null_for_zero_dates: options.has_null_for_zero_dates,
        };
        for statement in &options.setup {
            link.run(statement).await?;
        }
        let row = link.run("SELECT @@max_allowed_packet").await?;
        let limit = row.and_then(|mut row| String::from_utf8(row.pop()??).ok()?.parse().ok());
        link.message_bytes_max = limit.unwrap_or(MESSAGE_BYTES_MAX);
        Ok(link)
    }

    pub(super) async fn transact(&mut self, statements: &str) -> Result<u64, Error> {
        let message = format!("START TRANSACTION;{statements}COMMIT");
        if message.len() + 1 >= self.message_bytes_max {
            return Err(Error::Data("the row is larger than the server's max_allowed_packet".into()));
        }
        let answer = self.run(&message).await;
        if let Err(Error::Data(_) | Error::Early(_)) = answer {
            self.run("ROLLBACK").await?;
        }
        answer.map(|_| self.idle_updates)
    }

    pub(super) async fn start_described(&mut self, query: &str) -> Result<Shape, Error> {
        self.start(query).await?;
        let message = self.packets.read().await?;
        self.read_shape(&message).await?;
        Ok(self.shape.clone())
    }

    pub(super) async fn start(&mut self, query: &str) -> Result<(), Error> {
        self.next = Next::Result;
        self.idle_updates = 0;
        self.packets.query(query).await
    }

    pub(super) async fn next_row(&mut self) -> Result<Option<Row>, Error> {
        while self.next != Next::Nothing {
            let message = self.packets.read().await?;
            let status = match (&self.next, &message[..]) {
                (Next::Row, [0xfe, _, _, status, _]) => u64::from(*status),
                (Next::Row, row) => return self.row(Reader(row)).map(Some).ok_or_else(malformed),
                (_, [0, summary @ ..]) => self.sum_up(Reader(summary)).ok_or_else(malformed)?,
                (_, head) => {
                    self.read_shape(head).await?;
                    continue;
                }
            };
            self.next = if status & MORE_RESULTS == 0 { Next::Nothing } else { Next::Result };
        }
        Ok(None)
    }

    /// Returns the last row of the answer.
    async fn run(&mut self, statements: &str) -> Result<Option<Row>, Error> {
        self.start(statements).await?;
        let mut last = None;
        while let Some(row) = self.next_row().await? {
            last = Some(row);
        }
        Ok(last)
    }

    /// `head` is the first message of a result, with the number of its columns.
    async fn read_shape(&mut self, head: &[u8]) -> Result<(), Error> {
        let columns = count(&mut Reader(head)).and_then(|count| u16::try_from(count).ok());
        self.shape.clear();
        for _ in 0..columns.filter(|count| *count > 0).ok_or_else(malformed)? {
            self.shape.push(column(Reader(&self.packets.read().await?)).ok_or_else(malformed)?);
        }
        self.next = Next::Row;
        matches!(self.packets.read().await?[..], [0xfe, _, _, _, _]).then_some(()).ok_or_else(malformed)
    }

    fn row(&self, mut fields: Reader<'_>) -> Option<Row> {
        let next = |(_, kind): &(String, CellType)| {
            let is_null = |text: &[u8]| {
                self.has_null_for_zero_dates && kind.has_date() && text.starts_with(b"0000-00-00")
            };
            Some(cell(&mut fields)?.filter(|text| !is_null(text)).map(Vec::from))
        };
        let row: Row = self.shape.iter().map(next).collect::<Option<_>>()?;
        fields.0.is_empty().then_some(row)
    }

    /// Reads the end of a statement without a result, and returns the status of the session.
    fn sum_up(&mut self, mut fields: Reader<'_>) -> Option<u64> {
        let found_rows = count(&mut fields)?;
        let _last_id = count(&mut fields)?;
        let status = integer(&mut fields, 2)?;
        let _warnings = fields.bytes(2)?;
        if found_rows == 0
            && cell(&mut fields).flatten().is_some_and(|text| text.starts_with(b"Rows matched"))
        {
            self.idle_updates += 1;
        }
        Some(status)
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        if self.next == Next::Nothing {
            self.packets.quit();
        }
    }
}

fn column(mut fields: Reader<'_>) -> Option<(String, CellType)> {
    let [_catalog, _schema, _alias, _table, name, _origin, facts] =
        std::array::from_fn(|_| cell(&mut fields));
    let mut facts = Reader(facts??);
    let character_set = integer(&mut facts, 2)?;
    let length = integer(&mut facts, 4)?;
    let code = facts.u8()?;
    let is_unsigned = integer(&mut facts, 2)? & UNSIGNED != 0;
    let scale = i32::from(facts.u8()?);
    let whole = |signed, unsigned| CellType::Plain(if is_unsigned { unsigned } else { signed });
    let kind = match code {
        16 if length == 1 => CellType::Bit,
        1 => whole(Type::Int8, Type::Int16),
        2 => whole(Type::Int16, Type::Int32),
        3 | 9 => whole(Type::Int32, Type::Int64),
        8 => CellType::Plain(Type::Int64),
        4 => CellType::Plain(Type::Float32),
        5 => CellType::Plain(Type::Float64),
        // The length includes the point and the sign.
        0 | 246 => CellType::Decimal {
            precision: i32::try_from(length).ok()? - i32::from(scale > 0) - i32::from(!is_unsigned),
            scale,
        },
        13 => CellType::Year,
        10 => CellType::Date,
        11 => CellType::Time,
        12 => CellType::Timestamp,
        7 => CellType::Instant,
        // JSON has the binary character set.
        245 => CellType::Plain(Type::String),
        _ if character_set == BINARY_CHARACTER_SET => CellType::Plain(Type::Bytes),
        _ => CellType::Plain(Type::String),
    };
    Some((format!("{:.256}", String::from_utf8_lossy(name??)), kind))
}
