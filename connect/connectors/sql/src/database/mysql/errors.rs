//! Which errors pass by themselves, which concern a record, and the remedies for the others.

use connector::Fault;
use net::tls::TlsHandshakeError;

use crate::database::answers::{Error, REMEDY};
use crate::dialect::OTHER_ROW;

pub(super) const TLS_REMEDY: &str = "correct sslMode or the certificates";

pub(super) fn malformed() -> Error {
    Fault::lasting("the answer does not follow MySQL's protocol", "check the host and the port").into()
}

pub(super) fn of_socket(error: std::io::Error) -> Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<TlsHandshakeError>()) {
        Some(tls) if tls.is_lasting() => Fault::lasting(tls, TLS_REMEDY).into(),
        _ => Fault::temporary(error).into(),
    }
}

/// An error has no SQLSTATE before the login.
pub(super) fn of_server(body: &[u8]) -> Error {
    let Some((code, text)) = body.split_first_chunk() else { return malformed() };
    let text = String::from_utf8_lossy(text);
    let (state, message) =
        text.strip_prefix('#').and_then(|rest| rest.split_at_checked(5)).unwrap_or(("", &text));
    judge(u16::from_le_bytes(*code), state, message)
}

fn judge(code: u16, state: &str, message: &str) -> Error {
    // A message about syntax quotes the statement.
    let cause = format!("{:.500} (error {code})", message.split(" near '").next().unwrap_or_default());
    match code {
        // A full disk, too many connections, locks, a server that takes no writes, and an interruption.
        1021 | 1114 | 1040 | 1203 | 1226 | 1020 | 1205 | 1290 | 1792 | 1836 | 1317 | 1927 | 4031 => {
            Fault::temporary(cause).into()
        }
        // No memory or thread, a server that stops or is offline, time limits, and a table that was altered meanwhile.
        1037 | 1041 | 1135 | 1053 | 3032 | 1969 | 3024 | 1412 => Fault::temporary(cause).into(),
        _ if state.starts_with("08") || state.starts_with("40") => Fault::temporary(cause).into(),
        1044 | 1045 | 1698 => {
            Fault::lasting(cause, "correct the user, the password, the database or sslMode").into()
        }
        1142 | 1143 => Fault::lasting(cause, "grant this right to the user, and restart the task").into(),
        1216 | 1217 | 1451 | 1452 => Error::Early(cause),
        1690 if message.contains(OTHER_ROW) => Error::Data(
            "a value is not unique: it belongs to a row with another key than that of the record".into(),
        ),
        // Constraints, limits, and invalid columns. These messages show only names.
        1048 | 1364 | 1369 | 3819 | 4025 | 1117 | 1118 | 1060 | 1067 | 1103 | 1166 => Error::Data(cause),
        _ if matches!(code, 1265 | 1366 | 1525 | 1526 | 1644 | 3854 | 3988)
            || state.starts_with("22")
            || state.starts_with("23") =>
        {
            let place = message.rfind(" for column ").max(message.rfind(" for key "));
            Error::of_state(state, place.map_or("", |at| &message[at..]))
        }
        _ => Fault::lasting(cause, REMEDY).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_names_the_key_without_its_value() {
        let message = b"\x26\x04#23000Duplicate entry 'a for column secret' for key 'PRIMARY'";
        let expected = Error::Data("a value is not unique for key 'PRIMARY' (SQLSTATE 23000)".into());
        assert_eq!(of_server(message), expected);
    }
}
