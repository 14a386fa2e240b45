//! `kafka-share-groups`. Like Kafka's, it ends with 0 when a request fails.

mod actions;
mod describe;

use super::{check_available, perform};
use crate::connect::{COMMAND_CONFIG, SERVER};
use crate::exception::Outcome;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, bracketed, switch, value};

const SYNTAX: Syntax = Syntax {
    name: "kafka-share-groups",
    about: "Lists, describes and deletes share groups, and changes their start offsets.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        value("timeout", "MS", "How long a request may take; the default is 30000."),
        switch("list", "Print the names of share groups."),
        switch("describe", "Print the start offsets and the lag of groups."),
        switch("delete", "Delete groups that have no members."),
        switch("reset-offsets", "Change the start offsets of a group that has no members."),
        switch("delete-offsets", "Delete the offsets of a group in topics."),
        value("group", "ID", "A group; may be repeated."),
        switch("all-groups", "All share groups."),
        value("topic", "NAME[:0,1,...]", "A topic, or some of its partitions; may be repeated."),
        switch("all-topics", "All partitions in which the group has offsets."),
        switch("offsets", "With --describe: a line for each partition. This is the default."),
        switch("members", "With --describe: a line for each member."),
        value("state", "STATES", "Print the states of groups; with --list, only the groups in these.")
            .optional_value(),
        switch("verbose", "With --describe: also print epochs."),
        switch("to-earliest", "Reset to the first record."),
        switch("to-latest", "Reset to the end."),
        switch("to-current", "Reset to the start offset, or else to the end."),
        value("to-offset", "OFFSET", "Reset to this offset."),
        value(
            "to-datetime",
            "TIME",
            "Reset to the first record since a time such as 2026-11-21T15:04:05.000.",
        ),
        value("from-file", "FILE", "Reset to the offsets in a file that --export has printed."),
        switch("dry-run", "Only print the new offsets."),
        switch("execute", "Change the offsets."),
        switch("export", "Print the new offsets as CSV."),
    ],
};

const ACTIONS: [&str; 5] = ["list", "describe", "delete", "reset-offsets", "delete-offsets"];
const GROUPS: [&str; 2] = ["all-groups", "group"];
const SCOPES: [&str; 3] = ["all-topics", "from-file", "topic"];
const TARGETS: [&str; 6] =
    ["from-file", "to-current", "to-datetime", "to-earliest", "to-latest", "to-offset"];

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    check(&options)?;
    let action =
        options.action(&ACTIONS, "--list, --describe, --delete, --reset-offsets, --delete-offsets.")?;
    perform(&options, "share", async |admin| match action {
        "list" => actions::list(admin, &options).await,
        "describe" => describe::describe(admin, &options).await,
        "delete" => actions::delete(admin, &options).await,
        "delete-offsets" => actions::delete_offsets(admin, &options).await,
        _ => actions::reset(admin, &options).await,
    })
}

fn check(options: &Options) -> Outcome {
    check_available(options)?;
    options.require(&[SERVER.name])?;
    let one_of = |names: &[&str]| {
        (options.count(names) == 0, format!("takes one of these options: {}", bracketed(names)))
    };
    let views = ["members", "offsets", "state"];
    let (groups, modes) = (options.count(&GROUPS), options.count(&["dry-run", "execute"]));
    let mistakes = [
        ("describe", one_of(&GROUPS)),
        (
            "describe",
            (options.count(&views) > 1, format!("takes at most one of these options: {}", bracketed(&views))),
        ),
        ("describe", (!options.all("state").is_empty(), "does not take a value for [state]".into())),
        ("delete", (groups == 0, "takes the options [group] or [all-groups].".into())),
        ("delete", (groups == 2, "takes either [group] or [all-groups], not both.".into())),
        (
            "delete",
            (
                options.count(&["topic", "all-topics"]) > 0,
                "does not take the options [topic] or [all-topics].".into(),
            ),
        ),
        (
            "delete-offsets",
            (options.count(&["group", "topic"]) < 2, "takes the following options: [group], [topic]".into()),
        ),
        ("reset-offsets", (modes == 2, "only accepts one of [execute] and [dry-run]".into())),
        ("reset-offsets", (modes == 0, "takes the option: [execute] or [dry-run]".into())),
        ("reset-offsets", (!options.has("group"), "takes the option: [group]".into())),
        ("reset-offsets", one_of(&SCOPES)),
        ("reset-offsets", one_of(&TARGETS)),
    ];
    if let Some((action, (_, what))) =
        mistakes.into_iter().find(|(action, (is_wrong, _))| *is_wrong && options.has(action))
    {
        return Err(options.usage(format!("Option [{action}] {what}")));
    }
    if options.has("reset-offsets") {
        SCOPES.iter().rev().try_for_each(|scope| options.exclude(scope, &SCOPES))?;
        TARGETS.iter().try_for_each(|target| options.exclude(target, &TARGETS))?;
    }
    options.exclude("group", &["all-groups", "list"])?;
    options.exclude("topic", &["list", "describe"])
}
