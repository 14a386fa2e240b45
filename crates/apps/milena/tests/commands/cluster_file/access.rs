//! Users, ACLs and secrets, at nodes that require authentication.

use super::Site;
use crate::commands::access::{USERS, login};
use crate::commands::node::run;
use crate::polling::pause;

/// A site whose commands run as the super user `admin`.
fn secured() -> Site {
    let mut site = Site::start(&[
        "--override=listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "--override=sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
        "--override=sasl.mechanism.inter.broker.protocol=PLAIN",
        "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--override=super.users=User:admin;User:ANONYMOUS",
        &format!("--override={USERS}"),
    ]);
    site.options = vec![
        "--command-config".into(),
        login(&site.node, "admin", "PLAIN", "plain.PlainLoginModule", "lion"),
    ];
    site.save("tiger", "tiger\n");
    site
}

impl Site {
    /// Later commands run as this user. It waits until the node accepts the password.
    fn switch_to(&mut self, user: &str, password: &str) {
        self.options[1] = login(&self.node, user, "SCRAM-SHA-512", "scram.ScramLoginModule", password);
        while run(self.node.command(&["topic", "list"]).args(&self.options)).code != Some(0) {
            pause();
        }
    }
}

#[test]
fn an_export_reproduces_users_and_acls_without_their_secrets() {
    let (site, mut empty) = (secured(), secured());
    site.done("user create a.b --password-file tiger --iterations 8192");
    site.done("user create a-b --password-file tiger --mechanism SCRAM-SHA-512");
    site.done("acl allow a.b read write --topic shop. --group shop. --transactional-id shop. --prefix");
    site.done("acl deny * all --topic secret --host 10.1.0.0/16");
    site.done("acl allow Group:ops describe-configs alter --cluster");
    site.done("acl allow a-b create-tokens --user a.b");
    empty.apply(&site.done("export"), "", 2, "the environment variable USER_A_B_PASSWORD_2 is not set");
    empty.variables = vec![("USER_A_B_PASSWORD", "one"), ("USER_A_B_PASSWORD_2", "two")];
    assert!(!site.reproduce_at(&empty).contains("tiger"));
    for line in ["acl list", "user list"] {
        assert_eq!(empty.done(line), site.done(line));
    }
    empty.switch_to("a.b", "two");
}

#[test]
fn a_password_is_set_only_if_it_differs() {
    let mut site = secured();
    let file = "users: [{name: ann, password: {file: tiger}}]";
    site.apply(file, "", 0, "applied 1 change");
    site.apply(file, "--reset-secrets", 0, "no changes");
    site.save("tiger", "puma\r\n");
    assert_eq!(site.apply(file, "--dry-run", 9, "").out, "~ user ann\n    password: [hidden] -> [hidden]\n");
    site.apply(file, "", 0, "applied 1 change");
    site.switch_to("ann", "puma");

    // Without SASL, nothing can tell whether the password is the same.
    let open = Site::start(&[]);
    open.save("tiger", "tiger");
    open.apply(file, "", 0, "applied 1 change");
    open.apply(file, "--dry-run", 0, "unchanged without --reset-secrets: the password of ann");
    open.apply(file, "--reset-secrets", 0, "applied 1 change");
}

#[test]
fn pruning_locks_out_neither_the_caller_nor_a_node() {
    let mut site = secured();
    for user in ["ops", "bob", "connect"] {
        site.done(&format!("user create {user} --password-file tiger"));
    }
    site.done("acl allow ops alter describe-configs --cluster");
    site.done("acl allow broker cluster-action --cluster");
    site.done("acl allow other all --cluster");
    site.done("acl allow connect read --topic connect-configs");
    site.switch_to("ops", "tiger");
    let own = "{user: ops, operations: [alter, describe-configs], cluster: true}";
    site.apply("acls: []", "--prune --yes", 2, "c.yaml:1: these ACLs would lock you out");
    site.apply(
        "acls: [{user: '*', operations: [all], cluster: true, deny: true}]",
        "--yes",
        2,
        "would lock you out",
    );
    let file = format!("users: []\nacls: [{own}]");
    site.apply(&file, "--prune", 2, "takes CLUSTER_ACTION from User:other, which may be a node");
    let plan =
        site.apply(&file, "--prune --yes", 0, "a service needs them: user connect, user ops, acl ").out;
    assert_eq!(plan, "- user bob\n- acl ALLOW ALL on cluster kafka-cluster to User:other\n");
    assert_eq!(site.done("user list -o name"), "connect\nops\n");
}

#[test]
fn an_export_fails_unless_the_user_sees_everything() {
    let mut site = secured();
    site.done("topic create mine theirs");
    for user in ["team", "almost"] {
        site.done(&format!("user create {user} --password-file tiger"));
    }
    site.done("acl allow team all --topic mine --prefix");
    site.done("acl allow almost describe describe-configs --topic * --cluster");
    site.done("acl deny almost all --topic theirs");
    site.switch_to("almost", "tiger");
    assert_eq!(site.ends("export", 5, "cannot export the topics: topic theirs").out, "");
    assert!(site.done("export --only acls,users").contains("user: almost"));
    site.switch_to("team", "tiger");
    for section in ["topics", "settings", "users", "acls", "quotas"] {
        assert_eq!(site.ends(&format!("export --only {section}"), 5, "cannot export").out, "");
    }
    // A team can still manage its own topics.
    site.apply("topics: [{name: mine}, {name: mine.too}]", "--prune", 0, "applied 1 change");
    site.apply("topics:\n- name: mine.three\n- name: other", "", 5, "c.yaml:3: other");
    assert_eq!(site.done("topic list -o name"), "mine\nmine.too\n");
}
