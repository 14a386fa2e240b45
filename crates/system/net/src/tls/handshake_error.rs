//! Why a TLS connection did not come about, in words that say what to do.

use std::io;
use std::sync::Arc;

use rustls::{AlertDescription, CertificateError, OtherError};

use super::time;
use crate::ForeignProtocol;

/// Why a handshake failed, seen from this end.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TlsHandshakeError {
    /// The date of the peer's certificate is over.
    #[error("the certificate of {subject} expired at {not_after}")]
    CertificateExpired {
        /// Its common name.
        subject: String,
        /// When, as `2026-12-22T13:00:00Z`.
        not_after: String,
    },
    /// The date of the peer's certificate has not begun, or the clock of this machine is wrong.
    #[error("the certificate of {subject} is not valid before {not_before}")]
    CertificateNotYetValid {
        /// Its common name.
        subject: String,
        /// When it begins.
        not_before: String,
    },
    /// The certificate is for other hosts than the one that was asked for.
    #[error("the certificate is for {}, not for {expected}", list(found))]
    WrongName {
        /// The host that was connected to.
        expected: String,
        /// The names in the certificate.
        found: Vec<String>,
    },
    /// Nobody in the trust store has issued the certificate.
    #[error(
        "the certificate of {subject} was issued by {issuer}, which is not in the trust store (ssl.truststore.*)"
    )]
    UnknownIssuer {
        /// The common name in the certificate.
        subject: String,
        /// The common name of the last issuer that is known.
        issuer: String,
    },
    /// The certificate has another fault.
    #[error("the certificate of {subject} is rejected: {detail}")]
    CertificateRefused {
        /// Its common name.
        subject: String,
        /// What is wrong with it.
        detail: String,
    },
    /// A client has no certificate, and `ssl.client.auth` is `required`. Java's clients send none if their issuer is not in the list that
    /// the listener sends.
    #[error(
        "the client sent no certificate, and ssl.client.auth is required: set ssl.keystore.* at the client, with a certificate whose \
         issuer is in the trust store of this listener"
    )]
    CertificateMissing,
    /// The peer refuses our certificate, or the lack of one.
    #[error("the peer ended the handshake with the alert {alert}{}", hint(alert))]
    RefusedByPeer {
        /// The alert's name in RFC 8446, such as `certificate_required`.
        alert: String,
    },
    /// There is no version or cipher suite that both sides accept.
    #[error("no protocol version or cipher suite is common to both sides: {detail}")]
    Incompatible {
        /// What was missing.
        detail: String,
    },
    /// The peer does not speak TLS.
    #[error(
        "the peer speaks {protocol}; this port speaks TLS: set security.protocol=SSL or SASL_SSL at the client"
    )]
    PlainText {
        /// What it speaks.
        protocol: ForeignProtocol,
    },
    /// What a server answered is not TLS, or it closed the connection.
    #[error("{detail}: perhaps that port has no TLS (security.protocol=PLAINTEXT or SASL_PLAINTEXT)")]
    NotTls {
        /// What came in place of an answer.
        detail: &'static str,
    },
    /// The principal could not be taken from the certificate.
    #[error("{detail}")]
    Principal {
        /// What the rules found.
        detail: String,
    },
    /// Something else is wrong with the messages of the handshake.
    #[error("{detail}")]
    Protocol {
        /// As rustls says it.
        detail: String,
    },
}

impl TlsHandshakeError {
    /// Whether another try fails in the same way until somebody has changed a setting or a certificate. A node that stops or starts may
    /// close the connection instead of answering.
    pub fn is_lasting(&self) -> bool {
        !matches!(self, Self::NotTls { .. })
    }

    /// The reason in an error of a TLS stream; `None` if the error is that of the socket.
    pub(crate) fn of(error: &io::Error) -> Option<Self> {
        let inner = error.get_ref()?;
        if let Some(this) = inner.downcast_ref::<Self>() {
            return Some(this.clone());
        }
        Some(Self::of_rustls(inner.downcast_ref::<rustls::Error>()?))
    }

    fn of_rustls(error: &rustls::Error) -> Self {
        let detail = error.to_string();
        match error {
            rustls::Error::InvalidCertificate(CertificateError::Other(OtherError(inner))) => {
                inner.downcast_ref::<Self>().cloned().unwrap_or(Self::Protocol { detail })
            }
            rustls::Error::NoCertificatesPresented => Self::CertificateMissing,
            rustls::Error::AlertReceived(alert) => Self::RefusedByPeer { alert: alert_name(*alert) },
            rustls::Error::PeerIncompatible(_) => Self::Incompatible { detail },
            rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType) => {
                Self::NotTls { detail: "the answer is not TLS" }
            }
            _ => Self::Protocol { detail },
        }
    }

    /// As an error of a stream.
    pub(super) fn into_io(self) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidData, self)
    }

    /// As the verdict of a verifier. The peer gets the alert `certificate_unknown`, as it does from Java.
    pub(super) fn into_rustls(self) -> rustls::Error {
        CertificateError::Other(OtherError(Arc::new(self))).into()
    }

    /// Names what rustls found wrong with a certificate.
    pub(super) fn of_certificate(error: &rustls::Error, subject: String, issuer: String) -> Self {
        let date =
            |time: rustls::pki_types::UnixTime| time::text(i64::try_from(time.as_secs()).unwrap_or(i64::MAX));
        match error {
            rustls::Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }) => {
                Self::CertificateExpired { subject, not_after: date(*not_after) }
            }
            rustls::Error::InvalidCertificate(CertificateError::NotValidYetContext {
                not_before, ..
            }) => Self::CertificateNotYetValid { subject, not_before: date(*not_before) },
            rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer) => {
                Self::UnknownIssuer { subject, issuer }
            }
            rustls::Error::InvalidCertificate(other) => {
                Self::CertificateRefused { subject, detail: fault(other) }
            }
            other => Self::CertificateRefused { subject, detail: other.to_string() },
        }
    }
}

/// A fault of a certificate in words; the library has none for some of them.
fn fault(error: &CertificateError) -> String {
    match error {
        CertificateError::UnsupportedSignatureAlgorithmContext { .. }
        | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            "its signature, or that of an issuer, has an algorithm that is not accepted, such as SHA-1"
                .to_owned()
        }
        CertificateError::InvalidPurposeContext { required, .. } => {
            format!("it is not for {required} (extendedKeyUsage)")
        }
        CertificateError::Other(inner) if format!("{inner:?}").contains("CriticalExtension") => {
            "it has a critical extension that is not known here".to_owned()
        }
        other => other.to_string(),
    }
}

/// `CertificateRequired` is `certificate_required` in the standard and in Java's messages.
fn alert_name(alert: AlertDescription) -> String {
    let mut name = String::new();
    let text = format!("{alert:?}");
    let mut previous = '_';
    for letter in text.chars() {
        if letter.is_ascii_uppercase() && previous.is_ascii_lowercase() {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
        previous = letter;
    }
    name
}

fn hint(alert: &str) -> &'static str {
    match alert {
        "certificate_required" | "bad_certificate" => {
            ": it requires a certificate that it trusts; set ssl.keystore.* at this end"
        }
        "unknown_ca" | "certificate_unknown" | "certificate_expired" | "certificate_revoked" => {
            ": it does not accept our certificate; see its ssl.truststore.* and its log"
        }
        "handshake_failure" | "protocol_version" => {
            ": compare ssl.enabled.protocols, ssl.cipher.suites and ssl.client.auth of both ends"
        }
        _ => "",
    }
}

fn list(names: &[String]) -> String {
    const SHOWN: usize = 10;
    match names.len() {
        0 => "no host".to_owned(),
        count if count > SHOWN => format!("{} and {} more", names[..SHOWN].join(", "), count - SHOWN),
        _ => names.join(", "),
    }
}
