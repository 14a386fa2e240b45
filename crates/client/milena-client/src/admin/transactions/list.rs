//! ListTransactions (KIP-664). All brokers are asked, because each knows only the transactional ids that it
//! coordinates.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::list_transactions_request::ListTransactionsRequest;
use protocol::messages::list_transactions_response::ListTransactionsResponse;
use types::NodeId;

use crate::admin::ask::RESTART_TIME;
use crate::admin::{Admin, Outcomes};
use crate::error::ClientError;

/// Which transactional ids to list. An empty field does not filter.
///
/// Example: [`Admin::list_transactions`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TransactionsFilter {
    /// The transaction is in one of these states, such as `Ongoing`.
    pub states: Vec<String>,
    /// The producer has one of these ids.
    pub producer_ids: Vec<i64>,
    /// The transaction has been running for more than this time in milliseconds (KIP-994).
    pub longer_than_ms: Option<i64>,
    /// The whole transactional id matches this regular expression (KIP-1152).
    pub id_pattern: Option<String>,
}

/// An entry in the list of transactional ids.
///
/// Example: [`Admin::list_transactions`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionListing {
    /// The transactional id.
    pub transactional_id: String,
    /// The broker that is its transaction coordinator.
    pub coordinator: NodeId,
    /// The id of its producer.
    pub producer_id: i64,
    /// The state: `Empty`, `Ongoing`, `PrepareCommit` and so on.
    pub state: String,
}

impl Admin {
    /// Lists the transactional ids that match the filter and that this user may describe, sorted by id.
    ///
    /// ```
    /// use milena_client::admin::{Admin, TransactionsFilter};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let filter = TransactionsFilter { longer_than_ms: Some(60_000), ..TransactionsFilter::default() };
    ///     for transaction in admin.list_transactions(&filter).await? {
    ///         println!("{} is {}", transaction.transactional_id, transaction.state);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If a broker does not answer or is too old for the filter; INVALID_REGULAR_EXPRESSION. To get the
    /// results of the other brokers in this case, use [`Admin::list_transactions_by_broker`].
    #[io::boxed]
    pub async fn list_transactions(
        &self,
        filter: &TransactionsFilter,
    ) -> Result<Vec<TransactionListing>, ClientError> {
        let mut ids = BTreeMap::new();
        let time_limit = self.client().config().request_timeout;
        for listed in self.transactions_by_broker(filter, time_limit).await?.into_values() {
            ids.extend(listed?.into_iter().map(|listing| (listing.transactional_id.clone(), listing)));
        }
        Ok(ids.into_values().collect())
    }

    /// Lists the same transactional ids as [`Admin::list_transactions`], by the broker that coordinates them.
    /// All brokers are asked at the same time.
    ///
    /// # Errors
    /// If no broker answers. For a broker: it did not answer, it is too old for the filter, or
    /// INVALID_REGULAR_EXPRESSION.
    #[io::boxed]
    pub async fn list_transactions_by_broker(
        &self,
        filter: &TransactionsFilter,
    ) -> Result<Outcomes<NodeId, Vec<TransactionListing>>, ClientError> {
        self.transactions_by_broker(filter, RESTART_TIME).await
    }

    async fn transactions_by_broker(
        &self,
        filter: &TransactionsFilter,
        time_limit: Duration,
    ) -> Result<Outcomes<NodeId, Vec<TransactionListing>>, ClientError> {
        let request = ListTransactionsRequest {
            state_filters: filter.states.clone(),
            producer_id_filters: filter.producer_ids.clone(),
            duration_filter: filter.longer_than_ms.unwrap_or(-1),
            transactional_id_pattern: filter.id_pattern.clone(),
            ..ListTransactionsRequest::default()
        };
        let answers = self.ask_every_broker(&request, time_limit, |answer| answer.error_code).await?;
        let listings = |node: NodeId, answer: ListTransactionsResponse| {
            let listed = answer.transaction_states.into_iter().map(|it| TransactionListing {
                transactional_id: it.transactional_id,
                coordinator: node,
                producer_id: it.producer_id,
                state: it.transaction_state,
            });
            listed.collect()
        };
        let listed = answers.into_iter().map(|(node, answer)| (node, answer.map(|it| listings(node, it))));
        Ok(listed.collect())
    }
}
