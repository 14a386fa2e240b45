//! `kafka-producer-perf-test`. Like Kafka's, it ends with 0 when records are refused.

mod records;
mod report;

use std::time::Duration;

use config::Properties;
use record_loops::perf::kafka::{Records, Statistics, Test, Throttle};
use types::Uuid;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Outcome, failed, illegal};
use crate::syntax::verbs::{Verb, verb};
use crate::syntax::{Options, switch, value};
use crate::{java, metrics, say};

const COMMAND: Verb = verb(
    "kafka-producer-perf-test",
    "Sends records, and measures their rate and latency.",
    &[
        SERVER,
        value("throughput", "RATE", "Records per second; -1 for no limit.").decimal().required(),
        value("num-records", "COUNT", "How many records are sent.").integer(64).required(),
        value("topic", "NAME", "The topic.").required(),
        value("record-size", "BYTES", "Values are this many random letters.").integer(32),
        value("payload-file", "FILE", "Values are drawn from the lines of this file."),
        switch("payload-monotonic", "Values are the numbers from 0 on."),
        value("payload-delimiter", "PATTERN", "What separates the values in the file, in place of lines."),
        value(
            "key-distribution",
            "KIND",
            "Keys are absent (none), numbers in turn (range), or drawn (random).",
        )
        .one_of(&["none", "range", "random"]),
        value("record-key-range", "COUNT", "How many different keys there are.").integer(32),
        value("random-seed", "NUMBER", "The seed of all that is drawn; the default is 0.").integer(64),
        COMMAND_CONFIG,
        value("command-property", "KEY=VALUE", "Settings of the producer.").several(),
        value("transactional-id", "ID", "Send in transactions with this id."),
        value("transaction-duration-ms", "MS", "Send in transactions this long; the default is 3000.")
            .integer(64),
        value("warmup-records", "COUNT", "Also print figures without this many first records.").integer(64),
        value("reporting-interval", "MS", "The time between lines of progress; the default is 5000.")
            .integer(64),
        switch("print-metrics", "Print the counts of records and errors as metrics."),
        value("producer.config", "FILE", "The earlier name of --command-config."),
        value("producer-props", "KEY=VALUE", "The earlier name of --command-property.").several(),
    ],
)
.exactly_one_of(&["record-size", "payload-file", "payload-monotonic"]);

/// The options that KIP-1147 has renamed: the new name, and the old one.
const RENAMED: [(&str, &str); 2] =
    [("command-property", "producer-props"), (COMMAND_CONFIG.name, "producer.config")];

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = COMMAND.options(words)?;
    check(&options)?;
    let records = records::of(&options)?;
    let properties = properties(&options)?;
    let client_id = properties.get("client.id").unwrap_or_default().to_owned();
    let duration = options.number("transaction-duration-ms")?.map(Duration::from_millis);
    let id = match options.one("transactional-id")?.or(properties.get("transactional.id")) {
        None if duration.is_some() => {
            let drawn = connection::entropy().map_err(failed)?.bytes16();
            Some(format!("performance-producer-{}", Uuid::from_bytes(drawn)))
        }
        named => named.map(str::to_owned),
    };
    connect::run_beside_network(async {
        let producer = connect::producer(&options, properties, id.as_deref())?;
        let test = if id.is_some() {
            let producer = producer.init_transactions().await.map_err(|refusal| refusal.error)?;
            let mut test = start(&options, records)?;
            test.send_in_transactions(producer, duration.unwrap_or(Duration::from_secs(3))).await?;
            test
        } else {
            let mut test = start(&options, records)?;
            test.send(producer).await;
            test
        };
        report::totals(&test.statistics);
        if options.has("print-metrics") {
            let total = test.statistics.all.total;
            let counts = [("record-error", test.statistics.failed), ("record-send", total.count)];
            metrics::print(&client_id, "producer-metrics", &counts, total.begun.elapsed());
        }
        Ok(())
    })
}

fn check(options: &Options) -> Outcome {
    let refuse_if =
        |is_wrong: bool, mistake: &str| if is_wrong { Err(COMMAND.mistake(mistake)) } else { Ok(()) };
    let positive = |name: &str| {
        let is_wrong = options.number::<i64>(name)?.is_some_and(|number| number <= 0);
        refuse_if(is_wrong, &format!("--{name} should be greater than zero."))
    };
    positive("num-records")?;
    refuse_if(
        options.number::<i64>("warmup-records")? >= options.number("num-records")?,
        "The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.",
    )?;
    positive("record-size")?;
    refuse_if(
        !options.has(SERVER.name) && RENAMED.iter().all(|(new, old)| options.count(&[new, old]) == 0),
        "At least one of --bootstrap-server, --command-property, --producer-props, --producer.config or --command-config must \
         be specified.",
    )?;
    for (new, old) in RENAMED {
        refuse_if(
            options.count(&[new, old]) == 2,
            &format!("--{new} and --{old} cannot be specified together."),
        )?;
    }
    ["transaction-duration-ms", "reporting-interval", "record-key-range"]
        .into_iter()
        .try_for_each(positive)?;
    let has_keys = options.one("key-distribution")?.is_some_and(|kind| kind != "none");
    refuse_if(
        has_keys && !options.has("record-key-range"),
        "--record-key-range is required when --key-distribution is 'range' or 'random'.",
    )?;
    refuse_if(
        !has_keys && options.has("record-key-range"),
        "--key-distribution must be 'range' or 'random' when --record-key-range is specified.",
    )
}

fn properties(options: &Options) -> Outcome<Properties> {
    for (new, old) in RENAMED.iter().filter(|(_, old)| options.has(old)) {
        say!(
            "Option --{old} has been deprecated and will be removed in a future version. Use --{new} instead."
        );
    }
    let mut properties =
        connect::load_properties(options.one(COMMAND_CONFIG.name)?.or(options.one("producer.config")?))?;
    for assignment in [options.all("command-property"), options.all("producer-props")].concat() {
        let [key, value] = java::split(assignment, '=')[..] else {
            return Err(illegal(format!("Invalid property: {assignment}")));
        };
        properties.set(key, value);
    }
    connect::set_default(&mut properties, "client.id", "perf-producer-client");
    Ok(properties)
}

fn start(options: &Options, records: Records) -> Outcome<Test<'_>> {
    let warmup = options.number::<i64>("warmup-records")?.filter(|count| *count > 0);
    if let Some(warmup) = warmup {
        say!(
            "Warmup first {warmup} records. Steady state results will print after the complete test summary."
        );
    }
    let interval = Duration::from_millis(options.number("reporting-interval")?.unwrap_or(5000));
    Ok(Test {
        topic: options.text("topic")?,
        count: options.number("num-records")?.unwrap_or(0),
        records,
        throttle: Throttle::start(options.number("throughput")?.unwrap_or(-1.0)),
        statistics: Statistics::start(interval, warmup, report::progress),
    })
}
