//! A mistake names its file and line, and nothing is changed.

use super::Site;

/// The first two lines of most files. They are valid, so this topic shows whether anything was applied.
const VALID: &str = "topics:\n- name: valid\n";

#[test]
fn mistakes_in_the_file_have_their_lines() {
    let site = Site::start(&[]);
    for (rest, expected) in [
        ("\tpartitions: 3", "c.yaml:3: invalid YAML"),
        ("  name: again", "c.yaml:3: the key \"name\" is already on line 2"),
        ("---\ntopics: []", "c.yaml:4: a second YAML document"),
        ("- name: valid", "c.yaml:3: topic valid is already on line 2"),
        ("- name: a.b\n- name: a_b", "c.yaml:4: topic a_b collides with a.b"),
        ("- partitions: 3", "c.yaml:3: missing name"),
        ("  partitons: 3", "c.yaml:3: unknown key \"partitons\"; did you mean partitions?"),
        ("  partitions: 010", "c.yaml:3: partitions: expected an integer"),
        ("  partitions: 1e3", "c.yaml:3: partitions: expected an integer"),
        ("  partitions: 0", "c.yaml:3: partitions: expected an integer from 1"),
        ("  config:\n    retention.ms: soon", "c.yaml:4: retention.ms: "),
        ("  config:\n    retention.ms:", "c.yaml:4: retention.ms: expected a string or a number"),
        ("  config: {cleanup.policy: [compact, delete]}", "c.yaml:3: cleanup.policy: expected one string"),
        ("- name: !secret x", "c.yaml:3: YAML tags are not supported"),
        ("x-loop: &a [*a]", "c.yaml:3: an alias cannot contain itself"),
        ("topic: []", "c.yaml:3: unknown key \"topic\"; did you mean topics?"),
        (
            "acls: [{user: a, operations: [read], topic: t, deny: no}]",
            "c.yaml:3: deny: expected true or false",
        ),
        ("acls: [{user: a, operations: [read]}]", "c.yaml:3: missing one of topic, group"),
        ("acls: [{user: a, operations: [read], topic: t}]", "c.yaml:3: the cluster cannot have ACLs"),
        ("users: [{name: a, password: tiger}]", "c.yaml:3: password: expected a reference"),
        (
            "users:\n- name: a\n  password: {env: NO_SUCH_SECRET}",
            "c.yaml:5: the environment variable NO_SUCH_SECRET is not set",
        ),
        (
            "settings: [{broker: 1, config: {ssl.key.password: tiger}}]",
            "c.yaml:3: ssl.key.password is a secret",
        ),
        ("settings: [{broker: all, group: g, config: {}}]", "c.yaml:3: broker and group cannot be combined"),
        (
            "quotas: [{user: a, config: {producer_byte_rat: 1}}]",
            "c.yaml:3: there is no quota producer_byte_rat",
        ),
        ("schemas: [{subject: s}]", "c.yaml:3: the cluster has no schema registry"),
        ("connectors: [{name: c, config: {}}]", "c.yaml:3: the cluster has no Connect worker"),
    ] {
        let told = site.apply(&format!("{VALID}{rest}\n"), "", 2, expected);
        assert!(told.out.is_empty() && !told.err.contains("tiger"), "{told:?}");
    }
    site.apply("", "--prune --yes", 2, "c.yaml:1: the file is empty");
    site.apply("- a", "", 2, "c.yaml:1: expected sections");
    assert_eq!(site.done("topic list -o name"), "");
}

#[test]
fn the_cluster_validates_all_sections_before_any_change() {
    let site = Site::start(&[]);
    site.done("topic create wide -p 3");
    let rest = "- name: many\n  replicationFactor: 3\n- name: odd\n  config:\n    segment.ms: 1h\n    cleanup.policy: tidy\n\
                - name: wide\n  partitions: 2\n- name: a/b\nsettings:\n- {broker: 7, config: {}}\n- broker: all\n  config:\n    \
                log.cleaner.threads: many\nquotas:\n- {ip: 10.0.0.1, config: {producer_byte_rate: 1}}\n";
    let told = site.apply(&format!("{VALID}{rest}"), "", 4, "c.yaml:10: topic wide keeps its 3 partitions");
    let lines = told.err.lines().map(|line| line.split(':').nth(2).and_then(|it| it.parse().ok()));
    let mut lines: Vec<u32> = lines.collect::<Option<_>>().unwrap_or_else(|| panic!("{told:?}"));
    lines.sort();
    assert_eq!(lines, [3, 8, 10, 11, 13, 16, 18], "{told:?}");
    assert_eq!(site.done("topic list -o name"), "wide\n");
}

#[test]
fn a_file_cannot_expand_or_nest_without_limit() {
    let site = Site::start(&[]);
    let level = |at: usize| format!("x-{at}: &a{at} [{}]\n", format!("*a{},", at - 1).repeat(10));
    let bomb = "x-0: &a0 laugh\n".to_owned() + &String::from_iter((1..30).map(level));
    site.apply(&bomb, "", 2, "c.yaml:7: the aliases expand to more than 32 MiB");
    site.apply(
        &format!("x-deep: {}{}", "[".repeat(100), "]".repeat(100)),
        "",
        2,
        "nested more than 64 levels",
    );
    let many = "topics:\n".to_owned() + &"- {nme: a}\n".repeat(1_000);
    assert_eq!(site.apply(&many, "", 2, "950 more errors").err.lines().count(), 51);
}
