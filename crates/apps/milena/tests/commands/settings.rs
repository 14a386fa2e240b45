//! `milena config` on brokers and their loggers.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};

use kerberos::Enctype;
use kerberos::testing::{kdc_reply, keytab};

use crate::commands::node::{Node, milena, run};

#[test]
fn what_a_node_was_started_with_comes_from_its_start() {
    let node = Node::start();
    let source = |key| node.done(&["config", "describe", "broker", "1", key, "-o", "template={source}"]);
    assert_eq!(source("log.dirs"), "start\n", "an option, not a file");
    assert_eq!(source("log.retention.ms"), "default\n");
    node.done(&["config", "set", "broker", "all", "log.retention.ms=5"]);
    assert_eq!(source("log.retention.ms"), "all brokers\n");
}

#[test]
fn a_broker_differs_from_all_in_what_was_set_for_it() {
    let node = Node::start();
    let differing =
        || node.done(&["config", "diff", "broker", "1", "all", "-o", "template={name}: {left} {right}"]);
    assert_eq!(differing(), "");
    node.done(&["config", "set", "broker", "all", "log.retention.ms=5", "log.segment.bytes=2097152"]);
    assert_eq!(differing(), "", "it has what all have");
    node.done(&["config", "set", "broker", "1", "log.retention.ms=6"]);
    assert_eq!(differing(), "log.retention.ms: 6 5\n");
}

#[test]
fn a_mistyped_logger_is_told_with_the_one_that_was_meant() {
    let node = Node::start();
    let set = |logger| ["config", "set", "broker-logger", "1", logger];
    node.refused(&set("kafka.sever=DEBUG"), 3, "did you mean kafka.server?");
    node.refused(&["config", "unset", "broker-logger", "1", "kafka.sever"], 3, "did you mean kafka.server?");
    assert_eq!(node.done(&set("kafka.server=DEBUG")), "broker-logger 1: kafka.server set\n");
    node.refused(&set("kafka.server=LOUD"), 4, "the levels are TRACE");
}

/// CVE-2019-12399: Kafka Connect showed the secrets of its configuration to everybody who asked for tasks.
#[test]
fn cve_2019_12399_no_description_shows_a_secret() {
    let jaas = "listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                user_ann=\"tiger\";";
    let settings = ["ssl.truststore.password=tiger", "listener.name.plaintext.ssl.key.password=tiger", jaas];
    let overrides = settings.map(|setting| format!("--override={setting}"));
    let options = [&["--ephemeral"][..], &overrides.each_ref().map(String::as_str)].concat();
    let node = Node::start_with(&options);
    let told = node.done(&["config", "describe", "broker", "1", "-o", "json"]);
    assert!(told.contains("ssl.truststore.password") && !told.contains("tiger"), "{told}");
}

/// CVE-2024-31141: a user who could set a client's configuration could read files and variables of its process.
#[test]
fn cve_2024_31141_a_dynamic_setting_reads_no_variable() {
    let class = "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider";
    let mut command = milena();
    command.args(["--port", "0", "--ephemeral", "--override=config.providers=env"]);
    command.args([&format!("--override={class}"), "--override=num.partitions=${env:HOW_MANY}"]);
    let node = Node::start_by(command.env("HOW_MANY", "3"));
    let partitions = ["config", "describe", "broker", "1", "num.partitions", "-o", "template={value}"];
    assert_eq!(node.done(&partitions), "3\n", "the file of the node may name variables");
    let told = node.ask(&["config", "set", "broker", "all", "log.cleaner.threads=${env:HOW_MANY}"]);
    assert!(told.code != Some(0) && told.err.contains("${env:HOW_MANY}"), "{told:?}");
}

/// Kafka's older place for logins: a file that `KAFKA_OPTS` names.
#[test]
fn nodes_and_commands_find_their_logins_in_a_jaas_file() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("jaas.conf");
    const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    let file = format!(
        "KafkaServer {{\n  {PLAIN}\n  username=\"node\" password=\"lion\" user_node=\"lion\" user_ann=\"tiger\";\n}};\n\
         KafkaClient {{ {PLAIN} username=\"ann\" password=\"tiger\"; }};\n"
    );
    std::fs::write(&path, file).expect("written");
    let client = directory.path().join("client.properties");
    std::fs::write(&client, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n").expect("written");
    let options = format!("-Xmx1G -Djava.security.auth.login.config={}", path.display());
    let mut command = milena();
    command.args(["--ephemeral", "--override=listeners=SASL_PLAINTEXT://127.0.0.1:0"]);
    command.args([
        "--override=inter.broker.listener.name=SASL_PLAINTEXT",
        "--override=sasl.enabled.mechanisms=PLAIN",
    ]);
    command.arg("--override=sasl.mechanism.inter.broker.protocol=PLAIN");
    let node = Node::start_by(command.env("KAFKA_OPTS", &options));
    let client = client.to_str().expect("UTF-8");
    let mut list = node.command(&["topic", "list", "--command-config", client]);
    let told = run(list.env("KAFKA_OPTS", &options));
    assert_eq!(told.code, Some(0), "{told:?}");
}

fn answer_as_kdc(mut stream: TcpStream) -> std::io::Result<()> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let mut request = vec![0; u32::from_be_bytes(length) as usize];
    stream.read_exact(&mut request)?;
    let reply = kdc_reply(&request, io::Clock::System.now_ms()).map_err(std::io::Error::other)?;
    stream.write_all(&(reply.len() as u32).to_be_bytes())?;
    stream.write_all(&reply)
}

#[test]
fn a_kerberos_login_needs_a_rule_for_its_name_and_a_key_of_the_node() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let write = |name: &str, bytes: &[u8]| {
        let path = directory.path().join(name);
        std::fs::write(&path, bytes).expect("written");
        path.display().to_string()
    };
    let module = |file: &str, name: &str, version: u32| {
        const MODULE: &str = "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true";
        let path = write(file, &keytab(name, version, Enctype(18)));
        format!("{MODULE} serviceName=kafka keyTab=\"{path}\" principal=\"{name}\";")
    };
    let kdc = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = kdc.local_addr().expect("bound");
    let realm = format!("[libdefaults]\ndefault_realm = A\n[realms]\nA = {{\nkdc = {address}\n}}\n");
    let options = format!("-Djava.security.krb5.conf={}", write("krb5.conf", realm.as_bytes()));
    let jaas = module("node.keytab", "kafka/127.0.0.1", 1);
    let mut command = milena();
    command.args([
        "--ephemeral",
        "--override=listeners=SASL_PLAINTEXT://127.0.0.1:0",
        "--override=inter.broker.listener.name=SASL_PLAINTEXT",
        "--override=sasl.kerberos.principal.to.local.rules=RULE:[1:$1](ann),RULE:[2:$1](kafka)",
    ]);
    command.arg(format!("--override=listener.name.sasl_plaintext.gssapi.sasl.jaas.config={jaas}"));
    // The node starts before the KDC answers.
    let node = Node::start_by(command.env("KAFKA_OPTS", &options));
    std::thread::spawn(move || kdc.incoming().for_each(|stream| drop(stream.and_then(answer_as_kdc))));
    let list_as = |name: &str| {
        let settings =
            format!("security.protocol=SASL_PLAINTEXT\nsasl.jaas.config={}\n", module(name, name, 1));
        let path = write("client.properties", settings.as_bytes());
        run(node.command(&["topic", "list", "--command-config", &path]).env("KAFKA_OPTS", &options))
    };
    let told = list_as("ann");
    assert_eq!(told.code, Some(0), "{told:?}");
    let without_rule = list_as("eve");
    module("next.keytab", "kafka/127.0.0.1", 2);
    std::fs::rename(directory.path().join("next.keytab"), directory.path().join("node.keytab"))
        .expect("renamed");
    for told in [without_rule, list_as("ann")] {
        assert!(told.err.contains("invalid credentials"), "{told:?}");
    }
}
