//! PKCS12 (RFC 7292): what `keytool` writes since Java 9, and `openssl pkcs12`.

use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use security::der::{DerReader, tag};

use super::ber::{joined, to_der};
use super::password_encryption::{decrypt, is_authentic};
use super::{KeyEntry, Store, StoreError, checked_key};
use crate::tls::certificate::Certificate;

const DATA: &str = "1.2.840.113549.1.7.1";
const ENCRYPTED_DATA: &str = "1.2.840.113549.1.7.6";
const X509_CERTIFICATE: &str = "1.2.840.113549.1.9.22.1";
const LOCAL_KEY_ID: &str = "1.2.840.113549.1.9.21";
/// Java marks with it the certificates that are trusted; the others belong to keys.
const TRUSTED_KEY_USAGE: &str = "2.16.840.1.113894.746875.1.1";

/// A certificate and what its attributes say of it.
struct CertificateBag {
    certificate: CertificateDer<'static>,
    local_key_id: Option<Vec<u8>>,
    is_trusted: bool,
}

#[derive(Default)]
struct Bags {
    /// Private keys (PKCS#8) with their local key ids.
    keys: Vec<(PrivateKeyDer<'static>, Option<Vec<u8>>)>,
    certificates: Vec<CertificateBag>,
}

/// Reads a store. Java encrypts keys with the store's password, and other programs do so, too.
pub(super) fn read(
    bytes: &[u8],
    password: Option<&str>,
    key_password: Option<&str>,
) -> Result<Store, StoreError> {
    let bytes = to_der(bytes)?;
    let mut file = DerReader::new(&bytes).sequence()?;
    let version = file.unsigned()?;
    if version != 3 {
        return Err(StoreError::Unsupported { what: format!("version {version} of PKCS12") });
    }
    let mut content = file.sequence()?;
    let kind = content.object_identifier()?;
    if kind != DATA {
        return Err(StoreError::Unsupported { what: "a PKCS12 file that is signed".to_owned() });
    }
    let safe = content.inside(tag::context_constructed(0))?.content(tag::OCTET_STRING)?;
    if let (Some(password), false) = (password, file.is_empty()) {
        let mut protection = file.sequence()?;
        let mut digest = protection.sequence()?;
        let (algorithm, code) = (digest.sequence()?, digest.content(tag::OCTET_STRING)?);
        let salt = protection.content(tag::OCTET_STRING)?;
        let rounds = if protection.is_empty() { 1 } else { protection.unsigned()? };
        if !is_authentic(algorithm, password, salt, rounds, safe, code)? {
            return Err(StoreError::WrongPassword);
        }
    }
    let passwords = Passwords { store: password, key: key_password };
    let mut bags = Bags::default();
    let safe = to_der(safe)?;
    let mut contents = DerReader::new(&safe).sequence()?;
    while !contents.is_empty() {
        let mut content = contents.sequence()?;
        let kind = content.object_identifier()?;
        let mut content = content.inside(tag::context_constructed(0))?;
        match kind.as_str() {
            DATA => bags.add(content.content(tag::OCTET_STRING)?, &passwords)?,
            ENCRYPTED_DATA => {
                let mut encrypted = content.sequence()?;
                let _version = encrypted.unsigned()?;
                let mut encrypted = encrypted.sequence()?;
                let _kind = encrypted.object_identifier()?;
                let algorithm = encrypted.sequence()?;
                let data = match encrypted.optional(tag::context_constructed(0))? {
                    Some(pieces) => &joined(pieces)?,
                    None => encrypted.content(tag::context(0))?,
                };
                let password = password.ok_or(StoreError::PasswordMissing)?;
                bags.add(&decrypt(algorithm, password, data)?, &passwords)?;
            }
            _ => return Err(StoreError::Unsupported { what: format!("a part of PKCS12 of type {kind}") }),
        }
    }
    Ok(bags.into_store())
}

struct Passwords<'a> {
    store: Option<&'a str>,
    key: Option<&'a str>,
}

impl Bags {
    fn add(&mut self, contents: &[u8], passwords: &Passwords<'_>) -> Result<(), StoreError> {
        let contents = to_der(contents)?;
        let mut contents = DerReader::new(&contents).sequence()?;
        while !contents.is_empty() {
            let mut bag = contents.sequence()?;
            let kind = bag.object_identifier()?;
            let mut value = bag.inside(tag::context_constructed(0))?;
            let attributes = Attributes::read(&mut bag)?;
            match kind.as_str() {
                "1.2.840.113549.1.12.10.1.1" => {
                    let key = checked_key(value.value()?.encoded.to_vec())?;
                    self.keys.push((key, attributes.local_key_id));
                }
                "1.2.840.113549.1.12.10.1.2" => {
                    let key = open_key(value, passwords)?;
                    self.keys.push((key, attributes.local_key_id));
                }
                "1.2.840.113549.1.12.10.1.3" => {
                    let mut certificate = value.sequence()?;
                    if certificate.object_identifier()? != X509_CERTIFICATE {
                        return Err(StoreError::Unsupported {
                            what: "a certificate that is not X.509".to_owned(),
                        });
                    }
                    let der = certificate.inside(tag::context_constructed(0))?.content(tag::OCTET_STRING)?;
                    let certificate = der.to_vec().into();
                    let Attributes { local_key_id, is_trusted } = attributes;
                    self.certificates.push(CertificateBag { certificate, local_key_id, is_trusted });
                }
                // Revocation lists and secrets are not for TLS.
                _ => {}
            }
        }
        Ok(())
    }

    /// Gives each key its certificate, found by the local key id, and the issuers of that.
    fn into_store(self) -> Store {
        let Self { keys, certificates } = self;
        let is_alone = keys.len() == 1;
        let trusted =
            certificates.iter().filter(|bag| bag.is_trusted).map(|bag| bag.certificate.clone()).collect();
        let entry = |(key, id): (PrivateKeyDer<'static>, Option<Vec<u8>>)| {
            let own = certificates.iter().find(|bag| id.is_some() && bag.local_key_id == id);
            let own = own.or(certificates.first().filter(|_| is_alone));
            let certificates = own.map(|own| chain(&own.certificate, &certificates)).unwrap_or_default();
            KeyEntry { key: Some(key), certificates }
        };
        Store { keys: keys.into_iter().map(entry).collect(), trusted }
    }
}

/// A certificate, its issuer, the issuer of that and so on, as far as they are in the file.
fn chain(first: &CertificateDer<'static>, bags: &[CertificateBag]) -> Vec<CertificateDer<'static>> {
    let mut chain = vec![first.clone()];
    while let Some(Ok(last)) = chain.last().map(|last| Certificate::read(last)) {
        let issuer = bags.iter().map(|bag| &bag.certificate).find(|candidate| {
            Certificate::read(candidate).is_ok_and(|candidate| candidate.subject == last.issuer)
                && !chain.contains(candidate)
        });
        match issuer {
            Some(issuer) => chain.push(issuer.clone()),
            None => break,
        }
    }
    chain
}

fn open_key(
    mut value: DerReader<'_>,
    passwords: &Passwords<'_>,
) -> Result<PrivateKeyDer<'static>, StoreError> {
    let mut info = value.sequence()?;
    let (algorithm, data) = (info.sequence()?, info.content(tag::OCTET_STRING)?);
    let open = |password: &str| decrypt(algorithm, password, data).and_then(checked_key);
    match (passwords.key, passwords.store) {
        // `keytool` encrypts keys with the password of the store, whatever it was told.
        (Some(key), Some(store)) => open(key).or_else(|_| open(store)),
        (Some(one), None) | (None, Some(one)) => open(one),
        (None, None) => Err(StoreError::PasswordMissing),
    }
}
#[derive(Default)]
struct Attributes {
    local_key_id: Option<Vec<u8>>,
    is_trusted: bool,
}

impl Attributes {
    fn read(bag: &mut DerReader<'_>) -> Result<Self, StoreError> {
        let mut found = Self::default();
        let Some(attributes) = bag.optional(tag::SET)? else { return Ok(found) };
        let mut attributes = DerReader::new(attributes);
        while !attributes.is_empty() {
            let mut attribute = attributes.sequence()?;
            match attribute.object_identifier()?.as_str() {
                LOCAL_KEY_ID => {
                    let id = attribute.inside(tag::SET)?.content(tag::OCTET_STRING)?;
                    found.local_key_id = Some(id.to_vec());
                }
                TRUSTED_KEY_USAGE => found.is_trusted = true,
                _ => {}
            }
        }
        Ok(found)
    }
}
