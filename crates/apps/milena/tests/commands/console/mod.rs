//! The console over HTTP. The suites `console…` drive it with a browser.

mod audit;
mod changes;
mod connectors;
mod logins;
mod records;
mod schemas;
mod visitor;

use std::io::{BufRead, BufReader};

use rustix::process::Signal;

use self::visitor::Visitor;
use crate::commands::node::{Node, milena, run, signal};
use crate::commands::ports;

const ANY_PORT: &str = "--override=milena.console.listener=127.0.0.1:0";

/// A node with these options, and somebody who has opened its link.
fn node_with(options: &[&str]) -> (Node, Visitor) {
    let node = Node::start_with(&[&["--ephemeral", ANY_PORT], options].concat());
    let visitor = Visitor::by_link(node.console.as_deref().expect("a link"), &node.bootstrap);
    (node, visitor)
}

#[test]
fn there_is_no_console_unless_it_is_asked_for() {
    assert_eq!(Node::start().console, None);
    let link = Node::start_with(&["--ephemeral", "--console"]).console.clone().expect("a link");
    assert!(link.starts_with("http://127.0.0.1:") && link.contains("/?token="), "{link}");
}

#[test]
fn a_taken_port_is_refused_before_anything_is_written() {
    let (taken, directory) =
        (std::net::TcpListener::bind("127.0.0.1:0").unwrap(), tempfile::tempdir().unwrap());
    let listener = format!("--override=milena.console.listener={}", taken.local_addr().unwrap());
    let told =
        run(milena().args(["start", "--port=0", &listener, "--data-dir"]).arg(directory.path().join("data")));
    assert!(told.err.contains("error[port-taken]: the console cannot listen at 127.0.0.1:"), "{told:?}");
    assert_eq!(directory.path().read_dir().unwrap().count(), 0);
}

#[test]
fn other_sites_get_nothing_and_change_nothing() {
    let (node, visitor) = node_with(&[]);
    let create = format!("{}/change/create-topic", visitor.cluster);
    let own = format!("Origin: http://{}", visitor.address);
    let status = |method, path: &str, headers: &[&str]| {
        visitor.send(method, path, headers, "topic=t&confirm=on").status
    };
    assert_eq!(status("GET", &visitor.cluster, &["Host: example.com"]), 421);
    assert_eq!(status("POST", &create, &["Host: example.com", "Origin: http://example.com"]), 421);
    for origin in
        [&[][..], &["Origin: null"], &["Origin: http://127.0.0.1:1"], &["Origin: http://example.com"]]
    {
        assert_eq!(status("POST", &create, origin), 403, "{origin:?}");
    }
    assert_eq!(status("GET", &format!("{create}?topic=t&confirm=on"), &[&own]), 200);
    assert_eq!(status("PUT", &create, &[&own]), 405);
    assert!(visitor.post(&visitor.cluster, &[]).head.contains("allow: GET, HEAD\r\n"));
    assert_eq!(node.done(&["topic", "list"]), "");
    assert_eq!(status("GET", "/livez", &["Host: example.com"]), 200);
    let page = visitor.get("");
    let policy = "content-security-policy: default-src 'self'; frame-ancestors 'none'";
    assert!(page.head.contains(policy) && page.head.contains("cache-control: no-store"), "{}", page.head);
    assert_eq!(page.body.matches("<script").count(), page.body.matches("<script src=").count());
}

#[test]
fn every_page_of_the_description_answers_as_html_and_as_json() {
    let (node, visitor) = node_with(&[]);
    node.ask_with_input(&["produce", "t"], b"one\n");
    node.done(&["group", "reset", "g", "--topic=t", "--to-earliest", "--execute"]);
    node.done(&["group", "reset", "q", "--share", "--topic=t", "--to-earliest", "--execute"]);
    let description = visitor.send("GET", "/api/openapi.json", &[], "").json();
    let paths = description["paths"]
        .as_object()
        .unwrap()
        .iter()
        .filter(|(_, path)| path["get"]["responses"]["200"]["content"].get("application/json").is_some());
    let paths: Vec<_> = paths.filter_map(|(path, _)| path.strip_prefix("/clusters/{cluster}")).collect();
    assert!(paths.len() > 15, "{paths:?}");
    for path in paths {
        let parts = [("{topic}", "t"), ("{partition}", "0"), ("{offset}", "0"), ("{node}", "1")];
        let group = if path.starts_with("/group/") { "q" } else { "g" };
        let is_missing = ["/transaction", "/group/tasks", "/group/topology"].contains(&path);
        let path =
            parts.iter().fold(format!("{path}?name={group}"), |path, (name, part)| path.replace(name, part));
        let (page, data) = (visitor.get(&path), visitor.api(&path));
        let expected = if is_missing { (404, 1) } else { (200, 0) };
        assert_eq!((page.status, data["errors"].as_array().unwrap().len()), expected, "{path}: {data}");
    }
    assert_eq!(visitor.api("/group?name=g")["reason"], "Nothing is consuming: the group has no members.");
    assert_eq!(visitor.api("/topics/t/analysis")["parts"][0]["nulls"], 1);
    assert_eq!(visitor.get("/topics/missing/records").status, 404);
    assert_eq!(node.done(&["topic", "list", "-o", "name"]), "t\n");
}

#[test]
fn one_console_shows_several_clusters_below_the_path_of_a_proxy() {
    let nodes = [Node::start(), Node::start()];
    nodes[1].done(&["topic", "create", "second"]);
    let port = ports::reserve();
    let mut command = milena();
    command.args(["console", "-b", &nodes[0].bootstrap, "-b", &nodes[1].bootstrap, "--read-only"]);
    let options = [format!("--listener={port}"), "--url=https://example.com/kafka".to_owned()];
    let mut console = command.args(options).spawn().unwrap();
    let link = BufReader::new(console.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let token = link.strip_prefix("https://example.com/kafka/?token=").expect("the link of the proxy");
    let visitor = Visitor::new(&port.to_string(), &nodes[1].bootstrap);
    let entered = visitor.send("GET", &format!("/kafka/?token={token}"), &["Host: example.com"], "");
    let headers = [&format!("Authorization: bearer {token}"), "Origin: https://example.com"];
    let ask = |method, path: &str| {
        visitor.send(method, &format!("/api{path}"), &headers, "topic=second&confirm=on")
    };
    let table = ask("GET", &format!("{}/topics?csv=topics&find=/^SEC/", visitor.cluster)).body;
    let (all, topics) = (ask("GET", "/").json(), ask("GET", &format!("{}/topics", visitor.cluster)).json());
    let refused = ask("POST", &format!("{}/change/delete-topic", visitor.cluster));
    signal(&console, Signal::TERM);
    assert!(console.wait().unwrap().success());
    assert!(entered.head.contains("location: /kafka/\r\n"), "{}", entered.head);
    assert!(entered.head.contains("; Path=/kafka/; HttpOnly; SameSite=Lax; Secure"), "{}", entered.head);
    assert_eq!([0, 1].map(|at| all["clusters"][at]["cluster"]["topics"].as_i64()), [Some(0), Some(1)]);
    assert_eq!(
        ["name", "records", "cleanup_policy"].map(|key| topics["topics"][0][key].to_string()),
        ["\"second\"", "0", "\"delete\""]
    );
    assert!(table.lines().nth(1).is_some_and(|row| row.starts_with("second,in sync,1,1,")), "{table}");
    assert!(refused.status == 403 && refused.body.contains("is read-only"), "{}", refused.body);
}

#[test]
fn topics_on_several_pages_and_groups_in_batches_are_all_counted() {
    let node = Node::start_with(&[
        "--ephemeral",
        "--override=max.request.partition.size.limit=2",
        "--override=offsets.topic.num.partitions=1",
    ]);
    node.done(&["topic", "create", "a", "b", "--partitions=5"]);
    node.ask_with_input(&["produce", "b", "--partition=4"], b"one\ntwo\n");
    let groups: Vec<_> = (0..101).map(|number| format!("g{number:03}")).collect();
    let reset = ["group", "reset", "--topic=b:4", "--to-earliest", "--execute"];
    node.done(&reset.into_iter().chain(groups.iter().map(String::as_str)).collect::<Vec<_>>());
    // The first sample of a new console begins after all of this.
    let mut console =
        milena().args(["console", "-b", &node.bootstrap, "--listener=127.0.0.1:0"]).spawn().unwrap();
    let link = BufReader::new(console.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    let visitor = Visitor::by_link(&link, &node.bootstrap);
    let (topics, groups) =
        (visitor.api("/topics?topics-sort=-records"), visitor.api("/groups?groups-page=2"));
    signal(&console, Signal::TERM);
    assert!(console.wait().unwrap().success());
    let row = |at: usize| {
        ["name", "partitions", "records", "groups", "lag"]
            .map(|key| topics["topics"][at][key].to_string())
            .join(" ")
    };
    assert_eq!([row(0), row(1)], ["\"b\" 5 2 101 2", "\"a\" 5 0 0 null"]);
    assert!(topics["topics"][0]["bytes"].as_i64() > Some(0) && topics["is_partial"] == false, "{topics}");
    assert!(groups["groups_count"] == 101 && groups["groups"][0]["name"] == "g100", "{groups}");
}
