//! ListTransactions, for one shard (KIP-664, KIP-994). The caller applies patterns of ids (KIP-1152,
//! [`crate::IdPattern`]) to the result, because matching may take time, and must not block other requests.

use std::collections::BTreeSet;

use coordinator::Now;
use types::ProducerId;

use crate::{Transaction, TransactionShard, TransactionState};

/// States with names in Kafka in which no transactional id is ever visible.
const NEVER_LISTED: [&str; 2] = ["Dead", "PrepareEpochFence"];

/// Which transactional ids to list. An empty filter accepts all.
#[derive(Clone, Debug, Default)]
pub struct ListTransactions {
    /// In one of the states.
    pub states: StateFilter,
    /// Of one of the producers.
    pub producer_ids: BTreeSet<ProducerId>,
    /// Whose transaction began more than so many milliseconds ago; a negative value accepts all. As in Kafka, those
    /// that never began one are accepted, too.
    pub longer_than_ms: i64,
}

/// States, from the names in the request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StateFilter {
    /// `None` if the request has no names.
    wanted: Option<BTreeSet<TransactionState>>,
    /// Unknown names.
    unknown: BTreeSet<String>,
}

impl StateFilter {
    /// The states with these names. Unknown names match no state, so if there are no others, nothing is accepted.
    pub fn of(names: impl IntoIterator<Item = String>) -> Self {
        let mut filter = Self::default();
        for name in names {
            let wanted = filter.wanted.get_or_insert_default();
            match TransactionState::from_name(&name) {
                Some(state) => _ = wanted.insert(state),
                None if NEVER_LISTED.contains(&&*name) => {}
                None => _ = filter.unknown.insert(name),
            }
        }
        filter
    }

    /// The unknown names.
    pub fn into_unknown(self) -> BTreeSet<String> {
        self.unknown
    }

    fn passes(&self, state: TransactionState) -> bool {
        self.wanted.as_ref().is_none_or(|wanted| wanted.contains(&state))
    }
}

/// A transactional id in the response of ListTransactions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedTransaction {
    /// The id.
    pub transactional_id: String,
    /// Its producer.
    pub producer_id: ProducerId,
    /// Its state.
    pub state: TransactionState,
}

impl TransactionShard {
    /// Sorted by transactional id. `transactions` are all that exist, as committed or with uncommitted changes.
    pub(crate) fn list<'a>(
        transactions: impl Iterator<Item = (&'a str, &'a Transaction)>,
        request: &ListTransactions,
        now: Now,
    ) -> Vec<ListedTransaction> {
        let is_wanted = |(_, transaction): &(&str, &Transaction)| {
            let open_for_ms = now.clock_ms.saturating_sub(transaction.started_at_ms);
            (request.producer_ids.is_empty() || request.producer_ids.contains(&transaction.producer.id))
                && request.states.passes(transaction.state)
                && (request.longer_than_ms < 0 || open_for_ms > request.longer_than_ms)
        };
        let listed = |(id, transaction): (&str, &Transaction)| ListedTransaction {
            transactional_id: id.to_owned(),
            producer_id: transaction.producer.id,
            state: transaction.state,
        };
        transactions.filter(is_wanted).map(listed).collect()
    }
}

#[cfg(test)]
#[path = "list_test.rs"]
mod tests;
