//! `kafka-console-producer`. Like Kafka's, it ends with 0 when records are refused, unless it has `--sync`.

use client::ClientError;
use client::producer::{Delivery, Producer};
use config::Properties;
use record_formats::kafka::LineReader;
use record_formats::kafka::sending::{self, LineError};
use tokio::sync::mpsc;
use types::ErrorCode;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed, not_served};
use crate::signals::Signals;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::{print, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-console-producer",
    about: "Sends each line of standard input as a record.",
    flags: &[
        SERVER.alias("broker-list"),
        value("topic", "NAME", "The topic."),
        COMMAND_CONFIG,
        value("command-property", "KEY=VALUE", "A setting of the producer; may be repeated."),
        value(
            "reader-property",
            "KEY=VALUE",
            "How lines are read; may be repeated: parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, \
             headers.key.separator, null.marker, ignore.error.",
        ),
        value("reader-config", "FILE", "A file with such properties."),
        value("line-reader", "CLASS", "Only Kafka's LineMessageReader."),
        switch("sync", "Wait for each record before the next one is sent, and fail if it is refused."),
        value("compression-codec", "CODEC", "none, gzip (without a value), snappy, lz4 or zstd.")
            .optional_value(),
        value("batch-size", "BYTES", "Sets batch.size."),
        value("timeout", "MS", "Sets linger.ms; the default is 1000."),
        value("request-required-acks", "ACKS", "Sets acks."),
        value("request-timeout-ms", "MS", "Sets request.timeout.ms; the default is 1500."),
        value("message-send-max-retries", "COUNT", "Sets retries; the default is 3."),
        value("retry-backoff-ms", "MS", "Sets retry.backoff.ms."),
        value("metadata-expiry-ms", "MS", "Sets metadata.max.age.ms."),
        value("max-block-ms", "MS", "Sets max.block.ms."),
        value("max-memory-bytes", "BYTES", "Sets buffer.memory."),
        value("socket-buffer-size", "BYTES", "Sets send.buffer.bytes."),
        value("max-partition-memory-bytes", "BYTES", "The earlier name of --batch-size."),
        value("producer.config", "FILE", "The earlier name of --command-config."),
        value("producer-property", "KEY=VALUE", "The earlier name of --command-property."),
        value("property", "KEY=VALUE", "The earlier name of --reader-property."),
    ],
};

/// The options that KIP-1147 has renamed: the new name, and the old one.
const RENAMED: [(&str, &str); 3] = [
    ("command-property", "producer-property"),
    (COMMAND_CONFIG.name, "producer.config"),
    ("reader-property", "property"),
];

/// The options for numeric settings, with their defaults where these are not the producer's.
const SETTINGS: [(&str, &str, Option<&str>); 10] = [
    ("timeout", "linger.ms", Some("1000")),
    ("request-timeout-ms", "request.timeout.ms", Some("1500")),
    ("message-send-max-retries", "retries", Some("3")),
    ("retry-backoff-ms", "retry.backoff.ms", None),
    ("socket-buffer-size", "send.buffer.bytes", None),
    ("max-memory-bytes", "buffer.memory", None),
    ("batch-size", "batch.size", None),
    ("max-partition-memory-bytes", "batch.size", None),
    ("metadata-expiry-ms", "metadata.max.age.ms", None),
    ("max-block-ms", "max.block.ms", None),
];

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    check(&options)?;
    let repeated = |new, old| [options.all(new), options.all(old)].concat();
    let of_reader =
        connect::layered(options.one("reader-config")?, &repeated("reader-property", "property"))?;
    let reader = LineReader::new(&of_reader).map_err(failed)?;
    let file = options.one(COMMAND_CONFIG.name)?.or(options.one("producer.config")?);
    let properties =
        with_options(connect::layered(file, &repeated("command-property", "producer-property"))?, &options)?;
    connect::run_beside_network(async {
        let producer = connect::producer(&options, properties, None)?;
        let mut signals = Signals::listen()?;
        let (deliveries, sent) = mpsc::unbounded_channel();
        let watcher = io::spawn(sending::report_failures(sent, report));
        let watched = if options.has("sync") { None } else { Some(deliveries) };
        let ended = tokio::select! {
            biased;
            code = signals.next() => Err(Stop::Exit(code)),
            ended = send_lines(&producer, options.text("topic")?, &reader, watched.as_ref()) => ended,
        };
        tokio::select! {
            biased;
            code = signals.next() => return Err(Stop::Exit(code)),
            () = producer.close() => {}
        }
        if let Some(deliveries) = watched {
            drop(deliveries);
            watcher.await.map_err(failed)?;
        }
        ended
    })
}

fn check(options: &Options) -> Outcome {
    options.require(&["topic"])?;
    if let Some((new, old)) = RENAMED.iter().find(|(new, old)| options.has(new) && options.has(old)) {
        return Err(options.usage(format!("Options --{new} and --{old} cannot be specified together.")));
    }
    for (new, old) in RENAMED.iter().filter(|(_, old)| options.has(old)) {
        say!("Warning: --{old} is deprecated and will be removed in a future version. Use --{new} instead.");
    }
    if options.has("max-partition-memory-bytes") {
        say!(
            "Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka 5.0. Use --batch-size instead."
        );
    }
    connect::check_servers(options)?;
    match options.one("line-reader")? {
        Some(class) if !class.ends_with(".LineMessageReader") => {
            Err(not_served(format!("The reader {class}")))
        }
        _ => Ok(()),
    }
}

fn with_options(mut properties: Properties, options: &Options) -> Outcome<Properties> {
    let mut defaults = Properties::default();
    defaults.set("client.id", "console-producer");
    for (flag, key, default) in SETTINGS {
        default.inspect(|default| defaults.set(key, *default));
        options.number::<i64>(flag)?.inspect(|number| properties.set(key, number.to_string()));
    }
    options.one("request-required-acks")?.inspect(|acks| properties.set("acks", *acks));
    // Kafka's command overrides the codec of the file also without the option.
    let codec = options.one("compression-codec")?.filter(|codec| !codec.is_empty());
    properties.set(
        "compression.type",
        codec.unwrap_or(if options.has("compression-codec") { "gzip" } else { "none" }),
    );
    defaults.overlay(properties);
    Ok(defaults)
}

/// Sends the input up to its end. Without `watched`, waits for each record.
async fn send_lines(
    producer: &Producer,
    topic: &str,
    reader: &LineReader,
    watched: Option<&mpsc::UnboundedSender<Delivery>>,
) -> Outcome {
    let prompt = || print::output(format_args!(">"));
    let sent = sending::send_lines(producer, topic, reader, watched, prompt, report).await;
    sent.map_err(|error| match error {
        LineError::Input(message) => failed(message),
        LineError::Refused(error) => {
            let denied = format!("Not authorized to access topics: [{topic}]");
            Stop::from(error).worded(ErrorCode::TopicAuthorizationFailed, denied)
        }
    })
}

fn report(error: &ClientError) {
    tracing::warn!(%error, exception = Exception::from(error).class(), "a record was not sent");
}
