//! Topics, settings and quotas.

use super::Site;

#[test]
fn an_export_reproduces_topics_settings_and_quotas() {
    let (site, empty) = (Site::start(&[]), Site::start(&[]));
    site.done("topic create orders -p 3 -c retention.ms=30d -c cleanup.policy=compact,delete -c segment.bytes=64MiB");
    site.done("topic create no 010 1e3 null app-store-changelog -c min.cleanable.dirty.ratio=0.25");
    site.done("config set broker all log.retention.ms=14d");
    site.done("config set broker 1 log.cleaner.threads=2");
    site.done("config set group workers share.delivery.count.limit=3");
    site.done("config set client-metrics all-clients interval.ms=60000");
    site.done("quota set producer_byte_rate=1MB request_percentage=12.5 --user ann --client-defaults");
    site.done("quota set connection_creation_rate=10 --ip 10.0.0.1");
    let export = site.reproduce_at(&empty);
    let orders = "  - name: orders\n    partitions: 3\n    replicationFactor: 1\n    config:\n      cleanup.policy: \"compact,delete\"\n";
    assert!(export.contains(orders), "{export}");
    for line in [
        "topic list -o name",
        "quota describe",
        "config describe topic orders",
        "config describe group workers",
    ] {
        assert_eq!(empty.done(line), site.done(line));
    }
    empty.apply(&site.done("export -o json"), "--prune", 0, "no changes");
}

#[test]
fn values_are_compared_by_their_meaning() {
    let site = Site::start(&[]);
    let file = "x-usual: &usual {retention.ms: 1d, cleanup.policy: 'compact, delete'}\r\ntopics:\r\n- name: no\r\n  config:\r\n    \
                <<: *usual\r\n    retention.ms: 2d\r\n    min.cleanable.dirty.ratio: 0.50\r\n    preallocate: FALSE\r\n- name: 010\r\n---\r\n";
    site.apply(&format!("\u{feff}{file}"), "", 0, "applied 2 changes");
    site.apply(file, "--prune", 0, "no changes");
    assert_eq!(site.done("topic list -o name"), "010\nno\n");
    assert_eq!(site.done("config describe topic no retention.ms -o template={value}"), "172800000\n");
}

#[test]
fn nothing_is_deleted_without_prune_and_no_records_without_yes() {
    let site = Site::start(&[]);
    site.done("topic create orders old app-store-changelog -c segment.ms=1h");
    site.done("quota set producer_byte_rate=5 --user ann");
    site.node.ask_with_input(&["produce", "old"], b"one\ntwo\n");
    let (file, before) = ("topics: [{name: orders}]\n", site.done("export"));
    site.apply(file, "--yes", 0, "kept without --prune: segment.ms of topic orders, topic old\n");
    let told = site.apply(file, "--prune", 2, "error[yes]: nothing is changed: the plan deletes 1 topic");
    assert!(told.err.contains("this deletes 2 records"), "{told:?}");
    assert_eq!(told.out, "~ topic orders\n    segment.ms: 1h -> (removed)\n- topic old\n");
    site.apply(file, "--prune --yes --dry-run", 9, "2 changes");
    site.apply("topics:\n", "--prune --yes", 2, "c.yaml:1: topics: expected a list");
    assert_eq!(site.done("export"), before);

    site.apply(
        file,
        "--prune --yes",
        0,
        "seems to own them (use milena topic delete): topic app-store-changelog",
    );
    assert_eq!(site.done("topic list -o name"), "app-store-changelog\norders\n");
    assert_eq!(site.done("quota describe -o name"), "user ann\n", "a section that is absent stays");
    site.apply("quotas: []\ntopics: []", "--prune --only quotas", 0, "applied 1 change\n");
    assert_eq!(site.done("quota describe -o name"), "");
}

#[test]
fn settings_that_delete_records_need_yes() {
    let site = Site::start(&[]);
    site.done("topic create orders -c retention.ms=3d");
    let with = |config: &str, more: &str| format!("topics: [{{name: orders, config: {{{config}}}}}]\n{more}");
    let one_day = "settings: [{broker: all, config: {log.retention.ms: 1d}}]";
    // The default of seven days is longer, and the topic's own value hides a new default. Only both changes together delete records.
    for file in [
        with("retention.ms: 1d", ""),
        with("retention.ms: 3d, cleanup.policy: compact", ""),
        with("", one_day),
    ] {
        site.apply(&file, "--prune", 2, "so that records can be deleted; add --yes");
    }
    site.apply(&with("", ""), "", 0, "topic orders keeps retention.ms=259200000");
    site.apply(&with("retention.ms: 4d", one_day), "--prune", 0, "applied 2 changes");
    site.apply(&with("", one_day), "--prune --yes", 0, "applied 1 change\n");
    assert_eq!(site.done("config describe topic orders retention.ms -o template={value}"), "86400000\n");
}

#[test]
fn partitions_and_replicas_grow() {
    let site = Site::start(&[]);
    let _second = site.node.joined_by_another();
    site.apply("topics: [{name: orders, replicationFactor: 1}]", "", 0, "applied");
    let file = "topics: [{name: orders, partitions: 2, replicationFactor: 2}]";
    let plan = site.apply(file, "", 0, "applied").out;
    assert_eq!(plan, "~ topic orders\n    partitions: 1 -> 2\n    replicationFactor: 1 -> 2\n");
    while !site.done("partition list-moves -o name").is_empty() {
        crate::polling::pause();
    }
    assert_eq!(site.done("topic list -o template={partitions}x{replication_factor}"), "2x2\n");
    site.apply(file, "", 0, "no changes");
}

#[test]
fn a_closed_output_does_not_end_the_changes() {
    let site = Site::start(&[]);
    site.save("c.yaml", "topics: [{name: orders}]");
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    let mut command = site.node.command(&["apply", "c.yaml"]);
    assert!(command.current_dir(site.node.directory()).stdout(writer).status().expect("it runs").success());
    assert_eq!(site.done("topic list -o name"), "orders\n");
}

#[test]
fn an_export_reproduces_the_storage_of_topics() {
    let buckets = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
    let [site, empty] = buckets.each_ref().map(|bucket| {
        let site = Site::start(&[
            "--override=remote.log.storage.system.enable=true",
            "--override=remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
            "--override=rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
            &format!("--override=rsm.config.storage.root={}", bucket.path().display()),
        ]);
        site.done("feature set milena.tiering=1 milena.diskless=1");
        site
    });
    site.done("topic create clicks history");
    site.apply(
        "topics: [{name: clicks, storage: diskless}, {name: history, storage: tiered}]",
        "",
        0,
        "applied 2",
    );
    site.reproduce_at(&empty);
    empty.apply("topics: [{name: clicks}, {name: history}]", "--prune", 0, "no changes");
    assert_eq!(empty.done("topic storage clicks"), "topic clicks is diskless\n");
    assert_eq!(empty.done("topic storage history"), "topic history is tiered\n");
}

#[test]
fn mirrors_are_neither_exported_nor_pruned() {
    let (source, site) = (Site::start(&[]), Site::start(&[]));
    source.done("topic create orders");
    site.done("feature set milena.linking=1");
    site.done(&format!("link create old --from {}", source.node.bootstrap));
    while site.done("topic list -o name") != "orders\n" {
        crate::polling::pause();
    }
    assert_eq!(site.ends("export --only topics", 0, "not exported: orders").out, "topics: []\n");
    site.apply("topics: []", "--prune --yes", 0, "a cluster link copies them: topic orders");
}

#[test]
fn a_sensitive_setting_is_written_once_and_never_shown() {
    let mut site = Site::start(&[]);
    site.variables = vec![("SECRET", "tiger")];
    let key = "listener.name.other.ssl.truststore.password";
    let file = format!("settings: [{{broker: 1, config: {{{key}: {{env: SECRET}}}}}}]");
    assert_eq!(site.apply(&file, "", 0, "applied").out, format!("~ broker 1\n    {key}: [hidden]\n"));
    site.apply(&file, "--dry-run", 0, "unchanged without --reset-secrets");
    site.apply(&file, "--reset-secrets", 0, "applied 1 change");
    let export = site.done("export --only settings");
    assert!(export.contains("env: BROKER_1_LISTENER_NAME_OTHER_SSL_TRUSTSTORE_PASSWORD\n"), "{export}");
    site.apply(&export, "--prune", 0, "not set in the environment");
    site.apply("settings: []", "--prune", 0, "connections depend on them");
}
