//! `kafka-topics`.

mod change;
mod describe;

use client::admin::Admin;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Outcome, illegal};
use crate::print::joined;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::topic_filter::{self, Internal, TopicFilter};
use crate::{complain, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-topics",
    about: "Lists, describes, creates and deletes topics, and adds partitions.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        switch("list", "Print the names of topics."),
        switch("describe", "Print the settings and partitions of topics."),
        switch("create", "Create a topic."),
        switch("alter", "Add partitions. kafka-configs changes settings."),
        switch("delete", "Delete topics with their records."),
        value("topic", "NAME", "The topic; a regular expression, except with --create."),
        value("topic-id", "ID", "The topic to describe, by its id."),
        value(
            "partitions",
            "COUNT",
            "The number of partitions; with --create, the default is the cluster's.",
        ),
        value(
            "replication-factor",
            "COUNT",
            "The number of replicas of each partition; the default is the cluster's.",
        ),
        value("replica-assignment", "1:2,2:3", "The brokers of each partition, the preferred leader first."),
        value("config", "KEY=VALUE", "A setting of the new topic; may be repeated."),
        value("delete-config", "KEY", "Has no effect since Kafka 4.0."),
        switch("if-exists", "A missing topic is no error."),
        switch("if-not-exists", "With --create: an existing topic is no error."),
        switch("exclude-internal", "Omit the cluster's own topics."),
        switch("topics-with-overrides", "Describe only topics with settings that are not the defaults."),
        switch("under-replicated-partitions", "Describe only partitions with replicas that are not in sync."),
        switch(
            "under-min-isr-partitions",
            "Describe only partitions with fewer in-sync replicas than the minimum.",
        ),
        switch(
            "at-min-isr-partitions",
            "Describe only partitions with exactly the minimum of in-sync replicas.",
        ),
        switch("unavailable-partitions", "Describe only partitions without a leader."),
        value(
            "partition-size-limit-per-response",
            "COUNT",
            "The most partitions in one response; the default is 2000.",
        ),
    ],
};

const ACTIONS: [&str; 5] = ["list", "describe", "create", "alter", "delete"];

/// The options that choose partitions by their state.
const REPORTS: [&str; 4] = [
    "under-replicated-partitions",
    "under-min-isr-partitions",
    "at-min-isr-partitions",
    "unavailable-partitions",
];

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    let action = options.action(&ACTIONS, "--list, --describe, --create, --alter or --delete")?;
    check(&options, action)?;
    let admin = connect::admin(&options)?;
    let done = connect::run(async {
        match action {
            "list" => {
                say!("{}", joined(matching(&admin, &options).await?, "\n"));
                Ok(())
            }
            "describe" => describe::describe(&admin, &options).await,
            "create" => change::create(&admin, &options).await,
            "alter" => change::add_partitions(&admin, &options).await,
            _ => change::delete(&admin, &options).await,
        }
    });
    done.map_err(|stop| stop.while_executing("topic"))
}

fn check(options: &Options, action: &str) -> Outcome {
    if options.has("delete-config") {
        complain!(
            "delete-config option is no longer supported and deprecated since version 4.0. The config will be fully removed \
             in future releases."
        );
    }
    if !options.has(SERVER.name) {
        return Err(illegal("--bootstrap-server must be specified"));
    }
    match (action, options.count(&["topic", "topic-id"])) {
        ("describe", 0) if options.has("if-exists") => {
            return Err(options.usage("--topic or --topic-id is required to describe a topic"));
        }
        ("describe", 2) if options.has("if-exists") => {
            say!(
                "Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID"
            );
        }
        ("list" | "describe", _) => {}
        _ => options.require(&["topic"])?,
    }
    if action == "alter" {
        if options.has("config") {
            return Err(options.usage(
                "Option combination \"[[bootstrap-server], [config]]\" can't be used with option \"[alter]\" (To alter topic \
                 configurations, the kafka-configs tool can be used.)",
            ));
        }
        options.require(&["partitions"])?;
    }
    let only_with = |name: &str, actions: &[&str]| {
        if actions.contains(&action) { Ok(()) } else { options.exclude(name, &[action]) }
    };
    only_with("config", &["create"])?;
    only_with("partitions", &["alter", "create"])?;
    only_with("replication-factor", &["create"])?;
    only_with("replica-assignment", &["alter", "create"])?;
    if action == "create" {
        options.exclude("replica-assignment", &["partitions", "replication-factor"])?;
    }
    for report in REPORTS {
        only_with(report, &["describe"])?;
        options.exclude(report, &["topics-with-overrides"])?;
    }
    only_with("topics-with-overrides", &["describe"])?;
    only_with("if-exists", &["alter", "delete", "describe"])?;
    only_with("if-not-exists", &["create"])?;
    only_with("exclude-internal", &["list", "describe"])
}

/// The topics that `--topic` matches; all without it.
async fn matching(admin: &Admin, options: &Options) -> Outcome<Vec<String>> {
    let pattern = options.one("topic")?;
    let topics = topic_filter::listed(admin, Internal::excluded_if(options.has("exclude-internal"))).await?;
    let filter = TopicFilter::new(pattern.unwrap_or(".*"))?;
    Ok(topics.into_iter().map(|topic| topic.name).filter(|name| filter.allows(name)).collect())
}

/// Same as [`matching`], but none is an error unless `--if-exists` allows it.
async fn existing(admin: &Admin, options: &Options) -> Outcome<Vec<String>> {
    let (topics, pattern) = (matching(admin, options).await?, options.text("topic")?);
    if topics.is_empty() && !pattern.is_empty() && !options.has("if-exists") {
        return Err(illegal(format!("Topic '{pattern}' does not exist as expected")));
    }
    Ok(topics)
}
