//! MySQL and MariaDB.

use connect_model::Type;
use connector::Fault;
use mysql_async::consts::{ColumnFlags, ColumnType};
use mysql_async::prelude::Queryable;
use mysql_async::{
    Column, Conn, DriverError, IoError, OptsBuilder, QueryResult, ServerError, TextProtocol, Value,
};

use super::answers::{CellType, Error, REMEDY, Row, Shape};
use super::mysql_options::Options;

const BINARY_CHARACTER_SET: u16 = 63;

pub(super) struct Link {
    /// `None` only during the drop.
    connection: Option<Conn>,
    has_unread_rows: bool,
    /// The server closes the connection after a longer message, which would look like a temporary fault.
    message_bytes_max: usize,
    has_null_for_zero_dates: bool,
}

impl Link {
    pub(super) async fn open(options: &Options) -> Result<Self, Error> {
        let mut connection = match Conn::new(options.login.clone()).await {
            Err(mysql_async::Error::Driver(DriverError::NoClientSslFlagFromServer))
                if options.allows_plain_text =>
            {
                Conn::new(OptsBuilder::from_opts(options.login.clone()).ssl_opts(None)).await?
            }
            opened => opened?,
        };
        let message_bytes_max =
            connection.query_first("SELECT @@max_allowed_packet").await?.unwrap_or(usize::MAX);
        Ok(Self {
            connection: Some(connection),
            has_unread_rows: false,
            message_bytes_max,
            has_null_for_zero_dates: options.has_null_for_zero_dates,
        })
    }

    pub(super) async fn transact(&mut self, statements: &str) -> Result<(), Error> {
        let message = format!("START TRANSACTION;{statements}COMMIT");
        if message.len() + 1 >= self.message_bytes_max {
            return Err(Error::Data("the row is larger than the server's max_allowed_packet".into()));
        }
        let answer = self.connection().query_drop(message.as_str()).await.map_err(Error::from);
        if let Err(Error::Data(_)) = answer {
            self.connection().query_drop("ROLLBACK").await?;
        }
        answer
    }

    pub(super) async fn describe(&mut self, query: &str) -> Result<Shape, Error> {
        let result = self.connection().query_iter(query).await?;
        let shape = result.columns_ref().iter().map(|it| (it.name_str().into(), cell_type(it))).collect();
        result.drop_result().await?;
        Ok(shape)
    }

    pub(super) async fn start(&mut self, query: &str) -> Result<(), Error> {
        self.has_unread_rows = true;
        Ok(self.connection().query_iter(query).await.map(drop)?)
    }

    pub(super) async fn next_row(&mut self) -> Result<Option<Row>, Error> {
        let Some(row) = QueryResult::<TextProtocol>::new(self.connection()).next().await? else {
            self.has_unread_rows = false;
            return Ok(None);
        };
        let cell = |(column, value): (&Column, Value)| {
            let Value::Bytes(text) = value else { return None };

            (!(self.has_null_for_zero_dates
                && text.starts_with(b"0000-00-00")
                && cell_type(column).has_date()))
            .then_some(text)
        };
        Ok(Some(row.columns().iter().zip(row.unwrap()).map(cell).collect()))
    }

    fn connection(&mut self) -> &mut Conn {
        self.connection.as_mut().expect("the link is not dropped")
    }
}

impl Drop for Link {
    /// Within a runtime, the library would first read the rest of the table.
    fn drop(&mut self) {
        if let Some(connection) = self.connection.take().filter(|_| self.has_unread_rows) {
            drop(std::thread::Builder::new().spawn(|| drop(connection)));
        }
    }
}

impl From<mysql_async::Error> for Error {
    fn from(error: mysql_async::Error) -> Self {
        use mysql_async::Error::{Driver, Io, Server};
        const TLS: &str = "correct sslMode or the certificates";
        Self::Fault(match error {
            Server(error) => return judge(error),
            Io(IoError::Io(error)) if error.get_ref().is_some_and(|it| it.is::<rustls::Error>()) => {
                Fault::lasting(error, TLS)
            }
            Io(IoError::Io(error)) => Fault::temporary(error),
            Io(IoError::Tls(error)) => Fault::lasting(error, TLS),
            Driver(DriverError::NoClientSslFlagFromServer) => Fault::lasting("the server has no TLS", TLS),
            Driver(error @ (DriverError::ConnectionClosed | DriverError::PacketOutOfOrder)) => {
                Fault::temporary(error)
            }
            other => Fault::lasting(other, REMEDY),
        })
    }
}

fn judge(ServerError { code, message, state }: ServerError) -> Error {
    // A message about syntax quotes the statement.
    let cause = format!("{:.500} (error {code})", message.split(" near '").next().unwrap_or_default());
    match code {
        // A full disk, too many connections, locks, a server that takes no writes, and an interruption.
        1021 | 1114 | 1040 | 1203 | 1226 | 1020 | 1205 | 1290 | 1836 | 1317 | 1927 | 4031 => {
            Fault::temporary(cause).into()
        }
        _ if state.starts_with("08") || state.starts_with("40") => Fault::temporary(cause).into(),
        1044 | 1045 | 1698 => {
            Fault::lasting(cause, "correct the user, the password, the database or sslMode").into()
        }
        1142 | 1143 => Fault::lasting(cause, "grant this right to the user, and restart the task").into(),
        // Constraints, limits, and invalid columns. These messages show only names.
        1048 | 1364 | 1369 | 1451 | 1452 | 3819 | 4025 | 1117 | 1118 | 1060 | 1067 | 1103 | 1166 => {
            Error::Data(cause)
        }
        _ if matches!(code, 1265 | 1366 | 1525 | 1526 | 1644 | 3854 | 3988)
            || state.starts_with("22")
            || state.starts_with("23") =>
        {
            let place = message.rfind(" for column ").max(message.rfind(" for key "));
            Error::of_state(&state, place.map_or("", |at| &message[at..]))
        }
        _ => Fault::lasting(cause, REMEDY).into(),
    }
}

fn cell_type(column: &Column) -> CellType {
    use ColumnType::*;
    let is_unsigned = column.flags().contains(ColumnFlags::UNSIGNED_FLAG);
    let integer = |signed, unsigned| CellType::Plain(if is_unsigned { unsigned } else { signed });
    match column.column_type() {
        MYSQL_TYPE_BIT if column.column_length() == 1 => CellType::Bit,
        MYSQL_TYPE_TINY => integer(Type::Int8, Type::Int16),
        MYSQL_TYPE_SHORT => integer(Type::Int16, Type::Int32),
        MYSQL_TYPE_INT24 | MYSQL_TYPE_LONG => integer(Type::Int32, Type::Int64),
        MYSQL_TYPE_LONGLONG => CellType::Plain(Type::Int64),
        MYSQL_TYPE_FLOAT => CellType::Plain(Type::Float32),
        MYSQL_TYPE_DOUBLE => CellType::Plain(Type::Float64),
        MYSQL_TYPE_DECIMAL | MYSQL_TYPE_NEWDECIMAL => {
            // The length includes the point and the sign.
            let (length, scale) = (column.column_length().cast_signed(), i32::from(column.decimals()));
            CellType::Decimal { precision: length - i32::from(scale > 0) - i32::from(!is_unsigned), scale }
        }
        MYSQL_TYPE_YEAR => CellType::Year,
        MYSQL_TYPE_DATE => CellType::Date,
        MYSQL_TYPE_TIME => CellType::Time,
        MYSQL_TYPE_DATETIME => CellType::Timestamp,
        MYSQL_TYPE_TIMESTAMP => CellType::Instant,
        MYSQL_TYPE_JSON => CellType::Plain(Type::String),
        _ if column.character_set() == BINARY_CHARACTER_SET => CellType::Plain(Type::Bytes),
        _ => CellType::Plain(Type::String),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_names_the_key_without_its_value() {
        let message = "Duplicate entry 'a for column secret' for key 'PRIMARY'".into();
        let expected = Error::Data("a value is not unique for key 'PRIMARY' (SQLSTATE 23000)".into());
        assert_eq!(judge(ServerError { code: 1062, message, state: "23000".into() }), expected);
    }
}
