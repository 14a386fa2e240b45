//! The changes in a schema registry. Each is a verb of `milena schema`.

use super::Kind::{Choice, Fixed, Flag, Lines, Number, Text};
use super::Work::Commands;
use super::{Change, Field, lines};
use crate::command::Command;
use crate::html::Place;
use crate::query::Query;
use crate::visit::subject_path;

/// The name of the change that adds a version.
pub(crate) const REGISTER: &str = "register-schema";

const SCOPE: Field = Field::new("subject", "Subject", Text).hint("Empty for the default of the registry.");

const TYPES: &[(&str, &str)] =
    &[("", "by the content"), ("avro", "Avro"), ("json", "JSON Schema"), ("protobuf", "Protobuf")];

const LEVELS: &[(&str, &str)] = &[
    ("backward", "BACKWARD: a new schema reads the records of the latest version"),
    ("backward_transitive", "BACKWARD_TRANSITIVE: a new schema reads the records of all versions"),
    ("forward", "FORWARD: the latest version reads new records"),
    ("forward_transitive", "FORWARD_TRANSITIVE: all versions read new records"),
    ("full", "FULL: both directions, with the latest version"),
    ("full_transitive", "FULL_TRANSITIVE: both directions, with all versions"),
    ("none", "NONE: versions are not compared"),
    ("default", "the default"),
];

const POLICIES: &[(&str, &str)] = &[
    ("strict", "STRICT: records may have properties that their schema does not declare"),
    ("lenient", "LENIENT: a new JSON Schema may add and remove optional properties"),
];

const MODES: &[(&str, &str)] = &[
    ("readwrite", "READWRITE: changes are accepted"),
    ("readonly", "READONLY: changes are rejected"),
    ("default", "the default"),
];

pub(crate) const SCHEMA_CHANGES: &[Change] = &[
    Change {
        name: REGISTER,
        title: "Register a schema",
        place: Place::Schemas,
        loss: "",
        fields: &[
            Field::new("subject", "Subject", Text)
                .hint("TOPIC-value for the values of a topic, TOPIC-key for its keys.")
                .required(),
            Field::new("type", "Type", Choice(TYPES)),
            Field::new("schema", "Schema", Lines).required(),
            Field::new("reference", "References", Lines)
                .hint("NAME=SUBJECT or NAME=SUBJECT:VERSION on each line."),
        ],
        work: Commands(|values| vec![of_draft("schema register", values)]),
        then: |values| subject_path(values.text("subject").trim()),
    },
    Change {
        name: "delete-schemas",
        title: "Delete schemas",
        place: Place::Schemas,
        loss: "",
        fields: &[
            Field::new("subject", "Subject", Fixed),
            Field::new("version", "Version", Number).hint("Empty for all versions."),
            Field::new("permanent", "Permanently, so that their records cannot be decoded any more", Flag),
        ],
        work: Commands(|values| {
            let delete = Command::new("schema delete").argument(values.text("subject"));
            let delete = delete.option("version", values.get("version"));
            vec![if values.has("permanent") { delete.flag("permanent").flag("yes") } else { delete }]
        }),
        then: to_subjects,
    },
    Change {
        name: "set-compatibility",
        title: "Change the compatibility",
        place: Place::Schemas,
        loss: "",
        fields: &[SCOPE, Field::new("compatibility", "Compatibility", Choice(LEVELS)).required()],
        work: Commands(|values| vec![set("compatibility", values)]),
        then: to_subjects,
    },
    Change {
        name: "set-policy",
        title: "Change the compatibility policy",
        place: Place::Schemas,
        loss: "",
        fields: &[SCOPE, Field::new("policy", "Policy", Choice(POLICIES)).required()],
        work: Commands(|values| vec![set("policy", values)]),
        then: to_subjects,
    },
    Change {
        name: "set-mode",
        title: "Change the mode",
        place: Place::Schemas,
        loss: "",
        fields: &[SCOPE, Field::new("mode", "Mode", Choice(MODES)).required()],
        work: Commands(|values| vec![set("mode", values)]),
        then: to_subjects,
    },
];

/// A command that reads the schema in the form of [`REGISTER`].
pub(crate) fn of_draft(verb: &'static str, values: &Query) -> Command {
    let command =
        Command::new(verb).argument(values.text("subject").trim()).with_schema(values.text("schema"));
    command.option("type", values.get("type")).option("reference", lines(values, "reference"))
}

fn set(setting: &'static str, values: &Query) -> Command {
    let set = Command::new("schema set").arguments(values.get("subject"));
    set.flag_if("global", !values.has("subject")).option(setting, values.get(setting))
}

/// The subject may have no version, and so no page.
fn to_subjects(values: &Query) -> String {
    format!("/subjects{}", Query::of("find", values.text("subject")))
}
