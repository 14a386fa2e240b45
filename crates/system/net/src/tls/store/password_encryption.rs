//! Encryption with a password (RFC 8018, and appendix B of RFC 7292), as it is in PKCS12 files and encrypted PKCS#8 keys.

use cbc::cipher::block_padding::Pkcs7;
use cbc::cipher::{BlockCipherDecrypt, BlockModeDecrypt, InnerIvInit, KeyInit};
use hmac::digest::{Digest, Mac};
use md5::Md5;
use pbkdf2::pbkdf2_hmac;
use security::der::{DerReader, tag};
use sha1::Sha1;
use sha2::{Sha224, Sha256, Sha384, Sha512};

use super::StoreError;

/// Rounds above this are refused, as in Java: a file can ask for hours of computing.
const ROUNDS_MAX: u32 = 5_000_000;

/// A purpose of a derived key, by its number in RFC 7292.
#[derive(Clone, Copy, Debug)]
enum Purpose {
    Key = 1,
    InitialVector = 2,
    Mac = 3,
}

/// Decrypts what `algorithm`, an AlgorithmIdentifier without its tag and length, says.
pub(super) fn decrypt(algorithm: DerReader<'_>, password: &str, data: &[u8]) -> Result<Vec<u8>, StoreError> {
    let mut algorithm = algorithm;
    let name = algorithm.object_identifier()?;
    let pkcs12 = |parameters: &mut DerReader<'_>, key_length: usize| {
        let (salt, rounds) = salt_and_rounds(parameters)?;
        let derive = |purpose, length| derive::<Sha1>(purpose, password, salt, rounds, length);
        Ok::<_, StoreError>((derive(Purpose::Key, key_length), derive(Purpose::InitialVector, 8)))
    };
    match name.as_str() {
        "1.2.840.113549.1.5.13" => decrypt_pbes2(algorithm, password, data),
        "1.2.840.113549.1.12.1.3" => {
            let (key, vector) = pkcs12(&mut algorithm, 24)?;
            decrypt_cbc(des::TdesEde3::new_from_slice(&key).ok(), &vector, data)
        }
        "1.2.840.113549.1.12.1.4" => {
            let (key, vector) = pkcs12(&mut algorithm, 16)?;
            decrypt_cbc(des::TdesEde2::new_from_slice(&key).ok(), &vector, data)
        }
        "1.2.840.113549.1.12.1.5" => {
            let (key, vector) = pkcs12(&mut algorithm, 16)?;
            decrypt_cbc(Some(rc2::Rc2::new_with_eff_key_len(&key, 128)), &vector, data)
        }
        "1.2.840.113549.1.12.1.6" => {
            let (key, vector) = pkcs12(&mut algorithm, 5)?;
            decrypt_cbc(Some(rc2::Rc2::new_with_eff_key_len(&key, 40)), &vector, data)
        }
        // PBES1 with MD5 and DES, which old versions of OpenSSL chose for private keys.
        "1.2.840.113549.1.5.3" => {
            let (salt, rounds) = salt_and_rounds(&mut algorithm)?;
            let first = md5(&[password.as_bytes(), salt].concat());
            let key = (1..rounds).fold(first, |hash, _| md5(&hash));
            decrypt_cbc(des::Des::new_from_slice(&key[..8]).ok(), &key[8..], data)
        }
        // Java's own, for the keys of JCEKS: each half of the salt gives a half of the key and the vector.
        "1.3.6.1.4.1.42.2.19.1" => {
            let (salt, rounds) = salt_and_rounds(&mut algorithm)?;
            let half = |salt: &[u8]| {
                let first = md5(&[salt, password.as_bytes()].concat());
                (1..rounds).fold(first, |hash, _| md5(&[&hash, password.as_bytes()].concat()))
            };
            let (left, right) = salt.split_at(salt.len() / 2);
            let key = [half(left), half(right)].concat();
            decrypt_cbc(des::TdesEde3::new_from_slice(&key[..24]).ok(), &key[24..], data)
        }
        _ => Err(unsupported("encryption", &name)),
    }
}

/// What encryption with a password has as its parameters, except in PBES2.
fn salt_and_rounds<'a>(algorithm: &mut DerReader<'a>) -> Result<(&'a [u8], u32), StoreError> {
    let mut parameters = algorithm.sequence()?;
    Ok((parameters.content(tag::OCTET_STRING)?, bounded(parameters.unsigned()?)?))
}

fn decrypt_pbes2(parameters: DerReader<'_>, password: &str, data: &[u8]) -> Result<Vec<u8>, StoreError> {
    let mut parameters = { parameters }.sequence()?;
    let (mut derivation, mut encryption) = (parameters.sequence()?, parameters.sequence()?);
    let name = derivation.object_identifier()?;
    if name != "1.2.840.113549.1.5.12" {
        return Err(unsupported("key derivation", &name));
    }
    let mut derivation = derivation.sequence()?;
    let salt = derivation.content(tag::OCTET_STRING)?;
    let rounds = bounded(derivation.unsigned()?)?;
    // The length of the key follows from the encryption.
    let _ = derivation.optional(tag::INTEGER)?;
    let hash = if derivation.is_empty() {
        "1.2.840.113549.2.7".to_owned()
    } else {
        derivation.sequence()?.object_identifier()?
    };
    let derive = match hash.as_str() {
        "1.2.840.113549.2.7" => pbkdf2_hmac::<Sha1>,
        "1.2.840.113549.2.8" => pbkdf2_hmac::<Sha224>,
        "1.2.840.113549.2.9" => pbkdf2_hmac::<Sha256>,
        "1.2.840.113549.2.10" => pbkdf2_hmac::<Sha384>,
        "1.2.840.113549.2.11" => pbkdf2_hmac::<Sha512>,
        _ => return Err(unsupported("key derivation with the hash", &hash)),
    };
    let derive = |length: usize| {
        let mut key = vec![0; length];
        derive(password.as_bytes(), salt, rounds, &mut key);
        key
    };
    let name = encryption.object_identifier()?;
    let vector = encryption.content(tag::OCTET_STRING)?;
    match name.as_str() {
        "2.16.840.1.101.3.4.1.2" => decrypt_cbc(aes::Aes128::new_from_slice(&derive(16)).ok(), vector, data),
        "2.16.840.1.101.3.4.1.22" => decrypt_cbc(aes::Aes192::new_from_slice(&derive(24)).ok(), vector, data),
        "2.16.840.1.101.3.4.1.42" => decrypt_cbc(aes::Aes256::new_from_slice(&derive(32)).ok(), vector, data),
        "1.2.840.113549.3.7" => decrypt_cbc(des::TdesEde3::new_from_slice(&derive(24)).ok(), vector, data),
        _ => Err(unsupported("encryption", &name)),
    }
}

/// Checks the code that protects a PKCS12 file. `algorithm` is the AlgorithmIdentifier of its hash.
pub(super) fn is_authentic(
    mut algorithm: DerReader<'_>,
    password: &str,
    salt: &[u8],
    rounds: u32,
    data: &[u8],
    code: &[u8],
) -> Result<bool, StoreError> {
    let rounds = bounded(rounds)?;
    macro_rules! check {
        ($hash:ty) => {{
            let key = derive::<$hash>(Purpose::Mac, password, salt, rounds, <$hash>::output_size());
            let mac = hmac::Hmac::<$hash>::new_from_slice(&key).expect("HMAC takes a key of any length");
            Ok(mac.chain_update(data).verify_slice(code).is_ok())
        }};
    }
    match algorithm.object_identifier()?.as_str() {
        "1.3.14.3.2.26" => check!(Sha1),
        "2.16.840.1.101.3.4.2.4" => check!(Sha224),
        "2.16.840.1.101.3.4.2.1" => check!(Sha256),
        "2.16.840.1.101.3.4.2.2" => check!(Sha384),
        "2.16.840.1.101.3.4.2.3" => check!(Sha512),
        other => Err(unsupported("a checksum of PKCS12 with the algorithm", other)),
    }
}

fn decrypt_cbc<C>(cipher: Option<C>, vector: &[u8], data: &[u8]) -> Result<Vec<u8>, StoreError>
where
    C: BlockCipherDecrypt,
{
    let malformed =
        || StoreError::malformed("encryption", "its initial vector has another length than its cipher");
    let decryptor = cipher.and_then(|cipher| cbc::Decryptor::inner_iv_slice_init(cipher, vector).ok());
    let decryptor = decryptor.ok_or_else(malformed)?;
    decryptor.decrypt_padded_vec::<Pkcs7>(data).map_err(|_| StoreError::WrongPassword)
}

/// Derives a key from a password: appendix B.2 of RFC 7292.
fn derive<D: Digest + hmac::digest::common::BlockSizeUser>(
    purpose: Purpose,
    password: &str,
    salt: &[u8],
    rounds: u32,
    length: usize,
) -> Vec<u8> {
    let block = D::block_size();
    let repeated = |bytes: &[u8]| -> Vec<u8> {
        bytes.iter().copied().cycle().take(bytes.len().div_ceil(block) * block).collect()
    };
    let password: Vec<u8> = password.encode_utf16().chain([0]).flat_map(u16::to_be_bytes).collect();
    let mut input = [repeated(salt), repeated(&password)].concat();
    let mut key = Vec::with_capacity(length + <D as Digest>::output_size());
    while key.len() < length {
        let first = D::new().chain_update(vec![purpose as u8; block]).chain_update(&input).finalize();
        let hash = (1..rounds).fold(first, |hash, _| D::digest(&hash));
        let addend: Vec<u8> = hash.iter().copied().cycle().take(block).collect();
        for chunk in input.chunks_mut(block) {
            // chunk = chunk + addend + 1, as numbers of a block's length.
            let mut carry = 1;
            for (byte, more) in chunk.iter_mut().zip(&addend).rev() {
                carry += u16::from(*byte) + u16::from(*more);
                *byte = carry as u8;
                carry >>= 8;
            }
        }
        key.extend_from_slice(&hash);
    }
    key.truncate(length);
    key
}

fn bounded(rounds: u32) -> Result<u32, StoreError> {
    if (1..=ROUNDS_MAX).contains(&rounds) {
        return Ok(rounds);
    }
    Err(StoreError::Unsupported { what: format!("a password that is hashed {rounds} times") })
}

fn unsupported(kind: &str, identifier: &str) -> StoreError {
    let name = match identifier {
        "1.2.840.113549.1.5.10" => "PBEWithSHA1AndDES",
        "1.2.840.113549.1.12.1.1" | "1.2.840.113549.1.12.1.2" => "RC4",
        "1.2.840.113549.1.5.14" => "PBMAC1",
        "1.3.6.1.4.1.11591.4.11" => "scrypt",
        other => other,
    };
    StoreError::Unsupported { what: format!("{kind} {name}") }
}

fn md5(message: &[u8]) -> [u8; 16] {
    Md5::digest(message).into()
}
