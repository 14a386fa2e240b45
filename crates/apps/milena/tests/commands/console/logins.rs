//! The token, and the users of a cluster.

use serde_json::json;

use super::node_with;
use super::visitor::{Visitor, form};

pub(super) const SECURED: [&str; 8] = [
    "--override=milena.console.trusted.proxies=127.0.0.0/8",
    "--override=listeners=SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
    "--override=inter.broker.listener.name=SASL_PLAINTEXT",
    "--override=sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
    "--override=sasl.mechanism.inter.broker.protocol=PLAIN",
    "--override=listener.name.sasl_plaintext.plain.sasl.jaas.config=\
     org.apache.kafka.common.security.plain.PlainLoginModule required username=admin password=a user_admin=a;",
    "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "--override=super.users=User:admin;User:ANONYMOUS",
];

#[test]
fn without_the_token_there_is_only_the_form() {
    let (node, visitor) = node_with(&[]);
    let stranger = Visitor::new(&visitor.address, &node.bootstrap);
    let wrong = stranger.send("GET", "/?token=0", &[], "");
    assert!(wrong.status == 401 && !wrong.head.contains("set-cookie"), "{}", wrong.head);
    assert!(wrong.head.contains("www-authenticate: Bearer "), "{}", wrong.head);
    assert_eq!(stranger.get("/topics").status, 401);
    assert_eq!(stranger.send("GET", &stranger.cluster, &["Authorization: Bearer 0"], "").status, 401);
    assert_ne!(stranger.change("create-topic", &[("topic", "t"), ("confirm", "on")])["errors"], json!([]));
    assert_eq!((visitor.get("/topics").status, node.done(&["topic", "list"])), (200, String::new()));
    visitor.post("/logout", &[]);
    assert_eq!(visitor.get("/topics").status, 401);
}

#[test]
fn users_see_and_change_what_their_acls_allow_and_may_guess_five_times() {
    let (node, stranger) = node_with(&SECURED);
    assert!(!node.console.as_ref().unwrap().contains("token"));
    assert_eq!(
        stranger.post("/login", &[("user", "admin"), ("password", "a")]).status,
        401,
        "PLAIN without TLS"
    );
    let log_in =
        |user, password| stranger.post("/login", &[("user", user), ("password", password), ("plain", "on")]);
    let admin = stranger.after(&log_in("admin", "a"));
    let password = "\" username=\"admin\\";
    for (change, fields) in [
        ("create-topic", &[("topic", "hidden")][..]),
        ("create-topic", &[("topic", "seen")]),
        ("send", &[("topic", "seen"), ("value", "secret")]),
        ("set-user", &[("user", "guest"), ("password", password)]),
        (
            "add-acl",
            &[
                ("user", "guest"),
                ("permission", "allow"),
                ("operation", "describe"),
                ("resource", "topic"),
                ("name", "seen"),
            ],
        ),
    ] {
        assert_eq!(
            admin.change(change, &[fields, &[("confirm", "on")]].concat())["errors"],
            json!([]),
            "{change}"
        );
    }
    let guest = stranger.after(&log_in("guest", password));
    for path in ["", "/topics"] {
        let page = guest.get(path).body;
        assert!(page.contains(">seen<") && !page.contains(">hidden<"), "{page}");
    }
    for path in ["/topics/hidden", "/topics/seen/records.jsonl", "/topics/seen/records/0/0"] {
        let page = guest.get(path);
        assert!(page.status == 403 && !page.body.contains("secret"), "{path}: {}", page.body);
    }
    // If the broker's refusal takes over a second, the page comes without it, and the page's stream brings it.
    let (page, stream) = (guest.get("/topics/seen/records"), guest.get("/topics/seen/events/search").body);
    let is_searching = page.body.contains("data-progress=");
    assert!((page.status == 403 || is_searching) && !page.body.contains("secret"), "{}", page.body);
    assert!(stream.contains("TOPIC_AUTHORIZATION_FAILED") && !stream.contains("secret"), "{stream}");
    assert_eq!(guest.api("/topics/seen")["topic"]["records"], 1);
    assert_eq!((admin.api("").get("node").is_some(), guest.api("").get("node")), (true, None));
    let refused = guest.change("delete-topic", &[("topic", "seen"), ("confirm", "on")]);
    assert_eq!(refused["errors"][0]["code"], "TOPIC_AUTHORIZATION_FAILED");
    assert_eq!(admin.api("/topics/seen/access?user=guest&operation=read")["answer"][0]["answer"], "may not");
    assert_eq!([(); 5].map(|()| log_in("guest", "wrong").status), [401; 5]);
    assert_eq!((log_in("guest", password).status, log_in("admin", "a").status), (429, 303));
    let elsewhere = [&format!("Origin: http://{}", stranger.address), "X-Forwarded-For: 192.0.2.1"];
    let fields = form(&[("user", "guest"), ("password", password)]);
    assert_eq!(
        stranger.send("POST", "/login", &elsewhere, &fields).status,
        303,
        "another client of the proxy"
    );
}
