//! What compatibility needs of a schema: a flat list of nodes that refer to each other by position. The first is the root.
//!
//! A node has one shape. A schema with several, such as `{"type":"string","enum":["a"]}`, is an `allOf` of one node for
//! each, and a list of types is an `anyOf`. Confluent's verdicts depend on this view.

use std::collections::{BTreeMap, BTreeSet};

use super::limits::Bound;
use crate::avro::TimeType;
use crate::json::Decimal;

/// The position of a node in its list.
pub type NodeId = usize;

/// The keywords of strings that a reader may only drop, each with the kinds of incompatibility if it is added and if it is changed.
pub const STRING_KEYWORDS: [[&str; 3]; 4] = [
    ["pattern", "PATTERN_ADDED", "PATTERN_CHANGED"],
    ["format", "FORMAT_ADDED", "FORMAT_CHANGED"],
    ["contentEncoding", "CONTENT_ENCODING_ADDED", "CONTENT_ENCODING_CHANGED"],
    ["contentMediaType", "CONTENT_MEDIA_TYPE_ADDED", "CONTENT_MEDIA_TYPE_CHANGED"],
];

#[derive(Debug, Default)]
pub struct Node {
    pub shape: Shape,
    pub bounds: Vec<Bound>,
    pub has_default: bool,
    /// Whether it has `"connect.type":"bytes"`. Kafka Connect has described such values with several types.
    pub is_connect_bytes: bool,
    /// Its `title`, if that is a name by which Kafka Connect gives numbers a unit of time.
    pub connect_time: Option<Box<(String, TimeType)>>,
    /// A hash of its text; `None` if the node is only a part of a schema.
    pub fingerprint: Option<u64>,
}

#[derive(Debug, Default)]
pub enum Shape {
    /// `true`, or a schema without constraints.
    #[default]
    Anything,
    /// `false`.
    Nothing,
    Null,
    Boolean,
    Number {
        is_integer: bool,
        multiple_of: Option<Decimal>,
    },
    String {
        /// The values of [`STRING_KEYWORDS`].
        keywords: Box<[Option<String>; STRING_KEYWORDS.len()]>,
    },
    Array(Box<Array>),
    Object(Box<Object>),
    /// The value as JSON with sorted members.
    Const(String),
    /// The values as JSON with sorted members.
    Enum(BTreeSet<String>),
    Not(NodeId),
    /// Equal branches occur once.
    Combined(Operator, Vec<NodeId>),
    /// `if`, `then` and `else`.
    Conditional([Option<NodeId>; 3]),
    /// In a complete list, the target is no reference.
    Reference(NodeId),
    /// A `$ref` to this path at json-schema.org.
    MetaSchema(String),
}

/// How many branches a value must match.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    All,
    Any,
    One,
}

#[derive(Debug)]
pub struct Object {
    pub properties: BTreeMap<String, NodeId>,
    pub patterns: BTreeMap<String, NodeId>,
    pub property_names: Option<NodeId>,
    pub required: BTreeSet<String>,
    pub dependent_names: BTreeMap<String, BTreeSet<String>>,
    pub dependent_schemas: BTreeMap<String, NodeId>,
    pub others: Others,
}

#[derive(Debug)]
pub struct Array {
    /// The schema of all items.
    pub items: Option<NodeId>,
    /// The schemas of the first items.
    pub tuple: Vec<NodeId>,
    pub contains: Option<NodeId>,
    pub is_unique: bool,
    pub others: Others,
}

/// The keywords for properties or items that are not declared.
#[derive(Clone, Copy, Debug)]
pub struct Others {
    pub additional: Allowed,
    pub unevaluated: Option<NodeId>,
}

/// Which values an undeclared property or item may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Allowed {
    All,
    Only(NodeId),
    Nothing,
}

impl Operator {
    pub fn keyword(self) -> &'static str {
        match self {
            Self::All => "allOf",
            Self::Any => "anyOf",
            Self::One => "oneOf",
        }
    }
}

impl From<Shape> for Node {
    fn from(shape: Shape) -> Self {
        Self { shape, ..Self::default() }
    }
}

/// The target if the node is a reference, else the node itself.
pub fn followed(nodes: &[Node], id: NodeId) -> NodeId {
    if let Shape::Reference(target) = nodes[id].shape { target } else { id }
}

impl Shape {
    /// The steps that one comparison of this shape takes, without those of other nodes.
    pub fn weight(&self) -> usize {
        let of_text = |text: &String| 1 + text.len() / 16;
        let of_set = |texts: &BTreeSet<String>| texts.iter().map(of_text).sum::<usize>();
        let of_map = |schemas: &BTreeMap<String, NodeId>| schemas.keys().map(of_text).sum::<usize>();
        1 + match self {
            Self::Const(text) | Self::MetaSchema(text) => of_text(text),
            Self::String { keywords } => keywords.iter().flatten().map(of_text).sum(),
            Self::Number { multiple_of: Some(_), .. } => 16,
            Self::Enum(values) => of_set(values),
            Self::Combined(_, branches) => branches.len(),
            Self::Array(array) => array.tuple.len(),
            Self::Object(object) => {
                let names =
                    object.dependent_names.iter().map(|(name, needed)| of_text(name) + of_set(needed));
                of_map(&object.properties)
                    + of_map(&object.patterns)
                    + of_set(&object.required)
                    + of_map(&object.dependent_schemas)
                    + names.sum::<usize>()
            }
            _ => 0,
        }
    }
}
