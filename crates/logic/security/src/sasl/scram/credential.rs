//! What is kept of a password, from which the password cannot be had.

use std::fmt;
use std::ops::RangeInclusive;

use sha2::digest::Output;
use sha2::{Digest, Sha256, Sha512};

/// The hash of a SCRAM mechanism.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[allow(missing_docs, reason = "the names say it")]
pub enum ScramMechanism {
    Sha256,
    Sha512,
}

/// How often a password may be hashed, for both sides of an authentication. A server that asks for less wants an easy
/// proof, and one that asks for more wants the client's processor.
pub const ITERATIONS: RangeInclusive<u32> = 4096..=1_000_000;

/// How often the passwords of new users may be hashed, as Kafka's controller checks it.
pub const ITERATIONS_CREATED: RangeInclusive<u32> = 4096..=16_384;

/// What a server knows of a user's password.
#[derive(Clone, PartialEq, Eq)]
pub struct ScramCredential {
    /// What was hashed with the password.
    pub salt: Vec<u8>,
    /// The hash of the key with which the client proves that it knows the password.
    pub stored_key: Vec<u8>,
    /// The key with which the server proves that it knows the user.
    pub server_key: Vec<u8>,
    /// How often the password was hashed.
    pub iterations: u32,
}

impl fmt::Debug for ScramCredential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ScramCredential").field("iterations", &self.iterations).finish_non_exhaustive()
    }
}

impl ScramMechanism {
    /// Both.
    pub const ALL: [Self; 2] = [Self::Sha256, Self::Sha512];

    /// The mechanism of this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mechanism| mechanism.name() == name)
    }

    /// Its name, as in `sasl.enabled.mechanisms`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sha256 => "SCRAM-SHA-256",
            Self::Sha512 => "SCRAM-SHA-512",
        }
    }

    /// The mechanism with this number on the wire and in the metadata log.
    pub const fn from_id(id: i8) -> Option<Self> {
        match id {
            1 => Some(Self::Sha256),
            2 => Some(Self::Sha512),
            _ => None,
        }
    }

    /// Its number on the wire and in the metadata log.
    pub const fn id(self) -> i8 {
        match self {
            Self::Sha256 => 1,
            Self::Sha512 => 2,
        }
    }

    /// The password, salted and hashed `iterations` times: all that a proof of it takes.
    pub fn salted_password(self, password: &str, salt: &[u8], iterations: u32) -> Vec<u8> {
        match self {
            Self::Sha256 => Hmac::<Sha256>::new(password.as_bytes(), 64).hash_often(salt, iterations),
            Self::Sha512 => Hmac::<Sha512>::new(password.as_bytes(), 128).hash_often(salt, iterations),
        }
    }

    /// What a server keeps of a salted password.
    pub fn credential(self, salt: Vec<u8>, iterations: u32, salted_password: &[u8]) -> ScramCredential {
        ScramCredential {
            salt,
            stored_key: self.hash(&self.client_key(salted_password)),
            server_key: self.server_key(salted_password),
            iterations,
        }
    }

    pub(super) fn client_key(self, salted_password: &[u8]) -> Vec<u8> {
        self.authenticate(salted_password, b"Client Key")
    }

    pub(super) fn server_key(self, salted_password: &[u8]) -> Vec<u8> {
        self.authenticate(salted_password, b"Server Key")
    }

    pub(super) fn hash(self, bytes: &[u8]) -> Vec<u8> {
        match self {
            Self::Sha256 => Sha256::digest(bytes).to_vec(),
            Self::Sha512 => Sha512::digest(bytes).to_vec(),
        }
    }

    /// HMAC of a message.
    pub(crate) fn authenticate(self, key: &[u8], message: &[u8]) -> Vec<u8> {
        match self {
            Self::Sha256 => Hmac::<Sha256>::new(key, 64).of(message).to_vec(),
            Self::Sha512 => Hmac::<Sha512>::new(key, 128).of(message).to_vec(),
        }
    }
}

/// HMAC (RFC 2104) with a key that is already hashed, which is half of the work for a short message.
struct Hmac<D> {
    inner: D,
    outer: D,
}

impl<D: Digest + Clone> Hmac<D> {
    /// With a key of any length, and the size of the blocks that the hash works on.
    fn new(key: &[u8], block_size: usize) -> Self {
        let mut block = vec![0; block_size];
        if key.len() > block_size {
            let hashed = D::digest(key);
            block[..hashed.len()].copy_from_slice(&hashed);
        } else {
            block[..key.len()].copy_from_slice(key);
        }
        let masked = |mask: u8| {
            let masked: Vec<u8> = block.iter().map(|byte| byte ^ mask).collect();
            D::new_with_prefix(masked)
        };
        Self { inner: masked(0x36), outer: masked(0x5c) }
    }

    fn of(&self, message: &[u8]) -> Output<D> {
        let inner = self.inner.clone().chain_update(message).finalize();
        self.outer.clone().chain_update(inner).finalize()
    }

    /// PBKDF2 for a single block, which RFC 5802 calls Hi.
    fn hash_often(&self, salt: &[u8], iterations: u32) -> Vec<u8> {
        let mut last = self.of(&[salt, &[0, 0, 0, 1]].concat());
        let mut salted = last.to_vec();
        for _ in 1..iterations {
            last = self.of(&last);
            salted.iter_mut().zip(&last).for_each(|(byte, other)| *byte ^= other);
        }
        salted
    }
}

/// A random text as Kafka makes it for salts and nonces: 130 bits in base 36. With the same form, salts do not show which
/// program created a user.
pub fn random_text(random: [u8; 32]) -> String {
    let mut number = [0; 17];
    number.copy_from_slice(&random[..17]);
    number[0] &= 3;
    let mut digits = Vec::new();
    while number.iter().any(|byte| *byte != 0) {
        let mut rest = 0;
        for byte in &mut number {
            let value = rest << 8 | u32::from(*byte);
            *byte = (value / 36) as u8;
            rest = value % 36;
        }
        digits.push(char::from_digit(rest, 36).expect("a rest of a division by 36"));
    }
    digits.iter().rev().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What `ScramFormatter` of Apache Kafka 4.3.1 makes of the same.
    #[test]
    fn keys_are_those_that_kafka_keeps() {
        for (name, stored, server) in [
            (
                "SCRAM-SHA-256",
                "ec4fda864ee3137cfc6ab953c77f862185853000e056263e44fba8dc257372e6",
                "db59fe6c9794ec3ec0296f8bc4325f7ca96a91ba944c0f23bb4dc04b63852b0a",
            ),
            (
                "SCRAM-SHA-512",
                "1a921fcb8132a16cde5ce9108aec34115eedd641db6652295110ce715f51d85a\
                 eb601b3a37b688508e23e56032db57bbe0b606993481c8b9543101b9ad729e98",
                "337222ff1877add0fdd26608bcfa8d5b92b09355fffe28d14f0b1fd8e9312891\
                 3c42b04a72ee9b4a34691168a917da2d32d7e05e3ef2d5023028fca0180fc7a7",
            ),
        ] {
            let mechanism = ScramMechanism::from_name(name).expect("known");
            let salted = mechanism.salted_password("päncil, = ", b"salt", 4096);
            let credential = mechanism.credential(b"salt".to_vec(), 4096, &salted);
            assert_eq!(
                (hex::encode(&credential.stored_key), hex::encode(&credential.server_key)),
                (stored.to_owned(), server.to_owned())
            );
            assert_eq!(format!("{credential:?}"), "ScramCredential { iterations: 4096, .. }");
            assert_eq!(ScramMechanism::from_id(mechanism.id()), Some(mechanism));
        }
    }

    #[test]
    fn a_key_longer_than_a_block_is_hashed_first() {
        let long = ScramMechanism::Sha256.authenticate(&[b'x'; 200], b"m");
        assert_eq!(hex::encode(long), "1cf7c658569056962eb299bc386b6515e487bce28eed853bf39e9d302e6d380c");
    }

    #[test]
    fn random_texts_look_like_those_of_kafka() {
        assert_eq!(random_text([0xff; 32]), "1omfro7zwmumr3umxudzyj6scf", "2^130 - 1");
        assert_eq!(random_text([0; 32]), "");
        let mut one = [0; 32];
        one[16] = 37;
        assert_eq!(random_text(one), "11");
    }
}
