//! Key stores and trust stores: private keys with their certificates, and certificates that are trusted.

mod ber;
mod error;
mod jks;
mod password_encryption;
mod pem;
mod pkcs12;
#[cfg(test)]
mod tests;

use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use security::der::{DerReader, tag};

pub use self::error::StoreError;

/// What a store has, whatever its format.
#[derive(Debug, Default)]
pub struct Store {
    /// Private keys, in the order of the file.
    pub keys: Vec<KeyEntry>,
    /// Certificates that are trusted.
    pub trusted: Vec<CertificateDer<'static>>,
}

/// A private key with its certificates.
#[derive(Debug)]
pub struct KeyEntry {
    /// `None`: the store was opened without a password. Its debug output does not show the key.
    pub key: Option<PrivateKeyDer<'static>>,
    /// The key's own certificate, its issuer, and so on.
    pub certificates: Vec<CertificateDer<'static>>,
}

impl Store {
    /// Reads a store; its beginning tells the format. JKS and PKCS12 are read whichever of the two was announced, as Java does.
    /// A trust store may be read without a password, as far as it is not encrypted.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub fn read(
        bytes: &[u8],
        password: Option<&str>,
        key_password: Option<&str>,
    ) -> Result<Self, StoreError> {
        let unknown = |found| Err(StoreError::UnknownFormat { found });
        match bytes {
            [] => unknown("empty"),
            _ if Self::is_pem(bytes) => pem::read(&String::from_utf8_lossy(bytes), key_password),
            _ if jks::is_jks(bytes) => jks::read(bytes, password, key_password),
            [tag::SEQUENCE, ..] if is_certificate(bytes) => unknown("a certificate in DER"),
            [tag::SEQUENCE, ..] => pkcs12::read(bytes, password, key_password),
            _ => match std::str::from_utf8(bytes) {
                Ok(_) => unknown("text without -----BEGIN"),
                Err(_) => unknown("something else"),
            },
        }
    }

    /// Reads a trust store in PEM.
    pub(super) fn read_trusted_pem(bytes: &[u8]) -> Result<Self, StoreError> {
        let trusted = pem::certificates(&String::from_utf8_lossy(bytes))?;
        Ok(Self { keys: Vec::new(), trusted })
    }

    /// Whether these bytes are read as PEM. Comments around its sections may have any encoding.
    pub(super) fn is_pem(bytes: &[u8]) -> bool {
        !jks::is_jks(bytes) && bytes.windows(pem::BEGIN.len()).any(|text| text == pem::BEGIN.as_bytes())
    }

    /// The certificates that a trust store gives: as in Java, those of keys are trusted, too, but not their issuers.
    pub(super) fn into_trusted(self) -> Vec<CertificateDer<'static>> {
        let of_keys = self.keys.into_iter().filter_map(|entry| entry.certificates.into_iter().next());
        self.trusted.into_iter().chain(of_keys).collect()
    }
}

fn is_certificate(bytes: &[u8]) -> bool {
    super::certificate::Certificate::read(bytes).is_ok()
}

/// A decrypted PKCS#8 key. A wrong password can give bytes with a correct end by chance.
fn checked_key(der: Vec<u8>) -> Result<PrivateKeyDer<'static>, StoreError> {
    match DerReader::new(&der).value() {
        Ok(value) if value.tag == tag::SEQUENCE && value.encoded.len() == der.len() => {
            Ok(PrivatePkcs8KeyDer::from(der).into())
        }
        _ => Err(StoreError::WrongPassword),
    }
}
