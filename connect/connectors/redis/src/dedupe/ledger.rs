//! Which record owns an id. The owner is a position in Kafka and not a process, so the successor of a process that has died finds
//! the claims as its own.

use std::time::Duration;

use connector::Fault;
use tokio::time::Instant;

use crate::id::prefix;
use crate::server::{Connection, Server, Words};

/// The ids of one connector or consumer group, in Redis.
pub struct Ledger {
    connection: Connection,
    prefix: String,
    lease: Duration,
    lifetime: Duration,
    /// Changes when Redis loses its keys; empty before the first call.
    epoch: String,
    /// A paused process can return with records that its successor has skipped and committed. If Redis has lost their marks, it
    /// must not claim them, since it will discard them. So after a loss, it gets one lease to learn that its partitions have moved.
    resumes_at: Instant,
}

/// A record that asks for an id.
#[derive(Clone, Debug)]
pub struct Claim {
    pub(super) id: Vec<u8>,
    pub(super) position: String,
    /// The position of an earlier claim of the same call whose record is equal in everything. This claim need not wait for that one.
    pub(super) twin: Option<String>,
}

/// The answer to a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The record has the id for the time of a lease.
    New,
    /// The same record was done before, and has been read again.
    Repeated,
    /// Another record has the id.
    Copy,
}

impl Claim {
    /// `position` names the record, and begins with `TOPIC-PARTITION@OFFSET`.
    pub fn new(id: impl Into<Vec<u8>>, position: String) -> Self {
        Self { id: id.into(), position, twin: None }
    }
}

impl Ledger {
    /// Connects to nothing yet. A claim ends after `lease`, and an id is forgotten after `lifetime`; both are at least 1 ms.
    pub fn new(server: Server, name: &str, lease: Duration, lifetime: Duration) -> Self {
        Self {
            connection: Connection::new(server),
            prefix: prefix(name),
            lease,
            lifetime,
            epoch: String::new(),
            resumes_at: Instant::now(),
        }
    }

    /// The verdicts for the first of up to 10,000 claims. The others have to be made again, after these are settled.
    ///
    /// # Errors
    /// Temporary if another record has the first id pending, if Redis is away, and for one lease after it has lost its keys.
    /// Lasting if Redis refuses the login or the script.
    pub async fn claim(&mut self, claims: &[Claim]) -> Result<Vec<Verdict>, Fault> {
        const LOST: &str = "the ids are lost, so copies of earlier records can be delivered; the work goes on after one lease";
        if Instant::now() < self.resumes_at {
            return Err(self.connection.delay(LOST));
        }
        let positions =
            claims.iter().flat_map(|claim| [&*claim.position, claim.twin.as_deref().unwrap_or_default()]);
        let mut arguments = Words::of(positions);
        arguments.push(self.lease.as_millis().to_string());
        let keys = claims
            .iter()
            .flat_map(|claim| [self.key("mark:", &claim.id), self.key("copy:", claim.position.as_bytes())]);
        let command = self.script(include_str!("claim.lua"), &Words::of(keys), &arguments);
        let [epoch, letters] = self.connection.call(&command).await?;
        let known = std::mem::replace(&mut self.epoch, epoch);
        if !known.is_empty() && known != self.epoch {
            self.resumes_at = Instant::now() + self.lease;
            return Err(self.connection.delay(LOST));
        }
        if let Some(claim) = claims.first().filter(|_| letters.is_empty()) {
            return Err(self
                .connection
                .delay(format!("the record {} waits for another with its id", claim.position)));
        }
        let verdict = |letter| match letter {
            'c' => Verdict::Copy,
            'r' => Verdict::Repeated,
            _ => Verdict::New,
        };
        Ok(letters.chars().map(verdict).collect())
    }

    /// Keeps the ids of `done` for their lifetime, and frees those of the records at the positions `rejected`.
    ///
    /// # Errors
    /// Temporary if Redis is away; the call can be repeated. Lasting if Redis refuses the login or the script.
    pub async fn settle(&mut self, done: &[Claim], rejected: &[String]) -> Result<(), Fault> {
        let positions = Words::of(done.iter().map(|claim| &claim.position).chain(rejected));
        let marks = Words::of(done.iter().map(|claim| self.key("mark:", &claim.id)));
        let command = self.script(include_str!("settle.lua"), &marks, &positions);
        self.connection.call(&command).await.map(|[_]| ())
    }

    fn key(&self, kind: &str, name: &[u8]) -> Vec<u8> {
        [self.prefix.as_bytes(), kind.as_bytes(), name].concat()
    }

    fn script(&self, script: &str, own_keys: &Words, own_arguments: &Words) -> Words {
        let mut keys = Words::of(["epoch", "rejected"].map(|kind| self.key(kind, b"")));
        keys.append(own_keys);
        let mut arguments = Words::of([&self.epoch, &self.lifetime.as_millis().to_string()]);
        arguments.append(own_arguments);
        Words::eval(script, &keys, &arguments)
    }
}
