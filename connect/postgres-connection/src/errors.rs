//! Which errors pass by themselves, and the remedies for the others.

use std::str::FromStr;

use connector::Fault;
use net::tls::TlsHandshakeError;

/// Beginnings of SQLSTATE: connections, conflicts, resources, a slot in use, a lock, a server that stops or starts, and a
/// snapshot that is too old.
const TEMPORARY: [&str; 8] = ["0800", "25P03", "40", "53", "55006", "55P03", "57", "72000"];

/// The fault for an answer that cannot be read.
pub fn malformed() -> Fault {
    Fault::lasting("the response does not follow PostgreSQL's protocol", "check the host and the port")
}

/// A number in an answer.
pub fn number<T: FromStr>(text: &str) -> Result<T, Fault> {
    text.parse().map_err(|_| malformed())
}

pub(crate) fn of_socket(error: std::io::Error) -> Fault {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<TlsHandshakeError>()) {
        Some(tls) if tls.is_lasting() => {
            Fault::lasting(tls, "correct sslmode, sslrootcert or the certificates")
        }
        _ => Fault::temporary(error),
    }
}

/// The fault for an `ErrorResponse`, with the SQLSTATE as its code. The detail can show a row, and is left out.
pub(crate) fn of_server(body: &[u8]) -> Fault {
    let text = String::from_utf8_lossy(body);
    let field = |letter| text.split('\0').find_map(|field| field.strip_prefix::<char>(letter));
    let code = field('C').unwrap_or_default();
    let cause = format!("{:.500} (SQLSTATE {code:.5})", field('M').unwrap_or_default());
    let remedy = match code {
        _ if TEMPORARY.iter().any(|start| code.starts_with(start)) => {
            return Fault::temporary(cause).with_code(code);
        }
        "28000" | "28P01" => "correct the user, the password, sslmode or the server's pg_hba.conf",
        "3D000" => "correct the name of the database",
        "42501" => "grant this right to the user, and restart the task",
        _ => field('H').unwrap_or("correct the database or the settings, and restart the task"),
    };
    Fault::lasting(cause, remedy).with_code(code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_code_decides_and_the_detail_is_hidden() {
        assert_eq!(
            of_server(b"C57P01\0Mbye\0Da row\0\0"),
            Fault::temporary("bye (SQLSTATE 57P01)").with_code("57P01")
        );
        assert_eq!(
            of_server(b"C55000\0Mno\0Htry\0\0"),
            Fault::lasting("no (SQLSTATE 55000)", "try").with_code("55000")
        );
    }

    #[test]
    fn the_code_does_not_depend_on_the_cause() {
        let reworded = Fault { cause: "other words".into(), ..of_server(b"C42704\0Mno\0\0") };
        assert!(reworded.about("the slot").has_code("42704"));
        assert!(!Fault::temporary("no (SQLSTATE 42704)").has_code("42704"));
    }
}
