//! `milena bus` and `milena rule` with scripted answers that a worker rarely gives. The suite `bus-commands` has a real one.

use serde_json::{Value, json};

use crate::commands::connectors::worker::Worker;
use crate::commands::node::{Told, milena, run};
use crate::commands::ports;

/// Runs a command, which must use up the script. Checks its exit code, and a part of standard error.
#[track_caller]
fn ends(line: &str, script: &[(&'static str, u16, Value)], code: i32, words: &str) -> Told {
    let (worker, directory) = (Worker::start(), tempfile::tempdir().expect("a temporary directory"));
    std::fs::write(directory.path().join("events"), r#"{"type":"a"} {"type":"b"}"#).expect("written");
    worker.state.lock().script = script.to_vec();
    let places = ["--connect", &worker.url, "-b", &ports::reserve().to_string()];
    let told = run(milena().current_dir(directory.path()).args(line.split(' ')).args(places));
    assert!(told.code == Some(code) && told.err.contains(words), "{line}: {told:?}");
    assert_eq!(worker.state.lock().script, [], "{line}");
    told
}

#[test]
fn a_worker_without_buses_is_told_from_a_missing_bus() {
    let answer = |kind, message| [("GET /buses/b", 404, json!({ "kind": kind, "message": message }))];
    ends("bus describe b", &answer(Some("not-found"), "the bus b does not exist"), 3, "error[no-bus]");
    ends("bus delete b --if-exists", &answer(None, "HTTP 404 Not Found"), 8, "it serves no buses");
}

#[test]
fn a_rule_is_found_without_its_bus_only_if_no_other_can_be_meant() {
    for (status, code, words) in
        [(403, 0, ""), (200, 2, "error[bus]: the buses a and b"), (500, 4, "error[connect]")]
    {
        let script = [
            ("GET /buses", 200, json!([{"name": "a", "rules": 1}, {"name": "b", "rules": 1}])),
            ("GET /buses/a/rules/r", 200, json!({})),
            ("GET /buses/b/rules/r", status, json!({})),
        ];
        ends("rule delete r --dry-run", &script, code, words);
    }
}

#[test]
fn events_are_not_published_again_after_a_failure() {
    let partly =
        json!({"message": "no leader", "events": [{"partition": 0, "offset": 5}, {"error": "no leader"}]});
    let script = [("GET /buses/b/sources", 200, json!([])), ("POST /buses/b/events", 503, partly)];
    assert_eq!(ends("bus publish b events", &script, 7, "event 2: ").out, "1 of 2 events published to b\n");
}

#[test]
fn what_is_incomplete_says_so() {
    let lost = json!({"name": "r", "state": "completed", "events": 1, "lost": 2});
    let words = "error[incomplete-replay]: the replay r lacks 2 offsets";
    let told = ends("bus replay b --from 1h", &[("POST /buses/b/replays", 202, lost)], 1, words);
    assert!(told.out.starts_with("replay r is incomplete"), "{told:?}");

    let slow = [("POST /buses/b/preview?limit=20", 200, json!({"events": [], "is_complete": false}))];
    ends("rule preview --bus b", &slow, 0, "newer events are missing");
    for (next, words) in
        [(json!(0), "0 of 3 letters; --from 0 continues"), (Value::Null, "the others have expired")]
    {
        let page = json!({"total": 3, "letters": [], "next": next});
        ends(
            "rule dead-letters --all --bus b",
            &[("GET /buses/b/dead-letters?from=0&limit=100", 200, page)],
            0,
            words,
        );
    }
}
