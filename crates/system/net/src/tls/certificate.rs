//! X.509 certificates (RFC 5280), as far as names, dates and messages need them. Whether a certificate is valid is decided
//! elsewhere.

use std::net::IpAddr;

use rustls::pki_types::alg_id;
use security::der::{DerError, DerReader, tag};

use super::time;

const COMMON_NAME: &str = "2.5.4.3";
const SUBJECT_ALTERNATIVE_NAME: &str = "2.5.29.17";
const KEY_USAGE: &str = "2.5.29.15";
const BASIC_CONSTRAINTS: &str = "2.5.29.19";
const BOOLEAN: u8 = 0x01;

/// A certificate that was read; its parts are slices of it.
#[derive(Debug)]
pub(super) struct Certificate<'a> {
    /// 1 or 3.
    pub(super) version: u32,
    /// The signed part.
    pub(super) signed: &'a [u8],
    /// What signed it: the content of an AlgorithmIdentifier.
    pub(super) signature_algorithm: &'a [u8],
    pub(super) signature: &'a [u8],
    /// A distinguished name in DER.
    pub(super) issuer: &'a [u8],
    /// A distinguished name in DER.
    pub(super) subject: &'a [u8],
    /// In seconds since the Unix epoch.
    pub(super) not_before: i64,
    /// In seconds since the Unix epoch.
    pub(super) not_after: i64,
    /// A SubjectPublicKeyInfo in DER.
    pub(super) public_key_info: &'a [u8],
    /// The content of the AlgorithmIdentifier of the public key.
    pub(super) public_key_algorithm: &'a [u8],
    pub(super) public_key: &'a [u8],
    /// Whether it may issue others, as far as it says so itself. Version 1 cannot say.
    pub(super) is_authority: bool,
    /// Whether its key may sign a handshake, as far as it says so itself.
    pub(super) signs_handshakes: bool,
    /// The subject's alternative names that are host names.
    pub(super) host_names: Vec<String>,
    /// The subject's alternative names that are addresses.
    pub(super) addresses: Vec<IpAddr>,
}

impl<'a> Certificate<'a> {
    pub(super) fn read(der: &'a [u8]) -> Result<Self, DerError> {
        let mut certificate = DerReader::new(der).sequence()?;
        let signed = certificate.value()?;
        let signature_algorithm = certificate.content(tag::SEQUENCE)?;
        let signature = bits(certificate.content(tag::BIT_STRING)?)?;
        if signed.tag != tag::SEQUENCE {
            return Err(DerError);
        }
        let mut fields = DerReader::new(signed.content);
        let version = match fields.optional(tag::context_constructed(0))? {
            Some(version) => DerReader::new(version).unsigned()?.saturating_add(1),
            None => 1,
        };
        let _serial_number = fields.content(tag::INTEGER)?;
        let _signature_algorithm = fields.sequence()?;
        let issuer = fields.value()?.encoded;
        let mut validity = fields.sequence()?;
        let (not_before, not_after) = (validity.value()?, validity.value()?);
        let subject = fields.value()?.encoded;
        let public_key_info = fields.value()?.encoded;
        let mut key = DerReader::new(public_key_info).sequence()?;
        let mut this = Self {
            version,
            signed: signed.encoded,
            signature_algorithm,
            signature,
            issuer,
            subject,
            not_before: time::read(not_before)?,
            not_after: time::read(not_after)?,
            public_key_info,
            public_key_algorithm: key.content(tag::SEQUENCE)?,
            public_key: bits(key.content(tag::BIT_STRING)?)?,
            is_authority: version == 1,
            signs_handshakes: true,
            host_names: Vec::new(),
            addresses: Vec::new(),
        };
        let _issuer_id = fields.optional(tag::context(1))?;
        let _subject_id = fields.optional(tag::context(2))?;
        if let Some(extensions) = fields.optional(tag::context_constructed(3))? {
            this.read_extensions(DerReader::new(extensions).sequence()?)?;
        }
        Ok(this)
    }

    fn read_extensions(&mut self, mut extensions: DerReader<'a>) -> Result<(), DerError> {
        while !extensions.is_empty() {
            let mut extension = extensions.sequence()?;
            let name = extension.object_identifier()?;
            let _is_critical = extension.optional(BOOLEAN)?;
            let mut content = DerReader::new(extension.content(tag::OCTET_STRING)?);
            match name.as_str() {
                KEY_USAGE => {
                    // The number of unused bits, and the bits: the first of them is digitalSignature.
                    let bits = content.content(tag::BIT_STRING)?;
                    self.signs_handshakes = bits.get(1).is_some_and(|first| first & 0x80 != 0);
                }
                SUBJECT_ALTERNATIVE_NAME => self.read_names(content.sequence()?)?,
                BASIC_CONSTRAINTS => {
                    let is_authority = content.sequence()?.optional(BOOLEAN)?;
                    self.is_authority = is_authority.is_some_and(|value| value != [0]);
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn read_names(&mut self, mut names: DerReader<'a>) -> Result<(), DerError> {
        while !names.is_empty() {
            let name = names.value()?;
            if name.tag == tag::context(2) {
                self.host_names.push(String::from_utf8_lossy(name.content).into_owned());
            } else if name.tag == tag::context(7) {
                let v4 = <[u8; 4]>::try_from(name.content).map(IpAddr::from);
                self.addresses.extend(v4.or_else(|_| <[u8; 16]>::try_from(name.content).map(IpAddr::from)));
            }
        }
        Ok(())
    }

    /// The length of an RSA key; `None` for other keys.
    pub(super) fn rsa_bits(&self) -> Option<usize> {
        if self.public_key_algorithm != alg_id::RSA_ENCRYPTION.as_ref() {
            return None;
        }
        let modulus = DerReader::new(self.public_key).sequence().ok()?.content(tag::INTEGER).ok()?;
        let zeros = modulus.iter().take_while(|byte| **byte == 0).count();
        let first = modulus.get(zeros)?;
        Some((modulus.len() - zeros) * 8 - first.leading_zeros() as usize)
    }

    /// The most specific common name of the subject.
    pub(super) fn common_name(&self) -> Option<String> {
        common_name(self.subject)
    }

    /// All names that the certificate is for: hosts and addresses, or else its common name.
    pub(super) fn names(&self) -> Vec<String> {
        let addresses = self.addresses.iter().map(IpAddr::to_string);
        let names: Vec<String> = self.host_names.iter().cloned().chain(addresses).collect();
        if names.is_empty() { self.common_name().into_iter().collect() } else { names }
    }
}

/// The most specific common name in a distinguished name.
pub(super) fn common_name(distinguished_name: &[u8]) -> Option<String> {
    let mut found = None;
    let mut names = DerReader::new(distinguished_name).sequence().ok()?;
    while !names.is_empty() {
        let mut attributes = names.inside(tag::SET).ok()?;
        while !attributes.is_empty() {
            let mut attribute = attributes.sequence().ok()?;
            if attribute.object_identifier().ok()? == COMMON_NAME {
                found = Some(text(attribute.value().ok()?));
            }
        }
    }
    found
}

/// A string of any type that certificates use.
fn text(value: security::der::DerValue<'_>) -> String {
    const BMP_STRING: u8 = 0x1e;
    if value.tag != BMP_STRING {
        return String::from_utf8_lossy(value.content).into_owned();
    }
    String::from_utf16be_lossy(value.content)
}

/// The content of a bit string of whole bytes.
fn bits(content: &[u8]) -> Result<&[u8], DerError> {
    content.strip_prefix(&[0]).ok_or(DerError)
}
