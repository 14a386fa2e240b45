//! Joins of two streams.

use super::*;

fn streams(app: &Builder) -> (Stream<Word, Word>, Stream<Word, Word>) {
    (app.stream("left"), app.stream("right"))
}

pub fn outer(window: JoinWindow) -> Topology {
    build(|app| {
        let (left, right) = streams(app);
        left.outer_join_stream(right, "j", window, pair).to("out");
    })
}

#[test]
fn an_inner_join_matches_what_is_in_the_window_and_still_kept() {
    let topology = build(|app| {
        let (left, right) = streams(app);
        left.join_stream(right, "j", JoinWindow::of(ms(5)).before(ms(2)).grace(ms(0)), |a, b| {
            pair(Some(a), Some(b))
        })
        .to("out");
    });
    let driver = play(
        &topology,
        &[
            ("left k=A@10", ""),
            ("left k=B@10", ""),
            ("left kk=C@10", ""),
            ("right k=a@7", ""),
            ("right k=b@8", "k=A+b@10 k=B+b@10"),
            ("right k=c@15", "k=A+c@15 k=B+c@15"),
            ("right k=d@16", ""),
            ("left k=D@10", "k=D+c@15"),
            ("right k=e@9", "k=A+e@10 k=B+e@10 k=D+e@10"),
            ("left -=E@16", ""),
            ("left k=-@17", ""),
            ("right k=f@10", ""),
        ],
    );
    assert_eq!(
        [DropReason::Late, DropReason::NullKey, DropReason::NullValue].map(|reason| driver.dropped(reason)),
        [1, 1, 1]
    );
}

#[test]
fn a_left_join_emits_each_unmatched_record_as_soon_as_its_window_closes() {
    let topology = build(|app| {
        let (left, right) = streams(app);
        left.left_join_stream(right, "j", JoinWindow::of(ms(5)).grace(ms(2)), |a, b| pair(Some(a), b))
            .to("out");
    });
    play(
        &topology,
        &[
            ("left k=A@10", ""),
            ("left k=B@10", ""),
            ("left m=C@11", ""),
            ("left n=D@15", ""),
            ("right x=a@17", ""),
            ("right x=b@18", "k=A+-@10 k=B+-@10"),
            ("right x=c@19", "m=C+-@11"),
            ("right n=d@12", "n=D+d@15"),
            ("left p=E@13", "p=E+-@13"),
            ("left p=F@14", ""),
            ("left -=G@19", "-=G+-@19"),
            ("right -=e@19", ""),
            ("right x=f@99", "p=F+-@14"),
        ],
    );
}

#[test]
fn the_sides_of_an_outer_join_close_at_their_own_times() {
    play(
        &outer(JoinWindow::of(ms(9)).before(ms(2))),
        &[
            ("left k=A@10", ""),
            ("right m=a@11", ""),
            ("left n=B@14", "m=-+a@11"),
            ("right p=b@14", ""),
            ("left x=C@9223372036854775807", "k=A+-@10 p=-+b@14 n=B+-@14"),
        ],
    );
    play(
        &outer(JoinWindow::between_ms(3..=9)),
        &[("left k=A@0", ""), ("right k=a@2", "k=-+a@2"), ("right k=b@3", "k=A+b@3")],
    );
    play(
        &outer(JoinWindow::of(Duration::MAX).grace(Duration::MAX)),
        &[("left k=A@0", ""), ("right k=a@99", "k=A+a@99")],
    );
}

#[test]
fn the_changelogs_have_the_formats_of_java() {
    let mut driver = play(
        &outer(JoinWindow::of(ms(5))),
        &[("left k=A@1", ""), ("left k=B@1", ""), ("right k=-@2", ""), ("right k=Z@3", "k=A+Z@3 k=B+Z@3")],
    );
    let mut log = |role| read(&mut driver, &format!("app-j-outer-{role}-join-store-changelog"));
    assert_eq!(log("this"), ["k000000000000000100000001=A@1", "k000000000000000100000002=B@1"]);
    assert_eq!(log("other"), ["k000000000000000200000001=-@2", "k000000000000000300000002=Z@3"]);
    assert_eq!(
        log("shared"),
        [
            "000000000000000101k=01000000010000000201A@1",
            "000000000000000101k=01000000020000000201A0000000201B@1",
            "000000000000000101k=-@3"
        ]
    );
}

#[test]
fn a_self_join_has_the_results_of_a_join_with_two_stores() {
    let (window, join) =
        (JoinWindow::of(ms(5)).before(ms(2)).grace(ms(9)), |a: &Word, b: &Word| pair(Some(a), Some(b)));
    let one = build(|app| app.stream::<Word, Word>("in").self_join("j", window, join).to("out"));
    let two = build(|app| {
        let stream = app.stream::<Word, Word>("in");
        stream.clone().join_stream(stream, "j", window, join).to("out");
    });
    for (topology, stores) in [(one, 1), (two, 2)] {
        assert_eq!(topology.describe().subtopologies[0].stores.len(), stores);
        play(
            &topology,
            &[
                ("in k=A@20", "k=A+A@20"),
                ("in k=B@24", "k=A+B@24 k=B+B@24"),
                ("in k=C@23", "k=C+B@24 k=A+C@23 k=C+C@23 k=B+C@24"),
                ("in k=-@23", ""),
                ("in k=D@1", ""),
            ],
        );
    }
}

#[test]
fn with_partitions_and_crashes_an_outer_join_equals_nested_loops() {
    let topology = build(|app| {
        let (left, right) = (app.stream::<i64, i64>("0"), app.stream::<i64, i64>("1"));
        left.outer_join_stream(right, "j", JoinWindow::of(ms(6)).grace(ms(4)), |a, b| {
            (a.copied(), b.copied())
        })
        .to("out");
    });
    for seed in 0..5 {
        let (mut dice, mut sent) = (Dice(seed), Vec::new());
        let mut driver = TestDriver::with(&topology, TestOptions::new().partitions(3).manual_commits());
        for id in 0..150 {
            let (side, key, time) = (dice.below(2), dice.below(6), id + dice.below(4));
            driver.send_at(&*side.to_string(), key, id, time).unwrap();
            sent.push((side, key, time, id));
            dice.disturb(&mut driver);
        }
        (0..6_i64).for_each(|key| driver.send_at("0", key, -1_i64, 999).unwrap());
        driver.commit().unwrap();
        let mut expected = Vec::new();
        for &(side, key, time, id) in &sent {
            let partners =
                sent.iter().filter(|other| other.0 != side && other.1 == key && (other.2 - time).abs() <= 6);
            match (side, partners.clone().count()) {
                (0, 0) => expected.push((key, (Some(id), None))),
                (_, 0) => expected.push((key, (None, Some(id)))),
                (0, _) => expected.extend(partners.map(|other| (key, (Some(id), Some(other.3))))),
                _ => {}
            }
        }
        let mut found = driver.read::<i64, (Option<i64>, Option<i64>)>("out").unwrap();
        found.sort();
        expected.sort();
        assert_eq!(found, expected, "seed {seed}");
    }
}

#[test]
fn the_order_of_partners_does_not_depend_on_which_of_them_are_committed() {
    let topology = outer(JoinWindow::of(ms(6)).grace(ms(2)));
    let results = |records_per_commit: i64| {
        let (mut driver, mut dice) =
            (TestDriver::with(&topology, TestOptions::new().manual_commits()), Dice(0));
        for id in 1..=300 {
            let side = ["left", "right"][dice.below(2) as usize];
            send(&mut driver, &format!("{side} {}={id}@{}", dice.below(2), id / 4 + dice.below(18)));
            if id % records_per_commit == 0 {
                driver.commit().unwrap();
            }
        }
        ["out", "app-j-outer-this-join-store-changelog"].map(|topic| read(&mut driver, topic))
    };
    let expected = results(1);
    for records_per_commit in [5, 30, 100, 300] {
        assert_eq!(results(records_per_commit), expected, "{records_per_commit}");
    }
}

#[test]
fn a_key_that_is_too_long_fails_with_its_record_and_not_at_the_commit() {
    let topology = outer(JoinWindow::of(ms(5)));
    let mut driver = TestDriver::with(&topology, TestOptions::new().manual_commits());
    let longest = "k".repeat(runtime::KEY_BYTES_MAX - 35);
    send(&mut driver, &format!("left {longest}=A@1"));
    driver.commit().unwrap();
    let error = driver.send_at("left", longest + "k", "B".to_owned(), 1).unwrap_err().to_string();
    assert!(error.contains("offset 1: a key needs 65501 bytes"), "{error}");
}
