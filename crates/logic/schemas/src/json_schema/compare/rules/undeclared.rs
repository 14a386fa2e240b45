//! The rules for undeclared properties and items. One that only one schema declares is compared with what the other schema
//! allows for undeclared ones.

use super::Check;
use crate::json_schema::compare::finding::{Problem, Step};
use crate::json_schema::model::{Allowed, Node, NodeId, Object, Others, Shape};

/// The names in which the rules for properties and for items differ.
pub struct Names {
    /// The keyword, the kind if the reader allows fewer values, and the kind if it allows none.
    additional: [&'static str; 3],
    unevaluated: [&'static str; 3],
    added_not_covered: &'static str,
    removed_not_covered: &'static str,
    removed_from_closed: &'static str,
}

pub const PROPERTIES: Names = Names {
    additional: ["additionalProperties", "ADDITIONAL_PROPERTIES_NARROWED", "ADDITIONAL_PROPERTIES_REMOVED"],
    unevaluated: [
        "unevaluatedProperties",
        "UNEVALUATED_PROPERTIES_NARROWED",
        "UNEVALUATED_PROPERTIES_REMOVED",
    ],
    added_not_covered: "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    removed_not_covered: "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    removed_from_closed: "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
};

pub const ITEMS: Names = Names {
    additional: ["additionalItems", "ADDITIONAL_ITEMS_NARROWED", "ADDITIONAL_ITEMS_REMOVED"],
    unevaluated: ["unevaluatedItems", "UNEVALUATED_ITEMS_NARROWED", "UNEVALUATED_ITEMS_REMOVED"],
    added_not_covered: "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    removed_not_covered: "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    removed_from_closed: "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
};

impl<'a> Check<'a, '_> {
    /// What `object` allows for a property that it does not declare. If that is unknown, the property is refused.
    pub(super) fn allowed_for(
        &mut self,
        name: &'a str,
        object: &'a Object,
        nodes: &[Node],
    ) -> Option<Allowed> {
        for (pattern, schema) in &object.patterns {
            let Some(is_match) = self.pairs.search(pattern, name) else {
                self.refuse(
                    Step::Member("properties", name),
                    "PATTERN_NOT_SUPPORTED",
                    Problem::Pattern(pattern),
                );
                return None;
            };
            if is_match {
                return Some(Allowed::Only(*schema));
            }
        }
        Some(match undeclared(object.others, nodes) {
            // For Confluent, an object with patterns is not open.
            Allowed::All if !object.patterns.is_empty() => Allowed::Nothing,
            allowed => allowed,
        })
    }

    /// `kind` and `problem` are reported if the writer allows all values.
    pub(super) fn only_read(
        &mut self,
        step: Step<'a>,
        written: Allowed,
        read: NodeId,
        names: &Names,
        (kind, problem): (&'static str, Problem<'a>),
    ) {
        match written {
            Allowed::All if allowed_by(read, self.readers) != Allowed::All => {
                self.refuse(step, kind, problem)
            }
            Allowed::Only(written) if self.include(step, written, read) => {
                self.refuse(step, names.added_not_covered, Problem::NotCovered);
            }
            _ => {}
        }
    }

    pub(super) fn only_written(&mut self, step: Step<'a>, written: NodeId, read: Allowed, names: &Names) {
        match read {
            Allowed::Nothing if allowed_by(written, self.writers) != Allowed::Nothing => {
                self.refuse(step, names.removed_from_closed, Problem::OnlyWritten);
            }
            Allowed::Only(read) if self.include(step, written, read) => {
                self.refuse(step, names.removed_not_covered, Problem::NotCovered);
            }
            _ => {}
        }
    }

    pub(super) fn others(&mut self, writer: Others, reader: Others, names: &Names) {
        self.allowances(writer.additional, reader.additional, names.additional);
        let Some(read) = reader.unevaluated else { return };
        let (written, read) = match (writer.unevaluated, allowed_by(read, self.readers)) {
            // For Confluent, even `true` allows less than a missing keyword.
            (None, Allowed::All) => (Allowed::All, Allowed::Only(read)),
            (None, read) => (Allowed::All, read),
            (Some(written), read) => (allowed_by(written, self.writers), read),
        };
        self.allowances(written, read, names.unevaluated);
    }

    fn allowances(
        &mut self,
        written: Allowed,
        read: Allowed,
        [keyword, narrowed, removed]: [&'static str; 3],
    ) {
        let step = Step::Keyword(keyword);
        match (written, read) {
            (Allowed::Nothing, _) | (_, Allowed::All) => {}
            (_, Allowed::Nothing) => self.refuse(step, removed, Problem::Stricter(keyword)),
            (Allowed::All, Allowed::Only(_)) => self.refuse(step, narrowed, Problem::Stricter(keyword)),
            (Allowed::Only(written), Allowed::Only(read)) => _ = self.include(step, written, read),
        }
    }
}

/// What the two keywords allow together.
pub fn undeclared(others: Others, nodes: &[Node]) -> Allowed {
    match (others.additional, others.unevaluated) {
        (Allowed::All, Some(unevaluated)) => allowed_by(unevaluated, nodes),
        (additional, _) => additional,
    }
}

fn allowed_by(schema: NodeId, nodes: &[Node]) -> Allowed {
    match nodes[schema].shape {
        Shape::Anything => Allowed::All,
        Shape::Nothing => Allowed::Nothing,
        _ => Allowed::Only(schema),
    }
}
