//! Joins, versioned tables and global tables, as plays: each line has an input record and the output that it causes.

mod foreign_key;
mod global;
mod lookups;
mod state;
mod stream_stream;
mod versioned;

use std::time::Duration;

use topology::*;

/// A key or a value. Null is written as `-`.
type Word = Option<String>;

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn show(word: Option<&Word>) -> &str {
    word.and_then(Word::as_deref).unwrap_or("-")
}

fn pair(left: Option<&Word>, right: Option<&Word>) -> String {
    format!("{}+{}", show(left), show(right))
}

fn build(define: impl FnOnce(&Builder)) -> Topology {
    let app = Builder::new("app");
    define(&app);
    app.build().expect("the topology is valid")
}

/// Sends `topic key=value@time`.
fn send(driver: &mut TestDriver, input: &str) {
    let parts: Vec<_> = input.split([' ', '=', '@']).collect();
    let word = |text: &str| (text != "-").then(|| text.to_owned());
    driver.send_at(parts[0], word(parts[1]), word(parts[2]), parts[3].parse().expect(input)).expect(input);
}

/// The new records of a topic as `key=value@time`. Bytes other than letters and signs are hexadecimal.
fn read(driver: &mut TestDriver, topic: &str) -> Vec<String> {
    let byte = |byte: u8| {
        if byte.is_ascii_alphabetic() || b"+-".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("{byte:02x}")
        }
    };
    let text =
        |bytes: Option<Vec<u8>>| bytes.map_or("-".to_owned(), |bytes| bytes.into_iter().map(byte).collect());
    let records = driver.read_records(topic).expect("any bytes can be read");
    records
        .into_iter()
        .map(|record| format!("{}={}@{}", text(record.key), text(record.value), record.timestamp))
        .collect()
}

/// Checks the topic `out` with a crash after each line, and without crashes. Returns the driver of the second run.
#[track_caller]
fn play(topology: &Topology, lines: &[(&str, &str)]) -> TestDriver {
    let (mut calm, mut crashing) = (TestDriver::new(topology), TestDriver::new(topology));
    for (input, expected) in lines {
        for (name, driver) in [("calm", &mut calm), ("crashing", &mut crashing)] {
            send(driver, input);
            assert_eq!(read(driver, "out").join(" "), *expected, "{name}, after {input}");
        }
        crashing.crash().expect("the state is restored");
    }
    calm
}

/// Numbers that are the same in each run.
struct Dice(u64);

impl Dice {
    fn below(&mut self, limit: i64) -> i64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as i64 % limit
    }

    /// Sometimes commits or crashes.
    fn disturb(&mut self, driver: &mut TestDriver) {
        match self.below(20) {
            0 => driver.crash().expect("the state is restored"),
            1..4 => driver.commit().expect("no task fails"),
            _ => {}
        }
    }
}

#[test]
fn options_that_cannot_work_are_mistakes() {
    let app = Builder::new("app");
    let stream = app.stream::<i32, i32>("in");
    let versioned = |name: &str| Store::<i32, i32>::new(name).versioned(ms(5));
    let short = app.table(versioned("a").with_cache().only_if_needed(), "a");
    let _ = stream.clone().join_with_grace(&short, JoinGrace::new("b", ms(6)), |_, _| 0);
    let _ = stream.clone().join_with_grace(
        &app.table::<i32, i32>("c", "c"),
        JoinGrace::new("c", ms(0)),
        |_, _| 0,
    );
    app.global_table(versioned("d"), "d");
    app.global_table::<i32, i32>(
        Store::new("e").with_cache().changelog_config("segment.ms", "1"),
        Topic::new("e").offset_reset(OffsetReset::Latest),
    );
    let _ = stream.self_join(
        StreamJoin::new("f").store_names(&[]),
        JoinWindow::between_ms(2..=3).after(ms(1)),
        |_, _| 0,
    );
    let mistakes = app.build().unwrap_err().mistakes;
    let expected = [
        "with_cache",
        "only_if_needed",
        "grace period, 6 ms",
        "needs a versioned table",
        "cannot be versioned",
        "with_cache",
        "changelog_config",
        "offset_reset",
        "ends before it begins",
        "store_names",
    ];
    assert_eq!(mistakes.len(), expected.len(), "{mistakes:#?}");
    for (mistake, words) in mistakes.iter().zip(expected) {
        assert!(mistake.message.contains(words) && mistake.location.file() == file!(), "{mistake:?}");
    }
}
