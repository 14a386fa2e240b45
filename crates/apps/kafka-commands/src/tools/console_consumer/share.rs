//! `kafka-console-share-consumer`. Like Kafka's, it ends with 0 when no more records come in time, or reading fails.

use std::time::Duration;

use client::ClientError;
use client::share_consumer::{AcknowledgeType, ShareConsumer, ShareRecord};
use config::Properties;

use super::{GROUP_ID, Printer, named_group, renamed, report, write_out};
use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Outcome, Stop};
use crate::signals::Signals;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};

const SYNTAX: Syntax = Syntax {
    name: "kafka-console-share-consumer",
    about: "Prints the records of a topic as a member of a share group, and accepts them.",
    flags: &[
        SERVER,
        value("topic", "NAME", "The topic."),
        value("group", "ID", "The share group; the default is console-share-consumer."),
        value("max-messages", "COUNT", "End after this many records."),
        value("timeout-ms", "MS", "End when no record comes for this long."),
        switch("reject", "Reject the records."),
        switch("release", "Release the records, so that they are delivered again."),
        switch("reject-message-on-error", "Reject a record that cannot be deserialized, and continue."),
        COMMAND_CONFIG,
        value("command-property", "KEY=VALUE", "A setting of the consumer; may be repeated."),
        value("formatter", "CLASS", "As in kafka-console-consumer."),
        value(
            "formatter-property",
            "KEY=VALUE",
            "What is printed, as in kafka-console-consumer; may be repeated.",
        ),
        value("formatter-config", "FILE", "A file with such properties."),
        value(
            "key-deserializer",
            "CLASS",
            "One of Kafka's deserializers for texts, numbers, booleans, UUIDs, Bytes and lists.",
        ),
        value("value-deserializer", "CLASS", "The same for values."),
        switch("enable-systest-events", "Print shutdown_complete at the end."),
        value("consumer-config", "FILE", "The earlier name of --command-config."),
        value("consumer-property", "KEY=VALUE", "The earlier name of --command-property."),
        value("property", "KEY=VALUE", "The earlier name of --formatter-property."),
    ],
};

const NAME: &str = "console-share-consumer";

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse_with_usage(words)?;
    if !options.has("topic") {
        return Err(options.usage("--topic is a required argument"));
    }
    options.require(&[SERVER.name])?;
    let kind = match (options.has("reject"), options.has("release")) {
        (true, true) => return Err(options.usage("At most one of --reject and --release may be specified.")),
        (true, false) => AcknowledgeType::Reject,
        (false, true) => AcknowledgeType::Release,
        (false, false) => AcknowledgeType::Accept,
    };
    let properties = properties(&options)?;
    let timeout = options
        .number::<i32>("timeout-ms")?
        .and_then(|ms| u64::try_from(ms).ok())
        .map_or(Duration::MAX, Duration::from_millis);
    let mut printer = Printer::new(&options, "reject-message-on-error")?;
    connect::run_beside_network(async {
        let (mut signals, mut consumer) =
            (Signals::listen()?, connect::share_consumer(&options, properties)?);
        consumer.subscribe([options.text("topic")?]);
        let ended = tokio::select! {
            biased;
            code = signals.next() => Err(Stop::Exit(code)),
            ended = printer.take(&mut consumer, kind, timeout) => ended,
        };
        if let Err(error) = consumer.close().await {
            tracing::warn!(%error, "records may be delivered again");
        }
        printer.sum_up(&options);
        ended
    })
}

fn properties(options: &Options) -> Outcome<Properties> {
    let assignments = options.all(renamed(options, "consumer-property", "command-property")?);
    let mut properties =
        connect::load_properties(options.one(renamed(options, "consumer-config", COMMAND_CONFIG.name)?)?)?;
    let of_options = connect::layered(None, &assignments)?;
    let group = named_group(options, [&properties, &of_options], "consumer-config")?;
    properties.overlay(of_options);
    properties.set(GROUP_ID, group.as_deref().unwrap_or(NAME));
    properties.set("share.acknowledgement.mode", "explicit");
    connect::set_default(&mut properties, "client.id", NAME);
    Ok(properties)
}

impl Printer {
    /// Prints records until it has enough, none comes within `timeout`, or reading or writing fails. A record is acknowledged after it
    /// is written.
    async fn take(
        &mut self,
        consumer: &mut ShareConsumer,
        kind: AcknowledgeType,
        timeout: Duration,
    ) -> Outcome {
        while self.wants_more() {
            let late = ClientError::call_timeout("poll", timeout);
            let polled = tokio::time::timeout(timeout, consumer.poll()).await.unwrap_or(Err(late));
            let Ok(records) = polled.inspect_err(report) else { break };
            let mut text = Vec::new();
            let (kinds, ended) = self.format(&records, kind, &mut text);
            if !write_out(&text) {
                break;
            }
            records.iter().zip(kinds).try_for_each(|(record, kind)| consumer.acknowledge(record, kind))?;
            ended?;
        }
        Ok(())
    }

    /// Returns the acknowledgement of each record that counts.
    fn format(
        &mut self,
        records: &[ShareRecord],
        kind: AcknowledgeType,
        text: &mut Vec<u8>,
    ) -> (Vec<AcknowledgeType>, Outcome) {
        let mut kinds = Vec::new();
        for record in records {
            if !self.wants_more() {
                break;
            }
            self.count += 1;
            match self.formatter.write(&record.into(), text) {
                Ok(()) => kinds.push(kind),
                Err(reason) if self.skips_errors => {
                    tracing::warn!(reason, offset = record.offset.0, "a record is rejected");
                    kinds.push(AcknowledgeType::Reject);
                }
                Err(reason) => {
                    tracing::warn!(
                        reason,
                        "a record cannot be deserialized; --reject-message-on-error continues after it"
                    );
                    return (kinds, Err(Stop::Exit(1)));
                }
            }
        }
        (kinds, Ok(()))
    }
}
