//! `kafka-transactions` (KIP-664).

use std::time::Duration;

use client::admin::{Admin, ProducerDescription, TransactionsFilter};
use connection::hanging::{OpenTransaction, hanging};
use io::Clock;
use types::{ErrorCode, NodeId, Offset, TopicPartition};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, all, failed};
use crate::print::{joined, or, row, tabbed};
use crate::syntax::verbs::{Refusal, VERSION, Verb, verb};
use crate::syntax::{Flag, Options, value};
use crate::topic_filter::{self, Internal};

const TOPIC: Flag = value("topic", "NAME", "The topic.");
const PARTITION: Flag = value("partition", "INDEX", "Its partition.").integer(32);
const BROKER: Flag =
    value("broker-id", "ID", "Ask this broker about its replicas, in place of the leaders.").integer(32);

const COMMAND: Verb = verb(
    "kafka-transactions",
    "Describes transactions, and finds and aborts those that hang.",
    &[VERSION, COMMAND_CONFIG, SERVER.required()],
)
.with_verbs(&[
    verb(
        "list",
        "Print the transactional ids.",
        &[
            value("duration-filter", "MS", "Only transactions that are open for longer.").integer(64),
            value("transactional-id-pattern", "PATTERN", "Only ids that match this regular expression."),
        ],
    ),
    verb(
        "describe",
        "Print the state of a transactional id.",
        &[value("transactional-id", "ID", "The id.").required()],
    ),
    verb(
        "describe-producers",
        "Print the producers of a partition.",
        &[BROKER, TOPIC.required(), PARTITION.required()],
    ),
    verb(
        "abort",
        "Abort a transaction that hangs in a partition.",
        &[
            TOPIC.required(),
            PARTITION.required(),
            value("start-offset", "OFFSET", "The first offset of the transaction.").integer(64),
            value("producer-id", "ID", "In place of --start-offset: its producer.").integer(64),
            value("producer-epoch", "EPOCH", "The epoch of that producer.").integer(16),
            value("coordinator-epoch", "EPOCH", "The epoch of its coordinator.").integer(32),
        ],
    ),
    verb(
        "find-hanging",
        "Print the open transactions that their coordinators do not know.",
        &[
            BROKER,
            value(
                "max-transaction-timeout",
                "MINUTES",
                "Only producers that are silent for longer; the default is 15.",
            )
            .integer(32),
            TOPIC,
            PARTITION,
        ],
    ),
    verb(
        "forceTerminateTransaction",
        "Abort the transaction of an id, and fence its producer.",
        &[value("transactionalId", "ID", "The id.").required()],
    ),
]);

pub(crate) fn run(words: &[String]) -> Outcome {
    let refuse = |refusal| if refusal == Refusal::Help { Stop::Exit(1) } else { COMMAND.refuse(refusal) };
    let (verb, options) = COMMAND.try_parse(words).map_err(refuse)?;
    let properties = connect::load_properties(options.one(COMMAND_CONFIG.name)?)
        .map_err(failed_to("load admin client properties"))?;
    let admin = connect::admin_with(&options, properties)?;
    connect::run(async {
        match verb {
            "list" => list(&admin, &options).await.map_err(failed_to("list transactions")),
            "describe" => {
                let id = options.text("transactional-id")?;
                describe(&admin, id)
                    .await
                    .map_err(failed_to(format!("describe transaction state of transactional-id `{id}`")))
            }
            "describe-producers" => describe_producers(&admin, &options).await,
            "abort" => abort(&admin, &options).await,
            "find-hanging" => find_hanging(&admin, &options).await,
            _ => {
                let id = options.text("transactionalId")?;
                let fenced = async {
                    connect::reach(&admin, "fenceProducer(api=FIND_COORDINATOR)").await?;
                    Ok(admin.fence_producer(id).await?)
                };
                fenced.await.map_err(failed_to(format!("force terminate transactionalId `{id}`")))
            }
        }
    })
}

/// Names the step in which a request failed.
fn failed_to(step: impl std::fmt::Display) -> impl FnOnce(Stop) -> Stop {
    let told = move |it: Exception| {
        failed(format!(
            "Failed to {step}: {}. Enable debug logging for additional detail.",
            it.unwrapped().message
        ))
    };
    |stop| stop.caught(told)
}

fn partition(options: &Options) -> Outcome<TopicPartition> {
    Ok(TopicPartition::new(options.text(TOPIC.name)?, options.number::<i32>(PARTITION.name)?.unwrap_or(0)))
}

async fn list(admin: &Admin, options: &Options) -> Outcome {
    let filter = TransactionsFilter {
        longer_than_ms: options.number("duration-filter")?,
        id_pattern: options
            .one("transactional-id-pattern")?
            .filter(|pattern| !pattern.is_empty())
            .map(str::to_owned),
        ..TransactionsFilter::default()
    };
    connect::reach(admin, "listTransactions(api=METADATA)").await?;
    let listed = admin.list_transactions(&filter).await?;
    let rows: Vec<_> =
        listed.iter().map(|it| row![it.transactional_id, it.coordinator, it.producer_id, it.state]).collect();
    tabbed(&["TransactionalId", "Coordinator", "ProducerId", "TransactionState"], &rows);
    Ok(())
}

async fn describe(admin: &Admin, id: &str) -> Outcome {
    connect::reach(admin, "describeTransactions(api=FIND_COORDINATOR)").await?;
    let described = all(admin.describe_transactions(&[id.to_owned()]).await?).map_err(|stop| {
        stop.caught(|exception| match exception.code {
            Some(types::ErrorCode::TransactionalIdNotFound) => {
                failed(format!("DescribeTransactions request for transactionalId `{id}` failed because the ID could not be found"))
            }
            _ => exception.into(),
        })
    })?;
    let rows = described.into_iter().map(|(_, it)| {
        let duration_ms = it.started_at_ms.map(|start_ms| Clock::System.now_ms() - start_ms);
        let (start, duration, partitions) =
            (or(it.started_at_ms, "None"), or(duration_ms, "None"), joined(&it.partitions, ","));
        row![
            it.coordinator,
            id,
            it.producer_id,
            it.producer_epoch,
            it.state,
            it.timeout_ms,
            start,
            duration,
            partitions
        ]
    });
    let titles = [
        "CoordinatorId",
        "TransactionalId",
        "ProducerId",
        "ProducerEpoch",
        "TransactionState",
        "TransactionTimeoutMs",
        "CurrentTransactionStartTimeMs",
        "TransactionDurationMs",
        "TopicPartitions",
    ];
    tabbed(&titles, &rows.collect::<Vec<_>>());
    Ok(())
}

async fn producers(
    admin: &Admin,
    partition: &TopicPartition,
    broker: Option<NodeId>,
) -> Outcome<Vec<ProducerDescription>> {
    connect::reach(admin, "describeProducers(api=METADATA)").await?;
    let partitions = std::slice::from_ref(partition);
    let described = match broker {
        Some(broker) => admin.describe_producers_at(broker, partitions).await?,
        None => admin.describe_producers(partitions).await?,
    };
    let denied = format!(
        "Failed to describe active producers for partition {partition} due to authorization failure on topic `{}`",
        partition.topic
    );
    let described =
        all(described).map_err(|stop| stop.worded(ErrorCode::TopicAuthorizationFailed, denied))?;
    Ok(described.into_iter().flat_map(|(_, producers)| producers).collect())
}

async fn describe_producers(admin: &Admin, options: &Options) -> Outcome {
    let (partition, broker) = (partition(options)?, options.number(BROKER.name)?.map(NodeId));
    let step = format!(
        "describe producers for partition {partition} on {}",
        or(broker.map(|id| format!("broker {id}")), "leader")
    );
    let rows = producers(admin, &partition, broker).await.map_err(failed_to(step))?.into_iter().map(|it| {
        let (coordinator_epoch, start) = (or(it.coordinator_epoch, "-1"), or(it.transaction_start, "None"));
        row![it.producer_id, it.epoch, coordinator_epoch, it.last_sequence, it.last_timestamp_ms, start]
    });
    let titles = [
        "ProducerId",
        "ProducerEpoch",
        "LatestCoordinatorEpoch",
        "LastSequence",
        "LastTimestamp",
        "CurrentTransactionStartOffset",
    ];
    tabbed(&titles, &rows.collect::<Vec<_>>());
    Ok(())
}

async fn abort(admin: &Admin, options: &Options) -> Outcome {
    let partition = partition(options)?;
    let epoch = |name: &str| {
        options.number::<i32>(name)?.ok_or_else(|| failed(format!("Missing required argument --{name}")))
    };
    let producer = match (options.number("start-offset")?.map(Offset), options.number("producer-id")?) {
        (Some(start), _) => {
            let step = format!("validate producer state for partition {partition}");
            let producers = producers(admin, &partition, None).await.map_err(failed_to(step))?;
            producers.into_iter().find(|it| it.transaction_start == Some(start)).ok_or_else(|| {
                failed(format!(
                    "Could not find any open transactions starting at offset {start} on partition {partition}"
                ))
            })?
        }
        (None, Some(producer_id)) => ProducerDescription {
            producer_id,
            epoch: epoch("producer-epoch")?,
            coordinator_epoch: Some(epoch("coordinator-epoch")?.max(0)),
            last_sequence: -1,
            last_timestamp_ms: -1,
            transaction_start: None,
        },
        (None, None) => {
            return Err(failed(
                "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with \
                 --producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)",
            ));
        }
    };
    let aborted = async {
        connect::reach(admin, "abortTransaction(api=METADATA)").await?;
        all(admin.abort_transaction(&partition, &producer).await?).map(drop)
    };
    aborted.await.map_err(failed_to(format!(
        "abort transaction AbortTransactionSpec(topicPartition={partition}, producerId={}, producerEpoch={}, coordinatorEpoch={})",
        producer.producer_id,
        producer.epoch,
        producer.coordinator_epoch.unwrap_or(0)
    )))
}

async fn find_hanging(admin: &Admin, options: &Options) -> Outcome {
    let (broker, topic) = (options.number(BROKER.name)?.map(NodeId), options.one(TOPIC.name)?);
    let partitions = match (topic, options.has(PARTITION.name)) {
        (None, _) if broker.is_none() => {
            return Err(failed(
                "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search",
            ));
        }
        (None, true) => return Err(failed("The --partition argument requires --topic to be provided")),
        (Some(_), true) => vec![partition(options)?],
        (Some(topic), false) => {
            replicas(admin, &[topic.to_owned()], broker).await.map_err(failed_to("describe 1 topics"))?
        }
        (None, false) => {
            let topics =
                topic_filter::listed(admin, Internal::Included).await.map_err(failed_to("list topics"))?;
            let topics: Vec<String> = topics.into_iter().map(|topic| topic.name).collect();
            replicas(admin, &topics, broker)
                .await
                .map_err(failed_to(format!("describe {} topics", topics.len())))?
        }
    };
    let minutes = options.number::<i32>("max-transaction-timeout")?.unwrap_or(15).max(0).unsigned_abs();
    let now_ms = Clock::System.now_ms();
    let found =
        hanging(admin, &partitions, broker, now_ms, Duration::from_secs(60 * u64::from(minutes))).await;
    let on = or(broker.map(|id| format!("Optional[{id}]")), "Optional.empty");
    let step = format!("describe producers for {} partitions on broker {on}", partitions.len());
    let rows = found.map_err(Stop::from).map_err(failed_to(step))?.into_iter().map(
        |OpenTransaction { partition, producer: it }| {
            let (coordinator_epoch, start) = (or(it.coordinator_epoch, "-1"), or(it.transaction_start, "-1"));
            let minutes = (now_ms - it.last_timestamp_ms) / 60_000;
            row![
                partition.topic,
                partition.partition,
                it.producer_id,
                it.epoch,
                coordinator_epoch,
                start,
                it.last_timestamp_ms,
                minutes
            ]
        },
    );
    let titles = [
        "Topic",
        "Partition",
        "ProducerId",
        "ProducerEpoch",
        "CoordinatorEpoch",
        "StartOffset",
        "LastTimestamp",
        "Duration(min)",
    ];
    tabbed(&titles, &rows.collect::<Vec<_>>());
    Ok(())
}

/// The partitions of these topics; with a broker, those that have a replica there.
async fn replicas(admin: &Admin, topics: &[String], broker: Option<NodeId>) -> Outcome<Vec<TopicPartition>> {
    connect::reach(admin, "describeTopics").await?;
    let mut partitions = Vec::new();
    for (name, topic) in all(admin.describe_topics(topics).await?)? {
        let there =
            topic.partitions.iter().filter(|it| broker.is_none_or(|broker| it.replicas.contains(&broker)));
        partitions.extend(there.map(|it| TopicPartition::new(name.as_str(), it.index)));
    }
    Ok(partitions)
}
