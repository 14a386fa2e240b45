//! The tree of a parsed filter. All names in it are resolved.

use crate::functions::Function;
use crate::operators::Operator;
use crate::pattern::Pattern;
use crate::record::Field;
use crate::usage::Usage;

#[derive(Debug)]
pub(crate) struct Expression {
    pub(crate) kind: Kind,
    /// As many as the kind says.
    pub(crate) operands: Vec<Expression>,
    /// The number of nodes on the longest path to a leaf.
    pub(crate) height: usize,
}

#[derive(Debug)]
pub(crate) enum Kind {
    Null,
    Bool(bool),
    Int(i64),
    Uint(u64),
    Double(f64),
    Text(String),
    Bytes(Vec<u8>),
    Field(Field),
    HasField(Field),
    /// The variable of an enclosing macro; 0 is that of the outermost one.
    Variable(usize),
    /// Operands: the items.
    List,
    /// Operands: keys and values in turn.
    Map,
    /// Operand: a map.
    Select(String),
    /// Operand: a map.
    Has(String),
    /// One operand.
    Not,
    /// One operand.
    Negate,
    /// Two operands.
    Binary(Operator),
    /// Two or more operands.
    And,
    /// Two or more operands.
    Or,
    /// Operands: the condition, and the results for true and for false.
    Conditional,
    /// Operands: the receiver, if any, and the arguments.
    Call(Function),
    /// `matches` with a literal pattern. Operand: the text.
    Matches(Box<Pattern>),
    /// Operands: a list or map, and the arguments after the variable.
    Macro(Macro),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Macro {
    All,
    Exists,
    ExistsOne,
    Filter,
    /// With an optional condition before the transformation.
    Map,
}

impl Macro {
    pub(crate) fn named(name: &str) -> Option<Self> {
        match name {
            "all" => Some(Self::All),
            "exists" => Some(Self::Exists),
            "exists_one" => Some(Self::ExistsOne),
            "filter" => Some(Self::Filter),
            "map" => Some(Self::Map),
            _ => None,
        }
    }
}

impl Expression {
    /// What the expression reads of `record.key`, and of `record.value`.
    pub(crate) fn usages(&self) -> [Usage; 2] {
        let mut usages = [Usage::Fields(Vec::new()), Usage::Fields(Vec::new())];
        collect(self, &[], &mut usages);
        usages
    }
}

/// Adds what `expression` reads. `path` has the fields that are selected from its result, one within the other.
fn collect(expression: &Expression, path: &[&str], usages: &mut [Usage; 2]) {
    match (&expression.kind, &expression.operands[..]) {
        (Kind::Field(Field::Key), _) => usages[0].add(path),
        (Kind::Field(Field::Value), _) => usages[1].add(path),
        (Kind::Select(name) | Kind::Has(name), [map])
        | (Kind::Binary(Operator::Index), [map, Expression { kind: Kind::Text(name), .. }]) => {
            collect(map, &[&[name.as_str()], path].concat(), usages);
        }
        (_, operands) => operands.iter().for_each(|operand| collect(operand, &[], usages)),
    }
}
