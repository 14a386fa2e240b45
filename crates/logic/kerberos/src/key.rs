//! Keys of the four AES types (RFC 3962, RFC 8009).
//!
//! Derivation, cipher and HMAC are those of `krb5-gss`. Its `decrypt` compares checksums in variable time, so they are joined here.

use std::fmt;

use krb5_gss::Etype;
use krb5_gss::kerberos::crypto::{cts_decrypt_for, cts_encrypt_for, dk_for, hmac_for, usage_constant};
use subtle::ConstantTimeEq;

use crate::asn1::{self, Field};
use crate::error::{Cause, Result};

const IV: [u8; 16] = [0; 16];
const FOR_CHECKSUM: u8 = 0x99;
const FOR_ENCRYPTION: u8 = 0xaa;
const FOR_INTEGRITY: u8 = 0x55;

/// What a key is used for (RFC 4120, 7.5.1).
pub(crate) mod usage {
    pub const TIMESTAMP: u32 = 1;
    pub const TICKET: u32 = 2;
    pub const AS_REPLY: u32 = 3;
    pub const TGS_BODY: u32 = 6;
    pub const TGS_AUTHENTICATOR: u32 = 7;
    pub const TGS_REPLY: u32 = 8;
    pub const AUTHENTICATOR: u32 = 11;
    pub const AP_REPLY: u32 = 12;
    pub const ACCEPTOR_WRAP: u32 = 22;
    pub const INITIATOR_WRAP: u32 = 24;
}

/// What one step needs from outside.
pub struct Fresh {
    /// The time.
    pub now_ms: i64,
    /// Secret random bytes, for a key, a confounder and a number.
    pub random: [u8; 52],
}

impl Fresh {
    /// 30 bits, since some peers read a sign.
    pub(crate) fn number(&self) -> u32 {
        let [.., a, b, c, d] = self.random;
        u32::from_be_bytes([a, b, c, d]) >> 2
    }

    /// With random last digits, for peers that tell replays by their time alone.
    pub(crate) fn microseconds(&self) -> u32 {
        self.now_ms.rem_euclid(1000) as u32 * 1000 + self.number() % 1000
    }
}

/// The number of an encryption type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Enctype(pub u32);

impl Enctype {
    /// The supported ones, in the order of preference.
    pub const ALL: [Self; 4] = [Self(18), Self(17), Self(20), Self(19)];

    pub(crate) fn names(self) -> &'static [&'static str] {
        match self.0 {
            1..=3 => &["DES"],
            5 | 7 | 16 => &["triple DES"],
            17 => &["aes128-cts-hmac-sha1-96", "aes128-cts", "aes128-sha1", "17"],
            18 => &["aes256-cts-hmac-sha1-96", "aes256-cts", "aes256-sha1", "18"],
            19 => &["aes128-cts-hmac-sha256-128", "aes128-sha2", "19"],
            20 => &["aes256-cts-hmac-sha384-192", "aes256-sha2", "20"],
            23 | 24 => &["RC4 (arcfour-hmac)"],
            25 | 26 => &["Camellia"],
            _ => &[],
        }
    }

    fn supported(self) -> Result<Etype> {
        Etype::from_u32(self.0).ok_or_else(|| {
            Cause::Enctype.error(&format!("{self} is not supported; give the principal AES keys"))
        })
    }

    pub(crate) fn check(self, permitted: &[Self]) -> Result<()> {
        self.supported()?;
        Cause::Enctype.unless(permitted.contains(&self), &format!("krb5.conf does not permit {self}"))
    }
}

impl fmt::Display for Enctype {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.names().first() {
            Some(name) => f.write_str(name),
            None => write!(f, "the type {}", self.0),
        }
    }
}

/// A key of the right length for its type.
#[derive(Clone)]
pub(crate) struct Key {
    etype: Etype,
    bytes: Vec<u8>,
}

impl Key {
    pub fn new(enctype: Enctype, bytes: &[u8]) -> Result<Self> {
        let etype = enctype.supported()?;
        Cause::Malformed.unless(bytes.len() == etype.key_len(), "a key has the wrong length")?;
        Ok(Self { etype, bytes: bytes.to_vec() })
    }

    pub fn read(field: Field<'_>) -> Result<Self> {
        let (enctype, bytes) = field.typed()?;
        Self::new(Enctype(enctype), bytes)
    }

    pub fn subkey(&self, fresh: &Fresh) -> Self {
        Self { etype: self.etype, bytes: fresh.random[..self.bytes.len()].to_vec() }
    }

    pub fn enctype(&self) -> Enctype {
        Enctype(self.etype as u32)
    }

    pub fn encoded(&self) -> Vec<u8> {
        asn1::typed(self.etype as u32, &self.bytes)
    }

    pub fn checksum_type(&self) -> u32 {
        self.etype as u32 - if self.etype.is_rfc8009() { 0 } else { 2 }
    }

    pub fn checksum(&self, usage: u32, data: &[u8]) -> Vec<u8> {
        self.mac(usage, FOR_CHECKSUM, data)
    }

    pub fn encrypt(&self, usage: u32, plain: &[u8], fresh: &Fresh) -> Vec<u8> {
        let plain = [&fresh.random[32..48], plain].concat();
        let cipher = cts_encrypt_for(self.etype, &self.derived(usage, FOR_ENCRYPTION), &IV, &plain);
        let mut cipher = cipher.expect("the key has its length, and the confounder fills a block");
        cipher.extend(self.integrity(usage, &plain, &cipher));
        cipher
    }

    pub fn decrypt(&self, usage: u32, data: &[u8]) -> Result<Vec<u8>> {
        Cause::Malformed
            .unless(data.len() >= IV.len() + self.etype.mac_len(), "encrypted data are cut off")?;
        let (cipher, mac) = data.split_at(data.len() - self.etype.mac_len());
        let plain = cts_decrypt_for(self.etype, &self.derived(usage, FOR_ENCRYPTION), &IV, cipher);
        let mut plain = plain.map_err(|_| Cause::Malformed.error("data cannot be decrypted"))?;
        verify(&self.integrity(usage, &plain, cipher), mac)?;
        Ok(plain.split_off(IV.len()))
    }

    /// As `EncryptedData`.
    pub fn seal(&self, usage: u32, plain: &[u8], fresh: &Fresh) -> Vec<u8> {
        asn1::fields(&[
            (0, &asn1::number(self.etype as u32)),
            (2, &asn1::octets(&self.encrypt(usage, plain, fresh))),
        ])
    }

    pub fn open(&self, usage: u32, sealed: Field<'_>) -> Result<Vec<u8>> {
        let [enctype, _, cipher] = sealed.fields()?;
        Cause::Enctype
            .unless(enctype.number()? == self.etype as u32, "a message has another type than its key")?;
        self.decrypt(usage, cipher.octets()?)
    }

    fn integrity(&self, usage: u32, plain: &[u8], cipher: &[u8]) -> Vec<u8> {
        if self.etype.is_rfc8009() {
            self.mac(usage, FOR_INTEGRITY, &[&IV, cipher].concat())
        } else {
            self.mac(usage, FOR_INTEGRITY, plain)
        }
    }

    fn mac(&self, usage: u32, purpose: u8, data: &[u8]) -> Vec<u8> {
        hmac_for(self.etype, &self.derived(usage, purpose), data)[..self.etype.mac_len()].to_vec()
    }

    fn derived(&self, usage: u32, purpose: u8) -> Vec<u8> {
        dk_for(self.etype, &self.bytes, &usage_constant(usage, purpose))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[hidden]")
    }
}

pub(crate) fn verify(expected: &[u8], found: &[u8]) -> Result<()> {
    Cause::Checksum.unless(expected.ct_eq(found).into(), "a message was changed, or made with another key")
}
