//! What all drivers answer: rows, the types of their cells, and errors.

use connect_model::Type;
use connector::Fault;

/// The text of each cell, or null.
pub(crate) type Row = Vec<Option<Vec<u8>>>;

/// The names and types of the columns of a result.
pub(crate) type Shape = Vec<(String, CellType)>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum CellType {
    Plain(Type),
    /// Bytes after `\x`.
    Hex,
    /// One byte, which is 0 or 1.
    Bit,
    /// The precision and the scale, if the column has them. Only this type follows `numeric.mapping`, as in Java.
    Numeric(Option<(i32, i32)>),
    Decimal {
        precision: i32,
        scale: i32,
    },
    Year,
    Date,
    Time,
    ZonedTime,
    /// In the zone of the settings.
    Timestamp,
    /// In UTC.
    Instant,
    /// Java's source leaves most of these out. They become optional strings, which old readers of a schema can ignore.
    Other,
}

impl CellType {
    pub(super) fn has_date(self) -> bool {
        matches!(self, Self::Date | Self::Timestamp | Self::Instant)
    }
}

#[derive(Debug, PartialEq)]
pub(crate) enum Error {
    /// Some data is refused, and other data can succeed. The text shows no value.
    Data(String),
    /// As `Data`, but a foreign key has refused it, so it can succeed after a change of another row.
    Early(String),
    Fault(Fault),
}

impl Error {
    /// For a message of the server that can show a value.
    pub(super) fn of_state(state: &str, detail: &str) -> Self {
        let what = match state {
            "22001" => "a value is too long",
            "22003" | "22008" => "a value is out of range",
            "23000" => "a value is not unique",
            "P0001" | "45000" => "a trigger or a function rejects a row",
            _ => "a value is not valid",
        };
        Self::Data(format!("{what}{detail} (SQLSTATE {state})"))
    }
}

impl From<Fault> for Error {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}

impl From<String> for Error {
    fn from(why: String) -> Self {
        Self::Data(why)
    }
}

impl From<Error> for Fault {
    fn from(error: Error) -> Self {
        match error {
            Error::Data(why) | Error::Early(why) => Self::lasting(why, REMEDY),
            Error::Fault(fault) => fault,
        }
    }
}

pub(super) const REMEDY: &str = "correct the database or the settings, and restart the task";

/// What a session is for.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Access {
    Read,
    Write,
    Upsert,
}
