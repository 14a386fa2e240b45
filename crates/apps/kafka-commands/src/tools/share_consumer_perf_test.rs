//! `kafka-share-consumer-perf-test`.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use client::share_consumer::ShareConsumer;
use config::Properties;
use io::Clock;
use record_loops::perf;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::date_format::DateFormat;
use crate::exception::{Exception, Outcome, illegal};
use crate::java::fixed;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::{metrics, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-share-consumer-perf-test",
    about: "Accepts records as members of a share group, and measures their rate.",
    flags: &[
        SERVER,
        value("topic", "NAME", "The topic."),
        value("num-records", "COUNT", "End after at least this many records."),
        value("timeout", "MS", "End when no record comes for this long; the default is 10000.")
            .optional_value(),
        value("group", "ID", "The share group; the default is perf-share-consumer."),
        value("threads", "COUNT", "The number of members; the default is 1."),
        value("fetch-size", "BYTES", "Sets fetch.max.bytes; the default is 1 MiB."),
        value("socket-buffer-size", "BYTES", "Sets receive.buffer.bytes; the default is 2 MiB."),
        COMMAND_CONFIG,
        value("command-property", "KEY=VALUE", "A setting of the consumers; may be repeated."),
        switch("show-detailed-stats", "Print a line for each member and interval."),
        switch("show-consumer-stats", "Print the total of each member."),
        value("reporting-interval", "MS", "That interval; the default is 5000."),
        value("date-format", "PATTERN", "How times are written; the default is yyyy-MM-dd HH:mm:ss:SSS."),
        switch("hide-header", "Do not print the names of the columns."),
        switch("print-metrics", "Print the count of records as metrics."),
        value("consumer.config", "FILE", "The earlier name of --command-config."),
        value("messages", "COUNT", "The earlier name of --num-records."),
    ],
};

/// The counters at a time.
#[derive(Clone, Copy, Default)]
struct Progress {
    time_ms: i64,
    records: i64,
    /// Of keys and values.
    bytes: i64,
}

/// What the members have in common.
struct Test {
    start: Progress,
    /// Records that are still wanted.
    left: AtomicI64,
    is_done: watch::Sender<bool>,
    timeout: Duration,
    /// Of detailed lines, if they are printed.
    interval_ms: Option<i64>,
    dates: DateFormat,
}

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse_with_usage(words)?;
    options.require(&["topic", SERVER.name])?;
    super::consumer_perf_test::check_renamed(&options)?;
    if !options.has("hide-header") {
        say!(
            "start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms"
        );
    }
    let (properties, test) = (properties(&options)?, Arc::new(Test::new(&options)?));
    let (threads, name) =
        (options.number::<u16>("threads")?.unwrap_or(1), properties.get("client.id").unwrap_or_default());
    let client_id = |number| if threads == 1 { name.to_owned() } else { format!("{name}-{number}") };
    connect::run_beside_network(async {
        let mut members = JoinSet::new();
        for number in 1..=threads {
            let (mut properties, test) = (properties.clone(), test.clone());
            properties.set("client.id", client_id(number));
            let mut consumer = connect::share_consumer(&options, properties)?;
            consumer.subscribe([options.text("topic")?]);
            members.spawn(async move { (number, test.consume(&mut consumer, number).await, consumer) });
        }
        let (mut members, time_ms) = (members.join_all().await, Clock::System.now_ms());
        members.sort_by_key(|(number, ..)| *number);
        let (mut totals, mut closing) = (Vec::new(), JoinSet::new());
        for (number, total, mut consumer) in members {
            totals.push(total.map(|total| (client_id(number), Progress { time_ms, ..total })));
            closing.spawn(async move { (consumer.commit().await, consumer.close().await) });
        }
        closing.join_all().await;
        test.print(&options, &totals.into_iter().collect::<Outcome<Vec<_>>>()?, time_ms);
        Ok(())
    })
}

fn properties(options: &Options) -> Outcome<Properties> {
    let file = options.one(COMMAND_CONFIG.name)?.or(options.one("consumer.config")?);
    let mut properties = connect::layered(file, &options.all("command-property"))?;
    properties.set("group.id", options.one("group")?.unwrap_or("perf-share-consumer"));
    for (flag, key, default) in
        [("socket-buffer-size", "receive.buffer.bytes", 2 << 20), ("fetch-size", "fetch.max.bytes", 1 << 20)]
    {
        properties.set(key, options.number::<i32>(flag)?.unwrap_or(default).to_string());
    }
    properties.set("check.crcs", "false");
    connect::set_default(&mut properties, "client.id", "perf-share-consumer-client");
    Ok(properties)
}

impl Test {
    fn new(options: &Options) -> Outcome<Self> {
        let interval_ms = options.number("reporting-interval")?.unwrap_or(5000);
        if interval_ms <= 0 {
            return Err(illegal("Reporting interval must be greater than 0."));
        }
        let wanted = options.number("messages")?.or(options.number("num-records")?).unwrap_or(0);
        Ok(Self {
            start: Progress { time_ms: Clock::System.now_ms(), ..Progress::default() },
            left: AtomicI64::new(wanted),
            is_done: watch::Sender::new(wanted <= 0),
            timeout: Duration::from_millis(
                options.number::<i64>("timeout")?.unwrap_or(10_000).max(0).unsigned_abs(),
            ),
            interval_ms: options.has("show-detailed-stats").then_some(interval_ms),
            dates: DateFormat::new(options.one("date-format")?.unwrap_or("yyyy-MM-dd HH:mm:ss:SSS"))?,
        })
    }

    /// Reads until all members together have enough records, or none comes.
    async fn consume(&self, consumer: &mut ShareConsumer, number: u16) -> Outcome<Progress> {
        let (mut now, mut reported, mut is_done) = (self.start, self.start, self.is_done.subscribe());
        loop {
            let polled = tokio::select! {
                biased;
                _ = is_done.wait_for(|is_done| *is_done) => return Ok(now),
                polled = tokio::time::timeout(self.timeout, consumer.poll()) => polled,
            };
            let Ok(records) = polled else { return Ok(now) };
            let records = records.map_err(|error| Exception::from(&error))?;
            let amount = perf::count_shared(&records);
            let count = amount.records as i64;
            now = Progress {
                time_ms: Clock::System.now_ms(),
                records: now.records + count,
                bytes: now.bytes + amount.bytes as i64,
            };
            if self.left.fetch_sub(count, Ordering::Relaxed) <= count {
                self.is_done.send_replace(true);
            }
            if self.interval_ms.is_some_and(|interval_ms| now.time_ms - reported.time_ms >= interval_ms) {
                say!("{} for share consumer {number}", self.figures(reported, now));
                reported = now;
            }
        }
    }

    /// `totals` has the client id of each member.
    fn print(&self, options: &Options, totals: &[(String, Progress)], time_ms: i64) {
        let mut all = Progress { time_ms, ..Progress::default() };
        for (number, (client_id, total)) in (1..).zip(totals) {
            (all.records, all.bytes) = (all.records + total.records, all.bytes + total.bytes);
            if options.has("show-consumer-stats") {
                say!(
                    "Share consumer {number} having client id {client_id} consumption metrics- {}",
                    self.figures(self.start, *total)
                );
            }
        }
        if !*self.is_done.borrow() {
            say!(
                "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) exceeded. You can use the --timeout \
                 option to increase the timeout.",
                self.timeout.as_millis()
            );
        }
        say!("{}", self.figures(self.start, all));
        let elapsed = Duration::from_millis(time_ms.abs_diff(self.start.time_ms));
        for (client_id, total) in totals.iter().filter(|_| options.has("print-metrics")) {
            metrics::print(
                client_id,
                "consumer-share-fetch-manager-metrics",
                &[("records-consumed", total.records.unsigned_abs())],
                elapsed,
            );
        }
    }

    /// The totals at `end`, with the rates since `start`.
    fn figures(&self, start: Progress, end: Progress) -> String {
        let (ms, megabytes) = (end.time_ms - start.time_ms, |bytes: i64| bytes as f64 / f64::from(1 << 20));
        let rate = |amount: f64| fixed(amount * 1000.0 / ms.max(1) as f64, 4);
        let rates =
            [megabytes(end.bytes - start.bytes), (end.records - start.records) as f64].map(rate).join(", ");
        let times = [start, end].map(|it| self.dates.format(it.time_ms)).join(", ");
        format!("{times}, {}, {rates}, {}, {ms}", fixed(megabytes(end.bytes), 4), end.records)
    }
}
