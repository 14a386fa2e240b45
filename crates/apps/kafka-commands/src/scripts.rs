//! The scripts in the folder `bin` of Apache Kafka, and what each of them is here.

use crate::exception::Outcome;
use crate::tools;

/// A script of Kafka.
pub struct Script {
    /// Its name without `.sh`.
    pub name: &'static str,
    /// The last part of the name of the class that it runs.
    class: &'static str,
    /// What carries it out.
    pub served: Served,
}

/// What carries a script out.
#[derive(Clone, Copy)]
pub enum Served {
    /// A client of a cluster, which takes the arguments.
    Client(fn(&[String]) -> Outcome),
    /// `kafka-server-start`.
    ServerStart,
    /// `kafka-server-stop`.
    ServerStop,
    /// `kafka-dump-log`.
    DumpLog,
    /// `kafka-metadata-shell`.
    MetadataShell,
    /// `kafka-storage`.
    Storage,
    /// `kafka-run-class`.
    RunClass,
    /// A worker of Connect, with the name of its log as a daemon.
    Worker(&'static str),
    /// Nothing; the text says why, and what to use.
    No(&'static str),
}

const OF_JAVA: Served = Served::No(
    "it runs Java code. Take it from Apache Kafka (https://kafka.apache.org/downloads); it works with Milena's clusters",
);
const OF_JMX: Served = Served::No(
    "a node has no JMX. Its metrics are at /metrics; for Java programs, take the command from https://kafka.apache.org/downloads",
);

const fn script(name: &'static str, class: &'static str, served: Served) -> Script {
    Script { name, class, served }
}

const fn client(name: &'static str, class: &'static str, run: fn(&[String]) -> Outcome) -> Script {
    script(name, class, Served::Client(run))
}

/// All scripts, sorted by name.
pub const SCRIPTS: [Script; 44] = [
    script("connect-distributed", "ConnectDistributed", Served::Worker("connectDistributed.out")),
    script("connect-internal-topics", "ConnectInternalTopics", OF_JAVA),
    script("connect-mirror-maker", "MirrorMaker", OF_JAVA),
    script("connect-plugin-path", "ConnectPluginPath", OF_JAVA),
    script("connect-standalone", "ConnectStandalone", Served::Worker("connectStandalone.out")),
    client("kafka-acls", "AclCommand", tools::acls::run),
    client("kafka-broker-api-versions", "BrokerApiVersionsCommand", tools::broker_api_versions::run),
    client("kafka-client-metrics", "ClientMetricsCommand", tools::client_metrics::run),
    client("kafka-cluster", "ClusterTool", tools::cluster::run),
    client("kafka-configs", "ConfigCommand", tools::configs::run),
    client("kafka-console-consumer", "ConsoleConsumer", tools::console_consumer::run),
    client("kafka-console-producer", "ConsoleProducer", tools::console_producer::run),
    client("kafka-console-share-consumer", "ConsoleShareConsumer", tools::console_consumer::share::run),
    client("kafka-consumer-groups", "ConsumerGroupCommand", tools::consumer_groups::run),
    client("kafka-consumer-perf-test", "ConsumerPerformance", tools::consumer_perf_test::run),
    client("kafka-delegation-tokens", "DelegationTokenCommand", tools::delegation_tokens::run),
    client("kafka-delete-records", "DeleteRecordsCommand", tools::delete_records::run),
    script("kafka-dump-log", "DumpLogSegments", Served::DumpLog),
    client("kafka-e2e-latency", "EndToEndLatency", tools::e2e_latency::run),
    client("kafka-features", "FeatureCommand", tools::features::run),
    client("kafka-get-offsets", "GetOffsetShell", tools::get_offsets::run),
    client("kafka-groups", "GroupsCommand", tools::groups::run),
    script("kafka-jmx", "JmxTool", OF_JMX),
    client("kafka-leader-election", "LeaderElectionCommand", tools::leader_election::run),
    client("kafka-log-dirs", "LogDirsCommand", tools::log_dirs::run),
    client("kafka-metadata-quorum", "MetadataQuorumCommand", tools::metadata_quorum::run),
    script("kafka-metadata-shell", "MetadataShell", Served::MetadataShell),
    client("kafka-producer-perf-test", "ProducerPerformance", tools::producer_perf_test::run),
    client("kafka-reassign-partitions", "ReassignPartitionsCommand", tools::reassign_partitions::run),
    client("kafka-replica-verification", "ReplicaVerificationTool", tools::replica_verification::run),
    script("kafka-run-class", "", Served::RunClass),
    script("kafka-server-start", "Kafka", Served::ServerStart),
    script("kafka-server-stop", "", Served::ServerStop),
    client(
        "kafka-share-consumer-perf-test",
        "ShareConsumerPerformance",
        tools::share_consumer_perf_test::run,
    ),
    client("kafka-share-groups", "ShareGroupCommand", tools::consumer_groups::share::run),
    script("kafka-storage", "StorageTool", Served::Storage),
    client("kafka-streams-application-reset", "StreamsResetter", tools::streams_application_reset::run),
    client("kafka-streams-groups", "StreamsGroupCommand", tools::consumer_groups::streams::run),
    client("kafka-topics", "TopicCommand", tools::topics::run),
    client("kafka-transactions", "TransactionsCommand", tools::transactions::run),
    client("kafka-verifiable-consumer", "VerifiableConsumer", tools::verifiable::consumer::run),
    client("kafka-verifiable-producer", "VerifiableProducer", tools::verifiable::producer::run),
    client(
        "kafka-verifiable-share-consumer",
        "VerifiableShareConsumer",
        tools::verifiable::share_consumer::run,
    ),
    script("trogdor", "", OF_JAVA),
];

impl Script {
    /// The script of this name, with or without `.sh`.
    pub fn named(name: &str) -> Option<&'static Self> {
        SCRIPTS.iter().find(|script| script.name == name.strip_suffix(".sh").unwrap_or(name))
    }

    /// The script that runs this class. Classes have moved between Kafka's packages, so any of these is accepted.
    pub fn of_class(class: &str) -> Option<&'static Self> {
        let (package, name) = class.rsplit_once('.')?;
        let is_of_kafka =
            ["kafka.", "org.apache.kafka."].iter().any(|root| format!("{package}.").starts_with(root));
        SCRIPTS.iter().find(|script| is_of_kafka && !name.is_empty() && script.class == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_are_found_by_their_names_and_by_old_and_new_classes() {
        let name = |script: Option<&Script>| script.map(|script| script.name);
        assert!(SCRIPTS.is_sorted_by_key(|script| script.name));
        assert_eq!(name(Script::named("kafka-topics.sh")), Some("kafka-topics"));
        assert_eq!(name(Script::of_class("kafka.Kafka")), Some("kafka-server-start"));
        for class in ["kafka.tools.GetOffsetShell", "org.apache.kafka.tools.GetOffsetShell"] {
            assert_eq!(name(Script::of_class(class)), Some("kafka-get-offsets"));
        }
        for class in ["com.example.GetOffsetShell", "kafka.", "GetOffsetShell"] {
            assert_eq!(name(Script::of_class(class)), None);
        }
    }
}
