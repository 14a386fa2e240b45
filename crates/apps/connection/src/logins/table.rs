//! The logins of a server, their limits, and the slowing of wrong passwords.
//!
//! The throttle bounds the number of entries that are refused or not verified yet. Lock order: the entries, then a verdict or the throttle.

use std::collections::{BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use io::{BoxFuture, TaskSet};
use tokio::sync::watch;
use tokio::time::Instant;
use types::Mutex;
use web::access::{Attempt, Credentials, LoginError, Throttle};

use super::login::Login;

/// The addresses that an entry remembers. Further ones pass the throttle with each request.
const ADDRESSES_MAX: usize = 1024;

/// The limits of the logins of a server.
#[derive(Clone, Copy, Debug)]
pub struct LoginLimits {
    /// Logins at one time. Another one takes the place of the login that has been unused for longest. Default: 256.
    pub logins_max: usize,
    /// An unused login is closed after this time. Default: a minute.
    pub idle_time: Duration,
    /// The time between two verifications, for which an old password or an expired token can still work. Default: a minute.
    /// The end of the login's connections brings the next one forward.
    pub verification_interval: Duration,
}

impl Default for LoginLimits {
    fn default() -> Self {
        let minute = Duration::from_secs(60);
        Self { logins_max: 256, idle_time: minute, verification_interval: minute }
    }
}

/// `None` during the first verification.
pub(super) type Verdict = Option<Result<Arc<Login>, LoginError>>;

pub(super) struct Table {
    pub(super) limits: LoginLimits,
    pub(super) throttle: Throttle,
    entries: Mutex<HashMap<Credentials, Entry>>,
}

struct Entry {
    verdict: watch::Sender<Verdict>,
    used_at: Instant,
    /// Where these credentials have passed the throttle. Wrong passwords from elsewhere do not lock these clients out.
    addresses: BTreeSet<IpAddr>,
    _task: TaskSet<()>,
}

/// What the task of an entry knows about it.
pub(super) struct Ticket {
    pub(super) credentials: Credentials,
    pub(super) address: IpAddr,
    pub(super) attempt: Attempt,
    pub(super) verdict: watch::Sender<Verdict>,
}

impl Table {
    pub(super) fn new(limits: LoginLimits) -> Self {
        Self { limits, throttle: Throttle::default(), entries: Mutex::default() }
    }

    /// Finds the entry of these credentials, or creates it with the task that `driver` returns.
    pub(super) fn enter(
        &self,
        credentials: Credentials,
        address: IpAddr,
        driver: &dyn Fn(Ticket) -> BoxFuture<'static, ()>,
    ) -> Result<watch::Receiver<Verdict>, LoginError> {
        let mut entries = self.entries.lock();
        let now = Instant::now();
        if let Some(entry) = entries.get_mut(&credentials).filter(|entry| entry.addresses.contains(&address))
        {
            entry.used_at = now;
            return Ok(entry.verdict.subscribe());
        }
        let name = match &credentials {
            Credentials::Password { user, .. } => user,
            Credentials::Token(token) => token.reveal(),
        };
        let Some(attempt) = self.throttle.admit(address, name, now) else {
            // If the right password still worked from this address, the answers would tell right from wrong at any rate.
            for (_, entry) in entries.iter_mut().filter(|(known, _)| known.user() == Some(name)) {
                entry.addresses.remove(&address);
            }
            return Err(LoginError::Throttled);
        };
        if let Some(entry) = entries.get_mut(&credentials) {
            self.throttle.forgive(attempt);
            entry.used_at = now;
            if entry.addresses.len() < ADDRESSES_MAX {
                entry.addresses.insert(address);
            }
            return Ok(entry.verdict.subscribe());
        }
        let (verdict, receiver) = watch::channel(None);
        let mut task = TaskSet::new();
        task.spawn(driver(Ticket {
            credentials: credentials.clone(),
            address,
            attempt,
            verdict: verdict.clone(),
        }));
        entries
            .insert(credentials, Entry { verdict, used_at: now, addresses: [address].into(), _task: task });
        Ok(receiver)
    }

    /// Publishes a verified login if there is room. Only verified logins displace others.
    pub(super) fn accept(&self, ticket: &Ticket, login: Login) -> Result<(), LoginError> {
        let mut entries = self.entries.lock();
        let accepted = entries.iter().filter(|(_, entry)| entry.is_accepted());
        if accepted.clone().count() >= self.limits.logins_max {
            let oldest =
                accepted.filter(|(_, entry)| !entry.is_held()).min_by_key(|(_, entry)| entry.used_at);
            let oldest = oldest.ok_or(LoginError::Full)?.0.clone();
            entries.remove(&oldest);
        }
        ticket.verdict.send_replace(Some(Ok(Arc::new(login))));
        Ok(())
    }

    /// Whether the cluster has accepted a password of this user, and that login is still open.
    pub(super) fn has_login(&self, user: &str) -> bool {
        self.entries.lock().iter().any(|(known, entry)| known.user() == Some(user) && entry.is_accepted())
    }

    /// Removes the entry if it has been unused for too long. Otherwise returns when to ask again.
    pub(super) fn expire(&self, ticket: &Ticket) -> Option<Instant> {
        let mut entries = self.entries.lock();
        let now = Instant::now();
        let entry = entries.get(&ticket.credentials).filter(|entry| entry.belongs_to(ticket))?;
        let end = if entry.is_held() { now } else { entry.used_at } + self.limits.idle_time;
        if end < now {
            entries.remove(&ticket.credentials);
            return None;
        }
        Some(end)
    }

    pub(super) fn remove(&self, ticket: &Ticket) {
        let mut entries = self.entries.lock();
        if entries.get(&ticket.credentials).is_some_and(|entry| entry.belongs_to(ticket)) {
            entries.remove(&ticket.credentials);
        }
    }
}

impl Entry {
    fn is_accepted(&self) -> bool {
        matches!(*self.verdict.borrow(), Some(Ok(_)))
    }

    /// Whether a caller has the login, or is about to take it.
    fn is_held(&self) -> bool {
        self.verdict.receiver_count() > 0
            || matches!(&*self.verdict.borrow(), Some(Ok(login)) if Arc::strong_count(login) > 1)
    }

    /// The same credentials can have a new entry before the task of a displaced entry has ended.
    fn belongs_to(&self, ticket: &Ticket) -> bool {
        self.verdict.same_channel(&ticket.verdict)
    }
}
