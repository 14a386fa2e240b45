//! `kafka-verifiable-producer`.

use client::ClientError;
use client::producer::{Delivery, Producer, ProducerRecord};
use io::Clock;
use record_formats::sending;
use record_loops::perf::kafka::Throttle;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::{event, json};
use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed};
use crate::java;
use crate::signals::Signals;
use crate::syntax::verbs::{Verb, verb};
use crate::syntax::{Options, value};

const COMMAND: Verb = verb(
    "verifiable-producer",
    "Sends the numbers from 0 on, and prints for each whether it was acknowledged.",
    &[
        value("topic", "NAME", "The topic.").required(),
        SERVER.alias("broker-list"),
        value("max-messages", "COUNT", "End after this many records; the default is -1, for no limit.")
            .integer(32),
        value("throughput", "RATE", "Records per second; the default is -1, for no limit.").integer(32),
        value("acks", "ACKS", "0, 1, or -1 (the default).").integer(32).one_of(&["0", "1", "-1"]),
        value("message-create-time", "MS", "The timestamp of the first record.").integer(64),
        value("value-prefix", "NUMBER", "Values begin with this number and a dot.").integer(32),
        value("repeating-keys", "COUNT", "Keys are the numbers below this one, in turn.").integer(32),
        COMMAND_CONFIG,
        value("producer.config", "FILE", "The earlier name of --command-config."),
    ],
)
.exactly_one_of(&[SERVER.name]);

/// Records that may be sent before their results are printed.
const UNREPORTED_MAX: usize = 1 << 16;

/// A record that was handed to the producer.
struct Sent {
    key: Option<String>,
    value: String,
    delivery: Result<Delivery, ClientError>,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = COMMAND.options(words)?;
    let mut properties = super::settings(&COMMAND, &options, "producer.config")?;
    connect::set_default(&mut properties, "acks", options.one("acks")?.unwrap_or("-1"));
    connect::set_default(&mut properties, "retries", "0");
    let rate: i32 = options.number("throughput")?.unwrap_or(-1);
    connect::run_beside_network(async {
        let mut signals = Signals::listen()?;
        let (producer, begun) = (connect::producer(&options, properties, None)?, Instant::now());
        event("startup_complete", &[]);
        let (unreported, results) = mpsc::channel(UNREPORTED_MAX);
        let reporter = io::spawn(report(options.text("topic")?.to_owned(), results));
        let ended = tokio::select! {
            biased;
            code = signals.next() => Err(Stop::Exit(code)),
            ended = send(&producer, &options, Throttle::start(rate.into()), unreported) => ended,
        };
        producer.close().await;
        let (sent, acknowledged) = reporter.await.map_err(failed)?;
        event("shutdown_complete", &[]);
        let average = java::decimal(acknowledged as f64 / begun.elapsed().as_secs_f64());
        let counts = [("sent", json(sent)), ("acked", json(acknowledged))];
        event(
            "tool_data",
            &[counts, [("target_throughput", json(rate)), ("avg_throughput", average)]].concat(),
        );
        ended
    })
}

async fn send(
    producer: &Producer,
    options: &Options,
    throttle: Throttle,
    unreported: mpsc::Sender<Sent>,
) -> Outcome {
    let count = options.number::<i64>("max-messages")?.filter(|count| *count >= 0).unwrap_or(i64::MAX);
    let prefix =
        options.number::<i32>("value-prefix")?.map(|prefix| format!("{prefix}.")).unwrap_or_default();
    let (topic, key_count) = (options.text("topic")?, options.number::<i64>("repeating-keys")?);
    let mut timestamp = options.number::<i64>("message-create-time")?.filter(|time| *time != -1);
    let begun_ms = Clock::System.now_ms();
    for number in 0..count {
        throttle.wait_for(number).await;
        // With its place reserved, a record that was sent is reported also after a signal.
        let place = unreported.reserve().await.map_err(failed)?;
        let key = key_count.map(|count| if count > 0 { number % count } else { number }.to_string());
        let value = format!("{prefix}{number}");
        let (key_bytes, value_bytes) = (key.as_deref().map(str::as_bytes), Some(value.as_bytes()));
        let record = ProducerRecord {
            topic,
            timestamp,
            key: key_bytes,
            value: value_bytes,
            ..ProducerRecord::default()
        };
        let delivery = sending::send(producer, record).await;
        place.send(Sent { key, value, delivery });
        // As in Kafka, each step is as long as the whole run so far.
        timestamp = timestamp.map(|time| time.saturating_add(Clock::System.now_ms() - begun_ms));
    }
    Ok(())
}

/// Prints the results in the order of the records. Returns how many were sent, and how many acknowledged.
async fn report(topic: String, mut results: mpsc::Receiver<Sent>) -> (u64, u64) {
    let (mut sent, mut acknowledged) = (0, 0);
    while let Some(Sent { key, value, delivery }) = results.recv().await {
        sent += 1;
        let (key, value, topic) = (("key", json(key)), ("value", json(value)), ("topic", json(&*topic)));
        match async { delivery?.wait().await }.await {
            Ok(written) => {
                acknowledged += 1;
                let offset = ("offset", json(written.offset.map_or(-1, |offset| offset.0)));
                event(
                    "producer_send_success",
                    &[key, value, offset, topic, ("partition", json(written.partition.partition.0))],
                );
            }
            Err(error) => {
                let exception = Exception::from(&error);
                let class = ("exception", json(format!("class {}", exception.class())));
                event(
                    "producer_send_error",
                    &[topic, key, value, class, ("message", json(exception.message))],
                );
            }
        }
    }
    (sent, acknowledged)
}
