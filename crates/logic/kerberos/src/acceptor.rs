//! The server's side of a login (RFC 4752, 3.2).

use core::net::IpAddr;

use crate::admission::{Admitted, Service};
use crate::asn1::{message, number, time};
use crate::error::{Cause, Result};
use crate::key::{Fresh, usage};
use crate::name::Name;
use crate::ticket::kind;
use crate::token::{self, Context, NO_LAYER, Sender};

/// One login. After an error or the end, it refuses everything.
#[derive(Debug)]
pub struct Accepting(State);

#[derive(Debug)]
enum State {
    New(Option<IpAddr>),
    Replied(Name, Context),
    Offered(Name, Context),
    Ended,
}

/// What follows from a message of the client.
#[derive(Debug, PartialEq, Eq)]
pub enum Accepted {
    /// Send this, and wait for the next message.
    Challenge(Vec<u8>),
    /// The client is this principal. The answer is empty.
    Client(Name),
}

impl Accepting {
    /// Without `peer`, tickets that are bound to addresses are refused.
    pub fn new(peer: Option<IpAddr>) -> Self {
        Self(State::New(peer))
    }

    /// Takes the next message of the client.
    pub fn step(&mut self, bytes: &[u8], service: &Service<'_>, fresh: &Fresh) -> Result<Accepted> {
        match std::mem::replace(&mut self.0, State::Ended) {
            State::New(peer) => {
                let admitted = service.admit(token::unframed(token::REQUEST, bytes)?, peer, fresh.now_ms)?;
                if admitted.is_mutual {
                    return Ok(self.reply(admitted, fresh));
                }
                // Without a reply, both directions count from the client's number.
                let Admitted { client, key, sequence, is_sequenced, .. } = admitted;
                Ok(self.offer(
                    client,
                    Context {
                        key,
                        has_acceptor_subkey: false,
                        is_sequenced,
                        initiator_sequence: sequence,
                        acceptor_sequence: sequence,
                    },
                ))
            }
            State::Replied(client, context) => {
                Cause::Malformed.unless(bytes.is_empty(), "the answer to the server's proof is not empty")?;
                Ok(self.offer(client, context))
            }
            State::Offered(client, context) => {
                // Java names the size of a buffer also without a layer.
                let [1, _, _, _, identity @ ..] = &context.unwrapped(Sender::Initiator, bytes)?[..] else {
                    return Err(Cause::Policy.error("the client has not chosen the security layer \"none\""));
                };
                // As in Kafka, the identity that a client asks for has no effect.
                Cause::Malformed
                    .unless(str::from_utf8(identity).is_ok(), "the authorization identity is not UTF-8")?;
                Ok(Accepted::Client(client))
            }
            State::Ended => Err(Cause::Malformed.error("the login has ended")),
        }
    }

    fn reply(&mut self, admitted: Admitted, fresh: &Fresh) -> Accepted {
        let (key, acceptor_sequence) = (admitted.key.subkey(fresh), fresh.number());
        let part = message(
            kind::AP_REPLY_PART,
            &[
                (0, &time(admitted.time_ms)),
                (1, &number(admitted.microseconds)),
                (2, &key.encoded()),
                (3, &number(acceptor_sequence)),
            ],
        );
        let sealed = admitted.session_key.seal(usage::AP_REPLY, &part, fresh);
        let reply =
            message(kind::AP_REPLY, &[(0, &number(5)), (1, &number(kind::AP_REPLY.into())), (2, &sealed)]);
        let context = Context {
            key,
            has_acceptor_subkey: true,
            is_sequenced: admitted.is_sequenced,
            initiator_sequence: admitted.sequence,
            acceptor_sequence,
        };
        self.0 = State::Replied(admitted.client, context);
        Accepted::Challenge(token::framed(token::REPLY, &reply))
    }

    fn offer(&mut self, client: Name, context: Context) -> Accepted {
        let offer = context.wrapped(Sender::Acceptor, &NO_LAYER);
        self.0 = State::Offered(client, context);
        Accepted::Challenge(offer)
    }
}
