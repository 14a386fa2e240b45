//! What validation needs of a schema: a flat list of schemas that refer to each other by position. The first is the root.
//!
//! The nodes of `model` cannot serve, because they drop what Confluent's comparison ignores.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::ops::RangeInclusive;
use std::sync::Arc;

use super::formats::TextFormat;
use super::matcher::Matcher;
use crate::json::{Decimal, Json, Quoted};

/// The position of a schema in [`Constraints::schemas`].
pub type Id = usize;

/// Identifies a document, or a schema with an `$id`.
pub type Resource = usize;

#[derive(Debug, Default)]
pub struct Constraints {
    pub schemas: Vec<Subschema>,
    /// For each name that a dynamic reference uses, the schemas with this anchor. `$recursiveAnchor` has the empty name.
    pub dynamic_anchors: BTreeMap<String, BTreeMap<Resource, Id>>,
    /// Whether any schema has `unevaluatedItems` or `unevaluatedProperties`.
    pub has_unevaluated: bool,
}

/// The keywords of one schema, in the order of their checks. The cheap ones come first, to end a wrong alternative early.
#[derive(Debug, Default)]
pub struct Subschema {
    pub resource: Resource,
    pub assertions: Vec<Assertion>,
    pub applicators: Vec<Applicator>,
    /// Up to draft 7: `format`, which applies only on request.
    pub format: Option<&'static TextFormat>,
    /// Up to draft 7: the text of `default`, which applies only on request.
    pub default: Option<String>,
}

/// A keyword that uses no other schema. Most apply to one type, and accept all values of other types.
#[derive(Debug)]
pub enum Assertion {
    /// The schema `false`.
    Never,
    /// In draft 4, 1.0 is no integer.
    Type {
        names: Vec<&'static str>,
        is_draft_4: bool,
    },
    /// `enum` or `const`: the [`identity`] of each value, and the words for a message.
    Values(BTreeSet<String>, String),
    /// A number must not lie on this side of the limit.
    Bound {
        limit: Decimal,
        refused: Ordering,
        is_exclusive: bool,
    },
    MultipleOf(Decimal),
    /// The size of a value of this type must not lie on this side of the limit.
    Size {
        of_type: &'static str,
        limit: usize,
        refused: Ordering,
    },
    Pattern(Arc<Matcher>),
    UniqueItems,
    /// The names are required always, or only beside another property.
    Required {
        names: Vec<String>,
        beside: Option<String>,
    },
}

/// A keyword that applies other schemas to the value or to its parts.
#[derive(Debug)]
pub enum Applicator {
    /// A `$ref`, or one schema of `allOf`.
    Also(Id),
    /// A dynamic reference: its anchor, and its target if no resource on the way has that anchor.
    Dynamic(String, Id),
    /// A `$ref` to a document that is not among the references.
    Unresolved(String),
    AnyOf(Vec<Id>),
    OneOf(Vec<Id>),
    Not(Id),
    If {
        condition: Id,
        then: Option<Id>,
        otherwise: Option<Id>,
    },
    /// The schema applies if the object has this property.
    Dependent(String, Id),
    Properties(Properties),
    PropertyNames(Id),
    Items {
        first: Vec<Id>,
        rest: Option<Id>,
    },
    /// Only from draft 2020-12 on do the matching items count as evaluated.
    Contains {
        schema: Id,
        count: RangeInclusive<usize>,
        evaluates: bool,
    },
    UnevaluatedItems(Id),
    UnevaluatedProperties(Id),
}

#[derive(Debug, Default)]
pub struct Properties {
    pub named: BTreeMap<String, Id>,
    pub patterns: Vec<(Arc<Matcher>, Id)>,
    pub additional: Option<Id>,
}

/// A text that is the same for values that JSON Schema calls equal, such as 1 and 1.0. Members must be sorted.
pub fn identity(value: &Json) -> String {
    let mut text = String::new();
    append_identity(value, &mut text);
    text
}

fn append_identity(value: &Json, text: &mut String) {
    match value {
        Json::String(string) => Quoted(string).append_to(text),
        Json::Number(digits) if let Some(number) = Decimal::parse(digits) => {
            let _ = write!(text, "{}", number.reduced());
        }
        Json::Array(items) => {
            text.push('[');
            items.iter().for_each(|item| append_identity(item, text));
        }
        Json::Object(members) => {
            text.push('{');
            for (name, member) in members {
                Quoted(name).append_to(text);
                append_identity(member, text);
            }
        }
        _ => _ = write!(text, "{value}"),
    }
    text.push(';');
}
