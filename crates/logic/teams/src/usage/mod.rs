//! Bytes written and read, by topic, user, team and hour.
//!
//! Each start of a broker has a [`Ledger`] of the current hour, and saves it in a compacted topic. An [`Entry`] holds the total of its
//! hour so far, so a later copy replaces an earlier one, and a retried write counts nothing twice. A [`Summary`] adds entries up.

mod ledger;
mod summary;

pub use ledger::Ledger;
use protocol::private_messages::usage_key::UsageKey;
use protocol::private_messages::usage_value::UsageValue;
use protocol::{Reader, Writer};
pub use summary::Summary;

/// The period of an [`Entry`].
pub const HOUR_MS: i64 = 3_600_000;

/// Who has used which topic, and for which team.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Account {
    /// The topic; empty in the entry that only shows that a broker was counting.
    pub topic: String,
    /// The name of the principal; empty in the entry for the creation of a topic.
    pub user: String,
    /// See [`crate::Teams::payer`].
    pub team: String,
}

/// What an account has used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Bytes of batches, as clients sent them.
    pub written: i64,
    /// Bytes of batches sent to consumers.
    pub read: i64,
    /// When the last of them were counted, in milliseconds since 1970.
    pub last_ms: i64,
}

impl Tally {
    /// Adds another one.
    pub fn add(&mut self, other: Self) {
        self.written = self.written.saturating_add(other.written);
        self.read = self.read.saturating_add(other.read);
        self.last_ms = self.last_ms.max(other.last_ms);
    }
}

/// What an account has used on one broker in one hour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The broker's id and epoch.
    pub writer: (i32, i64),
    /// Hours since 1970.
    pub hour: i64,
    /// The account.
    pub account: Account,
    /// The total so far.
    pub tally: Tally,
}

impl Entry {
    /// The key and the value of its record; `None` if a name is too long for the protocol.
    pub fn encode(&self) -> Option<(Vec<u8>, Vec<u8>)> {
        let (Account { topic, user, team }, Tally { written, read, last_ms }) =
            (self.account.clone(), self.tally);
        let (broker_id, broker_epoch) = self.writer;
        let (mut key, mut value) = (Writer::new(), Writer::new());
        UsageKey { broker_id, broker_epoch, hour: self.hour, topic, user, team, ..Default::default() }
            .encode(&mut key, 0)
            .ok()?;
        UsageValue { written_bytes: written, read_bytes: read, last_ms, ..Default::default() }
            .encode(&mut value, 0)
            .ok()?;
        Some((key.as_slice().to_vec(), value.as_slice().to_vec()))
    }

    /// The inverse of [`Self::encode`]; `None` for another record.
    pub fn decode(key: &[u8], value: &[u8]) -> Option<Self> {
        let key = UsageKey::decode(&mut Reader::new(key.to_vec().into()), 0).ok()?;
        let value = UsageValue::decode(&mut Reader::new(value.to_vec().into()), 0).ok()?;
        Some(Self {
            writer: (key.broker_id, key.broker_epoch),
            hour: key.hour,
            account: Account { topic: key.topic, user: key.user, team: key.team },
            tally: Tally { written: value.written_bytes, read: value.read_bytes, last_ms: value.last_ms },
        })
    }
}
