//! Final results do not depend on commits, caches and crashes, and equal those of a direct computation.

use super::*;

/// The same numbers in each run.
fn numbers(mut state: u64) -> impl FnMut(u64) -> i64 {
    move |limit| {
        state = state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        ((state >> 33) % limit) as i64
    }
}

/// Returns the input and the sorted output. Records are out of order by less than `disorder`.
fn run(
    topology: &Topology,
    seed: u64,
    disorder: u64,
    options: TestOptions,
    faults: u64,
) -> Result<Run, TaskError> {
    let (mut driver, mut random, mut input) =
        (TestDriver::with(topology, options), numbers(seed), Vec::new());
    for step in 0..60 {
        let (key, time) = ("a".repeat(1 + random(2) as usize), step * 2 + random(disorder));
        driver.send_at("in", key.clone(), String::new(), time)?;
        input.push((key, time));
        match random(faults) {
            1 => driver.commit()?,
            2 => driver.crash()?,
            _ => {}
        }
    }
    driver.advance_clock(ms(1000)).and_then(|()| driver.commit())?;
    let mut output = driver.read::<String, String>("out")?;
    output.sort();
    Ok((input, output))
}

type Run = (Vec<(String, i64)>, Vec<(String, String)>);

/// Counts with `suppress`, and with emits on close.
fn both<S: Windows<String, Key: Display> + Copy>(windows: S, on_close: fn(S) -> S) -> [Topology; 2] {
    [None, Some(on_close(windows))].map(|closing| {
        let topology = build(|app, group| {
            app.advance_when_idle(ms(1));
            show(match closing {
                Some(windows) => group.window(windows).count("w"),
                None => group.window(windows).count("w").suppress("s", Until::window_closes()),
            });
        });
        topology.expect("the windows are valid")
    })
}

/// The topologies of each kind of windows, and 1 if these include their ends.
fn kinds() -> [([Topology; 2], i64); 3] {
    [
        (both(Hopping::of(ms(10), ms(3)).grace(ms(8)), Hopping::emit_on_close), 0),
        (both(Sliding::of(ms(6)).grace(ms(8)), Sliding::emit_on_close), 1),
        (both(Sessions::with_gap(ms(4)).grace(ms(8)), Sessions::emit_on_close), 1),
    ]
}

#[test]
fn final_results_survive_caches_and_crashes() {
    for (topologies, _) in kinds() {
        for seed in 0..8 {
            let options = TestOptions::new().partitions(1 + seed as i32 % 3);
            let calm = run(&topologies[0], seed, 25, options.clone(), 1).unwrap().1;
            assert!(calm.len() > 2 && calm.is_sorted_by(|first, second| first.0 < second.0));
            for topology in &topologies {
                let options = options.clone().manual_commits().cache_bytes_max(seed as usize * 300);
                assert_eq!(
                    run(topology, seed, 25, options, 12).unwrap().1,
                    calm,
                    "seed {seed} of {topology:?}"
                );
            }
        }
    }
}

#[test]
fn a_window_counts_all_records_between_its_bounds() {
    for ([_, topology], included) in kinds() {
        for seed in 0..10 {
            let (input, output) = run(&topology, seed, 11, TestOptions::new(), 1).unwrap();
            let mut unseen = input.clone();
            for (window, count) in output {
                let parts: Vec<_> = window.split(['[', '@', '/', ']']).collect();
                let times = parts[2].parse().unwrap()..parts[3].parse::<i64>().unwrap() + included;
                let is_in = |(key, time): &(String, i64)| key == parts[1] && times.contains(time);
                assert_eq!(
                    input.iter().filter(|record| is_in(record)).count().to_string(),
                    count,
                    "{window} of seed {seed}"
                );
                unseen.retain(|record| !is_in(record));
            }
            assert_eq!(unseen, []);
        }
    }
}

#[test]
fn the_largest_times_do_not_overflow() {
    for topology in kinds().into_iter().flat_map(|kind| kind.0) {
        let script = format!("a0 a{} a{last} ! a{last} a0 +99", i64::MAX - 1, last = i64::MAX);
        assert!(play(&mut TestDriver::new(&topology), &script).unwrap().starts_with("[a@0/"));
    }
}

#[test]
fn a_custom_window_that_breaks_its_rules_stops_the_task() {
    for (start, end) in [(6, 7), (5, 5), (5, 16), (5, i64::MIN)] {
        let (app, windows) = (Builder::new("app"), CustomWindows::of(ms(10), move |_| [start]));
        app.stream::<i32, i32>("in").group_by_key().window(windows.ending_at(move |_| end)).count("counts");
        let error = TestDriver::new(&app.build().unwrap()).send_at("in", 1, 1, 5).unwrap_err();
        assert!(error.to_string().contains("must start by 5, and last 1 to 10 ms"), "{error}");
    }
}

#[test]
fn a_late_record_stops_the_task_unless_its_window_has_a_grace_period() {
    let size = std::time::Duration::from_millis(10);
    let send_late = |windows: Tumbling| {
        let app = Builder::new("app");
        app.stream::<i32, i32>("in").group_by_key().window(windows).count("counts").to("out");
        let mut driver = TestDriver::new(&app.build().unwrap());
        driver.send_at("in", 1, 0, 25).unwrap();
        driver.send_at("in", 2, 0, 5).map_err(|error| error.to_string())
    };
    let error = send_late(Tumbling::of(size)).unwrap_err();
    assert!(
        error.contains("its time is 5, and the newest input has 25") && error.contains("`grace`"),
        "{error}"
    );
    assert_eq!(send_late(Tumbling::of(size).grace(std::time::Duration::ZERO)), Ok(()));
}
