//! `milena token` and `kafka-delegation-tokens`.

use std::os::unix::fs::PermissionsExt;

use crate::commands::node::{Node, milena, run};
use crate::commands::tiers::wait_until;

#[test]
fn a_job_logs_in_with_a_token_until_it_is_expired() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let files = directory.path().join("security");
    let path = |name: &str| format!("{}/{name}.properties", files.display());
    let created = run(milena().args(["security", "create", "localhost", "--directory"]).arg(&files));
    assert_eq!(created.code, Some(0), "{}", created.err);
    let key = run(milena().args(["storage", "random-uuid"])).out;
    let node = Node::start_with(&[
        "--ephemeral",
        "--config",
        &path("localhost"),
        "--override=sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
        &format!("--override=delegation.token.secret.key={}", key.trim()),
    ]);
    let ask = |user: &str, line: &str| {
        run(node.command(&Vec::from_iter(line.split(' '))).arg("--command-config").arg(path(user)))
    };
    let done = |user: &str, line: &str| {
        let told = ask(user, line);
        assert_eq!(told.code, Some(0), "{line}: {}", told.err);
        told.out.trim().to_owned()
    };
    let refused = |user: &str, line: &str, reason: &str| {
        let told = ask(user, line);
        assert!(told.code != Some(0) && told.err.contains(reason), "{line}: {told:?}");
    };
    done("admin", &format!("user set bob --mechanism SCRAM-SHA-256 --client-config {}", path("bob")));
    wait_until("bob can log in", &|| ask("bob", "token list").code == Some(0));
    let create = format!(
        "token create --owner ann --renewer cy --renewer bob --lifetime 2h -o json --client-config {}",
        path("job")
    );
    refused("bob", &create, "CREATE_TOKENS");
    done("admin", "acl allow bob create-tokens --user ann");
    wait_until("the ACL applies", &|| done("admin", "acl list").contains("User:ann"));

    let token: serde_json::Value = serde_json::from_str(&done("bob", &create)).expect("JSON");
    let id = token["id"].as_str().expect("an id");
    let time = |key: &str| token[key].as_i64().expect("a time");
    assert_eq!(time("max_timestamp_ms") - time("issue_timestamp_ms"), 7_200_000);
    assert!(token["hmac"].is_null() && token["requester"] == "User:bob", "{token}");
    assert_eq!(std::fs::metadata(path("job")).expect("written").permissions().mode() & 0o077, 0);
    done("job", "topic list");
    refused("job", "token create", "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED");
    refused("bob", &create.replace(" --renewer bob", ""), "cannot write");
    assert_eq!(done("bob", "token create --dry-run"), "a token would be created");
    wait_until("no second token is left", &|| done("admin", "token list -o name") == id);
    assert_eq!(done("admin", "token list --owner cy -o name"), "");

    let hmac = done("bob", "token list --show-hmac -o template={hmac}");
    assert!(!done("bob", "token list -o json").contains(&hmac));
    let of_kafka = |line: &str| done("bob", &format!("kafka delegation-tokens {line}"));
    assert!(of_kafka("--describe --owner-principal User:ann").contains(&format!("{id} {hmac} User:ann")));
    assert!(of_kafka(&format!("--renew --hmac {hmac} --renew-time-period -1")).contains("Completed renew"));

    let expiry = |line: &str| -> i64 {
        done("bob", &format!("token {line} {id} -o template={{expiry_timestamp_ms}}"))
            .parse()
            .expect("a time")
    };
    assert!(expiry("expire --in 1h") < time("max_timestamp_ms"));
    assert_eq!(expiry("renew --for 1d"), time("max_timestamp_ms"));
    refused("bob", "token renew -bQ3", "DELEGATION_TOKEN_NOT_FOUND");
    refused("bob", "token create --lifetime 0", "1ms or more");
    refused("admin", &format!("token renew {id}"), "DELEGATION_TOKEN_OWNER_MISMATCH");
    done("bob", &format!("token expire {id}"));
    wait_until("the login is refused", &|| ask("job", "topic list").code == Some(5));

    done("bob", &format!("token create --client-config {}", path("night")));
    done("night", "topic list");
    done("admin", "user delete bob");
    wait_until("the token has ended with its owner", &|| ask("night", "topic list").code == Some(5));

    done("admin", "user delete admin");
    wait_until("the initial password has ended", &|| ask("admin", "topic list").code == Some(5));
}

#[test]
fn a_new_password_of_the_administrator_ends_the_old_one_and_its_tokens() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| format!("{}/{name}.properties", directory.path().display());
    let created =
        run(milena().args(["security", "create", "localhost", "--directory"]).arg(directory.path()));
    assert_eq!(created.code, Some(0), "{}", created.err);
    let secret = format!("--override=delegation.token.secret.key={}", directory.path().display());
    let node = Node::start_with(&["--ephemeral", "--config", &path("localhost"), &secret]);
    let code = |user: &str, line: &str| {
        run(node.command(&Vec::from_iter(line.split(' '))).arg("--command-config").arg(path(user))).code
    };
    for (old, new) in [("admin", "second"), ("second", "third")] {
        let job = format!("job-of-{old}");
        assert_eq!(code(old, &format!("token create --client-config {}", path(&job))), Some(0));
        assert_eq!(code(old, &format!("user set admin --client-config {}", path(new))), Some(0));
        wait_until("the new password works", &|| code(new, "topic list") == Some(0));
        assert_eq!([code(old, "topic list"), code(&job, "topic list")], [Some(5); 2]);
    }
    assert_eq!(code("third", "user delete admin"), Some(0));
    wait_until("the password has ended", &|| code("third", "topic list") == Some(5));
    assert_eq!(code("admin", "topic list"), Some(5));
}
