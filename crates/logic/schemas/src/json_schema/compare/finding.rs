//! What the check of one pair finds. Most findings only rule out a branch, so they are data and get their words later.

use std::collections::BTreeSet;

use super::pairs::Pair;
use crate::json::Decimal;
use crate::json_schema::model::Operator;

#[derive(Clone, Copy)]
pub enum Finding<'a> {
    /// A problem of the pair itself, with Confluent's name for its kind.
    Own(Step<'a>, &'static str, Problem<'a>),
    /// An incompatible pair inside it.
    Inner(Step<'a>, Pair),
}

/// The way from a schema to one of its parts.
#[derive(Clone, Copy)]
pub enum Step<'a> {
    Here,
    Keyword(&'static str),
    /// A keyword, and the name of a property in it.
    Member(&'static str, &'a str),
    /// A position in a tuple.
    Item(usize),
}

/// Why the reader may refuse data of the writer.
#[derive(Clone, Copy)]
pub enum Problem<'a> {
    /// The nodes have different types.
    Type(Pair),
    /// The reader's value of a keyword allows less than the writer's, if the writer has the keyword at all.
    Constraint { keyword: &'static str, written: Option<Value<'a>>, read: Value<'a> },
    /// The reader's `enum` lacks values.
    Enum { written: &'a BTreeSet<String>, read: &'a BTreeSet<String> },
    /// The reader's schema in this keyword allows less.
    Stricter(&'static str),
    /// The reader requires a property that may be missing.
    Required,
    /// Only the reader declares a property or item, and the writer allows any value there.
    OnlyRead,
    /// Both of the above.
    RequiredOnlyRead,
    /// Only the writer declares a property or item, and the reader allows no others.
    OnlyWritten,
    /// One schema declares a property or item, and that conflicts with the other schema's rule for undeclared ones.
    NotCovered,
    /// The reader demands more of an object that has this property.
    Dependency(&'a str),
    /// The branches are combined in another way.
    Operator { written: Operator, read: Operator },
    /// The reader has fewer alternatives or more conditions, or its branches are of other types.
    Branches(Pair),
    /// A branch has no compatible counterpart, and these two branches probably belong together.
    Branch(Pair),
    /// This regular expression cannot be run.
    Pattern(&'a str),
}

/// The value of a keyword.
#[derive(Clone, Copy)]
pub enum Value<'a> {
    Json(&'a str),
    String(&'a str),
    Number(&'a Decimal),
}

/// The path of an incompatibility.
pub fn path(steps: &[Step<'_>]) -> String {
    let segments = steps.iter().filter_map(|step| match step {
        Step::Here => None,
        Step::Keyword(keyword) => Some((*keyword).to_owned()),
        Step::Member(keyword, name) => Some(format!("{keyword}/{name}")),
        Step::Item(index) => Some(format!("items/{index}")),
    });
    format!("#/{}", segments.collect::<Vec<_>>().join("/"))
}
