//! A ticket as its owner has it, and when it is replaced.

use crate::asn1::{bit, flags, message, number, text, time};
use crate::key::{Fresh, Key};
use crate::name::Name;

pub(crate) const INVALID: u32 = bit(7);
pub(crate) const MUTUAL_REQUIRED: u32 = bit(2);

/// The numbers of messages (RFC 4120, 5.10).
pub(crate) mod kind {
    pub const TICKET: u8 = 1;
    pub const AUTHENTICATOR: u8 = 2;
    pub const TICKET_PART: u8 = 3;
    pub const AS_REQUEST: u8 = 10;
    pub const TGS_REQUEST: u8 = 12;
    pub const AP_REQUEST: u8 = 14;
    pub const AP_REPLY: u8 = 15;
    pub const AS_REPLY_PART: u8 = 25;
    pub const TGS_REPLY_PART: u8 = 26;
    pub const AP_REPLY_PART: u8 = 27;
    pub const ERROR: u8 = 30;
}

/// A ticket with its session key.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Ticket {
    pub client: Name,
    pub server: Name,
    pub start_ms: i64,
    pub end_ms: i64,
    pub renewable_until_ms: i64,
    pub(crate) key: Key,
    pub(crate) encoded: Vec<u8>,
}

impl Ticket {
    pub(crate) fn authenticator(&self, checksum: &[u8], subkey: &[u8], fresh: &Fresh) -> Vec<u8> {
        message(
            kind::AUTHENTICATOR,
            &[
                (0, &number(5)),
                (1, &text(&self.client.realm)),
                (2, &self.client.as_client()),
                (3, checksum),
                (4, &number(fresh.microseconds())),
                (5, &time(fresh.now_ms)),
                (6, subkey),
                (7, &number(fresh.number())),
            ],
        )
    }

    pub(crate) fn request(&self, options: u32, usage: u32, authenticator: &[u8], fresh: &Fresh) -> Vec<u8> {
        message(
            kind::AP_REQUEST,
            &[
                (0, &number(5)),
                (1, &number(kind::AP_REQUEST.into())),
                (2, &flags(options)),
                (3, &self.encoded),
                (4, &self.key.seal(usage, authenticator, fresh)),
            ],
        )
    }
}

/// When tickets are replaced.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Renewal {
    /// `sasl.kerberos.ticket.renew.window.factor`.
    pub window_factor: f64,
    /// `sasl.kerberos.ticket.renew.jitter`.
    pub jitter: f64,
    /// `sasl.kerberos.min.time.before.relogin`.
    pub pause_min_ms: i64,
}

impl Default for Renewal {
    fn default() -> Self {
        Self { window_factor: 0.8, jitter: 0.05, pause_min_ms: 60_000 }
    }
}

impl Renewal {
    /// The time of the next attempt, after one now. The pause gives way if the ticket would end in it.
    pub fn due_ms(&self, ticket: &Ticket, fresh: &Fresh) -> i64 {
        let share = self.window_factor + self.jitter * f64::from(fresh.number() % 1000) / 1000.0;
        let due_ms =
            ticket.start_ms + ((ticket.end_ms - ticket.start_ms) as f64 * share.clamp(0.0, 0.99)) as i64;
        due_ms.max(fresh.now_ms + self.pause_min_ms.min((ticket.end_ms - fresh.now_ms) / 2).max(1000))
    }
}
