//! The task of a bus. One loop reads events, replays and ticks, and what the courier has settled, and commits them in one transaction.
//!
//! After any fault the task ends, and the next one begins at the committed positions.

mod class;
mod committing;
mod deleted_authors;
mod held;
mod ledger;
mod letter_topics;
mod letters;
mod producers;
mod replays;
mod stall;
mod target_topics;
mod ticks;
mod upkeep;

use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::sync::Arc;
use std::time::Duration;

use client::admin::Admin;
use client::{Clock, LeaderEpoch, NetworkClient, Offset, TopicPartition};
use connector::Fault;
use io::{BoxFuture, TaskSet};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use types::Mutex;

use crate::event::Event;
use crate::names::{self, ROUTER_PREFIX};
use crate::plan::Viewed;
use crate::reader::{Polled, Reader};
use crate::rule_set::{RuleSet, Scope, undecoded};
use crate::session::Buses;
use crate::settings::BusSettings;
use crate::store::{BusState, Store};
use crate::topics::{self, Extent};
use crate::webhook::{Courier, Outbox, Roster};
pub use class::ROUTER;
use committing::Committer;
use ledger::Ledger;
pub use ledger::Round;
use stall::Stall;

/// How long the router waits for events before it looks at replays, ticks and the courier.
const PACE: Duration = Duration::from_millis(100);
/// Positions without results for topics are committed this often.
const COMMIT_INTERVAL: Duration = Duration::from_millis(500);
/// For the events that are read in one round.
const INPUT_BYTES_MAX: usize = 8 << 20;

struct Router<'a> {
    buses: &'a Buses,
    waits: &'a (dyn Fn(Fault) + Sync),
    store: Arc<Store>,
    admin: Admin,
    /// The topic of the bus, as it was at the start.
    topic: Extent,
    rules: RuleSet,
    input: Reader,
    /// These partitions of the input are paused.
    stalls: BTreeMap<TopicPartition, Box<Stall>>,
    ledger: Ledger,
    committer: Committer,
    replays: replays::Replays,
    ticks: ticks::Ticks,
    roster: watch::Sender<Roster>,
    outbox: Arc<Mutex<Outbox>>,
    due: upkeep::Due,
}

/// Routes the bus of a connector until `stop` is ready. `report` is called after the start and after each commit, and `waits`
/// with the cause while a commit cannot end, or events wait for the schema registry.
///
/// # Errors
/// The bus does not exist, or the cluster refuses the worker or does not answer.
#[io::boxed]
pub async fn route(
    buses: &Buses,
    connector: &str,
    stop: BoxFuture<'_, ()>,
    report: &(dyn Fn(Round) + Sync),
    waits: &(dyn Fn(Fault) + Sync),
) -> Result<(), Fault> {
    let (name, mut stop) = (connector.strip_prefix(ROUTER_PREFIX).unwrap_or_default(), stop);
    let mut router = tokio::select! {
        biased;
        () = &mut stop => return Ok(()),
        opened = Box::pin(Router::open(buses, name, waits)) => opened?,
    };
    let (status, mut tasks) = (router.store.status(&router.rules.bus), TaskSet::new());
    let courier = Courier::new(
        buses.settings.clone(),
        router.admin.client(),
        status,
        router.store.rules.table.clone(),
        router.outbox.clone(),
    );
    tasks.spawn(courier.run(router.roster.subscribe()));
    let ended = loop {
        if router.ledger.is_urgent() || router.due.commit <= Instant::now() {
            router.commit().await?;
            let stall = router.stalls.values().next().map(Box::as_ref).or(router.replays.stall());
            if let Some(stall) = stall {
                waits(stall.cause.clone());
            }
            report(Round { is_waiting: stall.is_some(), ..std::mem::take(&mut router.ledger.round) });
        }
        let polled = tokio::select! {
            biased;
            () = &mut stop => break Ok(()),
            Some(ended) = tasks.join_next() => break ended.map_err(Fault::panicked).flatten(),
            polled = router.input.poll() => match polled {
                Ok(polled) => Some(polled),
                Err(fault) => break Err(fault),
            },
            () = sleep(PACE) => None,
        };
        Box::pin(router.round(polled)).await?;
    };
    tasks.shutdown().await;
    router.settle();
    ended.and(router.commit().await)
}

impl<'a> Router<'a> {
    /// The order gives exactly once: fence the last router, and only then read what it has committed.
    async fn open(buses: &'a Buses, name: &str, waits: &'a (dyn Fn(Fault) + Sync)) -> Result<Self, Fault> {
        let (store, admin) = (buses.store().await?, Admin::new(NetworkClient::new(buses.client.clone())));
        store.refresh().await?;
        // A new router is created just before its bus.
        drop(
            timeout(Duration::from_secs(5), store.rules.table.clone().wait_for(|it| it.bus(name).is_some()))
                .await,
        );
        let bus = upkeep::routable(buses, &store, name)?;
        let committer = match Committer::open(&buses.client, names::group(name)).await {
            Err(fault) if fault.is_temporary() => {
                return Err(open_transaction(&admin, &bus).await.unwrap_or(fault));
            }
            opened => opened?,
        };
        store.statuses.sync().await?;
        let mut ledger = Ledger::new(&bus, &store.status(&bus));
        let (topic, input, starts) = upkeep::resume(&admin, &bus, &mut ledger).await?;
        let (replays, ticks, outbox) = Default::default();
        let mut router = Self {
            roster: watch::Sender::new(Roster { bus: bus.clone(), starts }),
            rules: RuleSet::new(Arc::default(), None),
            due: upkeep::Due::now(),
            stalls: BTreeMap::new(),
            buses,
            waits,
            store,
            admin,
            topic,
            input,
            ledger,
            committer,
            replays,
            ticks,
            outbox,
        };
        router.adopt(bus).await?;
        Ok(router)
    }

    async fn round(&mut self, mut next: Option<Polled>) -> Result<(), Fault> {
        let (mut inputs, mut bytes) = (Vec::new(), 0);
        while let Some(polled) = next {
            bytes += polled.records.iter().map(|event| event.message.size_bytes()).sum::<usize>();
            inputs.push(polled);
            next = if bytes < INPUT_BYTES_MAX { self.input.try_poll()? } else { None };
        }
        // A rule that was confirmed before one of these events was appended is in the table afterwards.
        if bytes > 0 {
            self.store.refresh().await?;
        }
        Box::pin(self.keep_up()).await?;
        for polled in inputs {
            if !self.stalls.contains_key(&polled.partition) {
                self.take(polled).await?;
            }
        }
        for (partition, _) in self.stalls.extract_if(.., |_, stall| stall.has_ended()) {
            self.input.0.resume(&[partition])?;
        }
        for (partition, position) in self.input.0.positions() {
            self.ledger.advance_in_epoch(&partition, position.offset, position.leader_epoch);
        }
        self.ticks.advance(
            &self.buses.settings.account,
            &self.rules,
            &mut self.ledger,
            Clock::System.now_ms(),
        );
        self.replays.advance(&self.buses.settings, &self.rules, &mut self.ledger).await?;
        self.settle();
        self.committer.enqueue(&mut self.ledger).await
    }

    /// Routes events up to one that has to wait for the registry. Later ones of its partition must not pass it.
    async fn take(&mut self, mut polled: Polled) -> Result<(), Fault> {
        while let Some(mut event) = polled.records.pop_front() {
            let offset = Offset(event.ticket.offset);
            let epoch = event.ticket.leader_epoch.map_or(LeaderEpoch::NONE, LeaderEpoch);
            event.ticket.run.clone_from(&self.topic.end.topic_id);
            if let Err(stall) =
                pass(&self.buses.settings, &self.rules, &mut self.ledger, event, Scope::Live).await
            {
                self.input.0.pause(slice::from_ref(&polled.partition))?;
                self.input.0.seek_in_epoch(&polled.partition, offset, epoch)?;
                self.ledger.advance_in_epoch(&polled.partition, offset, epoch);
                self.stalls.insert(polled.partition, stall);
                return Ok(());
            }
            if self.ledger.is_full() {
                self.ledger.advance_in_epoch(&polled.partition, Offset(offset.0 + 1), epoch);
                self.commit().await?;
            }
        }
        // The next partition of this round can fill the ledger, whose commit then has the results of this one.
        self.ledger.advance(&polled.partition, polled.next);
        Ok(())
    }

    fn settle(&mut self) {
        let outbox = std::mem::take(&mut *self.outbox.lock());
        self.ledger.settle(&self.rules.bus, outbox);
    }

    async fn commit(&mut self) -> Result<(), Fault> {
        self.due.commit = Instant::now() + COMMIT_INTERVAL;
        Box::pin(target_topics::release(&self.admin, &self.rules.bus, &mut self.ledger)).await?;
        Box::pin(self.committer.commit(&self.admin, &mut self.ledger, self.waits)).await
    }
}

/// A producer that an unavailable topic ties up cannot be fenced.
async fn open_transaction(admin: &Admin, bus: &BusState) -> Option<Fault> {
    let targets = BTreeSet::from_iter(bus.present_rules().flat_map(|it| it.current().rule.topics()));
    let targets = Vec::from_iter(targets.into_iter().map(String::from));
    let (_, cause) = topics::outages(admin, &targets).await.ok()?.pop_first()?;
    Some(Fault::temporary(format!("all rules of the bus wait for the end of a transaction: {cause}")))
}

/// Takes one event through the rules, or leaves the ledger as it is.
async fn pass(
    settings: &Arc<BusSettings>,
    rules: &RuleSet,
    ledger: &mut Ledger,
    mut event: Event,
    scope: Scope<'_>,
) -> Result<(), Box<Stall>> {
    tokio::task::coop::consume_budget().await;
    event.ticket.routed_ms = Clock::System.now_ms();
    let decoded = settings.decode(&rules.bus.name, &event).await;
    let outputs = match decoded.map_err(|cause| Stall::new(settings, &rules.bus.name, &event, cause))? {
        Ok(decoded) => {
            rules.route(&Viewed::new(&rules.bus.name, &settings.account, &event, decoded.as_ref()), scope)
        }
        Err(reason) => undecoded(event, &reason, scope),
    };
    ledger.round.events += 1;
    outputs.into_iter().for_each(|output| ledger.add(output));
    Ok(())
}
