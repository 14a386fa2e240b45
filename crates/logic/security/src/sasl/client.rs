//! The client's side of every mechanism.

use super::error::ServerRefused;
use super::oauthbearer::{Extensions, initial_response};
use super::plain;
use super::scram::{ScramClient, ScramMechanism, random_text};
use crate::Secret;

/// An authentication, after the client's first message.
#[derive(Debug)]
pub struct ClientExchange(State);

#[derive(Debug)]
enum State {
    /// The server answers with nothing if it is content.
    OneMessage,
    Scram(ScramClient),
    /// The server's reason, which has been acknowledged.
    Refused(String),
}

/// What follows an answer of the server.
#[derive(Debug, PartialEq, Eq)]
pub enum ClientStep {
    /// The next message.
    Send(Vec<u8>),
    /// Both sides are content.
    Done,
}

impl ClientExchange {
    /// With PLAIN, and the first message.
    pub fn plain(user: &str, password: &Secret) -> (Self, Vec<u8>) {
        (Self(State::OneMessage), plain::message(user, password))
    }

    /// With SCRAM, and the first message. The random bytes have to be new for each authentication.
    pub fn scram(
        mechanism: ScramMechanism,
        user: &str,
        password: Secret,
        random: [u8; 32],
    ) -> (Self, Vec<u8>) {
        let client = ScramClient::new(mechanism, user, password, random_text(random));
        let first = client.first();
        (Self(State::Scram(client)), first)
    }

    /// As [`Self::scram`], with the id of a delegation token and its HMAC in base64 (KIP-48).
    pub fn delegation_token(
        mechanism: ScramMechanism,
        token_id: &str,
        hmac: Secret,
        random: [u8; 32],
    ) -> (Self, Vec<u8>) {
        let client = ScramClient::new(mechanism, token_id, hmac, random_text(random)).with_token();
        let first = client.first();
        (Self(State::Scram(client)), first)
    }

    /// With OAUTHBEARER, and the first message.
    pub fn oauth_bearer(token: &Secret, extensions: &Extensions) -> (Self, Vec<u8>) {
        (Self(State::OneMessage), initial_response(token, extensions))
    }

    /// Takes the bytes of an answer without an error code. For SCRAM, hashing the password takes some milliseconds.
    ///
    /// # Errors
    /// If the server refuses, or does not prove that it knows the user.
    pub fn step(&mut self, challenge: &[u8]) -> Result<ClientStep, ServerRefused> {
        match &mut self.0 {
            State::OneMessage if challenge.is_empty() => Ok(ClientStep::Done),
            State::OneMessage => {
                self.0 = State::Refused(String::from_utf8_lossy(challenge).into_owned());
                Ok(ClientStep::Send(vec![1]))
            }
            State::Scram(client) => {
                client.step(challenge).map(|next| next.map_or(ClientStep::Done, ClientStep::Send))
            }
            State::Refused(reason) => Err(ServerRefused::Refused(std::mem::take(reason))),
        }
    }
}
