//! Signs tokens with a private key in PEM, as clients do that show an assertion to the service that issues tokens.

use std::sync::Arc;

use rustls::SignatureScheme;
use rustls::sign::SigningKey;
use security::Secret;
use security::der::DerReader;
use security::sasl::Algorithm;

use super::{Store, provider};

/// The length of each number in a signature on the curve P-256.
const P256_BYTES: usize = 32;

/// A private key that signs tokens.
#[derive(Debug)]
pub struct TokenSigner {
    key: Arc<dyn SigningKey>,
    algorithm: Algorithm,
}

impl TokenSigner {
    /// With `RS256` or `ES256`.
    ///
    /// # Errors
    /// If there is no key that can sign with this algorithm. The text contains no secret.
    pub fn new(pem: &[u8], passphrase: Option<&Secret>, algorithm: Algorithm) -> Result<Self, String> {
        let store =
            Store::read(pem, None, passphrase.map(Secret::reveal)).map_err(|error| error.to_string())?;
        let key = store.keys.into_iter().find_map(|entry| entry.key).ok_or("there is no private key")?;
        let key = provider().key_provider.load_private_key(key);
        let this = Self { key: key.map_err(|error| error.to_string())?, algorithm };
        let fits = this.scheme().is_some_and(|scheme| this.key.choose_scheme(&[scheme]).is_some());
        if fits { Ok(this) } else { Err(format!("this key cannot sign with {}", algorithm.name())) }
    }

    /// The signature as tokens have it.
    ///
    /// # Errors
    /// If the library fails.
    pub fn sign(&self, message: &[u8]) -> Result<Vec<u8>, String> {
        let signer = self.scheme().and_then(|scheme| self.key.choose_scheme(&[scheme]));
        let signature =
            signer.ok_or("the key does not fit")?.sign(message).map_err(|error| error.to_string())?;
        match self.algorithm {
            Algorithm::Es256 => {
                numbers(&signature).ok_or_else(|| "the signature has another form".to_owned())
            }
            _ => Ok(signature),
        }
    }

    fn scheme(&self) -> Option<SignatureScheme> {
        match self.algorithm {
            Algorithm::Rs256 => Some(SignatureScheme::RSA_PKCS1_SHA256),
            Algorithm::Es256 => Some(SignatureScheme::ECDSA_NISTP256_SHA256),
            _ => None,
        }
    }
}

/// The two numbers of a signature in ASN.1, each with the length of the curve.
fn numbers(der: &[u8]) -> Option<Vec<u8>> {
    let mut inside = DerReader::new(der).sequence().ok()?;
    let mut signature = Vec::with_capacity(2 * P256_BYTES);
    for _ in 0..2 {
        let digits = inside.content(security::der::tag::INTEGER).ok()?;
        let digits = &digits[digits.iter().take_while(|digit| **digit == 0).count()..];
        signature.resize(signature.len() + P256_BYTES.checked_sub(digits.len())?, 0);
        signature.extend_from_slice(digits);
    }
    Some(signature)
}

#[cfg(test)]
mod tests {
    use rcgen::KeyPair;
    use security::sasl::{Curve, PublicKey, SignatureCheck};

    use super::*;
    use crate::tls::TokenSignatures;

    #[test]
    fn what_is_signed_can_be_checked() {
        let pair = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let (x, y) = pair.public_key_raw()[1..].split_at(P256_BYTES);
        let key = PublicKey::Ec { curve: Curve::P256, x: x.to_vec(), y: y.to_vec() };
        let signer = TokenSigner::new(pair.serialize_pem().as_bytes(), None, Algorithm::Es256);
        let signer = signer.expect("the key is right");
        // Numbers are shorter in one of 128 signatures.
        for message in 0..=u8::MAX {
            let signature = signer.sign(&[message]).expect("signed");
            assert!(TokenSignatures.is_signed(Algorithm::Es256, &key, &[message], &signature));
        }
        let wrong = TokenSigner::new(pair.serialize_pem().as_bytes(), None, Algorithm::Rs256);
        assert_eq!(wrong.map(drop), Err("this key cannot sign with RS256".to_owned()));
        assert!(
            TokenSigner::new(b"tiger", None, Algorithm::Es256).is_err_and(|told| !told.contains("tiger"))
        );
    }
}
