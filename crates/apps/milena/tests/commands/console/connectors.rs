//! The console with a scripted worker: typed secrets, and who may reach which worker.

use serde_json::json;

use super::visitor::Visitor;
use crate::commands::connectors::secret;
use crate::commands::connectors::worker::Worker;
use crate::commands::node::{Node, milena};

fn start(worker: &Worker) -> (Node, Visitor) {
    let node = Node::start_by(milena().env("MILENA_CONNECT", &worker.url).args([
        "start",
        "--ephemeral",
        "--port=0",
        "--override=milena.console.listener=127.0.0.1:0",
        "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--override=allow.everyone.if.no.acl.found=true",
    ]));
    let visitor = Visitor::by_link(node.console.as_ref().expect("a link"), &node.bootstrap);
    (node, visitor)
}

#[test]
fn a_typed_secret_reaches_the_worker_and_no_page() {
    let (worker, pin) = (Worker::start(), secret());
    let (_node, visitor) = start(&worker);
    let path = format!("{}/change/create-connector", visitor.cluster);
    let post = |settings| {
        let fields = [
            ("name", "shop"),
            ("connect", &worker.url),
            ("setting:connector.class", "Shop"),
            ("setting:pin", &pin),
        ];
        visitor.post(&path, &[&fields[..], &[("settings", settings)]].concat())
    };
    let pages = [post("{"), post("port=x"), post("port=1")];
    assert_eq!(
        pages.each_ref().map(|page| (page.status, page.body.contains(&pin))),
        [(400, false), (400, false), (200, false)]
    );
    let carried =
        pages[2].body.split("name=\"previewed\" value=\"").nth(1).and_then(|it| it.split('"').next());
    visitor.post(&path, &[("previewed", &carried.expect("a form").replace("&amp;", "&")), ("confirm", "on")]);
    assert_eq!(worker.state.lock().config["pin"], pin);
    for path in ["/connector/settings?name=shop", "/change/set-connector?name=shop"] {
        let page = visitor.get(path).body;
        assert!(page.contains("[hidden]") && !page.contains(&pin), "{page}");
    }
}

#[test]
fn a_visitor_needs_rights_on_the_cluster_and_cannot_name_another_worker() {
    let (worker, other) = (Worker::start(), Worker::start());
    let (node, visitor) = start(&worker);
    let create = |at: &Worker| {
        let fields = [("name", "shop"), ("connect", &at.url), ("settings", "connector.class=Shop")];
        visitor.post(&format!("{}/change/create-connector", visitor.cluster), &fields).status
    };
    assert_eq!([create(&worker), create(&other)], [200, 404]);
    node.done(&["acl", "allow", "ANONYMOUS", "describe", "cluster-action", "--cluster"]);
    assert!((0..1000).any(|_| create(&worker) == 403));
    assert_eq!(visitor.get("/connectors").status, 200);
}

#[test]
fn a_visitor_of_a_bus_reads_no_file_and_needs_the_right_to_read_its_topic() {
    let worker = Worker::start();
    let (node, visitor) = start(&worker);
    let file = node.directory().join("pattern");
    std::fs::write(&file, r#"{"type":["order"]}"#).expect("written");
    for field in ["pattern", "condition", "template"] {
        let named = format!("@{}", file.display());
        let fields =
            [("bus", "shop"), ("connect", &worker.url), ("rule", "r"), ("destination", "t"), (field, &named)];
        let page = visitor.post(&format!("{}/change/create-rule", visitor.cluster), &fields);
        assert!(page.status == 400 && page.body.contains("cannot start with @"), "{}", page.body);
    }
    let status = || {
        worker.state.lock().script = vec![("GET /buses/shop/rules/r", 200, json!({"name": "r"}))];
        visitor.get("/rule/events?bus=shop&rule=r").status
    };
    assert_eq!(status(), 200);
    node.done(&["acl", "allow", "ANONYMOUS", "describe", "--topic", "shop"]);
    assert!((0..1000).any(|_| status() == 403));
}
