//! The machine of an active server.
//!
//! | file | content |
//! |---|---|
//! | `parts`, `budget` | the data that the others share; the memory that clients can take |
//! | `connection`, `handshake`, `sessions` | the bytes of a client; headers, logins and `open`; `begin`, `flow` and `end` |
//! | `attaching`, `subscribing`, `detaching` | links |
//! | `destinations` | names, rights, and what the brokers say about topics |
//! | `receiving`, `credit`, `admitting` | from a producer to the brokers; how much it may send; the wait at a full queue |
//! | `reading`, `delivering`, `settling` | from the brokers to a consumer, and its verdict |
//! | `transactions`, `commits`, `loading` | transactions of clients; those of Kafka, which also store the state; that state at a start |
//! | `outages`, `stopping` | partitions that take no records; the end of the server |
//! | `upkeep`, `report` | what time brings; what operators see and do |
//! | `invariants` | what is checked after each step, and before a queue is trimmed |
//!
//! A driver calls [`Server::set_time`], passes on an event, and calls [`Server::advance`]. Then it asks for what is to be done:
//! [`Server::take_woken`], [`Server::take_sendings`], [`Server::next_read`], [`Server::next_commit`], [`Server::take_notices`].

mod admitting;
mod attaching;
mod budget;
mod commits;
mod connection;
mod credit;
mod delivering;
mod destinations;
mod detaching;
mod handshake;
mod invariants;
mod loading;
mod outages;
mod parts;
mod reading;
mod receiving;
mod report;
mod sessions;
mod settling;
mod stopping;
mod subscribing;
#[cfg(test)]
mod tests;
mod transactions;
mod upkeep;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub use commits::Commit;
pub use destinations::TopicFacts;
pub use outages::Outages;
pub use parts::{ConnectionId, Need, Opening, Outgoing, Right, Ticket};
pub use reading::Place;
pub use receiving::{Sending, Written};
pub use report::{DestinationReport, SubscriptionReport, Totals};
pub use upkeep::Position;

use crate::store::records::SubscriptionName;
use crate::store::{Destination, DestinationId, LinkId, Subscription, SubscriptionId};

/// What the settings of a server decide.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Whether clients must log in.
    pub has_logins: bool,
    /// The largest message.
    pub message_bytes: usize,
    /// For messages that arrive in parts and for open transactions; once more for temporary destinations.
    pub held_bytes: usize,
    /// The producers of a queue with so many messages get no credit.
    pub queue_messages: i64,
    /// After so many failed deliveries, a message is a dead letter.
    pub deliveries: u32,
    /// Queues and topics; as many again can be temporary.
    pub destinations: usize,
}

/// See the module.
pub struct Server {
    limits: Limits,
    cluster_id: String,
    /// Makes the names of temporary destinations, which nobody may be able to guess.
    new_word: Box<dyn FnMut() -> String + Send>,
    now_ms: i64,
    last_id: u64,
    /// No message is delivered while another server may be active.
    is_paused: bool,
    is_stopping: bool,
    outages: Outages,
    connections: BTreeMap<ConnectionId, Box<parts::Connection>>,
    producers: BTreeMap<LinkId, receiving::Producer>,
    consumers: BTreeMap<LinkId, delivering::Consumer>,
    destinations: BTreeMap<DestinationId, Box<Destination>>,
    names: BTreeMap<Arc<str>, DestinationId>,
    subscriptions: BTreeMap<SubscriptionId, Box<Subscription>>,
    subscription_names: BTreeMap<SubscriptionName, SubscriptionId>,
    /// Subscriptions that may be able to deliver.
    stirred: BTreeSet<SubscriptionId>,
    /// Connections that have output.
    woken: BTreeSet<ConnectionId>,
    /// Destinations that the server needs, and that are not open.
    wanted: BTreeSet<String>,
    budget: budget::Budget,
    sendings: receiving::Sendings,
    reads: reading::Reads,
    commits: commits::Commits,
    upkeep: upkeep::Upkeep,
    notices: Vec<String>,
    noticed: BTreeSet<String>,
}

impl Server {
    fn new(limits: Limits, cluster_id: String, new_word: Box<dyn FnMut() -> String + Send>) -> Self {
        Self {
            budget: budget::Budget::new(limits.held_bytes),
            limits,
            cluster_id,
            new_word,
            now_ms: 0,
            last_id: 0,
            is_paused: false,
            is_stopping: false,
            outages: Outages::default(),
            connections: BTreeMap::new(),
            producers: BTreeMap::new(),
            consumers: BTreeMap::new(),
            destinations: BTreeMap::new(),
            names: BTreeMap::new(),
            subscriptions: BTreeMap::new(),
            subscription_names: BTreeMap::new(),
            stirred: BTreeSet::new(),
            woken: BTreeSet::new(),
            wanted: BTreeSet::new(),
            sendings: Default::default(),
            reads: Default::default(),
            commits: Default::default(),
            upkeep: Default::default(),
            notices: Vec::new(),
            noticed: BTreeSet::new(),
        }
    }

    /// Milliseconds since 1970, for the calls that follow.
    pub fn set_time(&mut self, now_ms: i64) {
        self.now_ms = now_ms;
    }

    /// Stops or continues deliveries.
    pub fn set_paused(&mut self, is_paused: bool) {
        self.is_paused = is_paused;
        self.stirred.extend(self.subscriptions.keys().copied());
    }

    /// Delivers what the events since the last call allow.
    pub fn advance(&mut self) {
        while let Some(subscription) = self.stirred.pop_first() {
            self.deliver(subscription);
            debug_assert_eq!(self.breach(subscription), None);
        }
        self.trim_cache();
    }

    /// The connections for which [`Self::take_output`] has news.
    pub fn take_woken(&mut self) -> impl Iterator<Item = ConnectionId> + use<> {
        std::mem::take(&mut self.woken).into_iter()
    }

    /// Warnings for the log.
    pub fn take_notices(&mut self) -> Vec<String> {
        std::mem::take(&mut self.notices)
    }

    /// Adds a warning about a state that lasts, unless it is one of the last hundred.
    pub fn notice_once(&mut self, notice: String) {
        if self.noticed.len() > 100 {
            self.noticed.clear();
        }
        if self.noticed.insert(notice.clone()) {
            self.notices.push(notice);
        }
    }

    fn new_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    fn stir(&mut self, destination: DestinationId) {
        let subscriptions = self.destinations.get(&destination).into_iter().flat_map(|it| &it.subscriptions);
        self.stirred.extend(subscriptions.copied());
    }
}
