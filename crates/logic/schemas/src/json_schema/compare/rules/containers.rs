//! The rules for objects and arrays. A property or item that only one schema declares is compared with what the other
//! schema allows for undeclared ones.

use super::Check;
use crate::json_schema::compare::finding::{Problem, Step, Value};
use crate::json_schema::model::{Allowed, Array, Node, NodeId, Object, Others, Shape};

/// The names in which the rules for properties and for items differ.
struct Names {
    /// The keyword, the kind if the reader allows fewer values, and the kind if it allows none.
    additional: [&'static str; 3],
    unevaluated: [&'static str; 3],
    added_not_covered: &'static str,
    removed_not_covered: &'static str,
    removed_from_closed: &'static str,
}

const PROPERTIES: Names = Names {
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

const ITEMS: Names = Names {
    additional: ["additionalItems", "ADDITIONAL_ITEMS_NARROWED", "ADDITIONAL_ITEMS_REMOVED"],
    unevaluated: ["unevaluatedItems", "UNEVALUATED_ITEMS_NARROWED", "UNEVALUATED_ITEMS_REMOVED"],
    added_not_covered: "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    removed_not_covered: "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    removed_from_closed: "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
};

impl<'a> Check<'a, '_> {
    pub(super) fn objects(&mut self, writer: &'a Object, reader: &'a Object) {
        for (name, &read) in &reader.properties {
            let step = Step::Member("properties", name);
            let is_required = reader.required.contains(name);
            let must_be_written = is_required && !self.readers[read].has_default;
            if let Some(&written) = writer.properties.get(name) {
                if must_be_written && !writer.required.contains(name) {
                    self.refuse(
                        Step::Member("required", name),
                        "REQUIRED_ATTRIBUTE_ADDED",
                        Problem::Required,
                    );
                }
                self.include(step, written, read);
            } else if let Some(allowed) = self.allowed_for(name, writer, self.writers) {
                let if_open = match (must_be_written, is_required) {
                    (true, _) => ("REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", Problem::RequiredOnlyRead),
                    (_, true) => {
                        ("REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL", Problem::OnlyRead)
                    }
                    _ => ("OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", Problem::OnlyRead),
                };
                self.only_read(step, allowed, read, &PROPERTIES, if_open);
                if must_be_written && allowed != Allowed::All {
                    self.refuse(step, "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", Problem::Required);
                }
            }
        }
        for (name, &written) in
            writer.properties.iter().filter(|(name, _)| !reader.properties.contains_key(*name))
        {
            if let Some(allowed) = self.allowed_for(name, reader, self.readers) {
                self.only_written(Step::Member("properties", name), written, allowed, &PROPERTIES);
            }
        }
        self.dependencies(writer, reader);
        self.others(writer.others, reader.others, &PROPERTIES);
    }

    pub(super) fn arrays(&mut self, writer: &Array, reader: &Array) {
        match (writer.items, reader.items) {
            (Some(written), Some(read)) => _ = self.include(Step::Keyword("items"), written, read),
            (None, Some(_)) => {
                self.refuse(Step::Keyword("items"), "SCHEMA_ADDED", Problem::Stricter("items"))
            }
            (_, None) => {}
        }
        let (may_write, may_read) =
            (undeclared(writer.others, self.writers), undeclared(reader.others, self.readers));
        let if_open = ("ITEM_ADDED_TO_OPEN_CONTENT_MODEL", Problem::OnlyRead);
        for index in 0.. {
            let step = Step::Item(index);
            match (writer.tuple.get(index), reader.tuple.get(index)) {
                (Some(&written), Some(&read)) => _ = self.include(step, written, read),
                (Some(&written), None) => self.only_written(step, written, may_read, &ITEMS),
                (None, Some(&read)) => self.only_read(step, may_write, read, &ITEMS, if_open),
                (None, None) => break,
            }
        }
        self.others(writer.others, reader.others, &ITEMS);
        if reader.is_unique && !writer.is_unique {
            self.constraint("uniqueItems", "UNIQUE_ITEMS_ADDED", None, Value::Json("true"));
        }
    }

    /// What `object` allows for a property that it does not declare. If that is unknown, the property is refused.
    fn allowed_for(&mut self, name: &'a str, object: &'a Object, nodes: &[Node]) -> Option<Allowed> {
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

    fn only_read(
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

    fn only_written(&mut self, step: Step<'a>, written: NodeId, read: Allowed, names: &Names) {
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

    fn dependencies(&mut self, writer: &Object, reader: &'a Object) {
        for (name, read) in &reader.dependent_names {
            let kind = match writer.dependent_names.get(name) {
                None => "DEPENDENCY_ARRAY_ADDED",
                Some(written) if read.is_subset(written) => continue,
                Some(written) if written.is_subset(read) => "DEPENDENCY_ARRAY_EXTENDED",
                Some(_) => "DEPENDENCY_ARRAY_CHANGED",
            };
            self.refuse(Step::Member("dependencies", name), kind, Problem::Dependency(name));
        }
        for (name, &read) in &reader.dependent_schemas {
            let step = Step::Member("dependencies", name);
            match writer.dependent_schemas.get(name) {
                Some(&written) => _ = self.include(step, written, read),
                None => self.refuse(step, "DEPENDENCY_SCHEMA_ADDED", Problem::Dependency(name)),
            }
        }
    }

    fn others(&mut self, writer: Others, reader: Others, names: &Names) {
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

fn undeclared(others: Others, nodes: &[Node]) -> Allowed {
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
