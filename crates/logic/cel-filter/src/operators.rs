//! The operators that evaluate both of their operands.

use std::cmp::Ordering;

use crate::budget::Budget;
use crate::errors::{EvaluationError, Outcome, failed};
use crate::time::Nanoseconds;
use crate::values::{Value, wrong_types};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operator {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    In,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Index,
}

/// The infix operators with their precedence; the highest binds most tightly.
const INFIX: [(&str, Operator, u8); 12] = [
    ("==", Operator::Equal, 0),
    ("!=", Operator::NotEqual, 0),
    ("<", Operator::Less, 0),
    ("<=", Operator::LessOrEqual, 0),
    (">", Operator::Greater, 0),
    (">=", Operator::GreaterOrEqual, 0),
    ("in", Operator::In, 0),
    ("+", Operator::Add, 1),
    ("-", Operator::Subtract, 1),
    ("*", Operator::Multiply, 2),
    ("/", Operator::Divide, 2),
    ("%", Operator::Remainder, 2),
];

impl Operator {
    /// An infix operator and its precedence.
    pub(crate) fn named(symbol: &str) -> Option<(Self, u8)> {
        INFIX.iter().find(|row| row.0 == symbol).map(|row| (row.1, row.2))
    }

    pub(crate) fn apply<'a>(
        self,
        left: &Value<'a>,
        right: &Value<'a>,
        budget: &mut Budget,
    ) -> Outcome<Value<'a>> {
        let truth = match self {
            Self::Equal => left.equals(right, budget)?,
            Self::NotEqual => !left.equals(right, budget)?,
            Self::Less => self.compare(left, right, budget)?.is_some_and(Ordering::is_lt),
            Self::LessOrEqual => self.compare(left, right, budget)?.is_some_and(Ordering::is_le),
            Self::Greater => self.compare(left, right, budget)?.is_some_and(Ordering::is_gt),
            Self::GreaterOrEqual => self.compare(left, right, budget)?.is_some_and(Ordering::is_ge),
            Self::In => self.is_member(left, right, budget)?,
            Self::Index => return self.index(left, right, budget),
            Self::Add => return self.add(left, right, budget),
            Self::Subtract | Self::Multiply | Self::Divide | Self::Remainder => {
                return self.calculate(left, right);
            }
        };
        Ok(Value::Bool(truth))
    }

    /// Whether a test for equality has its `result` only because one side is a number, and the other a string with that number.
    pub(crate) fn misses_spelled_number(
        self,
        left: &Value<'_>,
        right: &Value<'_>,
        result: &Value<'_>,
    ) -> bool {
        const DIGITS_MAX: usize = 40;
        let spells = |text: &Value<'_>, number: &Value<'_>| match (text, number.number()) {
            (Value::Text(text), Some(number)) => text.len() <= DIGITS_MAX && text.parse() == Ok(number),
            _ => false,
        };
        let is_spelled = |other: &Value<'_>| spells(left, other) || spells(other, left);
        match (self, right, result) {
            (Self::Equal | Self::NotEqual, ..) => is_spelled(right),
            (Self::In, Value::List(list), Value::Bool(false)) => list.iter().any(is_spelled),
            _ => false,
        }
    }

    /// `None` if an operand is NaN.
    fn compare<'a>(
        self,
        left: &Value<'a>,
        right: &Value<'a>,
        budget: &mut Budget,
    ) -> Outcome<Option<Ordering>> {
        budget.spend(left.comparison_steps().min(right.comparison_steps()))?;
        match left.order(right) {
            None if left.number().is_none() || right.number().is_none() => Err(self.undefined(left, right)),
            order => Ok(order),
        }
    }

    fn is_member<'a>(self, item: &Value<'a>, container: &Value<'a>, budget: &mut Budget) -> Outcome<bool> {
        match container {
            Value::Map(map) => Ok(map.find(item, budget)?.is_some()),
            Value::List(list) => {
                for known in list.iter() {
                    if known.equals(item, budget)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            _ => Err(self.undefined(item, container)),
        }
    }

    fn index<'a>(self, container: &Value<'a>, index: &Value<'a>, budget: &mut Budget) -> Outcome<Value<'a>> {
        match (container, index.number()) {
            (Value::Map(map), _) => map.require(index, budget),
            (Value::List(list), Some(place)) if place.fract() == 0.0 => {
                let item = list.get(place as usize).filter(|_| place >= 0.0);
                item.cloned().ok_or_else(|| failed("the index is outside the list"))
            }
            _ => Err(self.undefined(container, index)),
        }
    }

    fn add<'a>(self, left: &Value<'a>, right: &Value<'a>, budget: &mut Budget) -> Outcome<Value<'a>> {
        match (left, right) {
            (Value::Text(left), Value::Text(right)) => {
                budget.check(left.len() + right.len())?;
                Value::text(&[&**left, &**right].concat(), budget)
            }
            (Value::Bytes(left), Value::Bytes(right)) => {
                budget.check(left.len() + right.len())?;
                Value::bytes(&[&**left, &**right].concat(), budget)
            }
            (Value::List(left), Value::List(right)) => {
                budget.allocate((left.len() + right.len()) * size_of::<Value<'_>>())?;
                Value::list([&left[..], &right[..]].concat(), budget)
            }
            _ => self.calculate(left, right),
        }
    }

    fn calculate<'a>(self, left: &Value<'a>, right: &Value<'a>) -> Outcome<Value<'a>> {
        use Value::{Double, Duration, Int, Timestamp, Uint};
        let result = match (self, left, right) {
            (_, Int(a), Int(b)) => self.on_integers((*a).into(), (*b).into())?.try_into().ok().map(Int),
            (_, Uint(a), Uint(b)) => self.on_integers((*a).into(), (*b).into())?.try_into().ok().map(Uint),
            (Self::Add, Double(a), Double(b)) => Some(Double(a + b)),
            (Self::Subtract, Double(a), Double(b)) => Some(Double(a - b)),
            (Self::Multiply, Double(a), Double(b)) => Some(Double(a * b)),
            (Self::Divide, Double(a), Double(b)) => Some(Double(a / b)),
            (Self::Add | Self::Subtract, Timestamp(a), Duration(b))
            | (Self::Add, Duration(a), Timestamp(b)) => {
                Nanoseconds::timestamp(self.on_integers(a.get(), b.get())?).map(Timestamp)
            }
            (Self::Add | Self::Subtract, Duration(a), Duration(b))
            | (Self::Subtract, Timestamp(a), Timestamp(b)) => {
                Nanoseconds::duration(self.on_integers(a.get(), b.get())?).map(Duration)
            }
            _ => return Err(self.undefined(left, right)),
        };
        result.ok_or_else(overflow)
    }

    fn on_integers(self, left: i128, right: i128) -> Outcome<i128> {
        match self {
            Self::Add => Ok(left + right),
            Self::Subtract => Ok(left - right),
            Self::Multiply => left.checked_mul(right).ok_or_else(overflow),
            _ if right == 0 => Err(failed("division by zero")),
            Self::Divide => Ok(left / right),
            _ => Ok(left % right),
        }
    }

    fn undefined(self, left: &Value<'_>, right: &Value<'_>) -> EvaluationError {
        let symbol = INFIX.iter().find(|row| row.1 == self).map_or("[]", |row| row.0);
        wrong_types(&["`", symbol, "`"].concat(), &[left, right])
    }
}

pub(crate) fn negate<'a>(operand: &Value<'a>) -> Outcome<Value<'a>> {
    match operand {
        Value::Int(number) => number.checked_neg().map(Value::Int).ok_or_else(overflow),
        Value::Double(number) => Ok(Value::Double(-number)),
        _ => Err(wrong_types("`-`", &[operand])),
    }
}

fn overflow() -> EvaluationError {
    failed("overflow: the result is out of the range of its type")
}
