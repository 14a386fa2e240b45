//! What each kind of windows emits.

use super::*;

#[test]
fn fixed_windows_take_records_until_their_grace_has_passed() {
    let tumbling = Tumbling::of(ms(10)).grace(ms(0));
    for (topology, script, expected) in [
        (shown(tumbling), "a9 a0 b10 a9", "[a@0/10]=A:9 [a@0/10]=AB:9 [b@10/20]=C:10"),
        (shown(tumbling.grace(ms(5))), "b14 a1 b15 a2", "[b@10/20]=A:14 [a@0/10]=B:1 [b@10/20]=AC:15"),
        (shown(tumbling.emit_on_close()), "b1 a2 b3 c500 a4 c501", "[a@0/10]=B:2 [b@0/10]=AC:3"),
        (
            shown(Hopping::of(ms(10), ms(4)).grace(ms(0))),
            "a3 a10 a7",
            "[a@0/10]=A:3 [a@4/14]=B:10 [a@8/18]=B:10 [a@4/14]=BC:10",
        ),
        (
            shown(Hopping::of(ms(10), ms(4)).grace(ms(0)).emit_on_close()),
            "a5 a10 b13 c14",
            "[a@0/10]=A:5 [a@4/14]=AB:10 [b@4/14]=C:13",
        ),
        (
            shown(Unlimited::starting_at(5)),
            "a4 a900 a5",
            "[a@5/9223372036854775807]=B:900 [a@5/9223372036854775807]=BC:900",
        ),
    ] {
        check(&topology, script, expected);
    }
}

#[test]
fn sliding_windows_are_made_from_their_neighbours() {
    for (grace, script, expected) in [
        (0, "a20 a20", "[a@10/20]=A:20 [a@10/20]=AB:20"),
        (0, "a20 a30", "[a@10/20]=A:20 [a@21/31]=B:30 [a@20/30]=AB:30"),
        (0, "a20 a31", "[a@10/20]=A:20 [a@21/31]=B:31"),
        (9, "a24 a20", "[a@14/24]=A:24 [a@14/24]=AB:24 [a@10/20]=B:20 [a@21/31]=A:24"),
        (0, "a24 a20 a13", "[a@14/24]=A:24 [a@14/24]=AB:24 [a@21/31]=A:24"),
        (0, "a5 a2 a7", "[a@0/10]=A:5 [a@3/13]=A:5 [a@0/10]=AB:5 [a@3/13]=AC:7 [a@6/16]=C:7 [a@0/10]=ABC:7"),
    ] {
        let windows = Sliding::of(ms(10)).grace(ms(grace));
        let store = Store::new("w").without_cache();
        check(
            &build(|_, group| show(group.window(windows).reduce(store, |all, next| all + next))).unwrap(),
            script,
            expected,
        );
    }
}

#[test]
fn sessions_merge_within_their_gap() {
    let sessions = Sessions::with_gap(ms(10)).grace(ms(0));
    for (windows, script, expected) in [
        (sessions, "a5 a5 a16", "[a@5/5]=A:5 [a@5/5]=AB:5 [a@16/16]=C:16"),
        (sessions, "a0 b10 a10", "[a@0/0]=A:0 [b@10/10]=B:10 [a@0/0]=-:0 [a@0/10]=AC:10"),
        (sessions, "a30 b35 a20 c20", "[a@30/30]=A:30 [b@35/35]=B:35 [a@30/30]=-:30 [a@20/30]=AC:30"),
        (
            sessions.grace(ms(10)),
            "a0 a20 a10",
            "[a@0/0]=A:0 [a@20/20]=B:20 [a@0/0]=-:0 [a@20/20]=-:20 [a@0/20]=ABC:20",
        ),
        (sessions.emit_on_close(), "a5 a1 b15 a3 b16 a9 c99", "[a@1/5]=ABD:5 [a@9/9]=F:9 [b@15/16]=CE:16"),
    ] {
        check(&shown(windows), script, expected);
    }
}

#[test]
fn a_cache_keeps_expired_windows_and_hides_passing_sessions() {
    for (topology, expected) in [
        (shown(Tumbling::of(ms(10))), "[a@0/10]=AB:2 [a@90/100]=C:90"),
        (shown(Sessions::with_gap(ms(10))), "[a@1/2]=AB:2 [a@90/90]=C:90"),
    ] {
        let driver = &mut TestDriver::with(&topology, TestOptions::new().manual_commits());
        assert_eq!(play(driver, "a1 a2 a90").unwrap(), expected);
    }
}

#[test]
fn only_records_that_no_window_takes_are_in_the_late_stream() {
    let topology = build(|_, group| {
        let (windows, late) = group.window(Hopping::of(ms(10), ms(5))).split_late();
        windows.count("w");
        late.to("out");
    });
    let driver = &mut TestDriver::new(&topology.unwrap());
    assert_eq!(play(driver, "a12 a7 a4 a13").unwrap(), "a=C:4");
    assert_eq!(driver.dropped(DropReason::Late), 2);
}

#[test]
fn null_keys_are_dropped_and_only_sliding_windows_drop_null_values() {
    let app = Builder::new("app");
    let group = app.stream::<Option<i32>, ()>("in").group_by_key();
    group.clone().window(Tumbling::of(ms(10))).count("tumbling").to("out");
    group.clone().window(Sessions::with_gap(ms(10))).count("sessions").to("out");
    group.window(Sliding::of(ms(10))).count("sliding").to("out");
    let mut driver = TestDriver::new(&app.build().unwrap());
    driver.send_all("in", [(None, ()), (Some(1), ())]).unwrap();
    assert_eq!(driver.read::<Vec<u8>, i64>("out").unwrap().len(), 2);
    assert_eq!([DropReason::NullKey, DropReason::NullValue].map(|reason| driver.dropped(reason)), [3, 1]);
}

#[test]
fn the_sessions_of_a_cogroup_close_for_all_inputs() {
    let topology = build(|app, group| {
        let more = app.stream::<String, i32>("more").group_by_key();
        let both = group.cogroup(|_, _, sum: i32| sum + 1).cogroup(more, |_, value, sum| sum + value);
        show(both.window(Sessions::with_gap(ms(5)).grace(ms(0)).emit_on_close()).aggregate(
            "w",
            || 0,
            |_, sum, next| sum + next,
        ));
    });
    let driver = &mut TestDriver::new(&topology.unwrap());
    for expected in ["[a@1/3]=11:3", ""] {
        driver.send_at("more", "a".to_owned(), 10, 1).unwrap();
        assert_eq!(play(driver, "a3 b50").unwrap(), expected);
    }
    assert_eq!(driver.dropped(DropReason::Late), 2);
}

#[test]
fn impossible_options_are_mistakes() {
    let tumbling = Tumbling::of(ms(10));
    let held = |until| build(|_, group| show(letters(group, tumbling).suppress("s", until)));
    for (result, expected) in [
        (build(|_, group| show(letters(group, Tumbling::of(Duration::from_micros(1))))), "size of a window"),
        (build(|_, group| show(letters(group, Hopping::of(ms(5), ms(6))))), "by 1 to 5 ms"),
        (build(|_, group| show(letters(group, Sessions::with_gap(ms(0))))), "gap"),
        (build(|_, group| show(letters(group, Unlimited::starting_at(-1)))), "negative"),
        (build(|_, group| show(letters(group, Sliding::of(ms(5)).retention(ms(9))))), "at least 10 ms"),
        (build(|_, group| show(letters(group, tumbling).expire_after(ms(5)))), "neither windows"),
        (held(Until::window_closes().records_max(1).emit_early_when_full()), "final results"),
        (held(Until::time_limit(ms(1)).emit_early_when_full()), "no effect"),
        (
            build(|app, _| {
                show(app.table::<Session<String>, String>("t", "t").suppress("s", Until::window_closes()))
            }),
            "needs a windowed",
        ),
    ] {
        let mistake = result.unwrap_err().mistakes.remove(0);
        assert!(
            mistake.message.contains(expected) && mistake.location.file().contains("tests"),
            "{mistake:?}"
        );
    }
}
