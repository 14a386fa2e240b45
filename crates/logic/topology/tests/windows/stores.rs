//! The bytes, the restores and the queries of windowed stores.

use std::ops::ControlFlow;
use std::sync::Arc;

use topology::runtime::{Checkpoint, Direction, Keyspace, MemoryKeyspace, RawRecord, partition_of};

use super::*;

/// Numbers with their lengths in bytes.
fn bytes(fields: &[(i64, usize)]) -> Vec<u8> {
    fields.iter().flat_map(|(number, length)| number.to_be_bytes()[8 - length..].to_vec()).collect()
}

const A: (i64, usize) = (b'a' as i64, 1);

#[test]
fn changelogs_have_the_formats_of_java() {
    let topology = build(|_, group| {
        group.clone().window(Sessions::with_gap(ms(10))).count("sessions");
        letters(group, Tumbling::of(ms(10))).suppress("s", Until::window_closes());
    });
    let driver = &mut TestDriver::new(&topology.unwrap());
    play(driver, "a15 a12").unwrap();
    let context = [(15, 8), (1, 8), (2, 4), (0x696e, 2), (0, 4), (0, 4)];
    let held = [bytes(&context), bytes(&[(-1, 4), (1, 4), (0x41, 1), (2, 4), (0x4142, 2), (20, 8)])].concat();
    for (topic, key, value, time, version) in [
        ("app-w-changelog", bytes(&[A, (10, 8), (0, 4)]), b"AB".to_vec(), 15, None),
        ("app-sessions-changelog", bytes(&[A, (15, 8), (12, 8)]), bytes(&[(2, 8)]), 12, None),
        ("app-s-store-changelog", bytes(&[A, (10, 8)]), held, 0, Some(&[3][..])),
    ] {
        let last = driver.read_records::<Vec<u8>, Option<Vec<u8>>>(topic).unwrap().pop().unwrap();
        assert_eq!(
            (last.key, last.value, last.timestamp, last.headers.get("v")),
            (key, Some(value), time, version)
        );
    }
}

#[test]
fn all_windows_of_a_key_go_to_its_partition() {
    let topology = build(|_, group| {
        group.clone().window(Sessions::with_gap(ms(1))).count("sessions").to("windows");
        group.window(Tumbling::of(ms(1))).count("w").to("windows");
    });
    let driver = &mut TestDriver::with(&topology.unwrap(), TestOptions::new().partitions(7));
    play(driver, "a10 a20 a30").unwrap();
    assert_eq!(driver.partition::<Vec<u8>, i64>("windows", partition_of(b"a", 7).0).unwrap().len(), 6);
    assert!(
        driver.read::<Windowed<String>, i64>("windows").unwrap_err().to_string().contains("WindowCodec::new")
    );
}

#[test]
fn queries_see_what_is_retained() {
    let topology = build(|_, group| {
        group.clone().window(Sessions::with_gap(ms(1)).retention(ms(30))).count("sessions");
        group.window(Tumbling::of(ms(10)).retention(ms(30))).count("w");
    });
    for script in ["a1 a11 b21 a31", "a1 a11 b21 a31 !"] {
        let driver = &mut TestDriver::new(topology.as_ref().unwrap());
        play(driver, script).unwrap();
        let (windows, a) = (driver.window_store::<String, i64>("w").unwrap(), "a".to_owned());
        for (rows, starts) in [
            (windows.fetch(&a, .., 9), vec![10, 30]),
            (windows.fetch(&a, 11..=30, 9), vec![30]),
            (windows.fetch(&a, ..-5, 9), vec![]),
            (windows.fetch_all(-5.., 2), vec![10, 20]),
        ] {
            assert_eq!(rows.unwrap().iter().map(|row| row.0.start).collect::<Vec<_>>(), starts);
        }
        let sessions = driver.session_store::<String, i64>("sessions").unwrap();
        assert_eq!(sessions.fetch(&a, ..31, 9).unwrap(), [(Session::new(a, 11, 11), 1)]);
        assert!(driver.session_store::<String, i64>("w").is_err());
    }
}

#[test]
fn commits_of_a_restore_delete_expired_rows_in_bounded_steps() {
    let (topology, keyspace) = (shown(Sessions::with_gap(ms(10))), Arc::new(MemoryKeyspace::default()));
    let mut restorer = topology.describe().subtopologies[0].stores[0].restorer(keyspace.clone());
    // A row has two keys, and the store has three of its own.
    for (times, keys) in [(0..5000, 10_000..10_004), (9_000_000..9_000_001, 1000..2000), (0..9, 5..6)] {
        for time in times {
            restorer
                .apply(&RawRecord::new(Some(&bytes(&[A, (time, 8), (time, 8)])), Some(b"A"), time))
                .unwrap();
        }
        restorer.commit(Checkpoint { topic_id: types::Uuid::ZERO, next_offset: types::Offset(0) }).unwrap();
        let mut count = 0;
        let mut visit = |_: &[u8], _: &[u8]| {
            count += 1;
            ControlFlow::Continue(())
        };
        keyspace.scan(&[0], &[0xff; 5], Direction::Forward, &mut visit).unwrap();
        assert!(keys.contains(&count), "{count} keys");
    }
}

#[test]
fn damaged_changelog_records_are_refused() {
    let topology = build(|_, group| {
        show(letters(group, Sessions::with_gap(ms(10))).suppress("s", Until::window_closes()))
    })
    .unwrap();
    let is_refused = |store: usize, record: &RawRecord<'_>| {
        let mut restorer =
            topology.describe().subtopologies[0].stores[store].restorer(Arc::new(MemoryKeyspace::default()));
        matches!(restorer.apply(record), Err(StateError::Corrupt(_)))
    };
    for key in [vec![], vec![0; 15], bytes(&[(i64::MIN, 8), (0, 8)]), bytes(&[(1, 8), (2, 8)])] {
        assert!(is_refused(0, &RawRecord::new(Some(&key), Some(b"A"), 0)), "{key:?}");
    }
    let driver = &mut TestDriver::new(&topology);
    play(driver, "a1").unwrap();
    let good =
        driver.read_records::<Option<Vec<u8>>, Option<Vec<u8>>>("app-s-store-changelog").unwrap().remove(0);
    let (good, value) = (RawRecord::from(&good), good.value.as_deref().unwrap());
    assert!(!is_refused(1, &good) && is_refused(1, &RawRecord::new(good.key, good.value, 0)));
    assert!((0..value.len()).all(|length| is_refused(1, &good.clone().with_value(Some(&value[..length])))));
}

/// Emits the retained values of a key, the latest first.
struct Recent(WindowStore<String, String>);

impl Processor<String, String> for Recent {
    type Key = String;
    type Value = String;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<String, String>,
        record: Record<String, String>,
    ) -> Result<(), BoxError> {
        self.0.append(cx, &record.key, record.timestamp, &record.value)?;
        let (mut rows, mut all) = (self.0.fetch(cx, &record.key, ..)?.backward(), String::new());
        while let Some(row) = rows.next(cx)? {
            all += &row.value;
        }
        Ok(cx.forward(record.with_value(all))?)
    }
}

#[test]
fn a_processor_keeps_duplicates_until_they_expire() {
    let app = Builder::new("app");
    let recent = app.window_store_with_duplicates("recent", ms(1), ms(10));
    app.stream("in").process(&[&recent], move || Recent(recent)).to("out");
    check(&app.build().unwrap(), "a5 a5 a1 b11 a1 a15", "a=A:5 a=BA:5 a=BAC:1 b=D:11 a=BA:1 a=F:15");
}
