//! `milena user` and `milena acl`, at a node that asks for a login.

use std::path::PathBuf;

use crate::commands::node::{Node, Told, milena, run};

pub(super) const USERS: &str = "listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                     username=\"admin\" password=\"lion\" user_admin=\"lion\";";

/// The settings of a client for `--command-config`.
pub(super) fn login(node: &Node, user: &str, mechanism: &str, module: &str, password: &str) -> String {
    let path: PathBuf = node.directory().join(format!("{user}.properties"));
    let text = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.jaas.config=org.apache.kafka.common.security.{module} \
         required username=\"{user}\" password=\"{password}\";\n"
    );
    std::fs::write(&path, text).expect("written");
    path.to_str().expect("text").to_owned()
}

#[test]
fn a_command_without_settings_for_tls_says_what_is_missing() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let files = directory.path().join("security");
    let path = |name: &str| files.join(name).to_str().expect("text").to_owned();
    let created = run(milena().args(["security", "create", "localhost", "--directory"]).arg(&files));
    assert_eq!(created.code, Some(0), "{}", created.err);
    let node = Node::start_with(&["--ephemeral", "--config", &path("localhost.properties")]);
    node.refused(&["topic", "list"], 7, "Name a file with this setting: --command-config FILE");
    node.done(&["topic", "list", "--command-config", &path("admin.properties")]);

    let demanding = Node::start_with(&[
        "--ephemeral",
        "--config",
        &path("localhost.properties"),
        "--override=listener.name.sasl_ssl.ssl.client.auth=required",
    ]);
    demanding.refused(
        &["topic", "list", "--command-config", &path("admin.properties")],
        5,
        "set ssl.keystore.*",
    );
    let other = directory.path().join("other");
    run(milena().args(["security", "create", "localhost", "--directory"]).arg(&other));
    let distrusting = other.join("admin.properties");
    node.refused(
        &["topic", "list", "--command-config", distrusting.to_str().expect("text")],
        5,
        "error[tls]",
    );
}

#[test]
fn an_administrator_gives_users_their_rights() {
    let node = Node::start_with(&[
        "--ephemeral",
        "--override=listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "--override=sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
        "--override=sasl.mechanism.inter.broker.protocol=PLAIN",
        "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--override=super.users=User:admin",
        &format!("--override={USERS}"),
    ]);
    let admin = &login(&node, "admin", "PLAIN", "plain.PlainLoginModule", "lion");
    let done = |words: &[&str]| node.done(&[words, &["--command-config", admin]].concat());
    done(&["topic", "create", "orders"]);

    let set = ["user", "set", "ann", "--command-config", admin];
    assert_eq!(node.ask_with_input(&set, b"tiger\n").out, "password of user ann set\n");
    let listed = done(&["user", "list", "-o", "template={name} {mechanism}"]);
    assert_eq!(listed, "ann SCRAM-SHA-256\nann SCRAM-SHA-512\n");

    let ann = &login(&node, "ann", "SCRAM-SHA-512", "scram.ScramLoginModule", "tiger");
    let write = || node.ask_with_input(&["produce", "orders", "--command-config", ann], b"x\n");
    let until = |is_expected: fn(&Told) -> bool| {
        // The broker follows the metadata.
        let told = (0..100).map(|_| write()).find(is_expected);
        assert!(told.is_some(), "{:?}", write());
    };
    until(|told| told.err.contains("orders: this user does not have the right WRITE on the topic"));
    let stranger = &login(&node, "stranger", "PLAIN", "plain.PlainLoginModule", "tiger");
    for words in [&["topic", "list"][..], &["consume", "orders"], &["consume", "orders", "--group", "g"]] {
        let told = node.ask(&[words, &["--command-config", stranger]].concat());
        assert_eq!(told.code, Some(5), "{told:?}");
        assert!(told.err.contains("refuses the login") && !told.err.contains("trying again"), "{told:?}");
    }
    let allowed = done(&["acl", "allow", "ann", "write", "--topic", "ord", "--prefix"]);
    assert_eq!(allowed, "ALLOW WRITE on topic ord… (prefix) to User:ann: added\n");
    until(|told| told.code == Some(0));
    for (words, right) in [
        (&["produce", "ordinals"][..], "does not have the right CREATE"),
        (&["produce", "bills"], "the CREATE permission is needed, too"),
        (&["topic", "delete", "orders", "--dry-run"], "does not have the right DELETE"),
    ] {
        node.refused(&[words, &["--command-config", ann]].concat(), 5, right);
    }
    assert_eq!(done(&["user", "list", "a*", "-o", "template={name}"]), "ann\nann\n");

    let why = |operation| done(&["acl", "why", "ann", operation, "--topic", "orders"]);
    assert_eq!(
        why("write"),
        "User:ann may WRITE topic orders: ALLOW WRITE on topic ord… (prefix) to User:ann\n"
    );
    assert!(why("read").starts_with("User:ann may not READ topic orders: there are ACLs"), "{}", why("read"));
    let listed = done(&["acl", "list", "--topic", "orders", "-o", "template={principal} {operation} {name}"]);
    assert_eq!(listed, "User:ann WRITE ord\n");
    done(&["acl", "allow", "cay", "create", "--cluster"]);
    let on_cluster = done(&["acl", "why", "cay", "create", "--topic", "bills"]);
    assert!(on_cluster.starts_with("User:cay may CREATE topic bills: ALLOW CREATE on"), "{on_cluster}");
    done(&["acl", "delete", "cay", "create", "--cluster"]);

    let bob = node.directory().join("bob.properties");
    let bob = bob.to_str().expect("text");
    done(&["user", "set", "bob", "--client-config", bob]);
    let login = || node.ask(&["topic", "list", "--command-config", bob]);
    let is_let_in = (0..100).any(|_| login().code == Some(0));
    assert!(is_let_in, "the file has all that it takes to log in: {:?}", login());
    let again = node.ask(&["user", "set", "bob", "--client-config", bob, "--command-config", admin]);
    assert!(again.err.contains("error[password]: cannot write"), "a file is not replaced: {}", again.err);

    done(&["acl", "delete", "ann"]);
    let told = node.ask(&["acl", "delete", "ann", "--command-config", admin]);
    assert!(told.code == Some(3) && told.err.contains("RESOURCE_NOT_FOUND"), "{told:?}");
    assert_eq!(done(&["user", "delete", "ann"]), "user ann deleted\n");
    node.stop();
}
