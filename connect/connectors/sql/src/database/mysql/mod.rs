//! MySQL and MariaDB.

mod errors;
mod options;

use connect_model::Type;
use mysql_connection::{Column, Connection, Fields, MESSAGE_BYTES_MAX, malformed};

use super::answers::{CellType, Error, Row, Shape};
pub(super) use options::Options;

pub(super) struct Link {
    connection: Connection,
    /// The server closes the connection after a longer message, which would look like a temporary fault.
    message_bytes_max: usize,
    has_null_for_zero_dates: bool,
}

impl Link {
    pub(super) async fn open(options: &Options) -> Result<Self, Error> {
        let mut connection = Connection::open(&options.login).await?;
        for statement in &options.setup {
            connection.query::<0>(statement).await?;
        }
        let limit = connection
            .query("SELECT @@max_allowed_packet")
            .await?
            .pop()
            .and_then(|[limit]| limit.parse().ok());
        let message_bytes_max = limit.unwrap_or(MESSAGE_BYTES_MAX);
        Ok(Self { connection, message_bytes_max, has_null_for_zero_dates: options.has_null_for_zero_dates })
    }

    pub(super) async fn transact(&mut self, statements: &str) -> Result<u64, Error> {
        let message = format!("START TRANSACTION;{statements}COMMIT");
        if message.len() + 1 >= self.message_bytes_max {
            return Err(Error::Data("the row is larger than the server's max_allowed_packet".into()));
        }
        let answer = self.connection.query::<0>(&message).await.map_err(Error::from);
        if let Err(Error::Data(_) | Error::Early(_)) = answer {
            self.connection.query::<0>("ROLLBACK").await?;
        }
        answer.map(|_| self.connection.idle_updates)
    }

    pub(super) async fn start_described(&mut self, query: &str) -> Result<Shape, Error> {
        self.connection.start_described(query).await?;
        Ok(self.connection.columns.iter().map(|column| (column.name.clone(), cell_type(column))).collect())
    }

    pub(super) async fn start(&mut self, query: &str) -> Result<(), Error> {
        Ok(self.connection.start(query).await?)
    }

    pub(super) async fn next_row(&mut self) -> Result<Option<Row>, Error> {
        let row = self.connection.next_row().await?;
        Ok(row.map(|row| self.row(Fields(&row)).ok_or_else(malformed)).transpose()?)
    }

    fn row(&self, mut fields: Fields<'_>) -> Option<Row> {
        let next = |column: &Column| {
            let is_null = |text: &[u8]| {
                self.has_null_for_zero_dates
                    && text.starts_with(b"0000-00-00")
                    && cell_type(column).has_date()
            };
            Some(fields.cell()?.filter(|text| !is_null(text)).map(Vec::from))
        };
        let row: Row = self.connection.columns.iter().map(next).collect::<Option<_>>()?;
        fields.0.is_empty().then_some(row)
    }
}

fn cell_type(&Column { code, length, scale, is_unsigned, is_binary, .. }: &Column) -> CellType {
    let scale = i32::from(scale);
    let whole = |signed, unsigned| CellType::Plain(if is_unsigned { unsigned } else { signed });
    match code {
        16 if length == 1 => CellType::Bit,
        1 => whole(Type::Int8, Type::Int16),
        2 => whole(Type::Int16, Type::Int32),
        3 | 9 => whole(Type::Int32, Type::Int64),
        8 => CellType::Plain(Type::Int64),
        4 => CellType::Plain(Type::Float32),
        5 => CellType::Plain(Type::Float64),
        // The length includes the point and the sign.
        0 | 246 => CellType::Decimal {
            precision: length as i32 - i32::from(scale > 0) - i32::from(!is_unsigned),
            scale,
        },
        13 => CellType::Year,
        10 => CellType::Date,
        11 => CellType::Time,
        12 => CellType::Timestamp,
        7 => CellType::Instant,
        // JSON has the binary character set.
        245 => CellType::Plain(Type::String),
        _ if is_binary => CellType::Plain(Type::Bytes),
        _ => CellType::Plain(Type::String),
    }
}
