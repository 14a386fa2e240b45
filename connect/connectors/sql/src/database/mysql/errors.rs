//! Which errors of the server concern a record.

use connector::Fault;
use mysql_connection::ServerError;

use crate::database::answers::Error;
use crate::dialect::OTHER_ROW;

impl From<mysql_connection::Error> for Error {
    fn from(error: mysql_connection::Error) -> Self {
        let mysql_connection::Error::Server(ServerError { code, state, message }) = &error else {
            return Fault::from(error).into();
        };
        let (code, state, message, fault) = (*code, state.clone(), message.clone(), Fault::from(error));
        let cause = fault.cause.clone();
        match code {
            _ if fault.is_temporary() => fault.into(),
            1216 | 1217 | 1451 | 1452 => Error::Early(cause),
            1690 if message.contains(OTHER_ROW) => Error::Data(
                "a value is not unique: it belongs to a row with another key than that of the record. \
                 The table needs the primary key of the records, with a binary collation if keys differ only in case or accents".into(),
            ),
            // Constraints, limits, and invalid columns. These messages show only names.
            1048 | 1364 | 1369 | 3819 | 4025 | 1117 | 1118 | 1060 | 1067 | 1103 | 1166 => Error::Data(cause),
            _ if matches!(code, 1265 | 1366 | 1525 | 1526 | 1644 | 3854 | 3988)
                || state.starts_with("22")
                || state.starts_with("23") =>
            {
                let place = message.rfind(" for column ").max(message.rfind(" for key "));
                Error::of_state(&state, place.map_or("", |at| &message[at..]))
            }
            _ => fault.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_names_the_key_without_its_value() {
        let message = "Duplicate entry 'a for column secret' for key 'PRIMARY'".into();
        let error =
            mysql_connection::Error::Server(ServerError { code: 1062, state: "23000".into(), message });
        assert_eq!(
            Error::from(error),
            Error::Data("a value is not unique for key 'PRIMARY' (SQLSTATE 23000)".into())
        );
    }
}
