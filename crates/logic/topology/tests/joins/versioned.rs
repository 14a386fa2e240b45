//! Versioned tables and stores, and joins with a grace period.

use std::collections::BTreeMap;

use super::*;

fn rows(app: &Builder, name: &str) -> Table<Word, Word> {
    app.table(Store::new(name).versioned(ms(10)), name)
}

pub fn with_grace() -> Topology {
    build(|app| {
        app.stream("in")
            .left_join_with_grace(&rows(app, "rows"), JoinGrace::new("j", ms(5)), |a, b| {
                pair(Some(&a), b.as_ref())
            })
            .to("out")
    })
}

#[test]
fn a_stream_joins_the_version_of_its_time_unless_a_plain_store_is_between() {
    let join = |between: fn(Table<Word, Word>) -> Table<Word, Word>| {
        build(|app| {
            app.stream("in")
                .left_join(&between(rows(app, "rows")), |a, b| pair(Some(&a), b.as_ref()))
                .to("out")
        })
    };
    let lines = [
        ("rows k=c@20", "", ""),
        ("rows k=a@10", "", ""),
        ("rows k=-@15", "", ""),
        ("rows k=x@9", "", ""),
        ("in k=A@9", "k=A+-@9", "k=A+-@9"),
        ("in k=B@14", "k=B+a@14", "k=B+-@14"),
        ("in k=C@15", "k=C+-@15", "k=C+-@15"),
        ("rows m=d@99", "", ""),
        ("in k=D@14", "k=D+-@14", "k=D+-@14"),
        ("in k=E@20", "k=E+c@20", "k=E+-@20"),
        ("in m=F@98", "m=F+-@98", "m=F+d@98"),
    ];
    assert_eq!(play(&join(|rows| rows), &lines.map(|line| (line.0, line.1))).dropped(DropReason::Late), 1);
    play(&join(|rows| rows.filter(|_, _| true).map_values(|row| row)), &lines.map(|line| (line.0, line.1)));
    play(&join(|rows| rows.map_values(|row| row).materialize("plain")), &lines.map(|line| (line.0, line.2)));
}

#[test]
fn a_filter_emits_all_tombstones_and_all_versions() {
    let topology = build(|app| rows(app, "rows").filter(|_, row| show(Some(row)) != "x").to("out"));
    play(
        &topology,
        &[
            ("rows k=x@20", "k=-@20"),
            ("rows k=x@22", "k=-@22"),
            ("rows k=a@21", "k=a@21"),
            ("rows k=b@11", ""),
        ],
    );
}

#[test]
fn joins_and_groups_ignore_updates_that_are_out_of_order() {
    let join = |a: &Word, b: &Word| pair(Some(a), Some(b));
    let by_key = build(|app| rows(app, "l").map_values(|row| row).join(&rows(app, "r"), join).to("out"));
    let by_foreign_key = build(|app| {
        rows(app, "l").join_by_foreign_key(&rows(app, "r"), "j", foreign_key::select, join).to("out")
    });
    for topology in [by_key, by_foreign_key] {
        let driver = play(
            &topology,
            &[
                ("l k=Ak@5", ""),
                ("r k=a@5", "k=Ak+a@5"),
                ("l k=Bk@4", ""),
                ("r k=b@4", ""),
                ("r k=c@5", "k=Ak+c@5"),
                ("l k=-@7", "k=-@7"),
                ("l k=Ck@6", ""),
            ],
        );
        assert_eq!(driver.dropped(DropReason::Outdated), 3);
    }
    let groups = build(|app| {
        rows(app, "l").group_by("g", |_, row| (row, 0)).count("n").map_values(|n| n > 0).to("out")
    });
    play(&groups, &[("l k=a@5", "a=01@5"), ("l k=b@4", ""), ("l k=c@6", "a=00@6 c=01@6")]);
}

#[test]
fn a_grace_period_sorts_the_stream_and_waits_for_the_table() {
    let mut driver = play(
        &with_grace(),
        &[
            ("in k=A@12", ""),
            ("in k=B@10", ""),
            ("in k=C@10", ""),
            ("in j=D@10", ""),
            ("rows k=a@11", ""),
            ("in k=E@6", "k=E+-@6"),
            ("in k=F@7", "k=F+-@7"),
            ("in -=G@99", "-=G+-@99"),
            ("in k=-@99", ""),
            ("in k=H@16", "j=D+-@10 k=B+-@10 k=C+-@10"),
            ("in k=I@17", "k=A+a@12"),
        ],
    );
    let context = "000000000000000c000000000000000000000002in0000000000000000";
    assert_eq!(
        read(&mut driver, "app-j-Buffer-changelog")[0],
        format!("00000000000000000ck00000001={context}ffffffffffffffff00000001A0000000000000000@0")
    );
}

#[test]
fn a_store_equals_a_map_that_forgets_nothing_within_its_history() {
    let topology = build(|app| {
        let store = app.versioned_store::<i64, i64>("versions", ms(10));
        app.table::<i64, i64>(Store::new("rows").only_if_needed(), "in")
            .transform_values(&[&store], move |cx, key, row| {
                let time = cx.timestamp();
                let validity = match row {
                    Some(row) => store.put(cx, key, &row, time)?,
                    None => store.delete(cx, key, time)?,
                };
                Ok(Some(format!("{validity:?} {:?}", store.get(cx, key)?.map(|latest| latest.value))))
            })
            .to("out");
    });
    let (mut driver, mut dice, mut newest) = (TestDriver::new(&topology), Dice(1), 0);
    let mut maps = vec![BTreeMap::new(); 3];
    for id in 0..1000 {
        let (key, row, time) = (dice.below(3), (dice.below(3) > 0).then_some(id), id / 2 + dice.below(16));
        let map = &mut maps[key as usize];
        newest = time.max(newest);
        let is_kept = time >= newest - 10;
        map.extend(is_kept.then_some((time, row)));
        let end = |time: i64| map.range(time + 1..).next().map(|(end, _)| *end);
        let validity =
            if is_kept { end(time).map_or(Validity::Latest, Validity::Until) } else { Validity::Expired };
        driver.send_at("in", key, row, time).unwrap();
        let latest = map.values().next_back().copied().flatten();
        assert_eq!(driver.read::<i64, String>("out").unwrap(), [(key, format!("{validity:?} {latest:?}"))]);
        if id % 250 == 0 {
            driver.crash().unwrap();
        }
        let all = map.iter().filter_map(|(time, row)| Some(((*row)?, *time, end(*time))));
        let expected: Vec<_> = all.filter(|(_, _, end)| end.is_none_or(|end| end > newest - 10)).collect();
        let found = driver
            .versioned_store::<i64, i64>("versions")
            .unwrap()
            .versions(&key, i64::MIN..=i64::MAX, 99)
            .unwrap();
        assert_eq!(
            found.iter().map(|found| (found.value, found.valid_from, found.valid_to)).collect::<Vec<_>>(),
            expected,
            "write {id}"
        );
    }
}
