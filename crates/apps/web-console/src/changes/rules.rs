//! The changes of rules and their dead letters. Each is a verb of `milena rule`. No form takes a secret.

use super::Kind::{Choice, Fixed, Flag, Lines, Number, Text};
use super::buses::{BUS, CONNECT, DESCRIPTION, change, identity, to_bus, with};
use super::{Change, Field, lines};
use crate::command::Command;
use crate::query::Query;

pub(crate) const CREATE: &str = "create-rule";
pub(crate) const SET: &str = "set-rule";
pub(crate) const SET_TARGET: &str = "set-target";

/// The fields that are named like members of a rule.
pub(crate) const PARTS: [&str; 4] = ["pattern", "condition", "schedule", "description"];

const RULE: Field = Field::new("rule", "Rule", Fixed);
const TARGET: Field = Field::new("target", "Target", Fixed);
const PATTERN: Field = Field::new("pattern", "Pattern", Lines)
    .hint(r#"Such as {"type": ["order"]}. Without a pattern and a schedule, every event matches."#);
const CONDITION: Field =
    Field::new("condition", "Condition", Lines).hint("In CEL, such as event.data.paid < event.data.total.");
const SCHEDULE: Field = Field::new("schedule", "Schedule", Text)
    .hint("Such as rate(5 minutes), or cron(0 8 ? * MON-FRI *) in UTC.");
const TARGETS: Field = Field::new("destination", "Targets", Lines)
    .hint("The URL of a webhook, or a topic, on each line.")
    .required();
const TEMPLATE: Field = Field::new("template", "Template", Lines)
    .hint(r#"Sent in place of the event, such as {"sum": <total>}."#);
const VARIABLES: Field =
    Field::new("variable", "Variables", Lines).hint("One on each line, such as total=$.data.total.");
const ORDER: Field = Field::new(
    "order",
    "Order at a webhook",
    Choice(&[("", "any"), ("key", "the order of the bus, for each key")]),
);
const RATE: Field = Field::new("rate", "Requests per second", Text).hint("Empty for no limit.");
const LETTERS: &[Field] = &[
    BUS,
    CONNECT,
    Field::new("rule", "Rule", Text).hint("Empty for all rules."),
    Field::new("target", "Target", Text).hint("Empty for all targets."),
];

pub(crate) const RULE_CHANGES: &[Change] = &[
    change(
        [CREATE, "Create a rule"],
        &[
            BUS,
            CONNECT,
            Field::new("rule", "Name", Text).required(),
            PATTERN,
            TARGETS,
            CONDITION,
            SCHEDULE,
            TEMPLATE,
            VARIABLES,
            ORDER,
            RATE,
            DESCRIPTION,
        ],
        |values| vec![defining(command("rule create", values), CREATE, values)],
        to_rule,
    ),
    change(
        [SET, "Change the rule"],
        &[BUS, CONNECT, RULE, PATTERN, TARGETS, CONDITION, SCHEDULE, DESCRIPTION],
        |values| vec![defining(command("rule set", values), SET, values)],
        to_rule,
    ),
    change(
        [SET_TARGET, "Change the target"],
        &[
            BUS,
            CONNECT,
            RULE,
            TARGET,
            Field::new("destination", "URL or topic", Text).required(),
            TEMPLATE.hint("Empty keeps the present transform."),
            Field::new("whole", "No transform: send the whole event", Flag),
            VARIABLES,
            ORDER,
            RATE,
            Field::new("max-attempts", "Attempts for an event", Number)
                .hint("Empty for no limit but its age."),
        ],
        |values| vec![defining(command("rule set", values), SET_TARGET, values)],
        to_rule,
    ),
    change(
        ["enable-rule", "Enable the rule"],
        &[BUS, CONNECT, RULE],
        |values| vec![command("rule enable", values)],
        to_rule,
    ),
    change(
        ["disable-rule", "Disable the rule"],
        &[BUS, CONNECT, RULE],
        |values| vec![command("rule disable", values)],
        to_rule,
    ),
    change(
        ["delete-rule", "Delete the rule"],
        &[BUS, CONNECT, RULE],
        |values| vec![command("rule delete", values)],
        to_bus,
    ),
    change(
        ["rotate-secret", "Rotate the secret"],
        &[BUS, CONNECT, RULE, TARGET],
        |values| vec![command("rule rotate-secret", values)],
        to_rule,
    ),
    change(
        ["send-back-to-target", "Send dead letters back"],
        LETTERS,
        |values| vec![of_letters("rule send-back", values)],
        to_letters,
    ),
    change(
        ["discard-letters", "Discard dead letters"],
        LETTERS,
        |values| vec![of_letters("rule discard", values)],
        to_letters,
    ),
];

/// A command for the bus, the rule and the target that `values` name.
pub(crate) fn command(verb: &'static str, values: &Query) -> Command {
    with(Command::new(verb).arguments(values.get("rule")), values, &["bus", "target", "connect"])
}

/// A command for the dead letters that `values` name; without a rule, for all letters of the bus.
pub(crate) fn of_letters(verb: &'static str, values: &Query) -> Command {
    command(verb, values).flag_if("all", !values.has("rule") && !values.has("target"))
}

/// Adds the options for the form of the change `name`. A form begins with the present values, so an empty field removes its part.
pub(crate) fn defining(command: Command, name: &str, values: &Query) -> Command {
    let (mut values, mut unset) = (values.clone(), Vec::new());
    if name == SET {
        unset.extend(PARTS);
    }
    if name == SET_TARGET {
        unset.push("variables");
        if values.has("whole") {
            unset.push("transform");
            values = values.without("template");
        }
        if values.text("destination").contains("://") {
            unset.extend(["rate", "max-attempts"]);
            values = if values.has("order") { values } else { values.with("order", "none") };
        }
    }
    unset.retain(|part| values.text(part).trim().is_empty());
    with(with(command, &values, &PARTS), &values, &["template", "order", "rate", "max-attempts"])
        .option("to", lines(&values, "destination"))
        .option("variable", lines(&values, "variable"))
        .option("unset", (!unset.is_empty()).then(|| unset.join(",")).as_deref())
}

fn to_rule(values: &Query) -> String {
    format!("/rule{}", identity(values).with("rule", values.text("rule")))
}

fn to_letters(values: &Query) -> String {
    format!("/bus/dead-letters{}", identity(values))
}
