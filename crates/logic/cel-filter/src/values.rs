//! CEL's values, their equality and their order. A clone takes constant time.

use std::cmp::Ordering;
use std::ops::Deref;
use std::rc::Rc;

use crate::budget::{Budget, ITEM_STEPS};
use crate::errors::{EvaluationError, Outcome, failed};
use crate::time::Nanoseconds;

/// The deepest nesting of lists and maps. It limits the recursion of comparing and dropping.
pub(crate) const DEPTH_MAX: usize = 128;

/// The reference counts and the allocator's overhead of a shared value.
const HEADER_BYTES: usize = 64;

#[derive(Clone)]
pub(crate) enum Value<'a> {
    Null,
    Bool(bool),
    Int(i64),
    Uint(u64),
    Double(f64),
    Text(Shared<'a, str>),
    Bytes(Shared<'a, [u8]>),
    /// Since 1970-01-01T00:00:00Z.
    Timestamp(Nanoseconds),
    Duration(Nanoseconds),
    List(Rc<Items<Value<'a>>>),
    /// Sorted by key, each key once.
    Map(Rc<Items<Entry<'a>>>),
}

pub(crate) type Entry<'a> = (Value<'a>, Value<'a>);

/// Part of the record or the filter, or a result of the evaluation.
pub(crate) enum Shared<'a, T: ?Sized> {
    Borrowed(&'a T),
    Counted(Rc<T>),
}

/// The content of a list or map.
pub(crate) struct Items<T> {
    items: Box<[T]>,
    depth: usize,
}

impl<'a> Value<'a> {
    pub(crate) fn borrowed(text: &'a str) -> Self {
        Self::Text(Shared::Borrowed(text))
    }

    pub(crate) fn text(text: &str, budget: &mut Budget) -> Outcome<Self> {
        budget.allocate(HEADER_BYTES + text.len())?;
        Ok(Self::Text(Shared::Counted(text.into())))
    }

    pub(crate) fn bytes(bytes: &[u8], budget: &mut Budget) -> Outcome<Self> {
        budget.allocate(HEADER_BYTES + bytes.len())?;
        Ok(Self::Bytes(Shared::Counted(bytes.into())))
    }

    /// The caller has charged the memory of `items`.
    pub(crate) fn list(items: Vec<Self>, budget: &mut Budget) -> Outcome<Self> {
        let depth = items.iter().map(Self::depth).max();
        Items::new(items, depth, budget).map(Self::List)
    }

    /// The last entry of each key counts. The caller has charged the memory of `entries`.
    pub(crate) fn map(mut entries: Vec<Entry<'a>>, budget: &mut Budget) -> Outcome<Self> {
        for (key, _) in &entries {
            if !matches!(key, Self::Bool(_) | Self::Int(_) | Self::Uint(_) | Self::Text(_)) {
                return Err(wrong_types("a key of a map", &[key]));
            }
            budget.spend(key.search_steps(entries.len()))?;
        }
        entries.reverse();
        entries.sort_by(|left, right| left.0.key_order(&right.0));
        entries.dedup_by(|left, right| left.0.key_order(&right.0).is_eq());
        let depth = entries.iter().map(|(_, value)| value.depth()).max();
        Items::new(entries, depth, budget).map(Self::Map)
    }

    /// Numbers are equal across their types; other values of different types are unequal.
    pub(crate) fn equals(&self, other: &Self, budget: &mut Budget) -> Outcome<bool> {
        budget.spend(ITEM_STEPS / 2 + self.comparison_steps().min(other.comparison_steps()))?;
        match (self, other) {
            (Self::Null, Self::Null) => {}
            (Self::List(left), Self::List(right)) if left.len() == right.len() => {
                for (left, right) in left.iter().zip(right.iter()) {
                    if !left.equals(right, budget)? {
                        return Ok(false);
                    }
                }
            }
            (Self::Map(left), Self::Map(right)) if left.len() == right.len() => {
                for (left, right) in left.iter().zip(right.iter()) {
                    if !left.0.equals(&right.0, budget)? || !left.1.equals(&right.1, budget)? {
                        return Ok(false);
                    }
                }
            }
            _ => return Ok(self.order(other) == Some(Ordering::Equal)),
        }
        Ok(true)
    }

    /// `None` for NaN and for types that have no common order. An integer is compared with a double as a double.
    pub(crate) fn order(&self, other: &Self) -> Option<Ordering> {
        match (self, other) {
            (Self::Bool(left), Self::Bool(right)) => Some(left.cmp(right)),
            (Self::Text(left), Self::Text(right)) => Some(str::cmp(left, right)),
            (Self::Bytes(left), Self::Bytes(right)) => Some(<[u8]>::cmp(left, right)),
            (Self::Timestamp(left), Self::Timestamp(right))
            | (Self::Duration(left), Self::Duration(right)) => Some(left.get().cmp(&right.get())),
            _ => match (self.integer(), other.integer()) {
                (Some(left), Some(right)) => Some(left.cmp(&right)),
                _ => self.number()?.partial_cmp(&other.number()?),
            },
        }
    }

    pub(crate) fn integer(&self) -> Option<i128> {
        match *self {
            Self::Int(number) => Some(number.into()),
            Self::Uint(number) => Some(number.into()),
            _ => None,
        }
    }

    pub(crate) fn number(&self) -> Option<f64> {
        match *self {
            Self::Int(number) => Some(number as f64),
            Self::Uint(number) => Some(number as f64),
            Self::Double(number) => Some(number),
            _ => None,
        }
    }

    /// The cost of a comparison that grows with the size of a text or of bytes.
    pub(crate) fn comparison_steps(&self) -> usize {
        match self {
            Self::Text(text) => text.len() / 4,
            Self::Bytes(bytes) => bytes.len() / 4,
            _ => 0,
        }
    }

    pub(crate) fn type_name(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "bool",
            Self::Int(_) => "int",
            Self::Uint(_) => "uint",
            Self::Double(_) => "double",
            Self::Text(_) => "string",
            Self::Bytes(_) => "bytes",
            Self::Timestamp(_) => "timestamp",
            Self::Duration(_) => "duration",
            Self::List(_) => "list",
            Self::Map(_) => "map",
        }
    }

    /// Bools, then numbers, then texts; what cannot be a key comes after every key.
    fn key_order(&self, other: &Self) -> Ordering {
        let rank = |value: &Self| match value {
            Self::Bool(_) => 0,
            Self::Int(_) | Self::Uint(_) => 1,
            Self::Double(number) if !number.is_nan() => 1,
            Self::Text(_) => 2,
            _ => 3,
        };
        self.order(other).unwrap_or_else(|| rank(self).cmp(&rank(other)))
    }

    /// The cost of finding the place of this key among `count` sorted keys.
    fn search_steps(&self, count: usize) -> usize {
        (ITEM_STEPS / 2 + self.comparison_steps()).saturating_mul(count.max(2).ilog2() as usize)
    }

    fn depth(&self) -> usize {
        match self {
            Self::List(list) => list.depth,
            Self::Map(map) => map.depth,
            _ => 0,
        }
    }
}

impl<T> Items<T> {
    fn new(items: Vec<T>, deepest_item: Option<usize>, budget: &mut Budget) -> Outcome<Rc<Self>> {
        let depth = deepest_item.unwrap_or(0) + 1;
        if depth > DEPTH_MAX {
            return Err(EvaluationError::TooCostly);
        }
        budget.allocate(HEADER_BYTES)?;
        Ok(Rc::new(Self { items: items.into(), depth }))
    }
}

impl<'a> Items<Entry<'a>> {
    pub(crate) fn find(&self, key: &Value<'a>, budget: &mut Budget) -> Outcome<Option<&Value<'a>>> {
        budget.spend(key.search_steps(self.len()))?;
        Ok(self.binary_search_by(|(known, _)| known.key_order(key)).ok().map(|at| &self[at].1))
    }

    /// Like `find`, but a missing key is an error.
    pub(crate) fn require(&self, key: &Value<'a>, budget: &mut Budget) -> Outcome<Value<'a>> {
        self.find(key, budget)?.cloned().ok_or_else(|| match key {
            Value::Text(name) => EvaluationError::Failed(format!("no such field or key: `{:.64}`", &**name)),
            _ => failed("no such key"),
        })
    }
}

impl<T> Deref for Items<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.items
    }
}

impl<T: ?Sized> Deref for Shared<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        match self {
            Self::Borrowed(content) => content,
            Self::Counted(content) => content,
        }
    }
}

impl<T: ?Sized> Clone for Shared<'_, T> {
    fn clone(&self) -> Self {
        match self {
            Self::Borrowed(content) => Self::Borrowed(content),
            Self::Counted(content) => Self::Counted(Rc::clone(content)),
        }
    }
}

/// The error of an operation that is not defined for the types of `operands`.
pub(crate) fn wrong_types(operation: &str, operands: &[&Value<'_>]) -> EvaluationError {
    let types: Vec<_> = operands.iter().map(|operand| operand.type_name()).collect();
    EvaluationError::Failed(format!("wrong type for {operation}: {}", types.join(", ")))
}
