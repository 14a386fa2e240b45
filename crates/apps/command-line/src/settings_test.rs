use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::Parser;
use terminal::settings_error::Origin;

use crate::command_line::{Command, CommandLine};
use crate::settings::{NodeSettings, SettingsError, resolve};
use crate::start_arguments::StartArguments;

fn arguments(words: &[&str]) -> StartArguments {
    let line = CommandLine::try_parse_from([&["milena"], words].concat()).expect("is a command line");
    match line.into_command() {
        Command::Start(arguments) => arguments,
        other => panic!("not a start: {other:?}"),
    }
}

fn settings(words: &[&str]) -> NodeSettings {
    settings_with(words, &[])
}

fn settings_with(words: &[&str], environment: &[(&str, &str)]) -> NodeSettings {
    resolve(&arguments(words), variables(environment)).expect("the settings resolve")
}

fn refusal(words: &[&str]) -> SettingsError {
    refusal_with(words, &[])
}

fn refusal_with(words: &[&str], environment: &[(&str, &str)]) -> SettingsError {
    resolve(&arguments(words), variables(environment)).expect_err("the settings should be refused")
}

fn variables(environment: &[(&str, &str)]) -> impl Iterator<Item = (OsString, OsString)> {
    let owned: Vec<_> = environment.iter().map(|(name, value)| (name.into(), value.into())).collect();
    owned.into_iter()
}

fn file(directory: &Path, text: &str) -> String {
    let path = directory.join("server.properties");
    std::fs::write(&path, text).expect("written");
    path.to_str().expect("is text").to_owned()
}

#[test]
fn a_node_without_a_file_keeps_its_data_in_the_current_directory() {
    let config = settings(&[]).config;
    assert_eq!(config.log_dirs, [std::env::current_dir().expect("there is one").join("milena-data")]);
    assert_eq!(config.metadata_log_dir, config.log_dirs[0]);
    assert_eq!(config.client_listener().port, 9092);
}

#[test]
fn a_directory_that_was_joined_with_has_its_settings() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path().to_str().expect("text");
    let text = "process.roles=broker,controller\nnode.id=4\ncontroller.listener.names=CONTROLLER\n";
    file(directory.path(), text);
    assert_eq!(settings(&["--data-dir", data]).config.node_id.0, 1, "somebody else put it there");
    let first_line =
        "# Written by milena start --join; every start on this directory reads it, and it may be changed.";
    file(directory.path(), &format!("{first_line}\n{text}"));
    assert_eq!(settings(&["--data-dir", data]).config.node_id.0, 4);
    let elsewhere = tempfile::tempdir().expect("a temporary directory");
    let other = file(elsewhere.path(), "num.partitions=3\n");
    let config = settings(&["--data-dir", data, "--config", &other]).config;
    assert_eq!((config.node_id.0, config.topics.num_partitions), (4, 3), "--config overrides single keys");
    file(elsewhere.path(), &text.replace('4', "5"));
    let config = settings(&["--data-dir", data, "--config", &other]).config;
    assert_eq!(config.node_id.0, 5, "or describes a whole node");
}

#[test]
fn start_is_the_same_as_no_command() {
    assert_eq!(settings(&["start", "--port", "7"]).config, settings(&["--port", "7"]).config);
    assert_eq!(arguments(&["start", "-c", "x"]).config, arguments(&["--config", "x"]).config);
}

#[test]
fn overrides_may_have_units() {
    let settings = settings(&["--override", "log.retention.ms=7d", "--override", "log.segment.bytes=64MiB"]);
    let value = |key| settings.config.properties.get(key);
    assert_eq!(value("log.retention.ms"), Some("604800000"));
    assert_eq!(value("log.segment.bytes"), Some("67108864"));
}

#[test]
fn later_sources_override_earlier_ones() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = file(directory.path(), "num.partitions=3\nnode.id=7\nlistener.max=1\n");
    let settings =
        settings(&["--config", &path, "--override", "num.partitions=5", "--port", "0", "--data-dir", "/x"]);
    assert_eq!(settings.config.topics.num_partitions, 5);
    assert_eq!(settings.config.node_id.0, 7);
    assert_eq!(settings.config.client_listener().port, 0);
    assert_eq!(settings.config.log_dirs, [PathBuf::from("/x")]);
    let keys: Vec<&str> = settings.warnings.iter().map(|(warning, _)| warning.key()).collect();
    assert_eq!(keys, ["listener.max"], "only what was written is warned of");
}

#[test]
fn another_name_of_a_key_overrides_its_embedded_default() {
    let written = ["--override", "log.dir=/x", "--override", "broker.id=5"];
    let config = settings(&written).config;
    assert_eq!((config.node_id.0, &config.log_dirs[..]), (5, &[PathBuf::from("/x")][..]));
    let config = settings(&[&written[..], &["--data-dir", "/y"]].concat()).config;
    assert_eq!(config.log_dirs, [PathBuf::from("/y")]);
    let error = refusal(&[&written[..], &["--override", "node.id=1"]].concat());
    assert_eq!(error.code(), "config-conflict", "both were written");
}

#[test]
fn a_file_with_roles_replaces_the_defaults() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = file(directory.path(), "process.roles=broker,controller\nnode.id=1\n");
    let error = refusal(&["--config", &path]);
    assert_eq!(error.code(), "config-missing");
    assert_eq!(
        error.to_string(),
        format!(
            "controller.listener.names is not set: set it to the name of the controllers' listener, such as CONTROLLER \
             (in {path})"
        )
    );
}

#[test]
fn the_environment_overrides_the_file_and_the_command_line_overrides_both() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = file(directory.path(), "num.partitions=3\nlog.segment.bytes=2097152\nlog.retention.hours=1\n");
    let environment = [
        ("KAFKA_LOG_SEGMENT_BYTES", " 3145728 "),
        ("KAFKA_NUM_PARTITIONS", "4"),
        ("KAFKA_LOG_RETENTION_MINUTES", "2"),
        ("KAFKA_LISTENERS", "PLAINTEXT://:7,IN_SIDE://:8"),
        ("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:PLAINTEXT,IN_SIDE:PLAINTEXT"),
        ("KAFKA_LISTENER_NAME_IN__SIDE_MAX_CONNECTIONS", "6"),
        ("KAFKA_HEAP_OPTS", "-Xmx1G"),
        ("KAFKA_HOME", "/opt/kafka"),
        ("PATH", "/bin"),
    ];
    let settings = settings_with(&["--config", &path, "--override", "num.partitions=5"], &environment);
    assert_eq!(settings.config.topics.num_partitions, 5);
    assert_eq!(settings.config.topic_defaults.segment_bytes, 3_145_728);
    assert_eq!(settings.config.topic_defaults.retention_ms, 120_000, "minutes count over hours");
    assert_eq!(settings.config.listeners[1].max_connections, 6);
    let [(warning, origin)] = &settings.warnings[..] else { panic!("{:?}", settings.warnings) };
    assert_eq!((warning.key(), origin), ("home", &Origin::Variable("KAFKA_HOME".to_owned())));
}

#[test]
fn an_environment_with_roles_replaces_the_defaults() {
    let error = refusal_with(&[], &[("KAFKA_PROCESS_ROLES", "broker,controller"), ("KAFKA_NODE_ID", "1")]);
    assert_eq!(error.code(), "config-missing");
    let image = [
        ("KAFKA_NODE_ID", "7"),
        ("KAFKA_PROCESS_ROLES", "broker,controller"),
        ("KAFKA_LISTENERS", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"),
        ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:9092"),
        ("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER"),
        ("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"),
        ("KAFKA_CONTROLLER_QUORUM_VOTERS", "7@localhost:9093"),
        ("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1"),
        ("KAFKA_NUM_PARTITIONS", "3"),
    ];
    let config = settings_with(&["--data-dir", "/x"], &image).config;
    assert_eq!((config.node_id.0, config.topics.num_partitions, config.listeners.len()), (7, 3, 2));
}

#[test]
fn a_node_listens_where_the_environment_advertises_it() {
    let bound = |words: &[&str], environment: &[(&str, &str)]| {
        let config = settings_with(words, environment).config;
        config.listeners.into_iter().map(|listener| (listener.host, listener.port)).collect::<Vec<_>>()
    };
    let map = ("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT");
    let advertised = ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://kafka.example:7,OUTSIDE://[::1]:8");
    assert_eq!(bound(&[], &[map, advertised]), [(None, 7), (None, 8)]);
    assert_eq!(bound(&[], &[map, advertised, ("KAFKA_LISTENERS", "")]), [(None, 7), (None, 8)]);

    let advertised = ("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://kafka.example:7");
    let here = [(Some("127.0.0.1".to_owned()), 9)];
    assert_eq!(bound(&[], &[advertised, ("KAFKA_LISTENERS", "PLAINTEXT://127.0.0.1:9")]), here);
    assert_eq!(bound(&["--override", "listeners=PLAINTEXT://127.0.0.1:9"], &[advertised]), here);
    assert_eq!(bound(&["--port", "9"], &[advertised]), [(None, 9)], "others are to reach it, too");
    let mapped = settings_with(&["--port", "9"], &[advertised]).config;
    assert_eq!(mapped.advertised_listeners[0].port, 7, "clients come by another port");
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = file(directory.path(), "listeners=PLAINTEXT://127.0.0.1:9\n");
    assert_eq!(bound(&["--config", &path], &[advertised]), here, "who names an interface means it");
    let path = file(directory.path(), "advertised.listeners=PLAINTEXT://kafka.example:8\n");
    assert_eq!(bound(&["--config", &path], &[]), [(None, 8)]);
    assert_eq!(bound(&["--config", &path], &[advertised]), [(None, 7)]);
    let whole = "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n";
    let whole = format!("{whole}advertised.listeners=PLAINTEXT://kafka.example:8\n");
    let path = file(directory.path(), &whole);
    assert_eq!(bound(&["--config", &path], &[]), [(None, 9092)], "as in Kafka");
}

#[test]
fn the_environment_names_a_file_where_the_command_line_names_none() {
    let directories = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
    let own = file(directories[0].path(), "num.partitions=3\n");
    let named = file(directories[1].path(), "num.partitions=4\nlog.dirs=/named\n");
    let variable = [("MILENA_CONFIG", named.as_str())];
    assert_eq!(settings_with(&[], &variable).config.topics.num_partitions, 4);
    let config = settings_with(&["--config", &own], &variable).config;
    assert_eq!(config, settings(&["--config", &own]).config, "nothing of the other file is left");
    assert_eq!(settings_with(&[], &[("MILENA_CONFIG", "")]).config, settings(&[]).config);
}

/// As in the container image: its own file, and a path for a mounted one.
#[test]
fn a_file_that_is_mounted_overrides_that_of_the_image_and_replaces_it_if_it_describes_a_whole_node() {
    let directories = [(); 2].map(|()| tempfile::tempdir().expect("a temporary directory"));
    let images = file(directories[0].path(), "num.partitions=3\nlog.dirs=/images\n");
    let place = directories[1].path().join("server.properties");
    let place = place.to_str().expect("is text");
    let variables = [("MILENA_CONFIG", images.as_str()), ("MILENA_CONFIG_MOUNT", place)];
    let read = |words: &[&str], more: &[(&str, &str)]| {
        let config = settings_with(words, &[&variables, more].concat()).config;
        (config.topics.num_partitions, config.log_dirs[0].display().to_string())
    };
    let message = |partitions, directory: &str| (partitions, directory.to_owned());
    assert_eq!(read(&[], &[]), message(3, "/images"), "nothing is mounted");
    file(directories[1].path(), "num.partitions=4\n");
    assert_eq!(read(&[], &[]), message(4, "/images"));
    assert_eq!(read(&[], &[("KAFKA_NUM_PARTITIONS", "5")]), message(5, "/images"));
    assert_eq!(read(&["--config", &images], &[]), message(3, "/images"), "the command line names another");
    let rest = "node.id=1\ncontroller.listener.names=CONTROLLER\n";
    file(directories[1].path(), rest);
    let roles = ("KAFKA_PROCESS_ROLES", "broker,controller");
    assert_eq!(read(&[], &[roles]), message(1, "/tmp/kafka-logs"), "together with the environment");
    file(directories[1].path(), &format!("process.roles=broker,controller\n{rest}"));
    assert_eq!(read(&[], &[]), message(1, "/tmp/kafka-logs"));
    file(directories[1].path(), "num.partitions=many\n");
    let refusal = refusal_with(&[], &variables).to_string();
    assert!(refusal.ends_with(&format!("(in {place})")), "{refusal}");
}

/// The image advertises `localhost` for clients on the host of a single container.
#[test]
fn a_node_of_a_cluster_does_not_advertise_the_address_of_the_image() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let images = file(directory.path(), "advertised.listeners=PLAINTEXT://localhost:9092\n");
    let hosts = |roles: &str, voters: &str| {
        let variables = [
            ("MILENA_CONFIG", images.as_str()),
            ("KAFKA_NODE_ID", "1"),
            ("KAFKA_PROCESS_ROLES", roles),
            ("KAFKA_CONTROLLER_QUORUM_VOTERS", voters),
            ("KAFKA_LISTENERS", "PLAINTEXT://kafka-1:9092,CONTROLLER://kafka-1:9093"),
            ("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER"),
        ];
        let endpoints = settings_with(&[], &variables).config.advertised_listeners;
        endpoints.into_iter().map(|endpoint| endpoint.host).collect::<Vec<_>>()
    };
    assert_eq!(hosts("broker,controller", "1@kafka-1:9093"), ["localhost", "kafka-1"]);
    assert_eq!(hosts("broker,controller", "1@kafka-1:9093,2@kafka-2:9093"), ["kafka-1", "kafka-1"]);
}

#[test]
fn a_refusal_says_where_its_key_was_written() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = file(directory.path(), "num.partitions=many\n");
    let told = refusal(&["--config", &path]).to_string();
    assert!(told.ends_with(&format!("(in {path})")), "{told}");
    let environment = [("KAFKA_SECURITY_PROVIDERS", "x.Y")];
    let told = refusal_with(&[], &environment).to_string();
    assert!(told.ends_with("(in the environment, as KAFKA_SECURITY_PROVIDERS)"), "{told}");
    let told = refusal(&["--override", "authorizer.class.name=x.Y"]).to_string();
    assert!(told.ends_with("(with --override)"), "{told}");
}

#[test]
fn an_ephemeral_node_takes_its_directory_with_it() {
    let settings = settings(&["--ephemeral"]);
    let directory = settings.config.log_dirs[0].clone();
    assert!(directory.is_dir());
    drop(settings);
    assert!(!directory.exists());
}

#[test]
fn a_group_of_an_ephemeral_node_waits_for_nobody_unless_the_settings_say_so() {
    let delay_ms = |words: &[&str]| settings(words).config.groups.group_initial_rebalance_delay_ms;
    assert_eq!(delay_ms(&["--ephemeral"]), 0);
    assert_eq!(delay_ms(&["--ephemeral", "--override", "group.initial.rebalance.delay.ms=70"]), 70);
    assert_eq!(delay_ms(&[]), 3_000);
}

#[test]
fn refusals_have_stable_codes() {
    assert_eq!(refusal(&["--config", "/nowhere/server.properties"]).code(), "config-file");
    assert_eq!(refusal(&["--override", "num.partitions"]).code(), "config-override");
    assert_eq!(refusal(&["--override", "num.partitions=x"]).code(), "config-value");
    assert_eq!(refusal(&["--override", "authorizer.class.name=x.Y"]).code(), "config-not-served");
    assert_eq!(refusal(&["--data-dir", "a,b"]).code(), "data-directory");
}

#[test]
fn a_wrong_command_line_is_refused() {
    for words in
        [["milena", "--port", "70000"], ["milena", "--config", "--ephemeral"], ["milena", "begin", "x"]]
    {
        assert!(CommandLine::try_parse_from(words).is_err(), "{words:?}");
    }
    assert!(CommandLine::try_parse_from(["milena", "--ephemeral", "--data-dir", "x"]).is_err());
}

#[test]
fn nodes_that_belong_together_do_not_begin_a_cluster_each() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let old = file(directory.path(), "broker.id=2\nzookeeper.connect=localhost:2181\n");
    assert_eq!(refusal(&["--config", &old]).code(), "config-conflict");
    let with = |name, value| [("KAFKA_BROKER_ID", "2"), (name, value)];
    let error = refusal_with(&[], &with("KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181"));
    assert!(
        error.to_string().contains("KAFKA_ZOOKEEPER_CONNECT") && error.help().contains("--join"),
        "{error}"
    );
    let config =
        settings_with(&["--data-dir", "/x"], &with("KAFKA_ZOOKEEPER_CONNECT", "localhost:2181")).config;
    assert_eq!(config.node_id.0, 2, "Testcontainers has started one beside the only node");
    let error = refusal_with(&[], &with("KAFKA_CONTROLLER_QUORUM_VOTER", "1@a:1,2@b:1"));
    assert_eq!(error.code(), "config-missing");
    assert!(error.to_string().starts_with("controller.quorum.voters is not set"), "{error}");
    assert_eq!(refusal_with(&[], &[("KAFKA_NODEID", "2")]).code(), "config-missing");
    settings_with(&["--data-dir", "/x"], &[("KAFKA_NODE_IP", "10.0.0.2")]);
    assert_eq!(refusal_with(&[], &with("KAFKA_INITIAL_CONTROLLERS", "1@a:1:x")).code(), "config-conflict");
}

#[test]
fn the_variables_of_bitnamis_image_name_roles_voters_and_cluster() {
    let variables = [
        ("KAFKA_KRAFT_CLUSTER_ID", "5L6g3nShT-eMCtK--X86sw"),
        ("KAFKA_CFG_NODE_ID", "2"),
        ("KAFKA_CFG_PROCESS_ROLES", "controller,broker"),
        ("KAFKA_CFG_CONTROLLER_QUORUM_VOTERS", "1@a:9093,2@b:9093,3@c:9093"),
        ("KAFKA_CFG_LISTENERS", "PLAINTEXT://:9092,CONTROLLER://:9093"),
        ("KAFKA_CFG_CONTROLLER_LISTENER_NAMES", "CONTROLLER"),
    ];
    let config = settings_with(&["--data-dir", "/x"], &variables).config;
    assert_eq!((config.node_id.0, config.quorum_voters.len()), (2, 3));
    assert_eq!(config.cluster_id.as_deref(), Some("5L6g3nShT-eMCtK--X86sw"));
    let both = [&variables[..], &[("CLUSTER_ID", "other")]].concat();
    assert_eq!(settings_with(&["--data-dir", "/x"], &both).config.cluster_id.as_deref(), Some("other"));
}

#[test]
fn bitnamis_variable_for_client_certificates_weakens_no_key() {
    let properties = |variables: &[_]| settings_with(&["--data-dir", "/x"], variables).config.properties;
    let (weak, strict) = (("KAFKA_TLS_CLIENT_AUTH", "none"), "required");
    for name in ["KAFKA_CFG_SSL_CLIENT_AUTH", "KAFKA_SSL_CLIENT_AUTH"] {
        assert_eq!(properties(&[weak, (name, strict)]).get("ssl.client.auth"), Some(strict), "{name}");
    }
    assert_eq!(properties(&[("KAFKA_TLS_CLIENT_AUTH", strict)]).get("ssl.client.auth"), Some(strict));
}

#[test]
fn a_file_names_the_cluster_and_the_environment_overrides_it() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let place = file(directory.path(), "milena.cluster.id=of-the-file\n");
    let words = ["--config", &place, "--data-dir", "/x"];
    let id = |variables: &[_]| settings_with(&words, variables).config.cluster_id;
    assert_eq!(id(&[]).as_deref(), Some("of-the-file"));
    assert_eq!(id(&[("CLUSTER_ID", "other")]).as_deref(), Some("other"));
    let place = file(directory.path(), "milena.cluster.id=two words\n");
    assert_eq!(refusal_with(&["--config", &place], &[]).code(), "config-value");
}

#[test]
fn a_container_shows_its_metrics_beyond_loopback_whatever_is_set() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let whole = "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n";
    let place = file(directory.path(), whole);
    let container = ("MILENA_CONFIG_MOUNT", place.as_str());
    let listener = |words: &[&str], more: &[(&str, &str)]| {
        settings_with(words, &[&[container], more].concat()).config.monitoring.http_listener
    };
    let everywhere = config::HttpListener::At { host: None, port: 9404 };
    assert_eq!(listener(&[], &[]), everywhere);
    assert_eq!(listener(&["--config", &place], &[("KAFKA_NUM_PARTITIONS", "2")]), everywhere);
    assert_eq!(listener(&[], &[("KAFKA_MILENA_HTTP_LISTENER", "off")]), config::HttpListener::Off);
}

#[test]
fn containers_whose_variables_name_the_same_voters_are_one_cluster() {
    let variables = [
        ("MILENA_CONFIG_MOUNT", "/nowhere/server.properties"),
        ("KAFKA_NODE_ID", "1"),
        ("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@a:9093,2@b:9093,3@c:9093"),
        ("KAFKA_LISTENERS", "PLAINTEXT://:9092,CONTROLLER://:9093"),
    ];
    let id = |variables: &[_]| settings_with(&["--data-dir", "/x"], variables).config.cluster_id;
    assert_eq!(id(&variables).as_deref(), Some("5L6g3nShT-eMCtK--X86sw"), "that of the official image");
    assert_eq!(id(&variables[1..]), None, "elsewhere, the start asks for it");
    assert_eq!(id(&variables[..2]), None, "a node of its own gets an id of its own");
}
