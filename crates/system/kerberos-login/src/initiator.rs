//! The tickets of a client. One task for each host gets its ticket and keeps it fresh.

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use io::{Blocking, Clock, TaskSet};
use kerberos::{Cause, Initiating, Renewal, Result};
use tokio::sync::{Notify, watch};

use crate::kdcs::{Kdcs, Transport};
use crate::options::Options;
use crate::source::{FAILURE_PAUSE, Held, Source};
use crate::{files, fresh, locked};

const HOSTS_MAX: usize = 1024;

/// Starts the logins of one principal. Its tasks end when it is dropped.
pub struct Initiator {
    source: Arc<Source>,
    hosts: Mutex<VecDeque<Arc<Host>>>,
}

struct Host {
    name: String,
    held: watch::Receiver<Option<Held>>,
    wanted: Arc<Notify>,
    _task: TaskSet<()>,
}

impl Initiator {
    /// Checks the keytab, and so blocks. It needs no runtime and asks no KDC.
    pub fn new(
        options: Options,
        renewal: Renewal,
        transport: Arc<dyn Transport>,
        clock: Clock,
        blocking: Blocking,
    ) -> Result<Self> {
        if options.is_any_principal || !options.is_initiator {
            return Err(
                Cause::Configuration.error("principal=\"*\" and isInitiator=false can only accept logins")
            );
        }
        if let (None, Some(path), Some(name)) = (&options.ticket_cache, &options.keytab, &options.principal) {
            files::keytab(path)?.check(name).map_err(|error| error.about(path))?;
        }
        let (service, kdcs) =
            (options.service()?, Kdcs::new(transport, options.name_servers.clone(), clock.clone()));
        let source = Source {
            options,
            service,
            renewal,
            kdcs,
            clock,
            blocking,
            granting: None.into(),
            refused: Mutex::default(),
        };
        Ok(Self { source: Arc::new(source), hosts: Mutex::default() })
    }

    /// When it replaces its tickets.
    pub fn renewal(&self) -> Renewal {
        self.source.renewal
    }

    /// A login to `host`, and its first message. If the caller gives up, the request to the KDC goes on.
    #[io::boxed]
    pub async fn start(&self, host: &str) -> Result<(Initiating, Vec<u8>)> {
        let (host, clock) = (self.host(host), &self.source.clock);
        let mut held = host.held.clone();
        loop {
            let answer = held.borrow_and_update().as_ref().and_then(|held| held.answer(clock.now_ms()));
            if let Some(ticket) = answer {
                return Ok(Initiating::start(&ticket?, &fresh(clock)?));
            }
            host.wanted.notify_one();
            held.changed().await.map_err(|_| Cause::Unavailable.error("the runtime has stopped"))?;
        }
    }

    /// Drops the ticket that `host` has refused, unless it is new: the host may have other keys now.
    pub fn forget(&self, host: &str) {
        let is_new =
            |host: &Host| host.held.borrow().as_ref().is_none_or(|held| held.since.elapsed() < FAILURE_PAUSE);
        locked(&self.hosts).retain(|known| known.name != host || is_new(known));
    }

    fn host(&self, name: &str) -> Arc<Host> {
        let mut hosts = locked(&self.hosts);
        if let Some(host) = hosts.iter().find(|host| host.name == name && host.held.has_changed().is_ok()) {
            return host.clone();
        }
        let ((sender, held), wanted, mut task) =
            (watch::channel(None), Arc::new(Notify::new()), TaskSet::new());
        task.spawn(keep_fresh(self.source.clone(), name.to_owned(), sender, wanted.clone()));
        let host = Arc::new(Host { name: name.to_owned(), held, wanted, _task: task });
        hosts.push_front(host.clone());
        hosts.truncate(HOSTS_MAX);
        host
    }
}

/// Without a valid ticket, only a login causes another attempt.
async fn keep_fresh(
    source: Arc<Source>,
    host: String,
    sender: watch::Sender<Option<Held>>,
    wanted: Arc<Notify>,
) {
    loop {
        let new = source.service_ticket(&host).await;
        let held = source.hold(new, sender.borrow().clone(), source.renewal);
        sender.send_replace(Some(held.clone()));
        while let left_ms @ 1.. = held.due_ms - source.clock.now_ms() {
            // The clock can jump, as after a suspend.
            let is_wanted = tokio::time::timeout(
                Duration::from_millis(left_ms.unsigned_abs().min(60_000)),
                wanted.notified(),
            )
            .await
            .is_ok();
            if is_wanted && held.answer(source.clock.now_ms()).is_none() {
                break;
            }
        }
    }
}

impl fmt::Debug for Initiator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Initiator")
    }
}
