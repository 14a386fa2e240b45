//! The audit trail of the console, the registry and the HTTP API, and `milena audit`.

use std::io::{BufRead, BufReader};

use rustix::process::Signal;
use serde_json::json;

use super::logins::SECURED;
use super::node_with;
use super::visitor::Visitor;
use crate::commands::node::{Node, milena, run, signal};
use crate::commands::ports;
use crate::commands::tiers::wait_until;

const FIELDS: &str = "--output=template={source} {kind} {outcome} {principal} {address} {request} {resource}";

#[test]
fn servers_of_a_node_record_logins_and_changes_without_secrets() {
    let (directory, rest) = (tempfile::tempdir().unwrap(), ports::reserve());
    let file = directory.path().join("audit");
    let options = [
        "--override=milena.audit.kinds=login,admin,refused",
        &format!("--override=milena.audit.file={}", file.display()),
        &format!("--override=milena.rest.listener={rest}"),
    ];
    let (node, stranger) = node_with(&[&SECURED[..], &options[..]].concat());
    let secret = format!("secret-of-{}", rest.port());
    let log_in = |user: &str, password: &str| {
        stranger.post("/login", &[("user", user), ("password", password), ("plain", "on")])
    };
    assert_eq!(log_in("eve", &secret).status, 401);
    let admin = stranger.after(&log_in("admin", "a"));
    admin.change("set-user", &[("user", "ann"), ("password", &secret), ("confirm", "on")]);
    wait_until("the broker knows the user", &|| admin.api("/users")["users"][0]["name"] == "ann");
    assert_eq!(stranger.after(&log_in("ann", &secret)).get("/audit").status, 403);
    wait_until("the page has the event", &|| {
        admin.api("/audit?principal=eve")["events"][0]["outcome"] == "refused"
    });
    let bearer = format!("Authorization: Bearer {secret}");
    assert_eq!(Visitor::new(&rest.to_string(), "").send("GET", "/topics", &[&bearer], "").status, 401);
    node.stop();
    let told = run(milena().args(["audit", "--last=100000", FIELDS, "--file"]).arg(&file)).out;
    for line in [
        "console login refused User:eve 127.0.0.1",
        "console login allowed User:admin 127.0.0.1",
        "console admin allowed User:admin 127.0.0.1 POST /change/set-user ann",
        "console http refused User:ann 127.0.0.1 GET /audit",
        "rest login refused",
    ] {
        assert_eq!(told.matches(line).count(), 1, "{line}: {told}");
    }
    assert!(!std::fs::read_to_string(file).unwrap().contains(&secret));
}

#[test]
fn servers_that_run_alone_write_the_topic() {
    let node = Node::start();
    assert!(node.ask(&["audit"]).err.contains("milena.audit.kinds"));
    node.done(&["topic", "create", "trail"]);
    let file = node.directory().join("audit.properties");
    std::fs::write(&file, "milena.audit.kinds=all\nmilena.audit.topic=trail\n").unwrap();
    for (verb, option, path, expected) in [
        ("rest", "--config", "/topics/t?key=hidden", "GET /topics/{topic} t"),
        ("registry", "--config", "/subjects/s/versions", "GET /subjects/{subject}/versions s"),
        ("console", "--audit-config", "/?token=hidden", "console login refused"),
    ] {
        let address = ports::reserve().to_string();
        let mut server = milena()
            .args([verb, "-b", &node.bootstrap, "--listener", &address, option])
            .arg(&file)
            .spawn()
            .unwrap();
        BufReader::new(server.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Visitor::new(&address, "").send("GET", path, &[], "");
        wait_until(expected, &|| node.done(&["audit", "--topic=trail", FIELDS]).contains(expected));
        signal(&server, Signal::TERM);
        assert!(server.wait().unwrap().success());
    }
    assert!(!node.done(&["consume", "trail", "-e"]).contains("hidden"));
}

#[test]
fn repeats_are_skipped_names_are_escaped_and_no_filter_hides_a_loss() {
    let line = |run: u8, sequence: u8, kind: &str, request: &str| {
        json!({
            "time_ms": 1, "node": 1, "run": run, "sequence": sequence, "count": 7,
            "kind": kind, "outcome": "allowed", "request": request,
        })
        .to_string()
    };
    let hostile = line(1, 1, "admin", "a\nb\u{1b}\u{e0041}");
    let lines = [
        format!("\u{feff}{hostile}\r\n\r"),
        hostile,
        "{\"ti".to_owned(),
        "x".repeat(2 << 20),
        line(1, 5, "trail", "missing"),
        line(2, 1, "trail", "started"),
    ];
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, lines.join("\n")).unwrap();
    let told = run(milena()
        .args(["audit", "--kind=admin", "--output=template={request}", "--file"])
        .arg(file.path()));
    assert_eq!(told.out, "a\\u000ab\\u001b\\udb40\\udc41\n");
    for warning in ["were written: 7", "between others: 3", "cannot be read: 2", "may be lost: 1"] {
        assert!(told.err.contains(warning), "{}", told.err);
    }
    let as_json = || run(milena().args(["audit", "--output=json", "--file"]).arg(file.path()));
    let events: serde_json::Value = serde_json::from_str(&as_json().out).unwrap();
    assert_eq!(events[0]["request"], "a\nb\u{1b}\u{e0041}");
    std::fs::write(&file, b"\x1f\x8b\x08").unwrap();
    let refused = as_json();
    assert!(refused.code != Some(0) && refused.err.contains("zcat"), "{refused:?}");
}
