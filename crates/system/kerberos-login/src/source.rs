//! Where tickets come from: the ticket-granting ticket of a cache or a keytab, and the KDCs.

use std::time::Duration;

use io::{Blocking, Clock};
use kerberos::{Cause, Error, KdcExchange, Name, Renewal, Result, Ticket};
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::kdcs::Kdcs;
use crate::options::Options;
use crate::{files, fresh, locked};

/// How long a failure is the answer to all who ask.
pub(crate) const FAILURE_PAUSE: Duration = Duration::from_secs(1);

pub(crate) struct Source {
    pub options: Options,
    pub service: String,
    pub renewal: Renewal,
    pub kdcs: Kdcs,
    pub clock: Clock,
    pub blocking: Blocking,
    pub granting: Mutex<Option<Held>>,
    pub refused: std::sync::Mutex<Option<Refused>>,
}

/// A keytab whose key is not the KDC's.
pub(crate) struct Refused {
    stamp: files::Stamp,
    since: Instant,
    error: Error,
}

/// What there is after an attempt to get a ticket.
#[derive(Clone)]
pub(crate) struct Held {
    pub ticket: Result<Ticket>,
    pub due_ms: i64,
    pub since: Instant,
}

impl Held {
    /// A valid ticket, or a recent failure.
    pub fn answer(&self, now_ms: i64) -> Option<Result<Ticket>> {
        let holds = self
            .ticket
            .as_ref()
            .map_or_else(|_| self.since.elapsed() < FAILURE_PAUSE, |ticket| now_ms < ticket.end_ms);
        holds.then(|| self.ticket.clone())
    }
}

impl Source {
    /// A valid ticket outlasts a failure to replace it.
    pub fn hold(&self, new: Result<Ticket>, old: Option<Held>, renewal: Renewal) -> Held {
        let ticket = new.or_else(|error| {
            let Some(Ok(old)) = old.and_then(|old| old.answer(self.clock.now_ms())) else { return Err(error) };
            tracing::warn!(server = %old.server, %error, "a Kerberos ticket is not renewed, and stays in use until it ends");
            Ok(old)
        });
        let due_ms = match (&ticket, fresh(&self.clock)) {
            (Ok(ticket), Ok(fresh)) => renewal.due_ms(ticket, &fresh),
            _ => i64::MAX,
        };
        Held { ticket, due_ms, since: Instant::now() }
    }

    pub async fn service_ticket(&self, host: &str) -> Result<Ticket> {
        let config = &self.options.config;
        let exchange = KdcExchange::service(config, self.granting_ticket().await?, &self.service, host);
        let ticket = self.kdcs.ticket(config, exchange).await;
        // The KDC may no longer take the ticket-granting ticket.
        if ticket.as_ref().is_err_and(|error| !error.is_transient())
            && let Some(held) = &mut *self.granting.lock().await
        {
            held.due_ms = 0;
        }
        // By the KDC's clock, it can end a little earlier than by ours.
        ticket.map_err(|error| {
            if error.cause() == Cause::Expired { Cause::Unavailable.error(&error.to_string()) } else { error }
        })
    }

    async fn granting_ticket(&self) -> Result<Ticket> {
        let mut held = self.granting.lock().await;
        let now_ms = self.clock.now_ms();
        let answer = held.as_ref().and_then(|held| held.answer(now_ms));
        if let Some(answer) = &answer
            && held.as_ref().is_some_and(|held| now_ms < held.due_ms)
        {
            return answer.clone();
        }
        // Without jitter, so that it is due before the tickets that end with it.
        let renewal = Renewal { jitter: 0.0, ..self.renewal };
        let new = self.hold(self.log_in(answer.and_then(Result::ok)).await, held.clone(), renewal);
        held.insert(new).ticket.clone()
    }

    /// As in Java, the cache comes before the keytab.
    async fn log_in(&self, current: Option<Ticket>) -> Result<Ticket> {
        let Options { config, keytab, principal, renews_cached, .. } = &self.options;
        let mut best = match (self.cached().await, &current) {
            (Ok(cached), Some(current)) if cached.end_ms < current.end_ms => Ok(current.clone()),
            (Err(error), Some(current)) if error.cause() == Cause::Expired => Ok(current.clone()),
            (cached, _) => cached,
        };
        if let Ok(ticket) = &best
            && *renews_cached
            && ticket.renewable_until_ms > ticket.end_ms
            && self.clock.now_ms() >= ticket.start_ms.midpoint(ticket.end_ms)
        {
            match self.kdcs.ticket(config, KdcExchange::renewal(config, ticket.clone())).await {
                Ok(renewed) => best = Ok(renewed),
                Err(error) => tracing::warn!(%error, "the Kerberos ticket of the cache is not renewed"),
            }
        }
        let is_newer =
            best.as_ref().is_ok_and(|best| current.is_none_or(|current| best.end_ms > current.end_ms));
        let (false, Some(path), Some(client)) = (is_newer, keytab.clone(), principal) else { return best };
        self.log_in_with_keytab(client, path).await
    }

    /// Active Directory counts each wrong key towards the lockout of the account, so the same file is tried again only after a pause.
    async fn log_in_with_keytab(&self, client: &Name, path: String) -> Result<Ticket> {
        let (stamp, keytab) = self.blocking.run(move || (files::stamp(&path), files::keytab(&path))).await;
        let (config, keytab) = (&self.options.config, keytab?);
        let pause = Duration::from_millis(u64::try_from(self.renewal.pause_min_ms).unwrap_or(0));
        if let Some(refused) = &*locked(&self.refused)
            && refused.stamp == stamp
            && refused.since.elapsed() < pause
        {
            return Err(refused.error.clone());
        }
        let ticket = self.kdcs.ticket(config, KdcExchange::login(config, client, &keytab)).await;
        if let Err(error) = &ticket
            && matches!(error.cause(), Cause::KeyVersion | Cause::Checksum)
        {
            *locked(&self.refused) = Some(Refused { stamp, since: Instant::now(), error: error.clone() });
        }
        ticket
    }

    async fn cached(&self) -> Result<Ticket> {
        let name = self
            .options
            .ticket_cache
            .clone()
            .ok_or_else(|| Cause::Configuration.error("useTicketCache is not set"))?;
        let cache = self.blocking.run(move || files::ticket_cache(&name)).await?;
        match &self.options.principal {
            Some(wanted) if !wanted.is_like(&cache.client) => Err(Cause::UnknownPrincipal
                .error(&format!("the ticket cache is of {}, not of {wanted}", cache.client))),
            _ => cache.granting_ticket(self.clock.now_ms()),
        }
    }
}
