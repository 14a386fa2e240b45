//! A program for each stateful operator. Global tables and LRU stores are missing, because their results are not determined.

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use Determined::{Records, Rows, RowsOfPartitions};
use topology::*;

/// What the input determines of the topic `out`.
#[derive(Clone, Copy, PartialEq)]
pub enum Determined {
    /// The last value of each key.
    Rows,
    /// The last value of each key for a given number of partitions, each of which has its own time.
    RowsOfPartitions,
    /// All records of each key with their times and headers, for a given number of partitions.
    Records,
}

const SHORT: Duration = Duration::from_millis(6);
const LONG: Duration = Duration::from_millis(14);

type Program = (&'static str, Determined, fn(&Builder));

const PROGRAMS: &[Program] = &[
    ("reduce", Rows, |app| grouped(app, "a").reduce("s", |total, value| mix(&total, value)).to("out")),
    ("count", Rows, |app| stream(app, "a").group_by("r", |_, value| *value).count("s").to("out")),
    ("cogroup", RowsOfPartitions, |app| cogrouped(app).aggregate("s", || 0).to("out")),
    ("table filter", Rows, |app| table(app, "a").filter(|_, value| *value > 1).materialize("s").to("out")),
    ("table count", Rows, |app| {
        table(app, "a")
            .group_by("r", |_, value| (value % 2, value))
            .count("s")
            .filter(|_, count| *count != 0)
            .to("out")
    }),
    ("expiry", RowsOfPartitions, |app| grouped(app, "a").count("s").expire_after(LONG).to("out")),
    ("tumbling", RowsOfPartitions, |app| counts(app, Tumbling::of(LONG).grace(SHORT)).to("out")),
    ("hopping", RowsOfPartitions, |app| {
        counts(app, Hopping::of(LONG, SHORT).grace(Duration::ZERO)).to("out")
    }),
    ("sliding", RowsOfPartitions, |app| counts(app, Sliding::of(LONG).grace(SHORT)).to("out")),
    ("sessions", RowsOfPartitions, |app| counts(app, Sessions::with_gap(SHORT).grace(LONG)).to("out")),
    ("unlimited", Rows, |app| counts(app, Unlimited::starting_at(9)).to("out")),
    ("windowed cogroup", RowsOfPartitions, |app| {
        cogrouped(app).window(Sliding::of(LONG).grace(Duration::ZERO)).aggregate("s", || 0).to("out")
    }),
    ("closed hopping", Records, |app| {
        counts(app, Hopping::of(LONG, SHORT).grace(SHORT).emit_on_close()).to("out")
    }),
    ("closed sliding", Records, |app| counts(app, Sliding::of(SHORT).grace(SHORT).emit_on_close()).to("out")),
    ("closed sessions", Records, |app| {
        counts(app, Sessions::with_gap(SHORT).grace(Duration::ZERO).emit_on_close()).to("out")
    }),
    ("late records", Records, |app| {
        let (windows, late) = grouped(app, "a").window(Sessions::with_gap(SHORT)).split_late();
        windows.count("s");
        late.to("out");
    }),
    ("final tumbling", Records, |app| {
        counts(app, Tumbling::of(LONG).grace(SHORT)).suppress("f", Until::window_closes()).to("out")
    }),
    ("final sliding", Records, |app| {
        counts(app, Sliding::of(SHORT).grace(Duration::ZERO)).suppress("f", Until::window_closes()).to("out")
    }),
    ("final sessions", Records, |app| {
        counts(app, Sessions::with_gap(SHORT).grace(SHORT)).suppress("f", Until::window_closes()).to("out")
    }),
    ("two buffers", Records, |app| {
        let finals =
            counts(app, Tumbling::of(SHORT).grace(Duration::ZERO)).suppress("f", Until::window_closes());
        finals.suppress("g", Until::time_limit(4 * LONG)).to("out");
    }),
    ("time limit", Records, |app| {
        let until = Until::time_limit(LONG).records_max(2).emit_early_when_full();
        app.table::<i32, i32>(Store::new("a").without_cache(), "a").suppress("f", until).to("out");
    }),
    ("table join", Rows, |app| table(app, "a").join(&table(app, "b"), mix).to("out")),
    ("count of a table join", Rows, |app| {
        let groups = table(app, "a").join(&table(app, "b"), mix).group_by("r", |_, value| (value % 3, value));
        groups.count("s").filter(|_, count| *count != 0).to("out");
    }),
    ("left table join", Rows, |app| table(app, "a").left_join(&table(app, "b"), mix_left).to("out")),
    ("outer table join", Rows, |app| {
        table(app, "a").outer_join(&table(app, "b"), mix_outer).materialize("s").to("out")
    }),
    ("versioned table join", Records, |app| versioned(app, "a").join(&versioned(app, "b"), mix).to("out")),
    ("foreign key", Rows, |app| {
        table(app, "a").join_by_foreign_key(&table(app, "b"), "j", foreign_key, mix).to("out")
    }),
    ("left foreign key", Rows, |app| {
        table(app, "a").left_join_by_foreign_key(&table(app, "b"), "j", foreign_key, mix_left).to("out")
    }),
    ("lookup", Records, |app| stream(app, "a").left_join(&table(app, "b"), |_, row| row).to("out")),
    ("versioned lookup", Records, |app| {
        stream(app, "a").left_join(&versioned(app, "b"), |_, row| row).to("out")
    }),
    ("grace", Records, |app| {
        stream(app, "a")
            .join_with_grace(&versioned(app, "b"), JoinGrace::new("j", SHORT), |a, b| mix(&a, &b))
            .to("out")
    }),
    ("stream join", Records, |app| {
        stream(app, "a").join_stream(stream(app, "b"), "j", near(), mix).to("out")
    }),
    ("left stream join", Records, |app| {
        stream(app, "a").left_join_stream(stream(app, "b"), "j", near(), mix_left).to("out")
    }),
    ("outer stream join", Records, |app| {
        stream(app, "a").outer_join_stream(stream(app, "b"), "j", near(), mix_outer).to("out")
    }),
    ("self join", Records, |app| stream(app, "a").self_join("j", near(), mix).to("out")),
    ("calls", Records, |app| {
        app.on_processing_error(OnError::DeadLetter("dead".into()));
        let first = stream(app, "a").map_values_async("c", Calls::at_most(8), slowly);
        first.map_values_async("d", Calls::at_most(6), slowly).to("out");
    }),
    ("calls after a cache", Rows, |app| {
        let sums = grouped(app, "a").reduce("s", |total, value| mix(&total, value)).to_stream();
        sums.map_values_async("c", Calls::at_most(3), |sum| slowly(sum.unwrap_or(0) | 1)).to("out");
    }),
];

/// `TOPOLOGY_PROGRAMS=join` runs only those with this part in their names.
pub fn programs() -> impl Iterator<Item = (&'static str, Determined, Topology)> {
    let part = std::env::var("TOPOLOGY_PROGRAMS").unwrap_or_default();
    PROGRAMS.iter().filter(move |(name, ..)| name.contains(&part)).map(|(name, determined, add)| {
        let app = Builder::new("app");
        add(&app);
        (*name, *determined, app.build().expect("the programs have no mistakes"))
    })
}

fn stream(app: &Builder, topic: &str) -> Stream<i32, i32> {
    app.stream::<i32, Option<i32>>(topic).flat_map_values(|value| value)
}

fn grouped(app: &Builder, topic: &str) -> Grouped<i32, i32> {
    stream(app, topic).group_by_key()
}

fn cogrouped(app: &Builder) -> Cogrouped<i32, i32> {
    let add = |_: &i32, value: &i32, total: i32| mix(&total, value);
    grouped(app, "a").cogroup(add).cogroup(grouped(app, "b"), add)
}

fn counts<S: Windows<i32>>(app: &Builder, windows: S) -> Table<S::Key, i64> {
    grouped(app, "a").window(windows).count("s")
}

fn table(app: &Builder, topic: &str) -> Table<i32, i32> {
    app.table(topic, topic)
}

fn versioned(app: &Builder, topic: &str) -> Table<i32, i32> {
    app.table(Store::new(topic).versioned(LONG), topic)
}

fn near() -> JoinWindow {
    JoinWindow::of(SHORT).grace(SHORT)
}

fn foreign_key(_: &i32, value: &i32) -> Option<i32> {
    (*value != 5).then_some(*value)
}

/// The result depends on the order, and no damaged value makes it overflow.
fn mix(first: &i32, second: &i32) -> i32 {
    first.wrapping_mul(31).wrapping_add(*second)
}

fn mix_left(first: &i32, second: Option<&i32>) -> i32 {
    mix(first, second.unwrap_or(&9))
}

fn mix_outer(first: Option<&i32>, second: Option<&i32>) -> i32 {
    mix_left(first.unwrap_or(&9), second)
}

/// Answers after up to two polls, so that later calls overtake earlier ones.
fn slowly(value: i32) -> impl Future<Output = Result<i32, &'static str>> {
    let mut polls = 0..value.rem_euclid(3);
    poll_fn(move |cx| {
        cx.waker().wake_by_ref();
        polls
            .next()
            .map_or(Poll::Ready(if value == 4 { Err("refused") } else { Ok(value) }), |_| Poll::Pending)
    })
}
