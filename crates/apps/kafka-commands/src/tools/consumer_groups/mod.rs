//! `kafka-consumer-groups`. Like Kafka's, it ends with 0 when a request fails.

mod delete;
mod describe;
mod flags;
mod group_type;
mod list;
mod reset;
pub(crate) mod share;
pub(crate) mod streams;

use std::collections::BTreeSet;
use std::fmt::Display;

use client::admin::Admin;
use types::TopicPartition;

use self::flags::Demands;
use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, illegal};
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value, wrong};
use crate::{complain, java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-consumer-groups",
    about: "Lists, describes and deletes consumer groups, and changes their committed offsets.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        flags::TIMEOUT,
        switch("list", "Print the names of groups."),
        switch("describe", "Print the offsets and the lag of groups."),
        flags::DELETE,
        switch("reset-offsets", "Change the offsets of groups that have no members."),
        flags::DELETE_OFFSETS,
        value("validate-regex", "PATTERN", "Check a regular expression for subscriptions."),
        flags::GROUP,
        switch("all-groups", "All consumer groups."),
        value("topic", "NAME[:0,1,...]", "A topic, or some of its partitions; may be repeated."),
        switch("all-topics", "All partitions in which the group has offsets."),
        flags::OFFSETS,
        flags::MEMBERS,
        flags::STATE,
        value("type", "TYPES", "With --list: print the types of groups, or only the groups of these.")
            .optional_value(),
        switch("verbose", "With --describe: also print epochs and assignments."),
        flags::TO_EARLIEST,
        flags::TO_LATEST,
        flags::TO_CURRENT,
        flags::TO_OFFSET,
        flags::SHIFT_BY,
        flags::TO_DATETIME,
        flags::BY_DURATION,
        flags::FROM_FILE,
        switch("dry-run", "Only print the new offsets. This is the default."),
        switch("execute", "Commit the new offsets."),
        flags::EXPORT,
    ],
};

const ACTIONS: [&str; 6] =
    ["list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex"];

/// The options that say where offsets are reset to.
const TARGETS: [&str; 8] = [
    "to-offset",
    "to-datetime",
    "by-duration",
    "to-earliest",
    "to-latest",
    "to-current",
    "shift-by",
    "from-file",
];

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    check(&options)?;
    let action = options.action(
        &ACTIONS,
        "--list, --describe, --delete, --reset-offsets, --delete-offsets, --validate-regex",
    )?;
    if action == "validate-regex" {
        validate(options.text(action)?);
        return Ok(());
    }
    perform(&options, "consumer", async |admin| match action {
        "list" => list::list(admin, &options).await,
        "describe" => describe::describe(admin, &options).await,
        "delete" => delete::groups(admin, &options).await,
        "delete-offsets" => delete::offsets(admin, &options).await,
        _ => reset::reset(admin, &options).await,
    })
}

/// Does an action on groups of this kind, and prints its failure.
fn perform(options: &Options, kind: &str, action: impl AsyncFnOnce(&Admin) -> Outcome) -> Outcome {
    connected(options, action).map_err(|stop| {
        stop.caught(|exception| {
            if exception.is_illegal_argument() && !exception.is_of_parser() {
                return options.usage(exception.message);
            }
            print_failure(&format!("Executing {kind} group command"), &exception);
            Stop::Exit(0)
        })
    })
}

fn connected(options: &Options, action: impl AsyncFnOnce(&Admin) -> Outcome) -> Outcome {
    connect::run(async {
        let mut properties =
            connect::load_properties(options.one(COMMAND_CONFIG.name)?).map_err(Stop::unchecked)?;
        properties
            .set("default.api.timeout.ms", options.number::<u32>("timeout")?.unwrap_or(30_000).to_string());
        action(&connect::admin_with(options, properties)?).await
    })
}

/// Refuses options that need another action.
fn check_available(options: &Options) -> Outcome {
    let with = [
        ("members", "describe"),
        ("verbose", "describe"),
        ("offsets", "describe"),
        ("state", "describe"),
        ("topology", "describe"),
        ("type", "list"),
    ];
    let is_available =
        |flag: &str, action: &str| options.has(action) || (flag == "state" && options.has("list"));
    let unavailable =
        with.into_iter().filter(|(flag, action)| options.has(flag) && !is_available(flag, action));
    let unavailable: Vec<&str> = unavailable.map(|(flag, _)| flag).collect();
    if !unavailable.is_empty() {
        return Err(wrong(format!(
            "Option(s) [{}] are unavailable given other options on the command line",
            unavailable.join(", ")
        )));
    }
    Ok(())
}

fn check(options: &Options) -> Outcome {
    check_available(options)?;
    if !options.has("validate-regex") {
        options.require(&[SERVER.name])?;
    }
    let groups = ["group", "all-groups"];
    Demands(options, "describe").one_of(&groups)?.single_view(&["members", "offsets", "state"])?;
    Demands(options, "delete").one_of(&groups)?;
    if options.has("delete") && options.has("topic") {
        return Err(options
            .usage("The consumer does not support topic-specific offset deletion from a consumer group."));
    }
    Demands(options, "delete-offsets")
        .that(options.count(&["group", "topic"]) == 2, "takes the following options: [group], [topic]")?;
    if options.has("reset-offsets") {
        let reset = Demands(options, "reset-offsets");
        if options.count(&["dry-run", "execute"]) > 0 {
            reset.single_mode()?;
        } else {
            complain!(
                "WARN: No action will be performed as the --execute option is missing. In version 5.0, this command will require \
                 either --dry-run or --execute to be specified. You should add the --dry-run option explicitly if you are \
                 scripting this command and want to keep the current default behavior without prompting."
            );
        }
        reset.one_of(&groups)?;
        TARGETS.iter().try_for_each(|target| options.exclude(target, &TARGETS))?;
    }
    options.exclude("group", &["all-groups", "list"])?;
    options.exclude("topic", &["list", "describe"])
}

fn validate(pattern: &str) {
    match regex::Regex::new(pattern) {
        Ok(_) => say!("The regular expression `{pattern}` is valid."),
        Err(error) => {
            let error = error.to_string();
            let reason = match error.rsplit("error: ").next().unwrap_or_default() {
                "unclosed group" => "missing closing )",
                "unclosed character class" => "missing closing ]",
                "repetition operator missing expression" => "missing argument to repetition operator",
                other => other,
            };
            say!("The regular expression `{pattern}` is invalid: {reason}.");
        }
    }
}

fn print_error(message: impl Display) {
    say!("\nError: {message}");
}

fn print_failure(action: &str, exception: &Exception) {
    print_error(format!("{action} failed due to {}", exception.message));
    complain!("{exception}");
}

/// The failure of a call, as Kafka's commands pass it on.
fn cause(stop: impl Into<Stop>) -> Stop {
    stop.into().caught(|exception| exception.unwrapped().clone().into())
}

/// The groups of `--group` or `--all-groups`, sorted.
async fn chosen(admin: &Admin, options: &Options) -> Outcome<Vec<String>> {
    if options.has("all-groups") {
        return list::names(admin).await;
    }
    Ok(options.all("group").into_iter().map(str::to_owned).collect::<BTreeSet<_>>().into_iter().collect())
}

/// What `--topic` names: single partitions, and whole topics.
fn named_partitions(options: &Options) -> Outcome<(BTreeSet<TopicPartition>, Vec<String>)> {
    let (mut partitions, mut topics) = (BTreeSet::new(), BTreeSet::new());
    for text in options.all("topic") {
        if !text.contains(':') {
            topics.insert(text.to_owned());
            continue;
        }
        let [topic, indexes] = java::split(text, ':')[..] else {
            return Err(illegal(format!("Invalid topic arg '{text}', expected topic name and partitions")));
        };
        for index in java::split(indexes, ',') {
            let invalid =
                |_| illegal(format!("Invalid partition '{index}' specified in topic arg '{text}''"));
            partitions.insert(TopicPartition::new(topic, index.parse::<i32>().map_err(invalid)?));
        }
    }
    Ok((partitions, topics.into_iter().collect()))
}
