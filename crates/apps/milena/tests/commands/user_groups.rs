//! ACLs for groups of users in `milena acl` and `milena doctor`.

use crate::commands::node::{Node, milena, run};
use crate::commands::tiers::wait_until;

#[test]
fn acls_of_groups_are_explained_and_named_before_the_way_back() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = format!("--data-dir={}/data", directory.path().display());
    let node = Node::start_with(&[
        &data,
        "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--override=super.users=User:ANONYMOUS",
        "--override=milena.user.groups.claim=groups",
    ]);
    let done = |line: &str| node.done(&Vec::from_iter(line.split(' ')));
    done("acl allow Group:former read --topic t");
    done("acl delete Group:former");
    let allowed = node.ask(&["acl", "allow", "Group:analysts", "read", "--topic", "t"]);
    assert_eq!((allowed.code, allowed.err.as_str()), (Some(0), ""));
    done("acl deny Group:guests read --topic t");
    wait_until("the broker has the ACLs", &|| done("acl list").contains("guests"));

    let why = |options: &str| done(&format!("acl why ann read --topic t{options}"));
    assert!(why("").contains("may not READ topic t: DENY READ on topic t to Group:guests"), "{}", why(""));
    assert!(why("").ends_with("for a member of analysts (--member-of)\n"), "{}", why(""));
    assert_eq!(
        why(" --member-of analysts"),
        "User:ann may READ topic t: ALLOW READ on topic t to Group:analysts\n"
    );
    assert!(why(" --member-of guests --member-of analysts").contains("may not READ topic t: DENY"));

    let online = node.ask(&["doctor", "--all"]).out;
    assert!(!online.contains("no broker knows"), "{online}");
    node.stop();
    let offline = run(milena().args(["doctor", "--all", "--offline", &data])).out;
    assert!(!online.contains("can take over the brokers") && !offline.contains("can take over"));
    for told in [online, offline] {
        assert!(
            told.contains("DENY READ on topic t to Group:guests") && !told.contains("Group:former"),
            "{told}"
        );
    }
}
