//! Which errors pass by themselves, and the remedies for the others.

use connector::Fault;
use net::tls::TlsHandshakeError;

pub(crate) const TLS_REMEDY: &str = "correct the certificates, or sslMode in the URL, or database.ssl.mode";

/// Why an exchange has failed.
#[derive(Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Error {
    Server(ServerError),
    Fault(Fault),
}

/// What the server has reported.
#[derive(Debug)]
pub struct ServerError {
    /// Its own number.
    pub code: u16,
    /// The SQLSTATE; empty before the login.
    pub state: String,
    /// It can show a value.
    pub message: String,
}

/// The error for an answer that cannot be read.
pub fn malformed() -> Error {
    Fault::lasting("the response does not follow MySQL's protocol", "check the host and the port").into()
}

pub(crate) fn of_socket(error: std::io::Error) -> Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<TlsHandshakeError>()) {
        Some(tls) if tls.is_lasting() => Fault::lasting(tls, TLS_REMEDY).into(),
        _ => Fault::temporary(error).into(),
    }
}

pub(crate) fn of_server(body: &[u8]) -> Error {
    let Some((code, text)) = body.split_first_chunk() else { return malformed() };
    let text = String::from_utf8_lossy(text);
    let (state, message) =
        text.strip_prefix('#').and_then(|rest| rest.split_at_checked(5)).unwrap_or(("", &text));
    Error::Server(ServerError {
        code: u16::from_le_bytes(*code),
        state: state.into(),
        message: message.into(),
    })
}

impl From<Fault> for Error {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}

/// The fault has the number of the server as its code.
impl From<Error> for Fault {
    fn from(error: Error) -> Self {
        let ServerError { code, state, message } = match error {
            Error::Fault(fault) => return fault,
            Error::Server(error) => error,
        };
        // Commands hide what follows `password:`.
        let message = message
            .replace("(using password: YES)", "with a password")
            .replace("(using password: NO)", "without a password");
        // A message about syntax quotes the statement.
        let cause = format!("{:.500} (error {code})", message.split(" near '").next().unwrap_or_default());
        let fault = match code {
            // A full disk, too many connections, locks, a server that takes no writes, and an interruption.
            1021 | 1114 | 1040 | 1203 | 1226 | 1020 | 1205 | 1290 | 1792 | 1836 | 1317 | 1927 | 4031 => {
                Fault::temporary(cause)
            }
            // No memory or thread, a server that stops or is offline, time limits, and a table that was altered meanwhile.
            1037 | 1041 | 1135 | 1053 | 3032 | 1969 | 3024 | 1412 => Fault::temporary(cause),
            _ if state.starts_with("08") || state.starts_with("40") => Fault::temporary(cause),
            1044 | 1045 | 1698 => {
                Fault::lasting(cause, "correct the user, the password, the database or the mode of TLS")
            }
            1142 | 1143 | 1227 => Fault::lasting(cause, "grant this right to the user, and restart the task"),
            _ => Self::lasting(cause, "correct the database or the settings, and restart the task"),
        };
        fault.with_code(&code.to_string())
    }
}
