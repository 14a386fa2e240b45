//! Reads a JSON object into values.
//!
//! A `serde_json::Value` can take 80 times the size of its text and cannot be stopped halfway. This reader borrows
//! from the text and charges the budget for each item that it keeps.

use std::borrow::Cow;

use json_reader::{Dialect, Expected, HalfSurrogates, Scalar};

use crate::budget::{Budget, ITEM_STEPS};
use crate::errors::{EvaluationError, Outcome, failed};
use crate::usage::Usage;
use crate::values::{DEPTH_MAX, Value};

/// The object at the start of `text`, or `None` if there is no valid one. As in kafka-ui, what follows is ignored. The object
/// has only the parts that `usage` names.
pub(crate) fn object<'a>(text: &'a str, usage: &Usage, budget: &mut Budget) -> Outcome<Option<Value<'a>>> {
    budget.scan(text.len())?;
    let mark = budget.mark();
    let mut reader = Reader::new(text);
    if reader.peek() != b'{' {
        return Ok(None);
    }
    match map(&mut reader, usage, budget) {
        Ok(object) => Ok(Some(object)),
        Err(EvaluationError::TooCostly) => Err(EvaluationError::TooCostly),
        Err(EvaluationError::Failed(_)) => {
            budget.release(mark);
            Ok(None)
        }
    }
}

type Reader<'a> = json_reader::Reader<'a, Records>;

/// Half a surrogate pair is treated like the bytes of a record that are not UTF-8.
struct Records;

impl Dialect for Records {
    const DEPTH_MAX: usize = DEPTH_MAX;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Replaced;

    type Error = EvaluationError;

    fn error(_: &str, _: usize, expected: Expected) -> EvaluationError {
        if let Expected::DepthAtMost(_) = expected { EvaluationError::TooCostly } else { failed("not JSON") }
    }
}

fn value<'a>(reader: &mut Reader<'a>, usage: &Usage, budget: &mut Budget) -> Outcome<Value<'a>> {
    budget.spend(ITEM_STEPS)?;
    match reader.peek() {
        b'{' => map(reader, usage, budget),
        b'[' => list(reader, usage, budget),
        _ => match reader.scalar()? {
            Scalar::Text(content) => text(content, budget),
            Scalar::Number(digits) => Ok(number(digits)),
            Scalar::Word("null") => Ok(Value::Null),
            Scalar::Word(word) => Ok(Value::Bool(word == "true")),
        },
    }
}

fn map<'a>(reader: &mut Reader<'a>, usage: &Usage, budget: &mut Budget) -> Outcome<Value<'a>> {
    let mut entries = Vec::new();
    reader.object(|reader, name, _| {
        budget.spend(usage.width())?;
        let Some(usage) = usage.field(&name) else { return reader.skip() };
        let entry = (text(name, budget)?, value(reader, usage, budget)?);
        budget.push(&mut entries, entry)
    })?;
    Value::map(entries, budget)
}

fn list<'a>(reader: &mut Reader<'a>, usage: &Usage, budget: &mut Budget) -> Outcome<Value<'a>> {
    let mut items = Vec::new();
    match usage {
        Usage::Whole => reader.array(|reader| {
            let item = value(reader, usage, budget)?;
            budget.push(&mut items, item)
        })?,
        Usage::Fields(_) => reader.skip()?,
    }
    Value::list(items, budget)
}

fn text<'a>(content: Cow<'a, str>, budget: &mut Budget) -> Outcome<Value<'a>> {
    match content {
        Cow::Borrowed(text) => Ok(Value::borrowed(text)),
        Cow::Owned(text) => Value::text(&text, budget),
    }
}

/// The first of int, uint and double that holds the number. Only a double has `-0`; beyond its range, it is infinite.
fn number<'a>(digits: &str) -> Value<'a> {
    match digits.parse().map(Value::Int).or_else(|_| digits.parse().map(Value::Uint)) {
        Ok(integer) if digits != "-0" => integer,
        _ => Value::Double(digits.parse().expect("every number of JSON is a float of Rust")),
    }
}
