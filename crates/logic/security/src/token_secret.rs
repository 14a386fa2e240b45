//! The passwords of delegation tokens (KIP-48). They are stored nowhere: each node derives them from the ids.

use subtle::ConstantTimeEq;

use crate::sasl::ScramMechanism;
use crate::{Secret, base64};

/// `delegation.token.secret.key`.
#[derive(Clone, Debug)]
pub struct TokenSecret(Secret);

impl TokenSecret {
    /// The secret with this text.
    pub fn new(text: &str) -> Self {
        Self(text.into())
    }

    /// The HMAC of a token, with SHA-512.
    pub fn hmac(&self, token_id: &str) -> Vec<u8> {
        ScramMechanism::Sha512.authenticate(self.0.reveal().as_bytes(), token_id.as_bytes())
    }

    /// Whether this is the HMAC of a token.
    pub fn is_hmac_of(&self, token_id: &str, hmac: &[u8]) -> bool {
        self.hmac(token_id).ct_eq(hmac).into()
    }

    /// The password of a token for SCRAM.
    pub fn password(&self, token_id: &str) -> Secret {
        base64::encode(&self.hmac(token_id)).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hmac_is_that_of_rfc_4231() {
        let (secret, id) = (TokenSecret::new("Jefe"), "what do ya want for nothing?");
        let hmac = secret.hmac(id);
        assert_eq!(hmac[..8], [0x16, 0x4b, 0x7a, 0x7b, 0xfc, 0xf8, 0x19, 0xe2]);
        assert!(secret.is_hmac_of(id, &hmac) && !secret.is_hmac_of(id, &hmac[..63]));
        assert_eq!(format!("{secret:?}"), "TokenSecret([hidden])");
    }
}
