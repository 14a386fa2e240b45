//! `kafka-e2e-latency`.

use std::ops::ControlFlow;
use std::time::Duration;

use client::ClientError;
use client::admin::{Admin, Effect, NewTopic};
use client::consumer::{Consumer, RecordView};
use client::producer::{HeaderRef, Producer, ProducerRecord};
use config::Properties;
use io::Clock;
use record_formats::{for_each_record, sending};
use record_loops::perf::kafka::Random;
use tokio::time::{Instant, timeout};
use types::TopicPartition;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, all, failed};
use crate::java::{decimal, fixed};
use crate::say;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, value};
use crate::topic_filter::{self, Internal};

const SYNTAX: Syntax = Syntax {
    name: "kafka-e2e-latency",
    about: "Sends one record at a time, and measures how long it takes until a consumer has it.",
    flags: &[
        SERVER,
        value("topic", "NAME", "The topic, which nobody else writes; it is created if it does not exist."),
        value("num-records", "COUNT", "How many records are sent."),
        value("producer-acks", "ACKS", "1 or all."),
        value("record-size", "BYTES", "The size of values."),
        value("record-key-size", "BYTES", "The size of keys; the default is 0.").optional_value(),
        value("num-headers", "COUNT", "The number of headers; the default is 0.").optional_value(),
        value("record-header-key-size", "BYTES", "The size of their keys.").optional_value(),
        value("record-header-size", "BYTES", "The size of their values; -1 for null.").optional_value(),
        COMMAND_CONFIG.optional_value(),
    ],
};

/// The options that are needed. Without their names, the words are their values in this order, and then a file of settings.
const REQUIRED: [&str; 5] = [SERVER.name, "topic", "num-records", "producer-acks", "record-size"];

/// The numeric options, with their least values.
const NUMBERS: [(&str, i32, &str); 6] = [
    ("num-records", 1, "a positive integer"),
    ("record-size", 0, "a non-negative integer"),
    ("record-key-size", 0, "a non-negative integer"),
    ("record-header-key-size", 0, "a non-negative integer"),
    ("record-header-size", -1, "a non-negative integer or -1 for null header value"),
    ("num-headers", 0, "a non-negative integer"),
];

const POLL_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse_with_usage(&named(words)?)?;
    let numbers = check(&options)?;
    let (topic, properties) =
        (options.text("topic")?, connect::load_properties(options.one(COMMAND_CONFIG.name)?)?);
    let with = |settings: &[(&str, &str)]| {
        let mut properties: Properties = properties.clone();
        settings.iter().for_each(|(key, value)| properties.set(*key, *value));
        properties
    };
    connect::run_beside_network(async {
        let group = format!("test-group-{}", Clock::System.now_ms());
        let of_consumer = [
            ("group.id", group.as_str()),
            ("enable.auto.commit", "false"),
            ("auto.offset.reset", "latest"),
            ("fetch.max.wait.ms", "0"),
        ];
        let consumer = connect::consumer(&options, with(&of_consumer))?;
        let of_producer = [("linger.ms", "0"), ("acks", options.text("producer-acks")?)];
        let producer = connect::producer(&options, with(&of_producer), None)?;
        let partitions = partitions(&connect::admin_with(&options, with(&[]))?, topic).await?;
        consumer.assign(partitions.clone())?;
        consumer.seek_to_end(&partitions)?;
        for partition in &partitions {
            consumer.position(partition).await.map_err(thrown)?;
        }
        measure(&producer, &consumer, topic, numbers).await?;
        consumer.commit_sync(consumer.positions()).await.map_err(thrown)
    })
}

fn thrown(error: ClientError) -> Stop {
    Exception::from(&error).into()
}

/// The command line with the names of its options.
fn named(words: &[String]) -> Outcome<Vec<String>> {
    let is_named = |word: &String| word.strip_prefix("--").is_some_and(|name| REQUIRED.contains(&name));
    if words.is_empty() || words.iter().any(is_named) {
        return Ok(words.to_vec());
    }
    if !(5..=6).contains(&words.len()) {
        return Err(failed(format!(
            "Invalid number of arguments. Expected 5 or 6 positional arguments, but got {}. Usage: bootstrap-server topic \
             num-records producer-acks record-size [optional] command-config",
            words.len()
        )));
    }
    say!(
        "WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. Please use named arguments \
         instead: --bootstrap-server, --topic, --num-records, --producer-acks, --record-size, --command-config"
    );
    let names = REQUIRED.iter().chain([&COMMAND_CONFIG.name]);
    Ok(names.zip(words).map(|(name, word)| format!("--{name}={word}")).collect())
}

/// Returns the values of [`NUMBERS`].
fn check(options: &Options) -> Outcome<[i32; 6]> {
    options.require(&REQUIRED)?;
    if !["1", "all"].contains(&options.text("producer-acks")?) {
        return Err(options.usage(
            "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or 'all'.",
        ));
    }
    let mut numbers = [0; 6];
    for (number, (name, least, expected)) in numbers.iter_mut().zip(NUMBERS) {
        *number = options.number(name)?.unwrap_or(0);
        if *number < least {
            return Err(options.usage(format!("Value for --{name} must be {expected}.")));
        }
    }
    Ok(numbers)
}

/// The partitions of the topic, which is created if necessary.
async fn partitions(admin: &Admin, topic: &str) -> Outcome<Vec<TopicPartition>> {
    let listed = topic_filter::listed(admin, Internal::Included).await?;
    let count = listed.iter().find(|found| found.name == topic).map(|found| found.partitions);
    if count.is_none() {
        say!(
            "Topic \"{topic}\" does not exist. Will create topic with 1 partition(s) and replication factor = 1"
        );
        let new = NewTopic {
            name: topic.to_owned(),
            partitions: Some(1),
            replication_factor: Some(1),
            ..NewTopic::default()
        };
        let created = async { all(admin.create_topics(&[new], Effect::Apply).await?) }.await;
        created.inspect_err(|_| say!("Creation of topic {topic} failed")).map_err(Stop::unchecked)?;
    }
    Ok((0..).take(count.unwrap_or(1)).map(|index: i32| TopicPartition::new(topic, index)).collect())
}

async fn measure(producer: &Producer, consumer: &Consumer, topic: &str, numbers: [i32; 6]) -> Outcome {
    let [count, value_size, key_size, header_key_size, header_size, header_count] = numbers;
    let mut random = Random::new(0);
    let mut letters = |size: i32| usize::try_from(size).ok().map(|size| vec![random.letter(); size]);
    let mut latencies = Vec::new();
    for number in 0..count {
        let (key, value) = (letters(key_size), letters(value_size));
        let (header_key, header) = (letters(header_key_size).unwrap_or_default(), letters(header_size));
        let headers: Vec<_> =
            (0..header_count).map(|_| HeaderRef { key: &header_key, value: header.as_deref() }).collect();
        let sent = ProducerRecord {
            topic,
            key: key.as_deref(),
            value: value.as_deref(),
            headers: &headers,
            ..ProducerRecord::default()
        };
        let begun = Instant::now();
        sending::send(producer, sent).await?.wait().await?;
        let late = |_| {
            failed(format!(
                "poll() timed out before finding a result (timeout:[{}ms])",
                POLL_TIMEOUT.as_millis()
            ))
        };
        let records = timeout(POLL_TIMEOUT, consumer.poll()).await.map_err(late)?.map_err(thrown)?;
        let latency = begun.elapsed();
        let mut mismatches = Vec::new();
        let visited = for_each_record(&records, |_, read| {
            mismatches.push(mismatch(&sent, &read));
            ControlFlow::<()>::Continue(())
        });
        visited.map(drop).map_err(thrown)?;
        match &mismatches[..] {
            [None] => {}
            [Some(mismatch), ..] => return Err(failed(mismatch)),
            all => {
                return Err(failed(format!(
                    "Only one result was expected during this test. We found [{}]",
                    all.len()
                )));
            }
        }
        if number % 1000 == 0 {
            say!("{number}\t{}", decimal(latency.as_nanos() as f64 / 1e6));
        }
        latencies.push(latency);
    }
    say!(
        "Avg latency: {} ms",
        fixed(latencies.iter().sum::<Duration>().as_secs_f64() * 1000.0 / f64::from(count), 4)
    );
    latencies.sort();
    let [p50, p99, p999] =
        [0.5, 0.99, 0.999].map(|share| latencies[(f64::from(count) * share) as usize].as_millis());
    say!("Percentiles: 50th = {p50}, 99th = {p99}, 99.9th = {p999}");
    Ok(())
}

/// How the record that was read differs from the one that was sent.
fn mismatch(sent: &ProducerRecord<'_>, read: &RecordView<'_>) -> Option<String> {
    let text = |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or(b"null")).into_owned();
    for (part, sent, read) in [("value", sent.value, read.value), ("key", sent.key, read.key)] {
        if sent != read {
            let (sent, read) = (text(sent), text(read));
            return Some(format!(
                "The message {part} read [{read}] did not match the message {part} sent [{sent}]"
            ));
        }
    }
    let are_equal = read.headers.iter().eq(sent.headers.iter().copied());
    (!are_equal).then(|| "The message headers read did not match the message headers sent".to_owned())
}
