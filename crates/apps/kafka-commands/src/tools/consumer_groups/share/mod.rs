//! `kafka-share-groups`. Like Kafka's, it ends with 0 when a request fails.

mod actions;
mod describe;

use types::ErrorCode;

use super::flags::{self, Demands, GROUPS};
use super::group_type::GroupType;
use super::{cause, check_available, perform};
use crate::connect::{COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome};
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};

const SYNTAX: Syntax = Syntax {
    name: "kafka-share-groups",
    about: "Lists, describes and deletes share groups, and changes their start offsets.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        flags::TIMEOUT,
        switch("list", "Print the names of share groups."),
        switch("describe", "Print the start offsets and the lag of groups."),
        flags::DELETE,
        switch("reset-offsets", "Change the start offsets of a group that has no members."),
        flags::DELETE_OFFSETS,
        flags::GROUP,
        switch("all-groups", "All share groups."),
        value("topic", "NAME[:0,1,...]", "A topic, or some of its partitions; may be repeated."),
        switch("all-topics", "All partitions in which the group has offsets."),
        flags::OFFSETS,
        flags::MEMBERS,
        flags::STATE,
        switch("verbose", "With --describe: also print epochs."),
        flags::TO_EARLIEST,
        flags::TO_LATEST,
        switch("to-current", "Reset to the start offset, or else to the end."),
        flags::TO_OFFSET,
        flags::TO_DATETIME,
        flags::FROM_FILE,
        switch("dry-run", "Only print the new offsets."),
        switch("execute", "Change the offsets."),
        flags::EXPORT,
    ],
};

const ACTIONS: [&str; 5] = ["list", "describe", "delete", "reset-offsets", "delete-offsets"];
const SCOPES: [&str; 3] = ["all-topics", "from-file", "topic"];
const TARGETS: [&str; 6] =
    ["from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"];

const SHARE: GroupType = GroupType {
    name: "Share",
    states: &["Stable", "Dead", "Empty"],
    not_listed: cause,
    not_found: |group| {
        Exception::of_code(ErrorCode::GroupIdNotFound, Some(format!("Group '{group}' is not a share group.")))
    },
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    check(&options)?;
    let action =
        options.action(&ACTIONS, "--list, --describe, --delete, --reset-offsets, --delete-offsets.")?;
    perform(&options, "share", async |admin| match action {
        "list" => SHARE.list(admin, &options).await,
        "describe" => describe::describe(admin, &options).await,
        "delete" => actions::delete(admin, &options).await,
        "delete-offsets" => actions::delete_offsets(admin, &options).await,
        _ => actions::reset(admin, &options).await,
    })
}

fn check(options: &Options) -> Outcome {
    check_available(options)?;
    options.require(&[SERVER.name])?;
    Demands(options, "describe").one_of(&GROUPS)?.single_view(&["members", "offsets", "state"])?;
    Demands(options, "delete")
        .that(options.count(&GROUPS) > 0, "takes the options [group] or [all-groups].")?
        .that(options.count(&GROUPS) < 2, "takes either [group] or [all-groups], not both.")?
        .that(
            options.count(&["topic", "all-topics"]) == 0,
            "does not take the options [topic] or [all-topics].",
        )?;
    Demands(options, "delete-offsets")
        .that(options.count(&["group", "topic"]) == 2, "takes the following options: [group], [topic]")?;
    Demands(options, "reset-offsets")
        .single_mode()?
        .that(options.has("group"), "takes the option: [group]")?
        .one_of(&SCOPES)?
        .one_of(&TARGETS)?;
    if options.has("reset-offsets") {
        SCOPES.iter().rev().try_for_each(|scope| options.exclude(scope, &SCOPES))?;
        TARGETS.iter().try_for_each(|target| options.exclude(target, &TARGETS))?;
    }
    options.exclude("group", &["all-groups", "list"])?;
    options.exclude("topic", &["list", "describe"])
}
