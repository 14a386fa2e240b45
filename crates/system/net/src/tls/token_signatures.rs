//! The signatures of tokens, checked by the cryptography behind rustls.

use rustls::pki_types::{AlgorithmIdentifier, alg_id};
use security::der::tag;
use security::sasl::{Algorithm, PublicKey, SignatureCheck};

use super::provider;

/// Checks who signed a token of OAUTHBEARER.
#[derive(Clone, Copy, Debug, Default)]
pub struct TokenSignatures;

impl SignatureCheck for TokenSignatures {
    fn is_signed(&self, algorithm: Algorithm, key: &PublicKey, message: &[u8], signature: &[u8]) -> bool {
        let (key, signature) = match key {
            PublicKey::Rsa { n, e } => (pair(n, e), signature.to_vec()),
            PublicKey::Ec { x, y, .. } if signature.len() == 2 * x.len() => {
                let (r, s) = signature.split_at(x.len());
                ([&[4], &x[..], y].concat(), pair(r, s))
            }
            PublicKey::Ec { .. } => return false,
            PublicKey::Ed25519(key) => (key.clone(), signature.to_vec()),
        };
        let (of_key, of_signature) = identifiers(algorithm);
        let known = provider().signature_verification_algorithms.all;
        let mut fitting = known
            .iter()
            .filter(|it| it.public_key_alg_id() == of_key && it.signature_alg_id() == of_signature);
        fitting.any(|it| it.verify_signature(&key, message, &signature).is_ok())
    }
}

fn identifiers(algorithm: Algorithm) -> (AlgorithmIdentifier, AlgorithmIdentifier) {
    match algorithm {
        Algorithm::Rs256 => (alg_id::RSA_ENCRYPTION, alg_id::RSA_PKCS1_SHA256),
        Algorithm::Rs384 => (alg_id::RSA_ENCRYPTION, alg_id::RSA_PKCS1_SHA384),
        Algorithm::Rs512 => (alg_id::RSA_ENCRYPTION, alg_id::RSA_PKCS1_SHA512),
        Algorithm::Ps256 => (alg_id::RSA_ENCRYPTION, alg_id::RSA_PSS_SHA256),
        Algorithm::Ps384 => (alg_id::RSA_ENCRYPTION, alg_id::RSA_PSS_SHA384),
        Algorithm::Ps512 => (alg_id::RSA_ENCRYPTION, alg_id::RSA_PSS_SHA512),
        Algorithm::Es256 => (alg_id::ECDSA_P256, alg_id::ECDSA_SHA256),
        Algorithm::Es384 => (alg_id::ECDSA_P384, alg_id::ECDSA_SHA384),
        Algorithm::Es512 => (alg_id::ECDSA_P521, alg_id::ECDSA_SHA512),
        Algorithm::EdDsa => (alg_id::ED25519, alg_id::ED25519),
    }
}

/// Two positive numbers as a sequence of DER.
fn pair(first: &[u8], second: &[u8]) -> Vec<u8> {
    value(tag::SEQUENCE, &[number(first), number(second)].concat())
}

fn number(big_endian: &[u8]) -> Vec<u8> {
    let zeros = big_endian.iter().take_while(|byte| **byte == 0).count();
    let digits = &big_endian[zeros..];
    // Without the zero, a first bit of one would be a sign.
    let is_positive = digits.first().is_some_and(|byte| *byte < 0x80);
    value(tag::INTEGER, &[if is_positive { &[][..] } else { &[0] }, digits].concat())
}

fn value(tag: u8, content: &[u8]) -> Vec<u8> {
    let length = content.len().to_be_bytes();
    let significant = &length[length.iter().take_while(|byte| **byte == 0).count()..];
    let form = match significant {
        [] => vec![0],
        [short] if *short < 0x80 => vec![*short],
        long => [&[0x80 | long.len() as u8], long].concat(),
    };
    [&[tag], &form[..], content].concat()
}

#[cfg(test)]
mod tests {
    use rcgen::{KeyPair, SigningKey};
    use security::sasl::Curve;

    use super::*;
    use security::der::DerReader;

    /// The two numbers of a sequence, each with at least `bytes` bytes.
    fn numbers(der: &[u8], bytes: usize) -> [Vec<u8>; 2] {
        let mut inside = DerReader::new(DerReader::new(der).value().expect("a sequence").content);
        [(); 2].map(|()| {
            let digits = inside.value().expect("a number").content;
            let digits: Vec<u8> = digits.iter().copied().skip_while(|digit| *digit == 0).collect();
            [vec![0; bytes.saturating_sub(digits.len())], digits].concat()
        })
    }

    fn check(algorithm: Algorithm, key: &PublicKey, signature: &[u8]) {
        let is_signed =
            |message: &[u8], signature: &[u8]| TokenSignatures.is_signed(algorithm, key, message, signature);
        assert!(is_signed(b"message", signature), "{algorithm:?}");
        assert!(!is_signed(b"messagE", signature), "{algorithm:?}");
        let mut changed = signature.to_vec();
        changed[20] ^= 1;
        assert!(!is_signed(b"message", &changed), "{algorithm:?}");
        assert!(!is_signed(b"message", &signature[1..]) && !is_signed(b"message", &[]), "{algorithm:?}");
    }

    #[test]
    fn only_the_owner_of_the_key_can_sign() {
        for (algorithm, kind, curve, bytes) in [
            (Algorithm::Es256, &rcgen::PKCS_ECDSA_P256_SHA256, Curve::P256, 32),
            (Algorithm::Es384, &rcgen::PKCS_ECDSA_P384_SHA384, Curve::P384, 48),
            (Algorithm::Es512, &rcgen::PKCS_ECDSA_P521_SHA512, Curve::P521, 66),
        ] {
            let pair = KeyPair::generate_for(kind).expect("a key");
            let (x, y) = pair.public_key_raw()[1..].split_at(bytes);
            let key = PublicKey::Ec { curve, x: x.to_vec(), y: y.to_vec() };
            check(algorithm, &key, &numbers(&pair.sign(b"message").expect("signed"), bytes).concat());
        }
        let pair = KeyPair::generate_for(&rcgen::PKCS_ED25519).expect("a key");
        let key = PublicKey::Ed25519(pair.public_key_raw().to_vec());
        check(Algorithm::EdDsa, &key, &pair.sign(b"message").expect("signed"));

        let pair = KeyPair::generate_for(&rcgen::PKCS_RSA_SHA256).expect("a key");
        let [n, e] = numbers(pair.public_key_raw(), 0);
        let key = PublicKey::Rsa { n, e };
        let signature = pair.sign(b"message").expect("signed");
        check(Algorithm::Rs256, &key, &signature);
        assert!(!TokenSignatures.is_signed(Algorithm::Ps256, &key, b"message", &signature));
    }
}
