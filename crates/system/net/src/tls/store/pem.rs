//! PEM (RFC 7468), from files and from texts in a properties file, where all may be on one line.

use rustls::pki_types::pem::{PemObject, SectionKind};
use rustls::pki_types::{
    CertificateDer, PrivateKeyDer, PrivatePkcs1KeyDer, PrivatePkcs8KeyDer, PrivateSec1KeyDer,
};
use security::der::{DerReader, tag};

use super::password_encryption::decrypt;
use super::{KeyEntry, Store, StoreError};

pub(super) const BEGIN: &str = "-----BEGIN ";
const DASHES: &str = "-----";

/// Reads a key store: all certificates belong to the private key. Other sections, such as parameters of a curve, are left out.
pub(super) fn read(text: &str, key_password: Option<&str>) -> Result<Store, StoreError> {
    let mut keys = Vec::new();
    for section in sections(text) {
        let (label, body) = section?;
        if label.ends_with("PRIVATE KEY") {
            keys.push(private_key(label, body, key_password)?);
        }
    }
    if keys.len() > 1 {
        return Err(StoreError::Unsupported { what: format!("PEM with {} private keys", keys.len()) });
    }
    let certificates = certificates(text)?;
    let entry = |key| KeyEntry { key: Some(key), certificates: certificates.clone() };
    Ok(Store { keys: keys.into_iter().map(entry).collect(), trusted: Vec::new() })
}

/// Reads a trust store: all certificates are trusted. Keys and revocation lists beside them are not looked at, as in Kafka.
pub(super) fn certificates(text: &str) -> Result<Vec<CertificateDer<'static>>, StoreError> {
    let mut certificates = Vec::new();
    for section in sections(text) {
        let (label, body) = section?;
        if matches!(label, "CERTIFICATE" | "X509 CERTIFICATE" | "TRUSTED CERTIFICATE") {
            let der = decode(body)?;
            // OpenSSL appends to a TRUSTED CERTIFICATE what it is trusted for. Java does not read that.
            certificates.push(DerReader::new(&der).value()?.encoded.to_vec().into());
        }
    }
    Ok(certificates)
}

/// Labels and bodies of the sections, as they are in the text.
fn sections(text: &str) -> impl Iterator<Item = Result<(&str, &str), StoreError>> {
    let mut rest = text;
    std::iter::from_fn(move || {
        let begin = rest.find(BEGIN)? + BEGIN.len();
        let section = &rest[begin..];
        let parts = section.split_once(DASHES).and_then(|(label, section)| {
            let (body, after) = section.split_once(&format!("-----END {label}-----"))?;
            rest = after;
            Some((label, body))
        });
        if parts.is_none() {
            rest = "";
        }
        Some(parts.ok_or_else(|| StoreError::malformed("PEM", "a section has no end")))
    })
}

fn private_key(
    label: &str,
    body: &str,
    password: Option<&str>,
) -> Result<PrivateKeyDer<'static>, StoreError> {
    if body.contains("Proc-Type:") {
        let what = "a private key encrypted by OpenSSL's old format (Proc-Type: 4,ENCRYPTED)".to_owned();
        return Err(StoreError::Unsupported { what });
    }
    let der = decode(body)?;
    match label {
        "PRIVATE KEY" => Ok(PrivatePkcs8KeyDer::from(der).into()),
        "RSA PRIVATE KEY" => Ok(PrivatePkcs1KeyDer::from(der).into()),
        "EC PRIVATE KEY" => Ok(PrivateSec1KeyDer::from(der).into()),
        "ENCRYPTED PRIVATE KEY" => {
            let mut info = DerReader::new(&der).sequence()?;
            let (algorithm, data) = (info.sequence()?, info.content(tag::OCTET_STRING)?);
            let key = decrypt(algorithm, password.ok_or(StoreError::PasswordMissing)?, data)?;
            super::checked_key(key)
        }
        _ => Err(StoreError::Unsupported { what: format!("a section {label:?} of PEM") }),
    }
}

/// Decodes Base64 between which there may be white space.
fn decode(body: &str) -> Result<Vec<u8>, StoreError> {
    let digits: String = body.split_ascii_whitespace().collect();
    // The label only says that the decoder may not tell by its time what it decodes.
    let pem = format!("-----BEGIN PRIVATE KEY-----\n{digits}\n-----END PRIVATE KEY-----\n");
    let section = <(SectionKind, Vec<u8>)>::from_pem_slice(pem.as_bytes());
    section.map(|(_, der)| der).map_err(|_| StoreError::malformed("PEM", "a section is not Base64"))
}
