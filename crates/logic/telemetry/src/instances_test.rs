//! Scenarios with the answers of Apache Kafka (`conformance/golden/telemetry/Subscriptions.java`).

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use config::ClientMetricsSubscription;
use types::Uuid;

use crate::*;

#[derive(Clone, Default)]
struct Link(Rc<Cell<bool>>);

impl Connection for Link {
    fn is_open(&self) -> bool {
        !self.0.get()
    }
}

/// A client's properties, as in the program that recorded the scenarios.
fn client(number: usize) -> ClientTraits {
    let (id, software, version) = [
        ("orders", "apache-kafka-java", "4.3.1"),
        ("orders-2", "librdkafka", "2.13.0"),
        ("bills", "apache-kafka-java", "3.9.0"),
    ][number];
    ClientTraits {
        client_id: Some(id.to_owned()),
        software_name: Some(software.to_owned()),
        software_version: Some(version.to_owned()),
        source_address: Some(if number == 2 { "10.0.0.1" } else { "127.0.0.1" }.to_owned()),
        source_port: Some(if number == 1 { 40_123 } else { 50_123 }),
    }
}

fn subscription(interval: &str, metrics: &str, matching: &str) -> Option<Subscription> {
    let settings = [("interval.ms", interval), ("metrics", metrics), ("match", matching)];
    let settings = settings.into_iter().filter(|(_, value)| !value.is_empty());
    let settings: BTreeMap<_, _> = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    (!settings.is_empty()).then(|| Subscription::new(ClientMetricsSubscription::new(&settings)).0)
}

const MAX_BYTES: usize = 40;

/// The clients of the recorded scenarios never expire: Kafka's timers run in real time.
fn instances() -> Instances<Link> {
    Instances::new(TelemetrySettings { report_bytes_max: MAX_BYTES, idle_ms: i64::MAX / 4 })
}

fn told(refused: Refusal) -> &'static str {
    match refused {
        Refusal::Invalid => "INVALID_REQUEST",
        Refusal::TooEarly => "THROTTLING_QUOTA_EXCEEDED",
        Refusal::UnknownSubscription => "UNKNOWN_SUBSCRIPTION_ID",
        Refusal::UnsupportedCompression => "UNSUPPORTED_COMPRESSION_TYPE",
        Refusal::TooLarge => "TELEMETRY_TOO_LARGE",
    }
}

#[test]
fn clients_are_answered_as_kafka_answers_them() {
    let (mut machine, mut links, mut now_ms) = (instances(), vec![Link::default(); 3], 0);
    let mut answers = 0;
    for (number, line) in include_str!("../testdata/subscriptions.tsv").lines().enumerate() {
        let words: Vec<&str> = line.split('\t').collect();
        let place = |found: &str| format!("line {}: {line}\nfound {found}", number + 1);
        let index = |at: usize| words[at].parse::<usize>().expect("the number of a client");
        match words[0] {
            "scenario" => {
                (machine, links, now_ms) = (instances(), (0..3).map(|_| Link::default()).collect(), 0);
            }
            "wait" => now_ms += words[1].parse::<i64>().expect("milliseconds"),
            "subscribe" => machine.subscribe(words[1], subscription(words[2], words[3], words[4])),
            "disconnect" => std::mem::take(&mut links[index(1)]).0.set(true),
            "get" => {
                let asked: Uuid = words[2].parse().expect("an id");
                let told_id: Uuid = words[4].parse().expect("an id");
                let id = if asked.is_zero() { told_id } else { asked };
                let answer = machine.ask(id, &client(index(1)), links[index(1)].clone(), now_ms);
                let answer = match answer {
                    Ok(assigned) => {
                        let metrics = assigned.metrics.join(",");
                        format!(
                            "NONE\t{id}\t{}\t{}\t{metrics}",
                            assigned.subscription_id, assigned.interval_ms
                        )
                    }
                    Err(refused) => format!("{}\t{}\t0\t0\t", told(refused), Uuid::ZERO),
                };
                assert_eq!(answer, words[3..].join("\t"), "{}", place(&answer));
                answers += 1;
            }
            "push" => {
                let payload: Vec<u8> = (0..words[6].len() / 2)
                    .map(|at| u8::from_str_radix(&words[6][2 * at..2 * at + 2], 16).expect("a byte"))
                    .collect();
                let report = Report {
                    instance_id: words[2].parse().expect("an id"),
                    subscription_id: words[3].parse().expect("an id"),
                    compression_type: words[4].parse().expect("an id"),
                    is_terminating: words[5] == "true",
                    bytes: payload.len(),
                };
                let answer = machine.report(&report, &client(index(1)), links[index(1)].clone(), now_ms);
                // What is compressed here becomes too large, which Kafka reports like bytes that are no report.
                let is_readable = || report.compression_type == 0 && otlp::check(&payload).is_ok();
                let answer = match answer {
                    Ok(_) if payload.is_empty() || is_readable() => "NONE",
                    Ok(_) => "INVALID_RECORD",
                    Err(refused) => told(refused),
                };
                assert_eq!(answer, words[7], "{}", place(answer));
                answers += 1;
            }
            other => panic!("{other} is no step"),
        }
    }
    assert!(answers > 1_500, "{answers}");
}

#[test]
fn a_client_that_is_silent_for_long_is_forgotten() {
    let mut machine = Instances::new(TelemetrySettings { report_bytes_max: 1, idle_ms: 60_000 });
    let id = Uuid::from_halves(1, 2);
    machine.subscribe("all", subscription("100", "*", ""));
    let assigned = machine.ask(id, &client(0), Link::default(), 0).expect("accepted");
    assert_eq!((machine.count(59_999), machine.count(60_000)), (1, 0));
    let report = Report {
        instance_id: id,
        subscription_id: assigned.subscription_id,
        compression_type: 0,
        is_terminating: false,
        bytes: 0,
    };
    // Another broker may have told the client what to report.
    assert_eq!(machine.report(&report, &client(0), Link::default(), 60_000), Ok(100));
}

#[test]
fn the_number_of_clients_is_bounded() {
    let mut machine = instances();
    let id = |number: u64| Uuid::from_halves(1, number);
    for number in 0..20_000 {
        machine.ask(id(number), &client(0), Link::default(), 0).expect("accepted");
        // The first one stays in use.
        let _ = machine.ask(id(0), &client(0), Link::default(), 0);
    }
    assert_eq!(machine.count(0), 16_384);
    assert_eq!(machine.ask(id(0), &client(0), Link::default(), 0), Err(Refusal::TooEarly));
    machine.ask(id(1), &client(0), Link::default(), 0).expect("it was forgotten");
}
