//! `suppress`, the expiry of rows, and time on quiet topics.

use super::*;

fn held(until: Until<String>) -> Topology {
    build(|_, group| show(group.reduce("t", |all, next| all + next).suppress("s", until)))
        .expect("the limits are valid")
}

fn finals<S: Windows<String, Key: Display>>(windows: S) -> Topology {
    let topology = build(|app, group| {
        app.advance_when_idle(ms(100));
        show(letters(group, windows).suppress("s", Until::window_closes()));
    });
    topology.expect("the windows are valid")
}

#[test]
fn keys_leave_in_the_order_of_their_first_times() {
    let limit = || Until::time_limit(ms(10));
    for (until, script, expected) in [
        (Until::time_limit(ms(0)), "a1 a2", "a=A:1 a=AB:2"),
        (limit(), "c1 b2 a2 c9 d12 e1", "c=AD:9 a=C:2 b=B:2 e=F:1"),
        (limit().records_max(2).emit_early_when_full(), "a2 b1 a3 c4 d5", "b=B:1 a=AC:3"),
        (limit().bytes_max(64).emit_early_when_full(), "a1 b2", ""),
        (limit().bytes_max(63).emit_early_when_full(), "a1 b2", "a=A:1"),
        (
            limit().records_max(1),
            "a1 b2",
            "a store failed at topic in, partition 0, offset 1: the buffer s-store has 2 records with 64 bytes; raise or remove its records_max",
        ),
    ] {
        check(&held(until), script, expected);
    }
}

#[test]
fn each_window_has_one_final_result() {
    for (topology, script, expected) in [
        (finals(Tumbling::of(ms(10)).grace(ms(2))), "a1 b11 a2 b12 a3", "[a@0/10]=AC:2"),
        (finals(Sliding::of(ms(10))), "a20 a20 b21", "[a@10/20]=AB:20"),
        (finals(Sessions::with_gap(ms(10))), "a1 b11 a11 c22", "[a@1/11]=AC:11 [b@11/11]=B:11"),
        (finals(Tumbling::of(ms(10))), "a1 +108", ""),
        (finals(Tumbling::of(ms(10)).grace(ms(0))), "a1 +109 a2 +200", "[a@0/10]=A:1"),
    ] {
        check(&topology, script, expected);
    }
}

#[test]
fn caches_are_flushed_before_the_clock_closes_a_window() {
    let driver = &mut TestDriver::with(&finals(Tumbling::of(ms(10))), TestOptions::new().manual_commits());
    assert_eq!(play(driver, "a1 ! a2 +500").unwrap(), "[a@0/10]=AB:2");
}

#[test]
fn lookups_and_old_values_are_what_was_last_emitted() {
    let topology = build(|app, group| {
        let counts = group.count("t").suppress("s", Until::time_limit(ms(10)));
        app.stream::<String, i32>("ask").join(&counts, |_, count| count).to("answers");
        show(counts.filter(|_, count| *count == 2));
    });
    let driver = &mut TestDriver::new(&topology.unwrap());
    for (script, expected) in [("a0", ""), ("a10", "a=2:10"), ("a11 ! a12", ""), ("a21", "a=-:21")] {
        assert_eq!(play(driver, script).unwrap(), expected);
        driver.send("ask", "a".to_owned(), 0).unwrap();
    }
    assert_eq!(
        driver.read::<String, i64>("answers").unwrap(),
        [2, 2, 5].map(|count| ("a".to_owned(), count))
    );
}

#[test]
fn a_large_buffer_keeps_its_order_and_its_headers() {
    let mut driver =
        TestDriver::with(&held(Until::time_limit(ms(1000))), TestOptions::new().manual_commits());
    let record = |time: i64| {
        let mut record = Record::new(time.to_string(), "A".to_owned(), time);
        record.headers.push("trace", time.to_string());
        record
    };
    for half in [0..350, 350..700] {
        driver.commit().and_then(|()| driver.crash()).unwrap();
        half.for_each(|index| driver.send_record("in", record(index * 37 % 700)).unwrap());
    }
    driver.send_record("in", record(5000)).and_then(|()| driver.commit()).unwrap();
    assert_eq!(driver.read_records("out").unwrap(), (0..700).map(record).collect::<Vec<_>>());
}

#[test]
fn rows_expire_after_their_last_updates() {
    let topology = build(|app, group| {
        app.advance_when_idle(ms(100));
        show(group.count(Store::new("t").without_cache()).expire_after(ms(10)));
    });
    for (script, expected) in [
        ("a0 a9 b18 b19", "a=1:0 a=2:9 b=1:18 a=-:19 b=2:19"),
        ("a0 b1 a2 a50", "a=1:0 b=1:1 a=2:2 b=-:11 a=-:12 a=1:50"),
        ("a0 +110", "a=1:0 a=-:10"),
    ] {
        check(topology.as_ref().unwrap(), script, expected);
    }
}
