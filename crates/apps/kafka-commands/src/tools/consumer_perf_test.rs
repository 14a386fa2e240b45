//! `kafka-consumer-perf-test`.

use std::ops::Sub;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use client::consumer::{Callback, Consumer, RebalanceListener};
use config::Properties;
use io::Clock;
use record_loops::perf;
use types::TopicPartition;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::date_format::DateFormat;
use crate::exception::{Exception, Outcome, failed, illegal};
use crate::java::fixed;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::topic_filter::TopicFilter;
use crate::{metrics, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-consumer-perf-test",
    about: "Reads records as a member of a group, and measures their rate.",
    flags: &[
        SERVER.alias("broker-list"),
        value("topic", "NAME", "The topic."),
        value("include", "PATTERN", "The topics, as a regular expression."),
        value("num-records", "COUNT", "End after at least this many records."),
        value("timeout", "MS", "End when no record comes for this long; the default is 10000.")
            .optional_value(),
        value("group", "ID", "The group; the default is a new one."),
        switch("from-latest", "Begin at the end where the group has no offset."),
        value("fetch-size", "BYTES", "Sets max.partition.fetch.bytes."),
        value("socket-buffer-size", "BYTES", "Sets receive.buffer.bytes; the default is 2 MiB."),
        COMMAND_CONFIG,
        value("command-property", "KEY=VALUE", "A setting of the consumer; may be repeated."),
        switch("show-detailed-stats", "Print a line for each interval, in place of the total."),
        value("reporting-interval", "MS", "That interval; the default is 5000."),
        value("date-format", "PATTERN", "How times are written; the default is yyyy-MM-dd HH:mm:ss:SSS."),
        switch("hide-header", "Do not print the names of the columns."),
        switch("print-metrics", "Print the count of records as metrics."),
        value("consumer.config", "FILE", "The earlier name of --command-config."),
        value("messages", "COUNT", "The earlier name of --num-records."),
    ],
};

/// The options that KIP-1147 has renamed: the old name, and the new one.
const RENAMED: [(&str, &str); 2] = [("messages", "num-records"), ("consumer.config", COMMAND_CONFIG.name)];

/// The counters at a time, or the difference between two.
#[derive(Clone, Copy, Default)]
struct Progress {
    time_ms: i64,
    /// The part of the time in which the consumer had no partitions.
    joining_ms: i64,
    records: i64,
    /// Of keys and values.
    bytes: i64,
}

/// Adds up the times in which the consumer waits for partitions.
struct JoinTimer {
    total_ms: Arc<AtomicI64>,
    since_ms: i64,
    assigned: usize,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse_with_usage(words)?;
    check(&options)?;
    let is_detailed = options.has("show-detailed-stats");
    if !options.has("hide-header") {
        say!(
            "{}, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, \
             fetch.nMsg.sec",
            if is_detailed { "time, threadId" } else { "start.time, end.time" }
        );
    }
    let properties = properties(&options)?;
    let client_id = properties.get("client.id").unwrap_or_default().to_owned();
    let dates = DateFormat::new(options.one("date-format")?.unwrap_or("yyyy-MM-dd HH:mm:ss:SSS"))?;
    connect::run_beside_network(async {
        let consumer = connect::consumer(&options, properties)?;
        let start = Progress { time_ms: Clock::System.now_ms(), ..Progress::default() };
        let read = consume(&consumer, &options, start, is_detailed.then_some(&dates)).await;
        if let Ok(end) = read {
            if !is_detailed {
                say!(
                    "{}, {}, {}",
                    dates.format(start.time_ms),
                    dates.format(end.time_ms),
                    end.figures(end - start)
                );
            }
            if options.has("print-metrics") {
                let elapsed = Duration::from_millis((end - start).time_ms.unsigned_abs());
                let counts = [("records-consumed", end.records.unsigned_abs())];
                metrics::print(&client_id, "consumer-fetch-manager-metrics", &counts, elapsed);
            }
        }
        if let Err(error) = consumer.close().await {
            tracing::warn!(%error, "the offsets may not be committed");
        }
        read.map(drop)
    })
}

fn check(options: &Options) -> Outcome {
    options.require(&[SERVER.name])?;
    options.require_one_of(&["topic", "include"])?;
    check_renamed(options)
}

/// Checks the options that have two names, and warns of the earlier ones.
pub(super) fn check_renamed(options: &Options) -> Outcome {
    options.require_one_of(&["messages", "num-records"])?;
    options.exclude("consumer.config", &[COMMAND_CONFIG.name])?;
    for (old, new) in RENAMED.iter().filter(|(old, _)| options.has(old)) {
        say!("Warning: --{old} is deprecated. Use --{new} instead.");
    }
    Ok(())
}

fn properties(options: &Options) -> Outcome<Properties> {
    let file = options.one(COMMAND_CONFIG.name)?.or(options.one("consumer.config")?);
    let mut properties = connect::layered(file, &options.all("command-property"))?;
    let drawn = format!("perf-consumer-{}", connection::entropy().map_err(failed)?.below(100_000));
    properties.set("group.id", options.one("group")?.unwrap_or(&drawn));
    for (flag, key, default) in [
        ("socket-buffer-size", "receive.buffer.bytes", 2 << 20),
        ("fetch-size", "max.partition.fetch.bytes", 1 << 20),
    ] {
        properties.set(key, options.number::<i32>(flag)?.unwrap_or(default).to_string());
    }
    properties.set("auto.offset.reset", if options.has("from-latest") { "latest" } else { "earliest" });
    properties.set("check.crcs", "false");
    connect::set_default(&mut properties, "client.id", "perf-consumer-client");
    Ok(properties)
}

/// Reads until there are enough records, or none comes. With `dates`, it prints a line for each interval.
async fn consume(
    consumer: &Consumer,
    options: &Options,
    start: Progress,
    dates: Option<&DateFormat>,
) -> Outcome<Progress> {
    let wanted: i64 = options.number("messages")?.or(options.number("num-records")?).unwrap_or(0);
    let timeout_ms: i64 = options.number("timeout")?.unwrap_or(10_000);
    let interval_ms: i64 = options.number("reporting-interval")?.unwrap_or(5000);
    if interval_ms <= 0 {
        return Err(illegal("Reporting interval must be greater than 0."));
    }
    let joining_ms = Arc::new(AtomicI64::new(0));
    consumer
        .set_rebalance_listener(JoinTimer {
            total_ms: Arc::clone(&joining_ms),
            since_ms: start.time_ms,
            assigned: 0,
        })
        .await;
    match options.one("include")?.map(TopicFilter::verbatim).transpose()? {
        Some(filter) => consumer.subscribe_matching(move |topic| filter.allows(topic)),
        None => consumer.subscribe([options.text("topic")?]),
    }
    .map_err(failed)?;
    let (mut now, mut reported) = (start, start);
    while now.records < wanted {
        let polled =
            tokio::time::timeout(Duration::from_millis(timeout_ms.try_into().unwrap_or(0)), consumer.poll())
                .await;
        (now.time_ms, now.joining_ms) = (Clock::System.now_ms(), joining_ms.load(Ordering::Relaxed));
        let Ok(records) = polled else {
            say!(
                "WARNING: Exiting before consuming the expected number of records: timeout ({timeout_ms} ms) exceeded. You can \
                 use the --timeout option to increase the timeout."
            );
            break;
        };
        let counted = records.and_then(|records| perf::count(&records, u64::MAX));
        let amount = counted.map_err(|error| Exception::from(&error))?;
        now.records += amount.records as i64;
        now.bytes += amount.bytes as i64;
        if let Some(dates) = dates.filter(|_| now.time_ms - reported.time_ms >= interval_ms) {
            say!("{}, 0, {}", dates.format(now.time_ms), now.figures(now - reported));
            reported = now;
        }
    }
    Ok(now)
}

impl Progress {
    fn megabytes(self) -> f64 {
        self.bytes as f64 / f64::from(1 << 20)
    }

    /// The totals, with the rates and times of the last `interval`.
    fn figures(self, interval: Self) -> String {
        let fetching_ms = interval.time_ms - interval.joining_ms;
        // A time that the clock does not show counts as a millisecond.
        let rates = |ms: i64| {
            [interval.megabytes(), interval.records as f64]
                .map(|amount| fixed(amount * 1000.0 / ms.max(1) as f64, 4))
        };
        let ([megabytes, records], while_fetching) = (rates(interval.time_ms), rates(fetching_ms).join(", "));
        let (total, joining_ms) = (fixed(self.megabytes(), 4), interval.joining_ms);
        format!(
            "{total}, {megabytes}, {}, {records}, {joining_ms}, {fetching_ms}, {while_fetching}",
            self.records
        )
    }
}

impl Sub for Progress {
    type Output = Self;

    fn sub(self, earlier: Self) -> Self {
        Self {
            time_ms: self.time_ms - earlier.time_ms,
            joining_ms: self.joining_ms - earlier.joining_ms,
            records: self.records - earlier.records,
            bytes: self.bytes - earlier.bytes,
        }
    }
}

impl RebalanceListener for JoinTimer {
    fn assigned<'a>(&'a mut self, _: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        let now_ms = Clock::System.now_ms();
        if self.assigned == 0 {
            self.total_ms
                .fetch_add(now_ms - std::mem::replace(&mut self.since_ms, now_ms), Ordering::Relaxed);
        }
        self.assigned += partitions.len();
        Box::pin(async {})
    }

    fn revoked<'a>(&'a mut self, _: &'a Consumer, partitions: &'a [TopicPartition]) -> Callback<'a> {
        self.assigned = self.assigned.saturating_sub(partitions.len());
        self.since_ms = Clock::System.now_ms();
        Box::pin(async {})
    }
}
