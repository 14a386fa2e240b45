//! The client's side.

use subtle::ConstantTimeEq;

use super::credential::{ITERATIONS, ScramMechanism};
use super::messages::{ServerFirst, escaped, server_final};
use crate::Secret;
use crate::base64;
use crate::sasl::error::ServerRefused;

/// The header without channel binding and without an authorization id.
const GS2_HEADER: &str = "n,,";

/// An authentication with SCRAM, seen by the client.
#[derive(Debug)]
pub(in crate::sasl) struct ScramClient {
    mechanism: ScramMechanism,
    password: Secret,
    nonce: String,
    /// The first message without its header.
    bare: String,
    /// What the server has to answer to the proof.
    expected: Option<Vec<u8>>,
}

impl ScramClient {
    pub(in crate::sasl) fn new(
        mechanism: ScramMechanism,
        user: &str,
        password: Secret,
        nonce: String,
    ) -> Self {
        let bare = format!("n={},r={nonce}", escaped(user));
        Self { mechanism, password, nonce, bare, expected: None }
    }

    /// The same if the name is the id of a delegation token.
    pub(in crate::sasl) fn with_token(mut self) -> Self {
        self.bare.push_str(",tokenauth=true");
        self
    }

    pub(in crate::sasl) fn first(&self) -> Vec<u8> {
        format!("{GS2_HEADER}{}", self.bare).into_bytes()
    }

    /// The next message; `None` if the server has proved that it knows the user.
    pub(in crate::sasl) fn step(&mut self, challenge: &[u8]) -> Result<Option<Vec<u8>>, ServerRefused> {
        let Some(expected) = self.expected.take() else { return self.prove(challenge).map(Some) };
        match server_final(challenge).map_err(ServerRefused::Malformed)? {
            Err(error) => Err(ServerRefused::Refused(error.to_owned())),
            Ok(signature) if signature.ct_eq(&expected).into() => Ok(None),
            Ok(_) => Err(ServerRefused::Signature),
        }
    }

    fn prove(&mut self, challenge: &[u8]) -> Result<Vec<u8>, ServerRefused> {
        let first = ServerFirst::parse(challenge).map_err(ServerRefused::Malformed)?;
        if first.nonce.len() <= self.nonce.len() || !first.nonce.starts_with(&self.nonce) {
            return Err(ServerRefused::Malformed("the nonce does not continue that of the client"));
        }
        let iterations = u32::try_from(first.iterations).ok().filter(|it| ITERATIONS.contains(it));
        let iterations = iterations.ok_or(ServerRefused::Iterations(first.iterations))?;
        let salted = self.mechanism.salted_password(self.password.reveal(), &first.salt, iterations);
        let mut proof = self.mechanism.client_key(&salted);
        let stored_key = self.mechanism.hash(&proof);

        let without_proof = format!("c={},r={}", base64::encode(GS2_HEADER.as_bytes()), first.nonce);
        let challenge = String::from_utf8_lossy(challenge);
        let signed = format!("{},{challenge},{without_proof}", self.bare);
        let signature = self.mechanism.authenticate(&stored_key, signed.as_bytes());
        proof.iter_mut().zip(signature).for_each(|(byte, other)| *byte ^= other);

        let server_key = self.mechanism.server_key(&salted);
        self.expected = Some(self.mechanism.authenticate(&server_key, signed.as_bytes()));
        Ok(format!("{without_proof},p={}", base64::encode(&proof)).into_bytes())
    }
}
