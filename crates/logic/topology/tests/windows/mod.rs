//! Windows, `suppress` and expiry.
//!
//! In a script, `a12` is a record with the key `a` and the time 12, `+5` moves the clock, and `!` commits and crashes. The
//! values are `A`, `B`, and so on. An update is shown as `key=value:time`, with `-` for a tombstone.

mod aggregates;
mod faults;
mod holding;
mod large;
mod stores;

use std::fmt::Display;
use std::time::Duration;

use topology::*;

type Group = Grouped<String, String>;

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn build(make: impl FnOnce(&Builder, Group)) -> Result<Topology, BuildError> {
    let app = Builder::new("app");
    make(&app, app.stream("in").group_by_key());
    app.build()
}

/// Concatenates the values of each window.
fn letters<S: Windows<String>>(group: Group, windows: S) -> Table<S::Key, String> {
    group.window(windows).reduce("w", |all, next| all + next)
}

fn show<K: Clone + Display + 'static, V: Item + Display>(table: Table<K, V>) {
    let text = |value: Option<V>| value.map_or("-".into(), |value| value.to_string());
    table.to_stream().map_values(text).select_key(|key, _| key.to_string()).to("out");
}

fn shown<S: Windows<String, Key: Display>>(windows: S) -> Topology {
    build(|_, group| show(letters(group, windows))).expect("the windows are valid")
}

fn play(driver: &mut TestDriver, script: &str) -> Result<String, BoxError> {
    let mut values = ('A'..='Z').cycle().map(String::from);
    for step in script.split_whitespace() {
        match step.split_at(1) {
            ("!", _) => driver.commit().and_then(|()| driver.crash()),
            ("+", time) => driver.advance_clock(ms(time.parse()?)),
            (key, time) => {
                driver.send_at("in", key.to_owned(), values.next().unwrap_or_default(), time.parse()?)
            }
        }?;
    }
    driver.commit()?;
    let updates = driver.read_records::<String, String>("out")?.into_iter();
    Ok(updates
        .map(|update| format!("{}={}:{}", update.key, update.value, update.timestamp))
        .collect::<Vec<_>>()
        .join(" "))
}

/// Plays a script as it is, with caches that hold nothing, and with a crash after each step.
#[track_caller]
fn check(topology: &Topology, script: &str, expected: &str) {
    for (script, cache_bytes) in [(script, 1 << 20), (script, 0), (&script.replace(' ', " ! "), 1 << 20)] {
        let driver = &mut TestDriver::with(topology, TestOptions::new().cache_bytes_max(cache_bytes));
        assert_eq!(play(driver, script).unwrap_or_else(|error| error.to_string()), expected, "{script}");
    }
}
