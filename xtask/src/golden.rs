//! `cargo xtask golden`: creates the checked-in golden bytes again with the classes of Apache Kafka.
//!
//! The same version of Kafka gives the same files, so `git diff` shows the changes of a new version.

use std::fs::File;
use std::process::{Command, Stdio};

use anyhow::{Context, bail};
use clap::{Args, ValueEnum};

use crate::command::{root, run as run_command};

/// The kinds of golden bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Golden {
    /// Every message and record at every version: crates/model/protocol/testdata.
    Messages,
    /// Record batches and Kafka's validation results: crates/model/record/testdata. Kafka then reads batches of ours.
    Records,
    /// Partition directories that Kafka's log wrote, and its responses about them: crates/system/storage/testdata.
    Logs,
    /// Scenarios of consumer groups with Kafka's results, records of groups, results of the server-side assignors,
    /// patterns of topics, hashes of groups, and a log of groups with Kafka's description (with random member ids):
    /// crates/logic/group-coordinator/testdata.
    Groups,
    /// Scenarios of transactions with Kafka's results, and records of transactional ids:
    /// crates/logic/transaction-coordinator/testdata.
    Transactions,
    /// Decisions about ACLs, ranges of addresses, names of certificates and their principals, JAAS lines, verdicts on tokens:
    /// crates/logic/security/testdata.
    Security,
    /// Answers to clients that report metrics, and reports: crates/logic/telemetry/testdata. New clients get random ids.
    Telemetry,
    /// The table of a node's configuration keys: crates/model/config/testdata.
    NodeKeys,
    /// The valid values of a node's keys: crates/model/config/testdata.
    NodeValues,
    /// The valid combinations of a node's keys: crates/model/config/testdata.
    NodeRules,
    /// The valid combinations of roles, listeners and quorums: crates/model/config/testdata.
    NodeRoles,
    /// The valid dynamic values of a node's keys: crates/model/config/testdata.
    DynamicValues,
    /// The table of topic keys: crates/model/config/testdata.
    TopicKeys,
    /// The table of the keys of groups and of subscriptions to clients' metrics: crates/model/config/testdata.
    GroupKeys,
    /// The valid settings of groups: crates/model/config/testdata.
    GroupValues,
    /// The valid settings of subscriptions to clients' metrics: crates/model/config/testdata.
    ClientMetricsValues,
    /// The keys for the environment variables of the official image: crates/model/config/testdata.
    EnvironmentKeys,
    /// The valid values of topic keys: crates/model/config/testdata.
    TopicValues,
    /// A metadata log with snapshots, and descriptions of its topics: crates/logic/metadata/testdata, crates/model/config/testdata.
    /// Kafka uses new random ids, salts and ports each time: the records and snapshots are of the same kind, not the
    /// same bytes.
    Metadata,
    /// Scenarios of a cluster with the results of Kafka's controller: crates/logic/controller/testdata.
    Controller,
    /// Topologies with the records of the test driver of Kafka Streams: crates/logic/topology/testdata.
    Topologies,
    /// What Java's regular expressions match: crates/model/java-pattern/testdata.
    Patterns,
    /// Hashes of keys: crates/client/milena-client/testdata.
    Murmur2,
    /// Assignments of partitions to consumers: crates/client/milena-client/testdata.
    Assignors,
    /// Canonical texts and verdicts of Avro's Java library: crates/logic/schemas/testdata. Needs Java 22 or newer.
    Avro,
    /// Results of Connect's converters, transforms and stores, and of Debezium's transforms: connect/connect-model/testdata.
    /// Needs Java 22 or newer.
    Connect,
}

/// Which golden bytes to create.
#[derive(Args)]
pub struct Options {
    /// Default: all.
    #[arg(value_enum)]
    golden: Vec<Golden>,
}

/// Creates the selected golden bytes.
///
/// # Errors
/// When Java, Maven or one of the programs fails.
pub fn run(options: &Options) -> anyhow::Result<()> {
    for golden in Golden::value_variants() {
        if options.golden.is_empty() || options.golden.contains(golden) {
            match golden {
                Golden::Messages => messages(),
                Golden::Records => records(),
                Golden::Logs => logs(),
                Golden::Groups => groups(),
                Golden::Transactions => transactions(),
                Golden::Security => security(),
                Golden::Telemetry => telemetry(),
                Golden::NodeKeys => config("NodeKeys", "node-keys"),
                Golden::NodeValues => config("NodeValues", "node-values"),
                Golden::NodeRules => config("NodeRules", "node-rules"),
                Golden::NodeRoles => config("NodeRoles", "node-roles"),
                Golden::DynamicValues => config("DynamicValues", "dynamic-values"),
                Golden::TopicKeys => config("TopicKeys", "topic-keys"),
                Golden::GroupKeys => config("GroupKeys", "group-keys"),
                Golden::GroupValues => config("GroupValues", "group-values"),
                Golden::ClientMetricsValues => config("ClientMetricsValues", "client-metrics-values"),
                Golden::EnvironmentKeys => config("EnvironmentKeys", "environment-keys"),
                Golden::TopicValues => config("TopicValues", "topic-values"),
                Golden::Metadata => python_module("metadata"),
                Golden::Controller => python_module("controller"),
                Golden::Topologies => python_module("topologies"),
                Golden::Patterns => {
                    printed("patterns/Verdicts", "crates/model/java-pattern/testdata/verdicts.tsv")
                }
                Golden::Murmur2 => {
                    printed("client/Murmur2", "crates/client/milena-client/testdata/murmur2.tsv")
                }
                Golden::Assignors => assignors(),
                Golden::Avro => avro(),
                Golden::Connect => connect(),
            }
            .with_context(|| format!("golden bytes of {golden:?}"))?;
        }
    }
    Ok(())
}

fn messages() -> anyhow::Result<()> {
    // The program writes to a path relative to its own directory.
    let script = "cd conformance/golden/messages && mvn --quiet --batch-mode compile exec:java";
    run_command("sh", ["-c", script])
}

const DEPENDENCY_PLUGIN: &str = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0";

fn avro() -> anyhow::Result<()> {
    let script = format!(
        "cd conformance/golden/schemas \
        && mvn --quiet --batch-mode {DEPENDENCY_PLUGIN}:copy-dependencies -DoutputDirectory=target/libs \
        && java -cp 'target/libs/*' AvroSchemas.java ../../../crates/logic/schemas/testdata \
        && java -cp 'target/libs/*' AvroData.java ../../../crates/logic/schemas/testdata"
    );
    run_command("sh", ["-c", &script])
}

fn connect() -> anyhow::Result<()> {
    let script = format!(
        "cd conformance/golden/connect \
        && mvn --quiet --batch-mode {DEPENDENCY_PLUGIN}:copy {DEPENDENCY_PLUGIN}:copy-dependencies -DoutputDirectory=target/libs \
        && java -cp 'target/libs/*' GoldenConnect.java ../../../connect/connect-model/testdata"
    );
    run_command("sh", ["-c", &script])
}

fn records() -> anyhow::Result<()> {
    let program = "conformance/golden/records/GoldenRecords.java";
    let oracle = ["conformance/oracle.py", "run", program];
    run_command("python3", oracle.into_iter().chain(["make", "crates/model/record/testdata"]))?;
    let ours = "cargo run --quiet --package record --example golden_out";
    run_command("sh", ["-c", &format!("{ours} | python3 {} read", oracle.join(" "))])
}

fn logs() -> anyhow::Result<()> {
    let program = "conformance/golden/logs/GoldenLogs.java";
    run_command(
        "python3",
        ["conformance/oracle.py", "run", program, "crates/system/storage/testdata/golden_logs.gz"],
    )
}

fn groups() -> anyhow::Result<()> {
    let program = "python3 conformance/oracle.py run conformance/golden/groups/GroupScenarios.java";
    let data = "crates/logic/group-coordinator/testdata";
    run_command("sh", ["-c", &format!("{program} {data}/scenarios/*.txt")])?;
    let some = ["one-member", "static-members", "protocols", "loading"];
    let some = some.map(|name| format!("{data}/scenarios/{name}.txt")).join(" ");
    run_command("sh", ["-c", &format!("{program} --bytes {some} > {data}/group-metadata.hex")])?;
    let some = ["consumer-static", "consumer-subscriptions", "consumer-regex", "upgrade", "downgrade"];
    let some = some.map(|name| format!("{data}/scenarios/{name}.txt")).join(" ");
    let of_consumers = "grep -E '^00(0[3-8]|10)' | sort -u";
    run_command(
        "sh",
        ["-c", &format!("{program} --bytes {some} | {of_consumers} > {data}/consumer-records.hex")],
    )?;
    let programs = [
        ("GroupRecords.java", "group-records"),
        ("TargetAssignments.java", "target-assignments"),
        ("TopicPatterns.java", "topic-patterns"),
        ("TopicPatterns.java classes", "unicode-classes"),
        ("GroupHashes.java", "group-hashes"),
    ];
    for (program, file) in programs {
        let program = format!("python3 conformance/oracle.py run conformance/golden/groups/{program}");
        run_command("sh", ["-c", &format!("{program} > {data}/{file}.tsv")])?;
    }
    python_module("offsets")
}

fn transactions() -> anyhow::Result<()> {
    let program = "python3 conformance/oracle.py run conformance/golden/transactions/Transaction";
    let data = "crates/logic/transaction-coordinator/testdata";
    run_command("sh", ["-c", &format!("{program}Scenarios.java {data}/scenarios/*.txt")])?;
    run_command("sh", ["-c", &format!("{program}Records.java > {data}/transaction-records.tsv")])
}

fn security() -> anyhow::Result<()> {
    let programs = [
        ("AclDecisions.java", "acl-decisions"),
        ("AddressRanges.java", "address-ranges"),
        ("KerberosNames.java", "kerberos-names"),
        ("Names.java distinguished", "distinguished-names"),
        ("Names.java mapped", "mapped-names"),
        ("Names.java jaas", "jaas"),
        ("TokenVerdicts.java", "token-verdicts"),
    ];
    for (program, file) in programs {
        let program = format!("python3 conformance/oracle.py run conformance/golden/security/{program}");
        run_command("sh", ["-c", &format!("{program} > crates/logic/security/testdata/{file}.tsv")])?;
    }
    Ok(())
}

fn telemetry() -> anyhow::Result<()> {
    for (program, file) in [("Subscriptions", "subscriptions"), ("Reports", "reports")] {
        let program =
            format!("python3 conformance/oracle.py run conformance/golden/telemetry/{program}.java");
        run_command("sh", ["-c", &format!("{program} > crates/logic/telemetry/testdata/{file}.tsv")])?;
    }
    Ok(())
}

fn assignors() -> anyhow::Result<()> {
    printed("client/Assignors", "crates/client/milena-client/testdata/assignors.tsv")?;
    printed_with("client/Assignors", &["racks"], "crates/client/milena-client/testdata/assignors-racks.tsv")
}

/// A program in `conformance/golden/config` that prints a table for the tests of the crate `config`.
fn config(program: &str, table: &str) -> anyhow::Result<()> {
    printed(&format!("config/{program}"), &format!("crates/model/config/testdata/{table}.tsv"))
}

/// A Python program in `conformance/golden`. It runs as a module, so that it can import the harness.
fn python_module(name: &str) -> anyhow::Result<()> {
    run_command("sh", ["-c", &format!("cd conformance && python3 -m golden.{name}")])
}

/// A Java program that prints its file; `program` is its path in `conformance/golden`, without `.java`.
fn printed(program: &str, file: &str) -> anyhow::Result<()> {
    printed_with(program, &[], file)
}

fn printed_with(program: &str, arguments: &[&str], file: &str) -> anyhow::Result<()> {
    let path = root().join(file);
    let status = Command::new("python3")
        .args(["conformance/oracle.py", "run", &format!("conformance/golden/{program}.java")])
        .args(arguments)
        .current_dir(root())
        .stdout(Stdio::from(File::create(&path).with_context(|| path.display().to_string())?))
        .status()?;
    if !status.success() {
        bail!("{program} failed: {status}");
    }
    Ok(())
}
