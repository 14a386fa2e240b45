//! `kafka-console-consumer`. Like Kafka's, it ends with 0 when no more records come in time, or reading fails.

pub(crate) mod share;

use std::collections::BTreeSet;
use std::io::Write;
use std::ops::ControlFlow;
use std::time::Duration;

use client::ClientError;
use client::consumer::{Consumer, PartitionRecords};
use config::Properties;
use record_formats::for_each_record;
use record_formats::kafka::{Formatter, Shown};
use types::{Offset, TopicPartition};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed, not_served};
use crate::print::joined;
use crate::signals::Signals;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::topic_filter::TopicFilter;
use crate::{complain, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-console-consumer",
    about: "Prints the records of topics.",
    flags: &[
        SERVER,
        value("topic", "NAME", "The topic."),
        value("include", "PATTERN", "The topics, as a regular expression.").alias("whitelist"),
        value("group", "ID", "Read as a member of this group, and commit offsets."),
        value("partition", "INDEX", "Read only this partition, without a group."),
        value(
            "offset",
            "OFFSET",
            "With --partition: begin at this offset, at earliest, or at latest (the default).",
        ),
        switch("from-beginning", "Begin at the first record where the group has no offset."),
        value("max-messages", "COUNT", "End after this many records."),
        value("timeout-ms", "MS", "End when no record comes for this long."),
        value("isolation-level", "LEVEL", "read_committed, or read_uncommitted (the default)."),
        COMMAND_CONFIG,
        value("command-property", "KEY=VALUE", "A setting of the consumer; may be repeated."),
        value(
            "formatter",
            "CLASS",
            "One of org.apache.kafka.tools.consumer: DefaultMessageFormatter (the default), LoggingMessageFormatter, \
             NoOpMessageFormatter, OffsetsMessageFormatter, GroupMetadataMessageFormatter, TransactionLogMessageFormatter.",
        ),
        value(
            "formatter-property",
            "KEY=VALUE",
            "What is printed; may be repeated: print.timestamp, .partition, .offset, .delivery, .epoch, .headers, .key, .value; \
             key.separator, line.separator, headers.separator, null.literal; key.deserializer, value.deserializer, \
             headers.deserializer.",
        ),
        value("formatter-config", "FILE", "A file with such properties."),
        value(
            "key-deserializer",
            "CLASS",
            "One of Kafka's deserializers for texts, numbers, booleans, UUIDs, Bytes and lists.",
        ),
        value("value-deserializer", "CLASS", "The same for values."),
        switch("skip-message-on-error", "Continue after a record that cannot be deserialized."),
        switch("enable-systest-events", "Print shutdown_complete at the end."),
        value("consumer.config", "FILE", "The earlier name of --command-config."),
        value("consumer-property", "KEY=VALUE", "The earlier name of --command-property."),
        value("property", "KEY=VALUE", "The earlier name of --formatter-property."),
    ],
};

const GROUP_ID: &str = "group.id";

/// Where a partition is read from.
#[derive(Clone, Copy)]
enum Start {
    Earliest,
    Latest,
    At(Offset),
}

/// Prints records, and counts them.
struct Printer {
    formatter: Formatter,
    count: i64,
    /// −1: no limit.
    count_max: i64,
    skips_errors: bool,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    check(&options)?;
    let (assignments, file) = (
        renamed(&options, "consumer-property", "command-property")?,
        renamed(&options, "consumer.config", COMMAND_CONFIG.name)?,
    );
    let properties = consumer_properties(&options, options.one(file)?, &options.all(assignments))?;
    let start = start(&options)?;
    let timeout =
        options.number::<i64>("timeout-ms")?.and_then(|ms| u64::try_from(ms).ok()).map(Duration::from_millis);
    let mut printer = Printer::new(&options, "skip-message-on-error")?;
    let is_classic =
        properties.get("group.protocol").is_none_or(|protocol| protocol.eq_ignore_ascii_case("classic"));
    connect::run_beside_network(async {
        let mut signals = Signals::listen()?;
        let consumer = connect::consumer(&options, properties)?;
        if is_classic && !options.has("partition") {
            complain!(
                "The consumer rebalance protocol (KIP-848) is production-ready! Set group.protocol=consumer to try it out. See \
             https://kafka.apache.org/documentation/#consumer_rebalance_protocol"
            );
        }
        subscribe(&consumer, &options, start)?;
        let ended = tokio::select! {
            biased;
            code = signals.next() => Err(Stop::Exit(code)),
            ended = printer.read(&consumer, timeout) => ended,
        };
        if let Err(error) = consumer.close().await {
            tracing::warn!(%error, "the offsets may not be committed");
        }
        printer.sum_up(&options);
        ended
    })
}

fn check(options: &Options) -> Outcome {
    options.require_one_of(&["topic", "include"])?;
    match (options.number::<i32>("partition")?, options.has("offset")) {
        (Some(_), _) if !options.has("topic") => {
            Err(options.usage("The topic is required when partition is specified."))
        }
        (Some(_), true) if options.has("from-beginning") => {
            Err(options.usage("Options from-beginning and offset cannot be specified together."))
        }
        (None, true) => Err(options.usage("The partition is required when offset is specified.")),
        _ => options.require(&[SERVER.name]),
    }
}

/// The name under which the command line has an option that KIP-1147 has renamed.
fn renamed(options: &Options, old: &'static str, new: &'static str) -> Outcome<&'static str> {
    match (options.has(old), options.has(new)) {
        (true, true) => {
            Err(options.usage(format!("Options --{old} and --{new} cannot be specified together.")))
        }
        (true, false) => {
            say!(
                "Option --{old} is deprecated and will be removed in a future version. Use --{new} instead."
            );
            Ok(old)
        }
        (false, _) => Ok(new),
    }
}

/// The group that the options and the settings agree on. `file_flag` is the earlier name of the option for a file.
fn named_group(options: &Options, settings: [&Properties; 2], file_flag: &str) -> Outcome<Option<String>> {
    let groups: BTreeSet<&str> =
        settings.iter().filter_map(|it| it.get(GROUP_ID)).chain(options.one("group")?).collect();
    if groups.len() > 1 {
        return Err(options.usage(format!(
            "The group ids provided in different places (directly using '--group', via '--consumer-property', or via \
             '--{file_flag}') do not match. Detected group ids: {}",
            joined(groups.iter().map(|group| format!("'{group}'")), ", ")
        )));
    }
    Ok(groups.first().map(|group| (*group).to_owned()))
}

fn consumer_properties(options: &Options, file: Option<&str>, assignments: &[&str]) -> Outcome<Properties> {
    let (of_file, of_options) = (connect::load_properties(file)?, connect::layered(None, assignments)?);
    let group = named_group(options, [&of_file, &of_options], "consumer.config")?;
    let mut properties = Properties::default();
    properties.set("client.id", "console-consumer");
    properties.set("auto.offset.reset", if options.has("from-beginning") { "earliest" } else { "latest" });
    match group {
        Some(_) if options.has("partition") => {
            return Err(options.usage("Options group and partition cannot be specified together."));
        }
        Some(group) => properties.set(GROUP_ID, group),
        None => {
            properties.set(
                GROUP_ID,
                format!("console-consumer-{}", connection::entropy().map_err(failed)?.below(100_000)),
            );
            properties.set("enable.auto.commit", "false");
        }
    }
    properties.overlay(of_file);
    properties.overlay(of_options);
    options.one("isolation-level")?.inspect(|level| properties.set("isolation.level", *level));
    match properties
        .get("auto.offset.reset")
        .filter(|reset| *reset != "earliest" && options.has("from-beginning"))
    {
        Some(reset) => Err(failed(format!(
            "Can't simultaneously specify --from-beginning and 'auto.offset.reset={reset}', please remove one option"
        ))),
        None => Ok(properties),
    }
}

fn start(options: &Options) -> Outcome<Start> {
    let text =
        options.one("offset")?.unwrap_or(if options.has("from-beginning") { "earliest" } else { "latest" });
    match (text.to_lowercase().as_str(), text.parse()) {
        ("earliest", _) => Ok(Start::Earliest),
        ("latest", _) => Ok(Start::Latest),
        (_, Ok(offset @ 0..)) => Ok(Start::At(Offset(offset))),
        _ => Err(options.usage(format!(
            "The provided offset value '{text}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long."
        ))),
    }
}

fn formatter(options: &Options) -> Outcome<Formatter> {
    let assignments = options.all(renamed(options, "property", "formatter-property")?);
    let mut properties = connect::load_properties(options.one("formatter-config")?)?;
    for (flag, key) in
        [("key-deserializer", "key.deserializer"), ("value-deserializer", "value.deserializer")]
    {
        options.one(flag)?.filter(|class| !class.is_empty()).inspect(|class| properties.set(key, *class));
    }
    properties.overlay(connect::layered(None, &assignments)?);
    Formatter::new(options.one("formatter")?, &properties).map_err(not_served)
}

fn subscribe(consumer: &Consumer, options: &Options, start: Start) -> Outcome {
    let subscribed = match (options.one("include")?, options.number::<i32>("partition")?) {
        (Some(pattern), _) => {
            let filter = TopicFilter::verbatim(pattern)?;
            consumer.subscribe_matching(move |topic| filter.allows(topic))
        }
        (None, None) => consumer.subscribe([options.text("topic")?]),
        (None, Some(index)) => {
            let partitions = [TopicPartition::new(options.text("topic")?, index)];
            consumer.assign(partitions.clone()).and_then(|()| match start {
                Start::Earliest => consumer.seek_to_beginning(&partitions),
                Start::Latest => consumer.seek_to_end(&partitions),
                Start::At(offset) => consumer.seek(&partitions[0], offset),
            })
        }
    };
    subscribed.map_err(failed)
}

impl Printer {
    /// `skipping` is the option with which it goes on after a record that cannot be printed.
    fn new(options: &Options, skipping: &str) -> Outcome<Self> {
        Ok(Self {
            formatter: formatter(options)
                .map_err(|stop| stop.caught(|exception| options.usage(exception.message)))?,
            count: 0,
            count_max: options.number("max-messages")?.unwrap_or(-1),
            skips_errors: options.has(skipping),
        })
    }

    /// Prints the last lines, after the consumer is closed.
    fn sum_up(&self, options: &Options) {
        complain!("Processed a total of {} messages", self.count);
        if options.has("enable-systest-events") {
            say!("shutdown_complete");
        }
    }

    fn wants_more(&self) -> bool {
        self.count < self.count_max || self.count_max == -1
    }

    /// Prints records until it has enough, none comes within `timeout`, or reading or writing fails.
    async fn read(&mut self, consumer: &Consumer, timeout: Option<Duration>) -> Outcome {
        while self.wants_more() {
            let polled = match timeout {
                Some(after) => {
                    let late = ClientError::call_timeout("poll", after);
                    tokio::time::timeout(after, consumer.poll()).await.unwrap_or(Err(late))
                }
                None => consumer.poll().await,
            };
            let Ok(records) = polled.inspect_err(report) else { break };
            if self.print(consumer, &records)?.is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Prints some records. The position of the consumer is then after the last one that was printed.
    fn print(&mut self, consumer: &Consumer, records: &PartitionRecords) -> Outcome<ControlFlow<()>> {
        let (mut text, mut failure) = (Vec::new(), None);
        let visited = for_each_record(records, |batch, record| {
            if !self.wants_more() || failure.is_some() {
                return ControlFlow::Break(record.offset);
            }
            self.count += 1;
            match self.formatter.write(&Shown::of(records.partition.partition, batch, &record), &mut text) {
                Err(reason) if self.skips_errors => {
                    tracing::warn!(reason, offset = record.offset.0, "a record is skipped")
                }
                written => failure = written.err(),
            }
            ControlFlow::Continue(())
        });
        let is_written = write_out(&text);
        let unread = match &visited {
            Ok(visited) if is_written => visited.break_value(),
            _ => Some(records.position),
        };
        // It fails if the partition has moved to another member, which reads the records again.
        unread.inspect(|offset| drop(consumer.seek(&records.partition, *offset)));
        if let Some(reason) = failure {
            tracing::warn!(
                reason,
                "a record cannot be deserialized; --skip-message-on-error continues after it"
            );
            return Err(Stop::Exit(1));
        }
        let goes_on = visited.inspect_err(report).is_ok() && is_written;
        Ok(if goes_on { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    }
}

/// Returns whether standard output has taken the text.
fn write_out(text: &[u8]) -> bool {
    let mut output = std::io::stdout().lock();
    let written = output.write_all(text).and_then(|()| output.flush());
    written.inspect_err(|_| complain!("Unable to write to standard out, closing consumer.")).is_ok()
}

fn report(error: &ClientError) {
    tracing::warn!(%error, exception = Exception::from(error).class(), "the consumer ends");
}
