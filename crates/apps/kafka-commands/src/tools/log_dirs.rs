//! `kafka-log-dirs`.

use std::collections::BTreeSet;

use client::admin::{FencedBrokers, LogDirDescription, ReplicaFilter};
use types::NodeId;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, failed};
use crate::json_file::quoted;
use crate::print::{joined, or};
use crate::syntax::plain::Syntax;
use crate::syntax::{switch, value};
use crate::{java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-log-dirs",
    about: "Prints the data directories of brokers with the size of each replica, as JSON.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        switch("describe", "Print them. This option is required."),
        value("topic-list", "NAME,...", "Only the replicas of these topics."),
        value("broker-list", "ID,...", "Only these brokers."),
    ],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    options.require(&[SERVER.name, "describe"])?;
    let admin = connect::admin(&options)?;
    let listed = |name| options.text(name).map(|text| text.split(',').filter(|word| !word.is_empty()));
    let topics: BTreeSet<&str> = listed("topic-list")?.collect();
    let named: BTreeSet<NodeId> =
        listed("broker-list")?.map(|id| java::number(id).map(NodeId)).collect::<Result<_, _>>()?;
    connect::run(async {
        connect::reach(&admin, "listNodes").await?;
        let known: BTreeSet<NodeId> =
            admin.describe_cluster(FencedBrokers::Excluded).await?.nodes.iter().map(|it| it.id).collect();
        if !named.is_subset(&known) {
            return Err(failed(format!(
                "ERROR: The given brokers do not exist from --broker-list: {}. Current existent brokers: {}",
                joined(named.difference(&known), ","),
                joined(&known, ",")
            )));
        }
        let asked = if named.is_empty() { known } else { named };
        say!("Querying brokers for log directories information");
        let mut brokers = Vec::new();
        for broker in &asked {
            let directories = admin.describe_log_dirs(*broker, ReplicaFilter::All).await?;
            let directories = joined(directories.iter().map(|it| directory(it, &topics)), ",");
            brokers.push(format!(r#"{{"broker":{broker},"logDirs":[{directories}]}}"#));
        }
        say!("Received log directory information from brokers {}", joined(asked, ","));
        say!(r#"{{"brokers":[{}],"version":1}}"#, brokers.join(","));
        Ok(())
    })
}

fn directory(directory: &LogDirDescription, topics: &BTreeSet<&str>) -> String {
    let replicas =
        directory.partitions.iter().filter(|(it, _)| topics.is_empty() || topics.contains(&*it.topic));
    let replicas = replicas.map(|(partition, it)| {
        let partition = quoted(&partition.to_string());
        format!(
            r#"{{"partition":{partition},"size":{},"offsetLag":{},"isFuture":{}}}"#,
            it.bytes, it.offset_lag, it.is_future
        )
    });
    let error = or(directory.error.map(|code| quoted(Exception::of_code(code, None).class())), "null");
    format!(
        r#"{{"partitions":[{}],"error":{error},"logDir":{}}}"#,
        joined(replicas, ","),
        quoted(&directory.path)
    )
}
