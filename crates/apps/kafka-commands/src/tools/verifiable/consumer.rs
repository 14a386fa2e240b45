//! `kafka-verifiable-consumer`. Like Kafka's, it ends with 0 when reading fails.

use std::iter::once;
use std::ops::ControlFlow;
use std::time::Duration;

use client::ClientError;
use client::consumer::{Callback, Consumer, OffsetAndMetadata, PartitionRecords, RebalanceListener};
use config::Properties;
use types::{ErrorCode, Offset, TopicPartition};

use super::{array, at, event, json, object};
use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, illegal};
use crate::signals::Signals;
use crate::syntax::verbs::{Verb, verb};
use crate::syntax::{Options, switch, value};

const COMMAND: Verb = verb(
    "verifiable-consumer",
    "Reads a topic as a member of a group, and prints its rebalances, records and commits.",
    &[
        SERVER.alias("broker-list").required(),
        value("topic", "NAME", "The topic.").required(),
        value("group-id", "ID", "The group.").required(),
        value("group-instance-id", "ID", "Be a static member with this id."),
        value("group-protocol", "PROTOCOL", "classic (the default) or consumer."),
        value("group-remote-assignor", "NAME", "The assignor, with the protocol consumer."),
        value(
            "assignment-strategy",
            "CLASS",
            "The assignor, with the protocol classic; the default is RangeAssignor.",
        ),
        value("session-timeout", "MS", "Sets session.timeout.ms, with the protocol classic.").integer(32),
        value("max-messages", "COUNT", "End after this many records; the default is -1, for no limit.")
            .integer(32),
        value("reset-policy", "POLICY", "Sets auto.offset.reset; the default is earliest."),
        switch("enable-autocommit", "Commit in the background, in place of after each poll."),
        switch("verbose", "Print each record."),
        value(
            "close-timeout",
            "MS",
            "How long leaving the group may take; the default and the most is 30000.",
        )
        .integer(32),
        COMMAND_CONFIG,
        value("consumer.config", "FILE", "The earlier name of --command-config."),
    ],
);

/// Prints rebalances.
struct Listener;

/// Prints and commits records.
struct Reader {
    /// How many more records are read.
    wanted: u64,
    is_verbose: bool,
    commits: bool,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = COMMAND.options(words)?;
    let properties = properties(&options)?;
    let unsigned =
        |name| Ok::<_, Stop>(options.number::<i32>(name)?.and_then(|number| u64::try_from(number).ok()));
    let close_timeout = Duration::from_millis(unsigned("close-timeout")?.unwrap_or(30_000));
    let mut reader = Reader {
        wanted: unsigned("max-messages")?.unwrap_or(u64::MAX),
        is_verbose: options.has("verbose"),
        commits: !options.has("enable-autocommit"),
    };
    connect::run_beside_network(async {
        let mut signals = Signals::listen()?;
        let consumer = connect::consumer(&options, properties)?;
        event("startup_complete", &[]);
        consumer.subscribe_with([options.text("topic")?], Listener).await?;
        let signal = reader.read(&consumer, &mut signals).await.unwrap_or_else(|error| {
            tracing::warn!(%error, exception = Exception::from(&error).class(), "the consumer ends");
            None
        });
        if !matches!(tokio::time::timeout(close_timeout, consumer.close()).await, Ok(Ok(()))) {
            tracing::warn!("the offsets may not be committed");
        }
        event("shutdown_complete", &[]);
        if signal.is_none() {
            // Kafka's command prints it at every exit.
            event("shutdown_requested", &[]);
        }
        signal.map_or(Ok(()), |code| Err(Stop::Exit(code)))
    })
}

fn properties(options: &Options) -> Outcome<Properties> {
    let mut properties = super::settings(&COMMAND, options, "consumer.config")?;
    let protocol = options.one("group-protocol")?.unwrap_or("classic").to_lowercase();
    let assignor = match protocol.as_str() {
        "classic" => (
            "assignment-strategy",
            "partition.assignment.strategy",
            Some("org.apache.kafka.clients.consumer.RangeAssignor"),
        ),
        "consumer" => ("group-remote-assignor", "group.remote.assignor", None),
        other => {
            let constant = other.to_uppercase();
            return Err(illegal(format!(
                "No enum constant org.apache.kafka.clients.consumer.GroupProtocol.{constant}"
            )));
        }
    };
    let settings = [
        assignor,
        ("session-timeout", "session.timeout.ms", None),
        ("group-id", "group.id", None),
        ("group-instance-id", "group.instance.id", None),
        ("reset-policy", "auto.offset.reset", Some("earliest")),
    ];
    for (flag, key, default) in settings {
        options.one(flag)?.or(default).inspect(|value| properties.set(key, *value));
    }
    properties.set("group.protocol", protocol);
    properties.set("enable.auto.commit", options.has("enable-autocommit").to_string());
    Ok(properties)
}

impl Reader {
    /// Reads until it has enough records, or a signal comes; then it returns the exit code for that.
    async fn read(&mut self, consumer: &Consumer, signals: &mut Signals) -> Result<Option<u8>, ClientError> {
        while self.wanted > 0 {
            let records = tokio::select! {
                biased;
                code = signals.next() => {
                    event("shutdown_requested", &[]);
                    return Ok(Some(code));
                }
                records = consumer.poll() => records?,
            };
            if let Some(next) = self.print(&records)?.filter(|_| self.commits) {
                commit(consumer, &records.partition, next).await?;
            }
        }
        Ok(None)
    }

    /// Returns the offset after the last record that counts.
    fn print(&mut self, records: &PartitionRecords) -> Result<Option<Offset>, ClientError> {
        let (mut polled, mut taken, mut range) = (0_u64, 0_u64, None::<(Offset, Offset)>);
        let text = |bytes: Option<&[u8]>| json(bytes.map(String::from_utf8_lossy));
        let _ = records.for_each(|record| {
            polled += 1;
            if taken < self.wanted {
                taken += 1;
                range = Some((range.map_or(record.offset, |(first, _)| first), record.offset));
                if self.is_verbose {
                    let data = [("key", text(record.key)), ("value", text(record.value))];
                    event(
                        "record_data",
                        &[&data[..], &at(&records.partition, &[("offset", json(record.offset.0))])].concat(),
                    );
                }
            }
            ControlFlow::<()>::Continue(())
        })?;
        self.wanted -= taken;
        let Some((first, last)) = range else { return Ok(None) };
        let summary = [("count", json(taken)), ("minOffset", json(first.0)), ("maxOffset", json(last.0))];
        event(
            "records_consumed",
            &[("count", json(polled)), ("partitions", array([object(&at(&records.partition, &summary))]))],
        );
        Ok(Some(last.plus(1)))
    }
}

/// Commits an offset, and prints the result. Only a fenced member ends.
async fn commit(consumer: &Consumer, partition: &TopicPartition, next: Offset) -> Result<(), ClientError> {
    let offsets = ("offsets", array([object(&at(partition, &[("offset", json(next.0))]))]));
    match consumer.commit_sync(once((partition.clone(), OffsetAndMetadata::at(next))).collect()).await {
        Ok(()) => event("offsets_committed", &[offsets, ("success", json(true))]),
        Err(error) if error.code() == Some(ErrorCode::FencedInstanceId) => return Err(error),
        Err(error) => event(
            "offsets_committed",
            &[offsets, ("error", json(error.to_string())), ("success", json(false))],
        ),
    }
    Ok(())
}

fn rebalanced(name: &str, partitions: &[TopicPartition]) -> Callback<'static> {
    event(name, &[("partitions", array(partitions.iter().map(|partition| object(&at(partition, &[])))))]);
    Box::pin(async {})
}

impl RebalanceListener for Listener {
    fn assigned<'a>(&'a mut self, _: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        rebalanced("partitions_assigned", partitions)
    }

    fn revoked<'a>(&'a mut self, _: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        rebalanced("partitions_revoked", partitions)
    }
}
