//! Java's own key store format, JKS, which `keytool` wrote by default until Java 8.
//!
//! JCEKS differs from it in its first bytes, in the encryption of keys, and in secret keys, which are not for TLS.
//!
//! After a header follow entries: a private key with its certificates, or a trusted certificate. At the end is a SHA-1 digest
//! of the password, a phrase and everything before it. Keys are encrypted with a stream of SHA-1 digests.

use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use security::der::{DerReader, tag};
use sha1::{Digest, Sha1};

use super::password_encryption::decrypt;
use super::{KeyEntry, Store, StoreError, checked_key};

const MAGIC: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];
const MAGIC_JCEKS: [u8; 4] = [0xce; 4];
const DIGEST_BYTES: usize = 20;
/// The algorithm of encrypted keys: Sun's.
const KEY_PROTECTOR: &str = "1.3.6.1.4.1.42.2.17.1.1";

/// Whether a store begins like this.
pub(super) fn is_jks(bytes: &[u8]) -> bool {
    bytes.starts_with(&MAGIC) || bytes.starts_with(&MAGIC_JCEKS)
}

/// Reads a store. Without a password its digest is not checked, and its keys stay closed.
pub(super) fn read(
    bytes: &[u8],
    password: Option<&str>,
    key_password: Option<&str>,
) -> Result<Store, StoreError> {
    let cut = || StoreError::malformed("JKS", "it ends too early");
    let body_length = bytes.len().checked_sub(DIGEST_BYTES).ok_or_else(cut)?;
    let (body, digest) = bytes.split_at(body_length);
    if let Some(password) = password {
        let hash = Sha1::new().chain_update(utf16(password)).chain_update(b"Mighty Aphrodite");
        if hash.chain_update(body).finalize()[..] != *digest {
            return Err(StoreError::WrongPassword);
        }
    }
    let mut reader = JksReader { rest: body };
    let (_magic, version, entries) = (reader.number()?, reader.number()?, reader.number()?);
    if !(1..=2).contains(&version) {
        return Err(StoreError::Unsupported { what: format!("version {version} of JKS") });
    }
    let mut store = Store::default();
    for _ in 0..entries {
        let kind = reader.number()?;
        let _alias = reader.text()?;
        let _created_ms = reader.take(8)?;
        match kind {
            1 => {
                let length = reader.number()?;
                let protected = reader.take(length as usize)?;
                let count = reader.number()?;
                let mut certificates = Vec::new();
                for _ in 0..count {
                    certificates.push(reader.certificate(version)?);
                }
                let password = key_password.or(password);
                let key = password.map(|password| open_key(protected, password)).transpose()?;
                store.keys.push(KeyEntry { key, certificates });
            }
            2 => store.trusted.push(reader.certificate(version)?),
            3 => return Err(StoreError::Unsupported { what: "a secret key in JCEKS".to_owned() }),
            other => return Err(StoreError::malformed("JKS", format!("it has an entry of kind {other}"))),
        }
    }
    Ok(store)
}

struct JksReader<'a> {
    rest: &'a [u8],
}

impl<'a> JksReader<'a> {
    fn take(&mut self, length: usize) -> Result<&'a [u8], StoreError> {
        let (taken, rest) = self
            .rest
            .split_at_checked(length)
            .ok_or_else(|| StoreError::malformed("JKS", "it ends too early"))?;
        self.rest = rest;
        Ok(taken)
    }

    fn number(&mut self) -> Result<u32, StoreError> {
        Ok(self.take(4)?.iter().fold(0, |number, byte| number << 8 | u32::from(*byte)))
    }

    /// Bytes after a length of two bytes.
    fn text(&mut self) -> Result<&'a [u8], StoreError> {
        let length = self.take(2)?.iter().fold(0, |length, byte| length << 8 | usize::from(*byte));
        self.take(length)
    }

    fn certificate(&mut self, version: u32) -> Result<CertificateDer<'static>, StoreError> {
        let kind = if version == 1 { b"X.509" } else { self.text()? };
        if kind != b"X.509" && kind != b"X509" {
            let what = format!("a certificate of type {}", String::from_utf8_lossy(kind));
            return Err(StoreError::Unsupported { what });
        }
        let length = self.number()?;
        Ok(self.take(length as usize)?.to_vec().into())
    }
}

/// Opens an EncryptedPrivateKeyInfo: salt, key xor stream, digest of the password and the key.
fn open_key(protected: &[u8], password: &str) -> Result<PrivateKeyDer<'static>, StoreError> {
    let mut info = DerReader::new(protected).sequence()?;
    let algorithm = info.sequence()?;
    let data = info.content(tag::OCTET_STRING)?;
    if { algorithm }.object_identifier()? != KEY_PROTECTOR {
        return decrypt(algorithm, password, data).and_then(checked_key);
    }
    let key_length = data
        .len()
        .checked_sub(2 * DIGEST_BYTES)
        .ok_or_else(|| StoreError::malformed("JKS", "an encrypted key is too short"))?;
    let (salt, data) = data.split_at(DIGEST_BYTES);
    let (encrypted, check) = data.split_at(key_length);
    let password = utf16(password);
    let next = |previous: &[u8]| Sha1::new().chain_update(&password).chain_update(previous).finalize();
    let mut stream = next(salt);
    let mut key = encrypted.to_vec();
    for chunk in key.chunks_mut(DIGEST_BYTES) {
        chunk.iter_mut().zip(&stream).for_each(|(byte, mask)| *byte ^= mask);
        stream = next(&stream);
    }
    if next(&key)[..] != *check {
        return Err(StoreError::WrongPassword);
    }
    checked_key(key)
}

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_be_bytes).collect()
}
