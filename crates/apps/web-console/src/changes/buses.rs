//! The changes of event buses. Each is a verb of `milena bus`.

use super::Kind::{Choice, Fixed, Flag, Lines, Number, Text, Time};
use super::Work::Commands;
use super::{Change, Field};
use crate::command::Command;
use crate::html::Place;
use crate::query::Query;

pub(super) const BUS: Field = Field::new("bus", "Bus", Fixed);
pub(super) const CONNECT: Field =
    Field { is_required: false, ..Field::new("connect", "Connect cluster", Fixed) };
pub(super) const DESCRIPTION: Field = Field::new("description", "Description", Text);

pub(crate) const BUS_CHANGES: &[Change] = &[
    change(
        ["create-bus", "Create a bus"],
        &[
            Field::new("bus", "Name", Text)
                .hint("Also the name of its topic, which may already exist.")
                .required(),
            Field { kind: Text, ..CONNECT },
            Field::new("partitions", "Partitions", Number).hint("Empty for the brokers' default."),
            Field::new("retention", "Keep events for", Text)
                .hint("Such as 30 days. Replays reach back this far."),
            DESCRIPTION,
        ],
        |values| {
            vec![with(command("bus create", values), values, &["partitions", "retention", "description"])]
        },
        to_bus,
    ),
    change(
        ["delete-bus", "Delete the bus"],
        &[BUS, CONNECT, Field::new("force", "With its rules and waiting events", Flag)],
        |values| vec![command("bus delete", values).flag_if("force", values.has("force"))],
        |_| "/buses".to_owned(),
    ),
    change(
        ["publish-events", "Publish events"],
        &[
            BUS,
            CONNECT,
            Field::new("events", "Events", Lines)
                .hint(r#"Such as {"type": "order", "data": {"total": 250}}."#)
                .required(),
            Field::new("type", "Type", Text).hint("Only if the JSON above is bare data."),
        ],
        |values| {
            vec![with(command("bus publish", values), values, &["type"]).with_input(values.text("events"))]
        },
        to_bus,
    ),
    change(
        ["create-source", "Create a source"],
        &[
            BUS,
            CONNECT,
            Field::new("name", "Name", Text).required(),
            Field::new(
                "kind",
                "Signature",
                Choice(&[("standard-webhooks", "Standard Webhooks"), ("github", "GitHub")]),
            )
            .hint("The source gets a new secret. For the sender's own, use milena bus create-source."),
        ],
        |values| {
            vec![with(command("bus create-source", values), values, &["kind"]).argument(values.text("name"))]
        },
        to_sources,
    ),
    change(
        ["delete-source", "Delete the source"],
        &[BUS, CONNECT, Field::new("name", "Source", Fixed)],
        |values| vec![command("bus delete-source", values).argument(values.text("name"))],
        to_sources,
    ),
    Change {
        loss: "The targets also get the events that they have already received, with new delivery ids.",
        ..change(
            ["start-replay", "Replay events"],
            &[
                BUS,
                CONNECT,
                Field::new("from", "From", Time).required(),
                Field::new("until", "Until", Time).hint("Empty for all that the bus has now."),
                Field::new("rule", "Rules", Text).hint("Separated by spaces. Empty for all enabled rules."),
                Field::new("rate", "Events per second", Text).hint("Empty for 1000."),
            ],
            |values| {
                let replay = with(command("bus replay", values), values, &["from", "until", "rate"]);
                vec![replay.option("rule", values.text("rule").split_whitespace()).flag("no-wait")]
            },
            to_replays,
        )
    },
    change(
        ["cancel-replay", "Cancel the replay"],
        &[BUS, CONNECT, Field::new("name", "Replay", Fixed)],
        |values| vec![command("bus cancel-replay", values).argument(values.text("name"))],
        to_replays,
    ),
];

pub(super) const fn change(
    [name, title]: [&'static str; 2],
    fields: &'static [Field],
    commands: fn(&Query) -> Vec<Command>,
    then: fn(&Query) -> String,
) -> Change {
    Change { name, title, place: Place::Buses, loss: "", fields, work: Commands(commands), then }
}

/// The parameters that name a bus.
pub(crate) fn identity(values: &Query) -> Query {
    Query::of("bus", values.text("bus")).with("connect", values.text("connect"))
}

/// A command for the bus that `values` name.
pub(crate) fn command(verb: &'static str, values: &Query) -> Command {
    with(Command::new(verb).argument(values.text("bus")), values, &["connect"])
}

/// Adds the fields that are filled in, as options of the same names.
pub(super) fn with(command: Command, values: &Query, names: &[&'static str]) -> Command {
    names.iter().fold(command, |command, name| {
        command.option(name, values.get(name).filter(|it| !it.trim().is_empty()))
    })
}

pub(super) fn to_bus(values: &Query) -> String {
    format!("/bus{}", identity(values))
}

fn to_sources(values: &Query) -> String {
    format!("/bus/sources{}", identity(values))
}

fn to_replays(values: &Query) -> String {
    format!("/bus/replays{}", identity(values))
}
