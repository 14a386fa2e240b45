//! The server's side. An unknown user goes through the same steps as a known one with a wrong password.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::sync::Arc;

use subtle::ConstantTimeEq;

use super::credential::{ITERATIONS, ScramCredential, ScramMechanism, random_text};
use super::messages::{ClientFinal, ClientFirst};
use crate::sasl::{Authenticated, DelegationTokenError, SaslError, UsedPassword};
use crate::{Groups, TokenSecret, base64};

/// The users of a cluster, as the node finds them in its metadata.
pub trait ScramCredentials: Debug + Send + Sync {
    /// What is known of a user's password; `None` for an unknown user.
    fn credential(&self, mechanism: ScramMechanism, user: &str) -> Option<ScramCredential>;

    /// Whether a user with an initial password has a password in the metadata, or was deleted there.
    fn was_ever_stored(&self, _user: &str) -> bool {
        false
    }

    /// The secret from which the salts of unknown users are derived. It has to be the same on every node and after a
    /// restart, because the salt of a known user does not change either.
    fn decoy_secret(&self) -> Vec<u8>;

    /// How often the passwords of users are hashed, each number once. Unknown users get one of them.
    fn iterations(&self, _mechanism: ScramMechanism) -> BTreeSet<u32> {
        BTreeSet::new()
    }

    /// The secret of delegation tokens; `None` if the node has none.
    fn token_secret(&self) -> Option<&TokenSecret> {
        None
    }

    /// As whom a delegation token logs in, and until when; `None` for an unknown id.
    fn token_owner(&self, _id: &str) -> Option<Authenticated> {
        None
    }

    /// When a delegation token expires; `None` for an unknown id, and if the session's groups are no longer the token's. It is asked
    /// for each request of the token's sessions.
    fn token_expires_at_ms(&self, _id: &str, _groups: Option<&Groups>) -> Option<i64> {
        None
    }
}

/// An authentication with SCRAM, between the client's two messages.
#[derive(Debug)]
pub(in crate::sasl) struct ScramServer {
    mechanism: ScramMechanism,
    credentials: Arc<dyn ScramCredentials>,
    /// The server's part of the nonce.
    nonce: String,
    sent: Option<Sent>,
}

/// What is remembered of the first two messages.
#[derive(Debug)]
struct Sent {
    user: String,
    /// The user is the id of a delegation token, and only salt and iterations of the credential count.
    is_token: bool,
    gs2_header: String,
    nonce: String,
    /// Both messages, as they are signed.
    messages: String,
    credential: ScramCredential,
}

/// The answer to a message of the client.
pub(in crate::sasl) enum ScramAnswer {
    /// The client's turn.
    Continue(Vec<u8>),
    /// The user has proved who it is; the answer proves the same of the server.
    Done { answer: Vec<u8>, user: String, password: UsedPassword },
    /// The same for a delegation token, which may have expired.
    Token { answer: Vec<u8>, id: String, owner: Authenticated },
}

impl ScramServer {
    pub(in crate::sasl) fn new(
        mechanism: ScramMechanism,
        credentials: Arc<dyn ScramCredentials>,
        nonce: String,
    ) -> Self {
        Self { mechanism, credentials, nonce, sent: None }
    }

    pub(in crate::sasl) fn step(&mut self, message: &[u8]) -> Result<ScramAnswer, SaslError> {
        match self.sent.take() {
            None => self.first(message).map(ScramAnswer::Continue),
            Some(sent) => self.last(sent, message),
        }
    }

    /// The user of the first message. The id of a delegation token is no user.
    pub(in crate::sasl) fn claimed_user(&self) -> Option<&str> {
        self.sent.as_ref().filter(|sent| !sent.is_token).map(|sent| sent.user.as_str())
    }

    fn first(&mut self, message: &[u8]) -> Result<Vec<u8>, SaslError> {
        let first = ClientFirst::parse(message).map_err(SaslError::Malformed)?;
        if first.authorization_id.is_some_and(|id| id != first.user) {
            return Err(SaslError::AuthorizationId);
        }
        let credential = if first.is_token {
            // No user has NUL in its name. With the salt of an unknown user, the answer would tell which users exist.
            ScramCredential { iterations: *ITERATIONS.start(), ..self.decoy(&format!("\0{}", first.user)) }
        } else {
            // The decoy is made for known users, too, so that both take the same time.
            let decoy = self.decoy(&first.user);
            let credential = self.credentials.credential(self.mechanism, &first.user);
            credential.filter(|it| ITERATIONS.contains(&it.iterations)).unwrap_or(decoy)
        };
        let nonce = format!("{}{}", first.nonce, self.nonce);
        let answer = format!("r={nonce},s={},i={}", base64::encode(&credential.salt), credential.iterations);
        self.sent = Some(Sent {
            messages: format!("{},{answer}", first.bare),
            gs2_header: first.gs2_header.to_owned(),
            user: first.user,
            is_token: first.is_token,
            nonce,
            credential,
        });
        Ok(answer.into_bytes())
    }

    fn last(&self, sent: Sent, message: &[u8]) -> Result<ScramAnswer, SaslError> {
        let last = ClientFinal::parse(message).map_err(SaslError::Malformed)?;
        if last.nonce != sent.nonce {
            return Err(SaslError::Malformed("the nonce is not that of this authentication"));
        }
        if last.channel_binding != sent.gs2_header.as_bytes() {
            return Err(SaslError::Malformed("the channel binding differs from that of the first message"));
        }
        let signed = format!("{},{}", sent.messages, last.without_proof);
        if sent.is_token {
            return Ok(self.verify_token(sent, &signed, &last.proof)?);
        }
        let answer = self.verify(&sent.credential, &signed, &last.proof).ok_or(SaslError::Credentials)?;
        let password = UsedPassword::stored(&self.credentials, &sent.user, self.mechanism, sent.credential);
        Ok(ScramAnswer::Done { answer, user: sent.user, password })
    }

    /// Hashes a password only for a token that exists. Ids cannot be guessed, so a stranger cannot cause that work.
    fn verify_token(
        &self,
        sent: Sent,
        signed: &str,
        proof: &[u8],
    ) -> Result<ScramAnswer, DelegationTokenError> {
        let Sent { user: id, credential: ScramCredential { salt, iterations, .. }, .. } = sent;
        let secret = self.credentials.token_secret().ok_or(DelegationTokenError::Disabled)?;
        let owner = self.credentials.token_owner(&id).ok_or(DelegationTokenError::Unknown)?;
        let salted = self.mechanism.salted_password(secret.password(&id).reveal(), &salt, iterations);
        match self.verify(&self.mechanism.credential(salt, iterations, &salted), signed, proof) {
            Some(answer) => Ok(ScramAnswer::Token { answer, id, owner }),
            None => Err(DelegationTokenError::Hmac(id)),
        }
    }

    /// The server's last message, if the client's proof is right.
    fn verify(&self, credential: &ScramCredential, signed: &str, proof: &[u8]) -> Option<Vec<u8>> {
        let mut client_key = self.mechanism.authenticate(&credential.stored_key, signed.as_bytes());
        let same_length = client_key.len() == proof.len();
        client_key.iter_mut().zip(proof).for_each(|(byte, other)| *byte ^= other);
        let proved: bool = self.mechanism.hash(&client_key).ct_eq(&credential.stored_key).into();
        (proved && same_length).then(|| {
            let signature = self.mechanism.authenticate(&credential.server_key, signed.as_bytes());
            format!("v={}", base64::encode(&signature)).into_bytes()
        })
    }

    /// The credential of a user that does not exist: always the same salt and number of iterations, and a key that nobody has.
    fn decoy(&self, user: &str) -> ScramCredential {
        let derived = |use_of_it: &str| {
            let message = format!("{}{use_of_it}{user}", self.mechanism.name());
            ScramMechanism::Sha256.authenticate(&self.credentials.decoy_secret(), message.as_bytes())
        };
        let salt = derived(" salt ").try_into().expect("SHA-256 has 32 bytes");
        let key = self.mechanism.hash(&derived(" key "));
        // Always the usual number would not do: a user with another one would be known to exist.
        let in_use = self.credentials.iterations(self.mechanism).into_iter();
        let iterations = in_use
            .filter(|number| ITERATIONS.contains(number))
            .max_by_key(|number| derived(&format!(" {number} iterations ")));
        ScramCredential {
            salt: random_text(salt).into_bytes(),
            stored_key: key.clone(),
            server_key: key,
            iterations: iterations.unwrap_or(*ITERATIONS.start()),
        }
    }
}
