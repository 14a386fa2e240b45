//! What clients write and read on this broker, by topic, user and team; and the sizes of topics.
//!
//! | file | what |
//! |---|---|
//! | this one | the counters, which requests add to without a lock |
//! | `size` | the size of a partition |
//! | `history` | the topic in which the counts outlive this broker |
//! | `describe` | the usage of the whole cluster |
//!
//! Lock order: `saving`, then `state`.

mod describe;
mod history;
mod size;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, MutexGuard};

use metadata::TopicChange;
use teams::usage::{Account, Ledger, Tally};
use types::{Mutex, PartitionIndex};

pub use self::history::run;
pub(crate) use self::size::Size;
use crate::leaders::Leaders;
use crate::{BrokerIdentity, TopicCreation};

/// The users that have series of their own in the metrics.
const NAMED_USERS_MAX: usize = 1_000;

/// Bytes written and read that the ledger does not have yet.
pub(crate) type Counters = [AtomicU64; 2];
/// Bytes written and read since the start, by name.
pub(crate) type Totals = BTreeMap<String, [u64; 2]>;

/// See the module's text.
#[derive(Debug)]
pub struct Usage {
    leaders: Leaders,
    creation: TopicCreation,
    state: Mutex<State>,
    /// Keeps the records of this broker in the order of their hours.
    saving: tokio::sync::Mutex<()>,
    /// One reader of the history at a time, so that requests cannot take all blocking threads.
    reading: tokio::sync::Mutex<()>,
}

#[derive(Debug)]
struct State {
    /// Connections have the other references.
    counters: BTreeMap<Arc<Account>, Arc<Counters>>,
    ledger: Ledger,
    by_team: Totals,
    by_user: Totals,
}

impl Usage {
    pub(crate) fn new(own: BrokerIdentity, leaders: Leaders, creation: TopicCreation) -> Self {
        let ledger = Ledger::new((own.node_id.0, own.epoch.0), leaders.partitions.clock().now_ms());
        let (counters, by_team, by_user, saving, reading) = Default::default();
        Self {
            leaders,
            creation,
            state: Mutex::new(State { counters, ledger, by_team, by_user }),
            saving,
            reading,
        }
    }

    /// The counters of an account.
    pub(crate) fn counters(&self, account: Account) -> Arc<Counters> {
        self.state.lock().counters.entry(Arc::new(account)).or_default().clone()
    }

    /// Counts the creation of topics as their use, so that a new topic is not idle.
    pub(crate) fn note_created(&self, changes: &[TopicChange]) {
        let own = self.leaders.partitions.metadata().node_id();
        for change in changes {
            if let TopicChange::Created(topic) = change
                && topic.partition(PartitionIndex(0)).is_some_and(|it| it.replicas.contains(&own))
            {
                let (last_ms, ledger) =
                    (self.leaders.partitions.clock().now_ms(), &mut self.state.lock().ledger);
                ledger.advance(last_ms);
                let account = Account { topic: topic.name.to_string(), ..Account::default() };
                ledger.add(&Arc::new(account), Tally { last_ms, ..Tally::default() });
            }
        }
    }

    /// The totals by team and by user.
    pub(crate) fn totals(&self) -> (Totals, Totals) {
        let state = self.collected();
        (state.by_team.clone(), state.by_user.clone())
    }

    /// The state, with everything that the counters had.
    fn collected(&self) -> MutexGuard<'_, State> {
        let (last_ms, mut state) = (self.leaders.partitions.clock().now_ms(), self.state.lock());
        let State { counters, ledger, by_team, by_user } = &mut *state;
        ledger.advance(last_ms);
        counters.retain(|account, counters| {
            // First, so that a request cannot add bytes after the last look.
            let is_in_use = Arc::get_mut(counters).is_none();
            let [written, read] = counters.each_ref().map(|counter| counter.swap(0, Relaxed));
            if written + read > 0 {
                ledger.add(account, Tally { written: written as i64, read: read as i64, last_ms });
                let is_named = by_user.len() < NAMED_USERS_MAX || by_user.contains_key(&account.user);
                let user = if is_named { account.user.clone() } else { String::new() };
                for total in [by_team.entry(account.team.clone()), by_user.entry(user)] {
                    let total = total.or_default();
                    *total = [total[0] + written, total[1] + read];
                }
            }
            is_in_use
        });
        state
    }
}
