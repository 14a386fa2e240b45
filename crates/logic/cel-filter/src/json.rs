//! Reads a JSON object into values.
//!
//! A `serde_json::Value` can take 80 times the size of its text and cannot be stopped halfway. This reader borrows
//! from the text and charges the budget for each item.

use crate::budget::{Budget, ITEM_STEPS};
use crate::errors::{EvaluationError, Outcome, failed};
use crate::usage::{UNUSED, Usage};
use crate::values::{DEPTH_MAX, Value};

/// The object at the start of `text`, or `None` if there is no valid one. As in kafka-ui, what follows is ignored. The object
/// has only the parts that `usage` names.
pub(crate) fn object<'a>(text: &'a str, usage: &Usage, budget: &mut Budget) -> Outcome<Option<Value<'a>>> {
    budget.scan(text.len())?;
    let mark = budget.mark();
    let mut reader = Reader { rest: text, budget };
    if !reader.take("{") {
        return Ok(None);
    }
    match reader.object(1, usage) {
        Ok(object) => Ok(Some(object)),
        Err(EvaluationError::TooCostly) => Err(EvaluationError::TooCostly),
        Err(EvaluationError::Failed(_)) => {
            budget.release(mark);
            Ok(None)
        }
    }
}

struct Reader<'a, 'b> {
    rest: &'a str,
    budget: &'b mut Budget,
}

impl<'a> Reader<'a, '_> {
    fn value(&mut self, depth: usize, usage: &Usage) -> Outcome<Value<'a>> {
        self.budget.spend(ITEM_STEPS)?;
        if depth > DEPTH_MAX {
            Err(EvaluationError::TooCostly)
        } else if self.take("\"") {
            self.text()
        } else if self.take("{") {
            self.object(depth + 1, usage)
        } else if self.take("[") {
            self.array(depth + 1, usage)
        } else {
            self.word().ok_or_else(invalid)
        }
    }

    fn object(&mut self, depth: usize, usage: &Usage) -> Outcome<Value<'a>> {
        let (mut entries, mut is_first) = (Vec::new(), true);
        while !self.take("}") {
            if !std::mem::take(&mut is_first) {
                self.expect(",")?;
            }
            self.expect("\"")?;
            let mark = self.budget.mark();
            let key = self.text()?;
            self.expect(":")?;
            self.budget.spend(usage.width())?;
            let used = if let Value::Text(name) = &key { usage.field(name) } else { None };
            let value = self.value(depth, used.unwrap_or(&UNUSED))?;
            match used {
                Some(_) => self.budget.push(&mut entries, (key, value))?,
                None => self.budget.release(mark),
            }
        }
        Value::map(entries, self.budget)
    }

    fn array(&mut self, depth: usize, usage: &Usage) -> Outcome<Value<'a>> {
        let (mut items, mut is_first) = (Vec::new(), true);
        while !self.take("]") {
            if !std::mem::take(&mut is_first) {
                self.expect(",")?;
            }
            let mark = self.budget.mark();
            let is_used = matches!(usage, Usage::Whole);
            let item = self.value(depth, if is_used { usage } else { &UNUSED })?;
            match is_used {
                true => self.budget.push(&mut items, item)?,
                false => self.budget.release(mark),
            }
        }
        Value::list(items, self.budget)
    }

    /// A string whose opening quote was taken.
    fn text(&mut self) -> Outcome<Value<'a>> {
        let (mut length, mut has_escapes) = (0, false);
        loop {
            match self.rest.as_bytes().get(length) {
                Some(b'"') => break,
                Some(b'\\') => (length, has_escapes) = (length + 2, true),
                Some(b' '..) => length += 1,
                _ => return Err(invalid()),
            }
        }
        let content = &self.rest[..length];
        self.rest = &self.rest[length + 1..];
        if !has_escapes {
            return Ok(Value::borrowed(content));
        }
        let text: String = serde_json::from_str(&["\"", content, "\""].concat()).map_err(|_| invalid())?;
        Value::text(&text, self.budget)
    }

    /// A number, `true`, `false` or `null`.
    fn word(&mut self) -> Option<Value<'a>> {
        let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'-' | b'.');
        let (word, rest) = self.rest.split_at(self.rest.bytes().take_while(is_part).count());
        self.rest = rest;
        match word {
            "null" => Some(Value::Null),
            "true" => Some(Value::Bool(true)),
            "false" => Some(Value::Bool(false)),
            _ => {
                // serde_json checks the grammar, but may round a double differently from a literal in the filter.
                let number: serde_json::Number = word.parse().ok()?;
                let integer = number.as_i64().map(Value::Int).or(number.as_u64().map(Value::Uint));
                integer.or_else(|| word.parse().ok().map(Value::Double))
            }
        }
    }

    fn expect(&mut self, symbol: &str) -> Outcome<()> {
        if self.take(symbol) { Ok(()) } else { Err(invalid()) }
    }

    fn take(&mut self, symbol: &str) -> bool {
        self.rest = self.rest.trim_ascii_start();
        self.rest.strip_prefix(symbol).map(|rest| self.rest = rest).is_some()
    }
}

fn invalid() -> EvaluationError {
    failed("not JSON")
}
