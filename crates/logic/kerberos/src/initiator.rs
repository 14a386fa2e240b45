//! The client's side of a login (RFC 4752, 3.1). The server always has to prove itself.

use crate::asn1::Field;
use crate::error::{Cause, Result};
use crate::kdc::refusal;
use crate::key::{Fresh, Key, usage};
use crate::ticket::{MUTUAL_REQUIRED, Ticket, kind};
use crate::token::{self, Context, NO_LAYER, Sender};

/// One login.
#[derive(Debug)]
pub struct Initiating(State);

#[derive(Debug)]
enum State {
    Requested { session_key: Key, subkey: Key, sequence: u32, sent: (i64, u32) },
    Established(Context),
    Complete,
    Failed,
}

impl Initiating {
    /// The login and its first message.
    pub fn start(ticket: &Ticket, fresh: &Fresh) -> (Self, Vec<u8>) {
        let subkey = ticket.key.subkey(fresh);
        let authenticator =
            ticket.authenticator(&token::context_checksum(token::MUTUAL), &subkey.encoded(), fresh);
        let request = ticket.request(MUTUAL_REQUIRED, usage::AUTHENTICATOR, &authenticator, fresh);
        let sent = (fresh.now_ms / 1000, fresh.microseconds());
        let state =
            State::Requested { session_key: ticket.key.clone(), subkey, sequence: fresh.number(), sent };
        (Self(state), token::framed(token::REQUEST, &request))
    }

    /// The answer to a message of the server. It is sent also if it is empty.
    pub fn step(&mut self, bytes: &[u8]) -> Result<Vec<u8>> {
        match std::mem::replace(&mut self.0, State::Failed) {
            State::Requested { session_key, subkey, sequence, sent } => {
                if let Ok(error) = token::unframed(token::ERROR, bytes) {
                    return Err(refusal(error.application(kind::ERROR)?)?);
                }
                let [version, message, sealed] =
                    token::unframed(token::REPLY, bytes)?.application(kind::AP_REPLY)?.fields()?;
                Cause::Malformed.unless(
                    [version.number()?, message.number()?] == [5, kind::AP_REPLY.into()],
                    "this is no reply of version 5",
                )?;
                let plain = session_key.open(usage::AP_REPLY, sealed)?;
                let [time, microseconds, their_key, their_sequence] =
                    Field(&plain).application(kind::AP_REPLY_PART)?.fields()?;
                Cause::Mismatch.unless(
                    (time.time_ms()? / 1000, microseconds.number()?) == sent,
                    "the server's proof is for another login",
                )?;
                self.0 = State::Established(Context {
                    key: their_key.present().map_or(Ok(subkey), Key::read)?,
                    has_acceptor_subkey: their_key.present().is_some(),
                    is_sequenced: true,
                    initiator_sequence: sequence,
                    acceptor_sequence: their_sequence.number_or_zero()?,
                });
                Ok(Vec::new())
            }
            State::Established(context) => {
                let offer = context.unwrapped(Sender::Acceptor, bytes)?;
                Cause::Malformed
                    .unless(offer.len() == 4, "the offer of security layers does not have 4 bytes")?;
                Cause::Policy.unless(offer[0] & NO_LAYER[0] != 0, "the server demands a security layer")?;
                self.0 = State::Complete;
                Ok(context.wrapped(Sender::Initiator, &NO_LAYER))
            }
            State::Complete | State::Failed => Err(Cause::Malformed.error("the login has ended")),
        }
    }

    /// Whether [`Self::step`] has returned the last message.
    pub fn is_complete(&self) -> bool {
        matches!(self.0, State::Complete)
    }
}
