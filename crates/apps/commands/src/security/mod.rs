//! `milena security`: certificates, passwords and settings of a secured cluster.

pub(crate) mod authority;
mod cluster;
mod create;
pub(crate) mod grant;
mod rotate;
mod services;
pub(crate) mod settings;

use clap::Subcommand;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum SecurityVerb {
    /// Write settings with certificates and passwords: files for each node and its services, and one for an administrator
    Create(create::CreateArguments),
    /// Create the users of the registry and the worker in the running cluster, with minimal permissions
    Grant(grant::GrantArguments),
    /// Replace the passwords, the certificates or the CA of a running cluster, with rolling restarts
    Rotate(rotate::RotateArguments),
}

/// Runs the command.
pub fn perform(verb: &SecurityVerb) -> Result<(), Failure> {
    match verb {
        SecurityVerb::Create(arguments) => create::create(arguments),
        SecurityVerb::Grant(arguments) => grant::grant(arguments),
        SecurityVerb::Rotate(arguments) => rotate::rotate(arguments),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use clap::Parser;
    use config::{ConfigWarning, NodeConfig, Properties, SecurityProtocol};

    use super::create::{CreateArguments, create};

    #[derive(Parser)]
    struct Create {
        #[command(flatten)]
        arguments: CreateArguments,
    }

    fn run(directory: &Path, hosts: &[&str]) -> Result<(), String> {
        let directory = directory.to_str().expect("text");
        let options = ["create", "--directory", directory, "--output", "name"];
        let words = options.iter().chain(hosts);
        let Create { arguments } = Create::try_parse_from(words).expect("these are its options");
        create(&arguments).map_err(|failure| failure.to_string())
    }

    fn read(directory: &Path, name: &str) -> Properties {
        let text = std::fs::read(directory.join(name)).expect("it is there");
        Properties::parse(&text).expect("it is a properties file")
    }

    #[test]
    fn the_files_are_settings_of_nodes_that_know_each_other() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let directory = directory.path();
        run(directory, &["kafka-1,kafka-1.example.org", "::1"]).expect("written");
        run(directory, &["kafka-3"]).expect("a node is added later");
        let users = "listener.name.sasl_ssl.plain.sasl.jaas.config";
        let mut all = Vec::new();
        for (host, told) in [("kafka-1", "kafka-1"), ("::1", "::1"), ("kafka-3", "kafka-3")] {
            let written = read(directory, &format!("{host}.properties"));
            all.push((
                written.get(users).expect("it has users").to_owned(),
                written.get("ssl.truststore.certificates").map(str::to_owned),
            ));
            let mut properties = NodeConfig::embedded_defaults_beneath(&written);
            properties.overlay(written);
            let (config, warnings) =
                NodeConfig::from_properties(properties, "here").expect("a node starts with it");
            let mut unknown = warnings.iter().filter(|it| matches!(it, ConfigWarning::Unknown { .. }));
            assert!(unknown.next().is_none(), "{warnings:?}");
            assert_eq!(config.advertised_listeners[0].host, told);
            assert_eq!(config.protocol("SASL_SSL"), SecurityProtocol::SaslSsl);
            assert_eq!(config.protocol("CONTROLLER"), SecurityProtocol::SaslSsl);
        }
        assert!(
            all.iter().all(|node| *node == all[0]),
            "they have the same users and trust the same authority"
        );
        let taken = run(directory, &["kafka-4", "kafka-1"]).expect_err("it has a certificate");
        assert!(taken.contains("kafka-1.properties: it exists"), "{taken}");
        assert!(!directory.join("kafka-4.properties").exists(), "nothing is written then");
    }

    /// The settings of a node that has nothing but this file.
    fn whole(directory: &Path, host: &str) -> NodeConfig {
        let properties = read(directory, &format!("{host}.properties"));
        let (config, warnings) =
            NodeConfig::from_properties(properties, "here").expect("a node starts with it");
        let mut unknown = warnings.iter().filter(|it| matches!(it, ConfigWarning::Unknown { .. }));
        assert!(unknown.next().is_none(), "{warnings:?}");
        config
    }

    #[test]
    fn the_files_of_a_cluster_with_several_controllers_are_complete() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let directory = directory.path();
        run(directory, &["--controllers", "3", "a", "b", "c", "d"]).expect("written");
        run(directory, &["e"]).expect("a broker is added later");
        std::fs::rename(directory.join("b.properties"), directory.join("old")).expect("moved away");
        run(directory, &["b"]).expect("it gets a new certificate");
        let nodes = ["a", "b", "c", "d", "e"].map(|host| whole(directory, host));
        assert_eq!(nodes.each_ref().map(|node| node.node_id.0), [1, 2, 3, 4, 5]);
        assert_eq!(nodes.each_ref().map(|node| node.roles.controller), [true, true, true, false, false]);
        assert!(nodes.iter().all(|node| node.cluster_id.is_some() && node.cluster_id == nodes[0].cluster_id));
        assert!(nodes.iter().all(|node| node.quorum_voters == nodes[0].quorum_voters));
        assert!(nodes.iter().all(|node| node.topics.default_replication_factor == 3));
        let password = std::fs::read_to_string(directory.join("metrics.password")).expect("it is there");
        assert!(
            nodes.iter().all(|node| node.properties.get("milena.http.password") == Some(password.trim()))
        );
        assert!(nodes.iter().all(|node| security::jaas::has_initial_password(node.properties.iter())));
        let again = run(directory, &["--controllers", "3", "x", "y", "z"]).expect_err("it has a cluster");
        assert!(again.contains("--directory"), "{again}");
    }

    #[test]
    fn a_cluster_that_could_not_work_is_not_begun() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        for (hosts, said) in [
            (&["a", "b"][..], "3 controllers need 3 nodes"),
            (&["a", "b", "A"], "a is named twice"),
            (&["a", "b", "localhost"], "localhost cannot be reached from other machines"),
        ] {
            let refused = run(directory.path(), &[&["--controllers", "3"], hosts].concat()).expect_err(said);
            assert!(refused.contains(said), "{refused}");
        }
        for number in ["0", "1", "2", "4", "9", "x"] {
            assert!(Create::try_parse_from(["create", "--controllers", number, "a"]).is_err(), "{number}");
        }
        assert_eq!(std::fs::read_dir(directory.path()).expect("readable").count(), 0);
    }

    #[test]
    fn names_of_nodes_are_names_of_machines() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        for host in ["kafka:9092", "../x", "", "a b", "admin", "a,,b"] {
            let refused = run(directory.path(), &[host]).expect_err(host);
            assert!(refused.contains("cannot be the name"), "{refused}");
        }
        assert_eq!(std::fs::read_dir(directory.path()).expect("readable").count(), 0);
    }
}
