//! The application that Kafka's `SmokeTestDriver` expects: windows, suppression, joins of tables, a regrouped table.
//!
//! Its stores and subtopologies have the names and the order of Java's, so that both can use one group and one state.

use std::time::Duration;

use milena_streams::{Builder, Data, Hopping, Store, Stream, Table, Tumbling, Until, Windowed};

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_hours(1);
const DAY: Duration = Duration::from_hours(24);

/// The key of the driver's last records, which only close the windows.
const FLUSH: &str = "flush";

pub(crate) fn application() -> Builder {
    let app = Builder::new("SmokeTest");
    let data = app.stream::<String, i32>("data");
    data.clone().filter(|key, _| key != FLUSH).to("echo");
    aggregate(&data);
    combine(&app);
    app
}

fn aggregate(data: &Stream<String, i32>) {
    let by_key = || data.clone().group_by_key();

    let days = by_key().window(Tumbling::of(DAY).grace(60 * SECOND).retention(25 * HOUR));
    let min = days.reduce(store("uwin-min", 25 * HOUR), |min, value| min.min(*value));
    write_by_window(&min, "min", "KTABLE-SUPPRESS-STATE-STORE-0000000011");
    write_by_key(&min, "min");

    let sums = by_key()
        .window(Hopping::of(2 * SECOND, SECOND).grace(30 * SECOND))
        .reduce(store("KSTREAM-REDUCE-STATE-STORE-0000000020", 32 * SECOND), |sum, value| sum + value);
    write_by_window(&sums, "sws", "KTABLE-SUPPRESS-STATE-STORE-0000000027");

    let two_days = || by_key().window(Tumbling::of(2 * DAY).grace(Duration::ZERO));
    let max = two_days().reduce(store("uwin-max", 2 * DAY), |max, value| max.max(*value));
    let sum =
        two_days().aggregate(store("win-sum", 2 * DAY), || 0_i64, |_, value, sum| sum + i64::from(*value));
    write_by_key(&max, "max");
    write_by_key(&sum, "sum");
    write_by_key(&two_days().count(store("uwin-cnt", 2 * DAY)), "cnt");
}

/// Reads the aggregates back as tables.
fn combine(app: &Builder) {
    let min = app.table::<String, i32>("minStoreName", "min");
    let max = app.table::<String, i32>("maxStoreName", "max");
    max.join(&min, |max, min| max - min).to("dif");

    let sum = app.table::<String, i64>("sum-STATE-STORE-0000000050", "sum");
    let count = app.table::<String, i64>("cntStoreName", "cnt");
    sum.join(&count, |sum, count| *sum as f64 / *count as f64).to("avg");
    count.group_by("cntByCnt", |_, count| (count.to_string(), 1_i64)).count("cntByCnt").to("tagg");
}

/// The driver's records are two days old, so changelogs keep them three days longer than their stores, as in Java.
fn store<V: Data>(name: &str, retention: Duration) -> Store<String, V> {
    Store::new(name).changelog_config("retention.ms", (retention + 3 * DAY).as_millis().to_string())
}

/// Writes all updates to one topic, and the final results to another.
fn write_by_window(table: &Table<Windowed<String>, i32>, prefix: &str, buffer: &str) {
    for (table, suffix) in [(table, "raw"), (&table.suppress(buffer, Until::window_closes()), "suppressed")] {
        let updates = table.to_stream().filter(|window, _| window.key != FLUSH);
        updates.select_key(|window, _| window.to_string()).to(format!("{prefix}-{suffix}").as_str());
    }
}

fn write_by_key<V: Data>(table: &Table<Windowed<String>, V>, topic: &str) {
    table.to_stream().map(|window, value| (window.key, value)).filter(|key, _| key != FLUSH).to(topic);
}
