//! Webhooks. Each has a topic as its queue, and the courier of a bus serves all queues with one consumer.
//!
//! `window` decides which event is sent when. `form` makes its request, `signature` signs it, `endpoint` sends it, and `answers`
//! judges the result. `grant` asks for a token.

mod answers;
mod courier;
mod endpoint;
mod form;
mod grant;
mod lane;
mod outbox;
pub(crate) mod signature;
mod window;

pub(crate) use courier::{Courier, Roster};
pub(crate) use form::Form;
pub(crate) use outbox::Outbox;
pub(crate) use window::Exit;
