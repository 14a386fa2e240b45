//! Puts a finding into words for the author of the new schema, who cannot change the old one.

use std::rc::Rc;

use super::finding::{Finding, Problem, Site};
use crate::Direction::{self, Backward, Forward};
use crate::Incompatibility;

const SYMBOLS_SHOWN_MAX: usize = 10;

/// The kind and the path are Java's. The words describe the cause, which Java does not tell if it is inside a union.
pub(super) fn explain(finding: &Rc<Finding<'_>>, direction: Direction) -> Incompatibility {
    let (kind, path) = finding.kind_and_path();
    let cause = finding.cause();
    Incompatibility { kind, path, reason: reason(cause, direction), advice: advice(cause, direction) }
}

fn reason(Finding { problem, site }: &Finding<'_>, direction: Direction) -> String {
    let Site { reader, writer, .. } = site;
    let (reading, writing) = match direction {
        Backward => ("the new schema", "the old schema"),
        Forward => ("the old schema", "the new schema"),
    };
    let what = match problem {
        Problem::OtherType => format!("{writing} writes {writer}, which {reading} cannot read as {reader}"),
        Problem::LossyPromotion => {
            format!("{writing} writes {writer}, whose values can change if {reading} reads them as {reader}")
        }
        Problem::OtherName => format!("{writing} writes {writer}, but {reading} calls it {reader}"),
        Problem::OtherSize { read, written } => {
            format!("{reader} has the size {written} in {writing}, but {read} in {reading}")
        }
        Problem::OtherLogicalType { read, written } => {
            format!("{writing} writes {written}, whose values would change if {reading} read them as {read}")
        }
        Problem::MissingSymbols(symbols) => {
            format!("{writing} can write {}, which {reader} lacks in {reading}", listed(symbols))
        }
        Problem::MissingDefault(_) => {
            format!("{writing} does not write this field, and {reading} has no default for it")
        }
        Problem::MissingBranch(_) => {
            format!("{writing} can write {writer}, but no branch of the union in {reading} reads that")
        }
        Problem::AmbiguousAlias => {
            format!("its name and aliases in {reading} match the fields of {writing} more than once")
        }
        Problem::TooComplex => {
            return "the schemas are too complex to compare: the limit of steps or of depth was reached"
                .to_owned();
        }
    };
    match site.field {
        Some((record, field)) => format!("field {} of {record}: {what}", field.name),
        None => what,
    }
}

fn advice(Finding { problem, site }: &Finding<'_>, direction: Direction) -> String {
    let Site { reader, writer, .. } = site;
    let field = site.field.map_or("", |(_, field)| &field.name);
    match (problem, direction) {
        (Problem::OtherType | Problem::LossyPromotion, Backward) => {
            format!("keep {writer}, alone or as a branch of a union")
        }
        (Problem::OtherType | Problem::LossyPromotion, Forward) => {
            format!("keep {reader} here, and put other values into a new field")
        }
        (Problem::OtherName, Backward) => match site.useful_alias() {
            Some(alias) => format!("keep the old name, or add \"{alias}\" to the aliases of {reader}"),
            None => format!("keep the name of {writer}"),
        },
        (Problem::OtherName, Forward) => format!("keep the name of {reader}"),
        (Problem::OtherSize { written: old, .. }, Backward)
        | (Problem::OtherSize { read: old, .. }, Forward) => format!("keep the size {old}"),
        (Problem::OtherLogicalType { written: old, .. }, Backward)
        | (Problem::OtherLogicalType { read: old, .. }, Forward) => {
            format!("keep {old} here, and put other values into a new field")
        }
        (Problem::MissingSymbols(symbols), Backward) => {
            format!("keep {}, or give the enum a default symbol", listed(symbols))
        }
        (Problem::MissingSymbols(symbols), Forward) => {
            format!(
                "leave out {} until the readers have a version in which the enum has a default symbol",
                listed(symbols)
            )
        }
        (Problem::MissingDefault(_), Backward) => {
            format!("give the field {field} a default, or its old name as an alias if it was renamed")
        }
        (Problem::MissingDefault(_), Forward) => {
            format!("keep the field {field} until the readers have a version in which it has a default")
        }
        (Problem::MissingBranch(_), Backward) => format!("add {writer} to the union"),
        (Problem::MissingBranch(_), Forward) => {
            format!("leave out {writer} here, and put such values into a new field")
        }
        (Problem::AmbiguousAlias, Backward) => {
            format!("remove aliases of the field {field} until only one of its names is that of an old field")
        }
        (Problem::AmbiguousAlias, Forward) => {
            format!("use only one of the names that the old schema has for the field {field}")
        }
        (Problem::TooComplex, _) => {
            "use shorter chains of named types, and fewer branches with the same short name or alias"
                .to_owned()
        }
    }
}

fn listed(symbols: &[&str]) -> String {
    let (shown, others) = symbols.split_at(symbols.len().min(SYMBOLS_SHOWN_MAX));
    let shown = shown.join(", ");
    if others.is_empty() { shown } else { format!("{shown} and {} more", others.len()) }
}
