//! `kafka-streams-groups`. Unlike the commands for other groups, Kafka's ends with 1 when a request fails.

mod delete;
mod describe;
mod offsets;

use client::admin::{Admin, StreamsGroupDescription, StreamsGroupDetails, StreamsTopology};

use super::flags::{self, Demands, GROUPS};
use super::group_type::GroupType;
use super::{TARGETS, check_available, connected, print_failure};
use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, ILLEGAL_ARGUMENT, Outcome, Stop, all};
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, bracketed, switch, value};

const SYNTAX: Syntax = Syntax {
    name: "kafka-streams-groups",
    about: "Lists, describes and deletes streams groups, and changes their committed offsets.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        flags::TIMEOUT,
        switch("list", "Print the names of streams groups."),
        switch("describe", "Print the lag of the active tasks of groups."),
        flags::DELETE,
        switch("reset-offsets", "Change the offsets of groups that have no members."),
        flags::DELETE_OFFSETS,
        flags::GROUP,
        switch("all-groups", "All streams groups."),
        value("input-topic", "NAME[:0,1,...]", "A topic, or some of its partitions; may be repeated."),
        switch("all-input-topics", "All partitions of source topics in which the group has offsets."),
        flags::OFFSETS,
        flags::MEMBERS,
        flags::STATE,
        switch("topology", "With --describe: the sources, processors and sinks of the application."),
        switch("verbose", "With --describe: also print offsets, epochs and target assignments."),
        flags::TO_EARLIEST,
        flags::TO_LATEST,
        flags::TO_CURRENT,
        flags::TO_OFFSET,
        flags::SHIFT_BY,
        flags::TO_DATETIME,
        flags::BY_DURATION,
        flags::FROM_FILE,
        value(NAMED_INTERNAL, "NAME", "After a reset, delete this topic; may be repeated."),
        switch(ALL_INTERNAL, "After a reset or --delete, delete the changelogs and repartition topics."),
        switch("dry-run", "Only print the new offsets."),
        switch("execute", "Commit the new offsets."),
        flags::EXPORT,
    ],
};

const ACTIONS: [&str; 5] = ["list", "describe", "delete", "reset-offsets", "delete-offsets"];
const SCOPES: [&str; 2] = ["all-input-topics", "input-topic"];
const NAMED_INTERNAL: &str = "delete-internal-topic";
const ALL_INTERNAL: &str = "delete-all-internal-topics";

const STREAMS: GroupType = GroupType {
    name: "Streams",
    states: &["Stable", "Dead", "Empty", "Assigning", "Reconciling", "NotReady"],
    not_listed: Stop::unchecked,
    not_found: |group| {
        Exception::new(ILLEGAL_ARGUMENT, format!("Group '{group}' does not exist or is not a streams group."))
    },
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let mut options = SYNTAX.parse(words)?;
    check(&options)?;
    let action =
        options.action(&ACTIONS, "--list, --describe, --delete, --reset-offsets, or --delete-offsets.")?;
    options.rename("input-topic", "topic");
    let done = connected(&options, async |admin| match action {
        "list" if options.has("state") => {
            GroupType { not_listed: |stop| stop, ..STREAMS }.list(admin, &options).await
        }
        "list" => STREAMS.list(admin, &options).await,
        "describe" => describe::describe(admin, &options).await,
        "delete" => delete::groups(admin, &options).await,
        "delete-offsets" => offsets::delete(admin, &options).await,
        _ => offsets::reset(admin, &options).await,
    });
    done.map_err(|stop| {
        stop.caught(|exception| {
            if exception.is_illegal_argument() {
                return options.usage(exception.message);
            }
            print_failure("Executing streams group command", &exception);
            Stop::Exit(1)
        })
    })
}

fn check(options: &Options) -> Outcome {
    check_available(options)?;
    options.require(&[SERVER.name])?;
    let (groups, has_scope) = (options.all("group"), options.count(&SCOPES) > 0);
    let (resets, executes) = (options.has("reset-offsets"), options.has("execute"));
    Demands(options, "describe")
        .one_of(&GROUPS)?
        .single_view(&["members", "offsets", "state", "topology"])?;
    Demands(options, "delete").one_of(&GROUPS)?;
    if options.has("delete") && has_scope {
        return Err(options
            .usage("Kafka Streams does not support topic-specific offset deletion from a streams group."));
    }
    Demands(options, "delete-offsets")
        .that(
            has_scope && !groups.is_empty(),
            &format!("takes the [group] and one of these options: {}", bracketed(&SCOPES)),
        )?
        .that(
            groups.len() == 1,
            &format!("supports only one [group] at a time, but found: [{}]", groups.join(", ")),
        )?;
    Demands(options, "reset-offsets").single_mode()?.one_of(&GROUPS)?;
    if resets {
        TARGETS.iter().try_for_each(|target| options.exclude(target, &TARGETS))?;
    }
    Demands(options, ALL_INTERNAL)
        .one_of(&["delete", "reset-offsets"])?
        .that(executes || !resets, "takes [execute] when [reset-offsets] is used.")?;
    Demands(options, NAMED_INTERNAL).that(
        (resets && executes) || options.has(ALL_INTERNAL),
        "takes [reset-offsets] when [execute] is used.",
    )?;
    if !resets && (executes || options.has("dry-run")) {
        return Err(options.usage("Only Option [reset-offsets] accepts [execute] or [dry-run]"));
    }
    options.exclude("list", &["members", "offsets", "topology"])?;
    options.exclude("group", &["all-groups", "list"])?;
    options.exclude("input-topic", &["list", "describe"])
}

/// A group, and its topology. Like Java's admin client, it fails for a group without one.
async fn described(
    admin: &Admin,
    options: &Options,
    group: &str,
) -> Outcome<(StreamsGroupDescription, StreamsTopology)> {
    connect::reach(admin, "describeStreamsGroups(api=FIND_COORDINATOR)").await?;
    let details = StreamsGroupDetails { topology_description: options.has("topology"), ..Default::default() };
    let found = all(admin.describe_streams_groups(&[group.to_owned()], details).await?)?.pop();
    let missing = || Exception::new("java.lang.IllegalStateException", "Topology information is missing");
    found
        .and_then(|(_, mut it)| it.topology.take().map(|topology| (it, topology)))
        .ok_or_else(|| missing().of_call().into())
}
