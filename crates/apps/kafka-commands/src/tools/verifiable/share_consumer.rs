//! `kafka-verifiable-share-consumer`. Like Kafka's, it ends with 0 when reading fails.

use std::collections::BTreeMap;
use std::iter::once;

use client::ClientError;
use client::admin::{ConfigChange, ConfigOperation, ConfigResource, Effect, ResourceType};
use client::share_consumer::{AcknowledgeType, ShareConsumer, ShareRecord};
use config::Properties;
use types::TopicPartition;

use super::{array, at, event, json, object};
use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, all, illegal};
use crate::signals::Signals;
use crate::syntax::verbs::{Verb, verb};
use crate::syntax::{Options, switch, value};

const COMMAND: Verb = verb(
    "verifiable-share-consumer",
    "Reads a topic as a member of a share group, and prints its records and acknowledgements.",
    &[
        SERVER.required(),
        value("topic", "NAME", "The topic.").required(),
        value("group-id", "ID", "The share group.").required(),
        value(
            "max-messages",
            "COUNT",
            "End after this many acknowledgements; the default is -1, for no limit.",
        )
        .integer(32),
        switch("verbose", "Print each record."),
        value(
            "acknowledgement-mode",
            "MODE",
            "auto (the default), sync or async. Each waits for the acknowledgements of a poll.",
        ),
        value(
            "ack-pattern",
            "TYPES",
            "A cycle of accept, release, reject and renew, by offset. After renew comes the next type.",
        ),
        value(
            "offset-reset-strategy",
            "STRATEGY",
            "Sets share.auto.offset.reset of the group: earliest or latest.",
        ),
        COMMAND_CONFIG,
    ],
);

const TYPES: [(&str, AcknowledgeType); 4] = [
    ("ACCEPT", AcknowledgeType::Accept),
    ("RELEASE", AcknowledgeType::Release),
    ("REJECT", AcknowledgeType::Reject),
    ("RENEW", AcknowledgeType::Renew),
];

/// Prints and acknowledges records.
struct Reader {
    /// How many more records are acknowledged.
    wanted: u64,
    is_verbose: bool,
    /// Empty: all are accepted.
    pattern: Vec<(&'static str, AcknowledgeType)>,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = COMMAND.options(words)?;
    let wanted = options.number::<i32>("max-messages")?.and_then(|number| u64::try_from(number).ok());
    let mut reader = Reader {
        wanted: wanted.unwrap_or(u64::MAX),
        is_verbose: options.has("verbose"),
        pattern: pattern(&options)?,
    };
    let of_file = connect::load_properties(options.one(COMMAND_CONFIG.name)?);
    let of_file = of_file.map_err(|stop| stop.caught(|exception| COMMAND.mistake(exception.message)))?;
    let mut properties = of_file.clone();
    properties.set("group.id", options.text("group-id")?);
    connect::run_beside_network(async {
        let (mut signals, mut consumer) =
            (Signals::listen()?, connect::share_consumer(&options, properties)?);
        event("startup_complete", &[]);
        let read = async {
            set_reset(&options, of_file).await?;
            consumer.subscribe([options.text("topic")?]);
            Ok::<_, Stop>(reader.read(&mut consumer, &mut signals).await?)
        };
        let signal =
            read.await.inspect_err(|error| tracing::warn!(?error, "the consumer ends")).unwrap_or(None);
        if let Err(error) = consumer.close().await {
            tracing::warn!(%error, "records may be delivered again");
        }
        event("shutdown_complete", &[]);
        if signal.is_none() {
            // Kafka's command prints it at every exit.
            event("shutdown_requested", &[]);
        }
        signal.map_or(Ok(()), |code| Err(Stop::Exit(code)))
    })
}

fn pattern(options: &Options) -> Outcome<Vec<(&'static str, AcknowledgeType)>> {
    let mode = options.one("acknowledgement-mode")?.unwrap_or("auto").to_uppercase();
    if !["AUTO", "SYNC", "ASYNC"].contains(&mode.as_str()) {
        return Err(illegal(format!(
            "No enum constant org.apache.kafka.tools.VerifiableShareConsumer.AcknowledgementMode.{mode}"
        )));
    }
    let known = |word: &str| {
        let word = word.trim().to_uppercase();
        let unknown =
            || illegal(format!("No enum constant org.apache.kafka.clients.consumer.AcknowledgeType.{word}"));
        TYPES.into_iter().find(|(name, _)| *name == word).ok_or_else(unknown)
    };
    let pattern: Vec<_> =
        options.text("ack-pattern")?.split_terminator(',').map(known).collect::<Outcome<_>>()?;
    if !pattern.is_empty() && mode == "AUTO" {
        return Err(COMMAND
            .mistake("--ack-pattern requires --acknowledgement-mode to be 'sync' or 'async', not 'auto'"));
    }
    if !pattern.is_empty() && pattern.iter().all(|(_, kind)| *kind == AcknowledgeType::Renew) {
        return Err(COMMAND.mistake(
            "--ack-pattern must contain at least one non-RENEW type; a pattern of only 'renew' would re-deliver every record indefinitely \
             without ever resolving it",
        ));
    }
    Ok(pattern)
}

async fn set_reset(options: &Options, properties: Properties) -> Outcome {
    let strategy = options.text("offset-reset-strategy")?.to_lowercase();
    if !strategy.is_empty() {
        let change = ConfigChange {
            name: "share.auto.offset.reset".to_owned(),
            operation: ConfigOperation::Set(strategy.clone()),
        };
        let changes =
            once((ConfigResource::new(ResourceType::Group, options.text("group-id")?), vec![change]))
                .collect();
        all(connect::admin_with(options, properties)?
            .incremental_alter_configs(&changes, Effect::Apply)
            .await?)?;
        event("offset_reset_strategy_set", &[("offsetResetStrategy", json(strategy))]);
    }
    Ok(())
}

impl Reader {
    /// Reads until it has enough records, or a signal comes; then it returns the exit code for that.
    async fn read(
        &mut self,
        consumer: &mut ShareConsumer,
        signals: &mut Signals,
    ) -> Result<Option<u8>, ClientError> {
        while self.wanted > 0 {
            let mut records = tokio::select! {
                biased;
                code = signals.next() => {
                    event("shutdown_requested", &[]);
                    return Ok(Some(code));
                }
                records = consumer.poll() => records?,
            };
            // Java's consumer returns renewed records again.
            let mut round = 0;
            while !records.is_empty() && self.wanted > 0 {
                self.print(&records);
                self.acknowledge(consumer, &records, round).await?;
                records.retain(|record| {
                    self.type_of(record, round).is_some_and(|(_, kind)| kind == AcknowledgeType::Renew)
                });
                round += 1;
            }
        }
        Ok(None)
    }

    fn type_of(&self, record: &ShareRecord, round: usize) -> Option<(&'static str, AcknowledgeType)> {
        (record.offset.0.unsigned_abs() as usize + round)
            .checked_rem(self.pattern.len())
            .map(|at| self.pattern[at])
    }

    fn print(&self, records: &[ShareRecord]) {
        let text = |bytes: &Option<Vec<u8>>| json(bytes.as_deref().map(String::from_utf8_lossy));
        for record in records.iter().filter(|_| self.is_verbose) {
            let data = [("key", text(&record.key)), ("value", text(&record.value))];
            event(
                "record_data",
                &[&data[..], &at(&record.partition, &[("offset", json(record.offset.0))])].concat(),
            );
        }
        let partitions = array(by_partition(records).map(|(partition, records)| summary(partition, records)));
        event("records_consumed", &[("count", json(records.len())), ("partitions", partitions)]);
    }

    async fn acknowledge(
        &mut self,
        consumer: &mut ShareConsumer,
        records: &[ShareRecord],
        round: usize,
    ) -> Result<(), ClientError> {
        for record in records {
            consumer.acknowledge(
                record,
                self.type_of(record, round).map_or(AcknowledgeType::Accept, |(_, kind)| kind),
            )?;
        }
        let mut results = consumer.commit().await;
        for (partition, records) in by_partition(records) {
            let result = results.remove(partition).unwrap_or(Ok(()));
            let mut fields = vec![
                ("count", json(records.len())),
                ("partitions", array([summary(partition, records)])),
                ("success", json(result.is_ok())),
            ];
            let mut counts = BTreeMap::<_, u64>::new();
            records
                .iter()
                .filter_map(|record| self.type_of(record, round))
                .for_each(|(name, _)| *counts.entry(name).or_default() += 1);
            let counts: Vec<_> = counts.into_iter().map(|(name, count)| (name, json(count))).collect();
            match result {
                Err(error) => fields.push(("error", json(Exception::from(&error).message))),
                Ok(()) => {
                    self.wanted = self.wanted.saturating_sub(records.len() as u64);
                    fields.extend((!counts.is_empty()).then(|| ("ackTypeCounts", object(&counts))));
                }
            }
            event("offsets_acknowledged", &fields);
        }
        Ok(())
    }
}

/// The records of a partition are adjacent.
fn by_partition(records: &[ShareRecord]) -> impl Iterator<Item = (&TopicPartition, &[ShareRecord])> {
    records
        .chunk_by(|one, other| one.partition == other.partition)
        .map(|records| (&records[0].partition, records))
}

fn summary(partition: &TopicPartition, records: &[ShareRecord]) -> String {
    let offsets = array(records.iter().map(|record| json(record.offset.0)));
    object(&at(partition, &[("count", json(records.len())), ("offsets", offsets)]))
}
