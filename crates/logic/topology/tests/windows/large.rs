//! Scans and queues with more rows than the generated topologies have.

use std::time::Duration;

use topology::*;

const TEN: Duration = Duration::from_millis(10);

#[test]
fn a_range_of_keys_has_the_rows_of_a_filtered_scan() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.stream::<String, i32>("in")
        .group_by_key()
        .window(Tumbling::of(TEN).retention(10 * TEN))
        .count("counts");
    let mut driver = TestDriver::with(&app.build()?, TestOptions::new().manual_commits());
    (0..1200).try_for_each(|n| driver.send_at("in", (n % 400).to_string(), 0, n / 400 * 10))?;
    driver.commit()?;
    let view = || driver.window_store::<String, i64>("counts");
    for (from, to) in [("", "1"), ("2", "2"), ("2", "25"), ("250", "3"), ("99", "z"), ("3", "2")] {
        let (keys, mut expected) = (from.to_owned()..=to.to_owned(), view()?.fetch_all(10.., 1200)?);
        expected.retain(|(window, _)| keys.contains(&window.key));
        assert_eq!(expected.is_empty(), from > to);
        assert_eq!(view()?.range(keys.clone(), 10.., 1200)?, expected);
        expected.reverse();
        assert_eq!(view()?.backward().range(keys, 10.., 1200)?, expected);
    }
    Ok(())
}

#[test]
fn unmatched_records_leave_in_the_order_of_their_times_after_a_crash() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let [left, right] = ["left", "right"].map(|name| app.stream::<i64, i32>(name));
    left.left_join_stream(right, "j", JoinWindow::of(100 * TEN), |_, right| right.is_some()).to("out");
    let mut driver = TestDriver::new(&app.build()?);
    (0..700).map(|n| n * 11 % 700).try_for_each(|time| driver.send_at("left", time, 0, time))?;
    driver.crash()?;
    (0..700).step_by(3).try_for_each(|time| driver.send_at("right", time, 0, time))?;
    driver.send_at("right", -1_i64, 0, 9999)?;
    let unmatched = driver.read::<i64, bool>("out")?.into_iter().filter(|(_, is_matched)| !is_matched);
    assert!(unmatched.map(|(key, _)| key).eq((0..700).filter(|time| time % 3 > 0)));
    Ok(())
}
