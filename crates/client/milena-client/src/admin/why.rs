//! Asks a node what a group, transaction or partition is waiting for. Only Milena supports this request:
//! Kafka has no such API, and nodes do not list it in ApiVersions.

use std::sync::Arc;

use protocol::private_messages::why_request::WhyRequest;
use protocol::private_messages::why_response::{Fact, Wait, WhyResponse};
use types::{ErrorCode, NodeId, PartitionIndex, TopicPartition};
use waits::{self, Explanation, FactValue, FlightState, Needed, QueueReport, RecordsInFlight, Report};

use crate::admin::concurrently::concurrently;
use crate::admin::coordinator::CoordinatorKey;
use crate::admin::{Admin, Outcomes};
use crate::broker_connection::BrokerConnection;
use crate::call::Call;
use crate::error::{ClientError, error_code};
use crate::error_subject::ErrorSubject;
use crate::network_client::{AutoCreate, NetworkClient};

/// `SubjectType` for a group.
const GROUP: i8 = 0;
/// `SubjectType` for a partition.
const PARTITION: i8 = 1;
/// `SubjectType` for a transactional id.
const TRANSACTIONAL_ID: i8 = 2;
/// `SubjectType` for the node that receives the request.
const NODE: i8 = 3;
/// `SubjectType` for a share group in the partitions that the node leads.
const QUEUE: i8 = 4;
/// `SubjectType` for the storage of the replicas on the node.
const STORAGE: i8 = 5;

impl Admin {
    /// Returns the state of a group and what it is waiting for, as its coordinator reports it. If the
    /// coordinator cannot be reached, the report says so.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] if the coordinator does not support the request; [`ClientError::Topic`]
    /// with the code of the coordinator, such as GROUP_ID_NOT_FOUND.
    #[io::boxed]
    pub async fn why_group(&self, group_id: &str) -> Result<Report, ClientError> {
        let subject = ErrorSubject::Group(group_id).to_string();
        let request = WhyRequest { subject_type: GROUP, name: group_id.to_owned(), ..WhyRequest::default() };
        self.retry_timer()
            .retry(|| async {
                let client = self.client();
                client.refresh(&[], AutoCreate::Forbidden).await?;
                let coordinator = self.group_coordinator(group_id).await?;
                let told = ask(client, coordinator, &request, &subject).await;
                or_silence(told, Needed::GroupCoordinator, coordinator)
            })
            .await
    }

    /// Returns what each broker knows about a share group in the partitions that it leads: the records in flight,
    /// and what holds deliveries back. A broker knows this only while members of the group fetch from it.
    ///
    /// # Errors
    /// If no broker answers. For a broker: [`ClientError::NotMilena`] if it does not support the request;
    /// GROUP_AUTHORIZATION_FAILED; it is not reached.
    #[io::boxed]
    pub async fn why_share_group(
        &self,
        group_id: &str,
    ) -> Result<Outcomes<NodeId, QueueReport>, ClientError> {
        let request = WhyRequest { subject_type: QUEUE, name: group_id.to_owned(), ..WhyRequest::default() };
        let answers = self.why_everywhere(&request, &ErrorSubject::Group(group_id).to_string()).await?;
        Ok(answers.into_iter().map(|(node, answer)| (node, answer.map(queue_report))).collect())
    }

    /// Returns what each broker knows about the storage of a topic, or of one of its partitions: what waits for uploads or for a change
    /// of the storage mode, and the figures for its cost. Without a topic, the reports cover all that are diskless or change their mode.
    /// The facts of each topic begin with the fact `topic`.
    ///
    /// # Errors
    /// If no broker answers. For a broker: as [`Admin::why_node`].
    #[io::boxed]
    pub async fn why_storage(
        &self,
        topic: Option<&str>,
        partition: Option<PartitionIndex>,
    ) -> Result<Outcomes<NodeId, Report>, ClientError> {
        let (name, partition) = (topic.unwrap_or_default().to_owned(), partition.map_or(-1, |it| it.0));
        let request = WhyRequest { subject_type: STORAGE, name, partition, ..WhyRequest::default() };
        let answers = self.why_everywhere(&request, topic.unwrap_or("the cluster")).await?;
        Ok(answers.into_iter().map(|(node, answer)| (node, answer.and_then(report))).collect())
    }

    #[io::boxed]
    async fn why_everywhere(
        &self,
        request: &WhyRequest,
        subject: &str,
    ) -> Result<Vec<(NodeId, Result<WhyResponse, ClientError>)>, ClientError> {
        let client = self.client();
        self.retry_timer().retry(|| client.refresh(&[], AutoCreate::Forbidden)).await?;
        let nodes: Vec<NodeId> =
            client.snapshot().nodes.keys().filter(|node| !self.excluded.contains(node)).copied().collect();
        let calls = nodes.into_iter().map(async |node| (node, call(client, node, request, subject).await));
        Ok(concurrently(calls).await)
    }

    /// Returns the state of a transactional id and what its transaction is waiting for, as its coordinator
    /// reports it. If the coordinator cannot be reached, the report says so.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] if the coordinator does not support the request; [`ClientError::Topic`]
    /// with the code of the coordinator, such as TRANSACTIONAL_ID_NOT_FOUND.
    #[io::boxed]
    pub async fn why_transaction(&self, transactional_id: &str) -> Result<Report, ClientError> {
        let of = CoordinatorKey::TransactionalId(transactional_id);
        let request = WhyRequest {
            subject_type: TRANSACTIONAL_ID,
            name: transactional_id.to_owned(),
            ..WhyRequest::default()
        };
        self.retry_timer()
            .retry(|| async {
                let client = self.client();
                client.refresh(&[], AutoCreate::Forbidden).await?;
                let coordinator = self.coordinator(of).await?;
                let told = ask(client, coordinator, &request, &of.to_string()).await;
                or_silence(told, Needed::TransactionCoordinator, coordinator)
            })
            .await
    }

    /// Returns the problems of the partitions that a node leads. The report has no waits if there are none.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] if the node does not support the request; [`ClientError::Topic`] with the
    /// code of the node. INVALID_REQUEST means that this version of Milena does not support the request for a
    /// node.
    #[io::boxed]
    pub async fn why_node(&self, node: NodeId) -> Result<Report, ClientError> {
        let request = WhyRequest { subject_type: NODE, name: String::new(), ..WhyRequest::default() };
        let client = self.client();
        self.retry_timer()
            .retry(|| async {
                client.refresh(&[], AutoCreate::Forbidden).await?;
                ask(client, node, &request, &format!("node {node}")).await
            })
            .await
    }

    /// Returns the state of a partition and what is waiting there, as its leader reports it; if there is no
    /// leader, any node is asked. If the leader cannot be reached, the report says so.
    ///
    /// ```
    /// use milena_client::TopicPartition;
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     for wait in admin.why_partition(&TopicPartition::new("orders", 0)).await?.waits {
    ///         println!("{wait}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] if the leader does not support the request; [`ClientError::Topic`] if the
    /// topic does not exist; [`ClientError::NoSuchPartition`] if the partition does not exist.
    #[io::boxed]
    pub async fn why_partition(&self, partition: &TopicPartition) -> Result<Report, ClientError> {
        let client = self.client();
        // Fails at once if the topic does not exist. The metadata is refreshed below for each attempt,
        // because the leader may change.
        client.topic(&partition.topic, AutoCreate::Forbidden).await?;
        let request = WhyRequest {
            subject_type: PARTITION,
            name: partition.topic.to_string(),
            partition: partition.partition.0,
            ..WhyRequest::default()
        };
        let subject = partition.to_string();
        self.retry_timer()
            .retry(|| async {
                client.refresh(std::slice::from_ref(&partition.topic), AutoCreate::Forbidden).await?;
                let topic = client.topic(&partition.topic, AutoCreate::Forbidden).await?;
                let known =
                    topic.partition(partition.partition).ok_or_else(|| ClientError::NoSuchPartition {
                        topic: partition.topic.to_string(),
                        partition: partition.partition.0,
                        partitions: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
                    })?;
                if let Some(mut leader) = known.leader {
                    let mut told = ask(client, leader, &request, &subject).await;
                    let may_be_follower = |error: &ClientError| {
                        matches!(
                            error,
                            ClientError::Unreachable { .. }
                                | ClientError::Topic { code: ErrorCode::NotLeaderOrFollower, .. }
                        )
                    };
                    if told.as_ref().is_err_and(may_be_follower)
                        && let Some(other) = self.true_leader(partition).await.filter(|it| *it != leader)
                    {
                        (leader, told) = (other, ask(client, other, &request, &subject).await);
                    }
                    return or_silence(told, Needed::Leader, leader);
                }
                let mut told = Err(ClientError::NoBootstrapServer);
                for node in client.snapshot().nodes.keys() {
                    told = ask(client, *node, &request, &subject).await;
                    if !told.as_ref().is_err_and(ClientError::is_about_connection) {
                        break;
                    }
                }
                told
            })
            .await
    }

    /// For a diskless partition, Metadata may name the follower in this client's zone as the leader. DescribeTopicPartitions does not.
    async fn true_leader(&self, partition: &TopicPartition) -> Option<NodeId> {
        let topic =
            self.describe_topics(&[partition.topic.to_string()]).await.ok()?.into_values().next()?.ok()?;
        topic.partitions.iter().find(|it| it.index == partition.partition)?.leader
    }
}

/// If the node that should answer accepts no connection, returns a report that names this as the cause.
fn or_silence(
    told: Result<Report, ClientError>,
    needed: Needed,
    node: NodeId,
) -> Result<Report, ClientError> {
    match told {
        Err(error @ ClientError::Unreachable { .. }) => {
            Ok(Report::of_silent_node(needed, node, error.to_string()))
        }
        told => told,
    }
}

async fn ask(
    client: &NetworkClient,
    node: NodeId,
    request: &WhyRequest,
    subject: &str,
) -> Result<Report, ClientError> {
    report(call(client, node, request, subject).await?)
}

async fn call(
    client: &NetworkClient,
    node: NodeId,
    request: &WhyRequest,
    subject: &str,
) -> Result<WhyResponse, ClientError> {
    let answer = call_private(|| client.node(node), request).await?;
    match error_code(answer.error_code) {
        ErrorCode::None => Ok(answer),
        code => Err(refused(subject, code, answer.error_message)),
    }
}

/// Sends one of Milena's own requests over a connection that `connect` opens.
pub(super) async fn call_private<R: Call, F: Future<Output = Result<Arc<BrokerConnection>, ClientError>>>(
    connect: impl Fn() -> F,
    request: &R,
) -> Result<R::Response, ClientError> {
    match connect().await?.call_private(request).await {
        // A node that does not know a request closes the connection. If it accepts a new connection, it is
        // running, and the unknown request was the cause.
        Err(ClientError::Disconnected { address, .. }) => {
            connect().await?;
            Err(ClientError::NotMilena { address })
        }
        answer => answer,
    }
}

fn refused(subject: &str, code: ErrorCode, message: Option<String>) -> ClientError {
    ClientError::topic(subject.to_owned(), code, message).with_missing_operation("DESCRIBE")
}

fn report(answer: WhyResponse) -> Result<Report, ClientError> {
    let facts = answer.facts.into_iter().map(fact).collect::<Result<_, _>>()?;
    Ok(Report { facts, waits: answer.waits.into_iter().map(wait).collect() })
}

fn queue_report(answer: WhyResponse) -> QueueReport {
    let in_flight = answer.in_flight.into_iter().map(|records| RecordsInFlight {
        partition: TopicPartition::new(records.topic, records.partition),
        offsets: records.first_offset..records.end_offset,
        delivery_count: records.delivery_count,
        state: match records.member_id {
            Some(member_id) => FlightState::Locked { member_id, left_ms: records.lock_left_ms },
            None if records.is_given_up => FlightState::GivenUp,
            None => FlightState::Released,
        },
    });
    QueueReport {
        in_flight: in_flight.collect(),
        unlisted_records: answer.unlisted_records,
        waits: answer.waits.into_iter().map(wait).collect(),
    }
}

fn fact(fact: Fact) -> Result<waits::Fact, ClientError> {
    let value = match fact.value_type {
        FactValue::NUMBER => FactValue::Number(fact.number),
        FactValue::TEXT => FactValue::Text(fact.texts.concat()),
        FactValue::LIST => FactValue::List(fact.texts),
        unknown => {
            let reason = format!("{} has a value of the unknown type {unknown}", fact.name);
            return Err(ClientError::malformed("Why", reason));
        }
    };
    Ok(waits::Fact { name: fact.name.into(), value })
}

fn wait(wait: Wait) -> Explanation {
    Explanation {
        code: wait.code.into(),
        cause: wait.cause,
        evidence: wait.evidence,
        freed_by: wait.freed_by,
        left_ms: Some(wait.left_ms).filter(|left_ms| *left_ms >= 0),
    }
}
