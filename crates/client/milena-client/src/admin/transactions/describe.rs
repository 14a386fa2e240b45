//! DescribeTransactions (KIP-664).

use protocol::Request;
use protocol::messages::describe_transactions_request::DescribeTransactionsRequest;
use protocol::messages::describe_transactions_response::{DescribeTransactionsResponse, TransactionState};
use types::{NodeId, TopicPartition};

use crate::admin::concurrently::{concurrently, each};
use crate::admin::coordinator::CoordinatorKey;
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;

/// A transactional id and the state of its transaction.
///
/// Example: [`Admin::describe_transactions`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionDescription {
    /// The transactional id.
    pub transactional_id: String,
    /// The broker that is its transaction coordinator.
    pub coordinator: NodeId,
    /// The state: `Empty`, `Ongoing`, `PrepareCommit` and so on.
    pub state: String,
    /// The id of its producer.
    pub producer_id: i64,
    /// The epoch of its producer.
    pub producer_epoch: i16,
    /// The transaction timeout in milliseconds (`transaction.timeout.ms` of the producer).
    pub timeout_ms: i32,
    /// When the current or last transaction started, in milliseconds since 1970; `None` if there was none.
    pub started_at_ms: Option<i64>,
    /// The partitions of the open transaction. After a commit or abort began: those that have no transaction
    /// marker yet. They are sorted.
    pub partitions: Vec<TopicPartition>,
}

impl Admin {
    /// Describes these transactional ids. Their coordinators are asked at the same time.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (id, described) in admin.describe_transactions(&["billing-1".to_owned()]).await? {
    ///         match described {
    ///             Ok(described) => println!("{id} is {}: {:?}", described.state, described.partitions),
    ///             Err(error) => println!("{id}: {error}"),
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a transactional id: TRANSACTIONAL_ID_NOT_FOUND if it does not exist.
    #[io::boxed]
    pub async fn describe_transactions(
        &self,
        transactional_ids: &[String],
    ) -> Result<Outcomes<String, TransactionDescription>, ClientError> {
        let asking = self.one_of(transactional_ids.len());
        let ids = transactional_ids.iter();
        let described = ids.map(async |id| (id.clone(), asking.describe_transaction(id).await));
        each(concurrently(described).await)
    }

    #[io::boxed]
    async fn describe_transaction(
        &self,
        id: &str,
    ) -> Result<Result<TransactionDescription, ClientError>, ClientError> {
        let of = CoordinatorKey::TransactionalId(id);
        let request = DescribeTransactionsRequest {
            transactional_ids: vec![id.to_owned()],
            ..DescribeTransactionsRequest::default()
        };
        let first_error = |answer: &DescribeTransactionsResponse| {
            answer.transaction_states.first().map_or(0, |found| found.error_code)
        };
        let newest = DescribeTransactionsRequest::MAX_VERSION;
        let answer = self.ask_coordinator_of(of, &request, newest, first_error).await?;
        let found = answer.transaction_states.into_iter().next().ok_or_else(|| {
            ClientError::malformed(DescribeTransactionsRequest::API, format!("no response for the {of}"))
        })?;
        Ok(match outcome(&of.to_string(), found.error_code, None, "DESCRIBE") {
            Ok(()) => Ok(description(found, self.coordinator(of).await?)),
            Err(error) => Err(error),
        })
    }
}

fn description(found: TransactionState, coordinator: NodeId) -> TransactionDescription {
    let partitions = found.topics.iter().flat_map(|topic| {
        topic.partitions.iter().map(|index| TopicPartition::new(topic.topic.as_str(), *index))
    });
    let mut partitions: Vec<TopicPartition> = partitions.collect();
    partitions.sort();
    TransactionDescription {
        coordinator,
        partitions,
        transactional_id: found.transactional_id,
        state: found.transaction_state,
        producer_id: found.producer_id,
        producer_epoch: found.producer_epoch,
        timeout_ms: found.transaction_timeout_ms,
        started_at_ms: Some(found.transaction_start_time_ms).filter(|at_ms| *at_ms >= 0),
    }
}
