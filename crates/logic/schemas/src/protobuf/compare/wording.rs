//! What a comparison finds, and how that is told to the author of the new schema.

use crate::protobuf::pool::{Id, Pool, Slot, Type};
use crate::protobuf::scalar::{SCALARS, Scalar};
use crate::{Direction, Incompatibility};

pub(super) enum Finding<'a> {
    Package {
        new: &'a str,
        old: &'a str,
    },
    /// The reader lacks the message.
    MessageUnknown,
    /// The reader requires a field that the writer lacks.
    RequiredUnwritten(&'a Slot),
    /// The reader lacks a field that the writer requires.
    RequiredUnknown(&'a Slot),
    /// The reader lacks a field of this oneof.
    ChoiceUnknown(&'a str, &'a Slot),
    /// The reader has two fields in a oneof that the writer can set together. So many of its fields are in no oneof of the writer.
    Exclusive {
        oneof: &'a str,
        fields: [&'a Slot; 2],
        from_outside: usize,
    },
    Changed {
        change: Change,
        oneof: Option<&'a str>,
        read: &'a Slot,
        written: &'a Slot,
    },
    /// The field or the constant of this name has another number in the reader.
    Renumbered {
        name: &'a str,
        read: i32,
        written: i32,
    },
    TooComplex,
}

/// How two fields with one number differ.
#[derive(Clone, Copy)]
pub(super) enum Change {
    Kind,
    Scalar,
    /// The encoding is the same, but the reader's type cannot hold all of the writer's values.
    Narrowed,
    Message,
    Label,
}

pub(super) struct Wording<'a> {
    pub reader: &'a Pool,
    pub writer: &'a Pool,
    pub direction: Direction,
}

impl Wording<'_> {
    /// Explains a finding in a message of the writer.
    pub fn explain(&self, message: Id, finding: &Finding<'_>) -> Incompatibility {
        let message = self.writer.local_name(message);
        let (reader, writer) = self.by_direction(("new", "old"), ("old", "new"));
        let field = |slot: &Slot| format!("the field {message}.{} (number {})", slot.name, slot.number);
        let either = |backward: &str, forward: &str| self.by_direction(backward, forward).to_owned();
        let (make_optional, keep) =
            ("make the new field optional", "keep the field: a required field cannot be removed");
        let (kind, place, reason, advice) = match *finding {
            Finding::Package { new, old } => (
                "PACKAGE_CHANGED",
                String::new(),
                format!("the package changed from \"{old}\" to \"{new}\", which renames every message"),
                "keep the package, or use another subject".to_owned(),
            ),
            Finding::MessageUnknown => (
                "MESSAGE_REMOVED",
                String::new(),
                format!("the {reader} schema has no message {message}, which {writer} data can contain"),
                either(
                    "keep the message, and mark it with option deprecated = true",
                    "define the message in an imported file",
                ),
            ),
            Finding::RequiredUnwritten(slot) => (
                "REQUIRED_FIELD_ADDED",
                format!("/{}", slot.number),
                format!("the {reader} schema requires {}, which {writer} data lacks", field(slot)),
                either(make_optional, keep),
            ),
            Finding::RequiredUnknown(slot) => (
                "REQUIRED_FIELD_REMOVED",
                format!("/{}", slot.number),
                format!("the {reader} schema lacks {}, which the {writer} schema requires", field(slot)),
                either(keep, make_optional),
            ),
            Finding::ChoiceUnknown(oneof, slot) => (
                "ONEOF_FIELD_REMOVED",
                format!("/{oneof}/{}", slot.number),
                format!(
                    "the {reader} schema lacks {}, so the oneof {oneof} of {writer} data can seem unset",
                    field(slot)
                ),
                either(
                    "keep the field, and mark it with [deprecated = true]",
                    "add the field outside the oneof",
                ),
            ),
            Finding::Exclusive { oneof, fields: [first, second], from_outside } => (
                if from_outside > 1 {
                    "MULTIPLE_FIELDS_MOVED_TO_ONEOF"
                } else {
                    "FIELD_MOVED_TO_EXISTING_ONEOF"
                },
                format!("/{oneof}"),
                format!(
                    "{writer} data can have both {} and {}, but the oneof {message}.{oneof} of the {reader} schema keeps only one",
                    first.name, second.name
                ),
                either(
                    "leave the fields where they were, and give the oneof fields with new numbers",
                    "keep both fields in the oneof",
                ),
            ),
            Finding::Changed { change, oneof, read, written } => {
                let (read, written) = ((self.reader, read), (self.writer, written));
                let (new, old) = self.by_direction((read, written), (written, read));
                let (kind, why) = match change {
                    Change::Kind => ("FIELD_KIND_CHANGED", "which is another kind of type"),
                    Change::Scalar => ("FIELD_SCALAR_KIND_CHANGED", "which is encoded differently"),
                    Change::Narrowed => {
                        ("FIELD_SCALAR_NARROWED", "so readers would get other values for some records")
                    }
                    Change::Message => ("FIELD_NAMED_TYPE_CHANGED", "which is another message or enum"),
                    Change::Label => ("FIELD_NUMERIC_LABEL_CHANGED", "which allows another count of values"),
                };
                (
                    kind,
                    format!("{}/{}", oneof.map(|name| format!("/{name}")).unwrap_or_default(), new.1.number),
                    format!("{} changed from {} to {}, {why}", field(new.1), declared(old), declared(new)),
                    format!(
                        "keep {}{}, or use a field with a new name and number",
                        declared(old),
                        alternatives(change, old.1, self.direction)
                    ),
                )
            }
            Finding::Renumbered { name, read, written } => (
                "FIELD_NUMBER_CHANGED",
                format!("/{read}"),
                format!(
                    "{message}.{name} has the number {written} in the {writer} schema and {read} in the {reader} schema, so its values \
                     would be lost or read as others"
                ),
                "keep the numbers of existing fields and constants".to_owned(),
            ),
            Finding::TooComplex => (
                "COMPARISON_TOO_COMPLEX",
                String::new(),
                "the schemas have too many pairs of messages to compare".to_owned(),
                "split the schema".to_owned(),
            ),
        };
        Incompatibility { kind, path: format!("#/{}{place}", message.replace('.', "/")), reason, advice }
    }

    fn by_direction<T>(&self, backward: T, forward: T) -> T {
        if self.direction == Direction::Backward { backward } else { forward }
    }
}

/// The label and the type of a field.
fn declared((pool, slot): (&Pool, &Slot)) -> String {
    if let Some((_, key, value)) = pool.map(slot) {
        return format!("map<{}, {}>", pool.type_name(key.holds), pool.type_name(value.holds));
    }
    let label = slot.label.map(|label| format!("{} ", label.name())).unwrap_or_default();
    let group = if matches!(slot.holds, Type::Group(_)) { "group " } else { "" };
    format!("{label}{group}{}", pool.type_name(slot.holds))
}

/// The other types that the old field could have become.
fn alternatives(change: Change, old: &Slot, direction: Direction) -> String {
    let old = old.holds.scalar().filter(|_| !matches!(change, Change::Label));
    let fits = |new: Scalar, old: Scalar| {
        new != old && if direction == Direction::Backward { new.keeps(old) } else { old.keeps(new) }
    };
    let others = SCALARS.iter().filter(|(new, _)| old.is_some_and(|old| fits(*new, old)));
    let names: Vec<_> = others.map(|(_, name)| *name).collect();
    if names.is_empty() { String::new() } else { format!(" (also compatible: {})", names.join(", ")) }
}
