//! The functions: their names, and what each does for which types.

use types::base64;

use crate::budget::{Budget, ITEM_STEPS};
use crate::errors::{EvaluationError, Outcome, failed};
use crate::pattern::Pattern;
use crate::values::{Value, wrong_types};
use crate::{conversions, strings};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Function {
    Size,
    Matches,
    Contains,
    StartsWith,
    EndsWith,
    CharAt,
    IndexOf,
    LastIndexOf,
    LowerAscii,
    UpperAscii,
    Replace,
    Split,
    Substring,
    Trim,
    Join,
    Base64Encode,
    Base64Decode,
    Int,
    Uint,
    Double,
    String,
    Bytes,
    Bool,
    Dyn,
    Timestamp,
    Duration,
}

/// How a function is called: `f(a, b)` or `a.f(b)`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    Global,
    Method,
}

/// Name, function, style, and the least and the most operands including the receiver.
const SIGNATURES: &[(&str, Function, Style, u8, u8)] = &[
    ("size", Function::Size, Style::Global, 1, 1),
    ("size", Function::Size, Style::Method, 1, 1),
    ("matches", Function::Matches, Style::Global, 2, 2),
    ("matches", Function::Matches, Style::Method, 2, 2),
    ("contains", Function::Contains, Style::Method, 2, 2),
    ("startsWith", Function::StartsWith, Style::Method, 2, 2),
    ("endsWith", Function::EndsWith, Style::Method, 2, 2),
    ("charAt", Function::CharAt, Style::Method, 2, 2),
    ("indexOf", Function::IndexOf, Style::Method, 2, 3),
    ("lastIndexOf", Function::LastIndexOf, Style::Method, 2, 3),
    ("lowerAscii", Function::LowerAscii, Style::Method, 1, 1),
    ("upperAscii", Function::UpperAscii, Style::Method, 1, 1),
    ("replace", Function::Replace, Style::Method, 3, 4),
    ("split", Function::Split, Style::Method, 2, 3),
    ("substring", Function::Substring, Style::Method, 2, 3),
    ("trim", Function::Trim, Style::Method, 1, 1),
    ("join", Function::Join, Style::Method, 1, 2),
    ("base64.encode", Function::Base64Encode, Style::Global, 1, 1),
    ("base64.decode", Function::Base64Decode, Style::Global, 1, 1),
    ("int", Function::Int, Style::Global, 1, 1),
    ("uint", Function::Uint, Style::Global, 1, 1),
    ("double", Function::Double, Style::Global, 1, 1),
    ("string", Function::String, Style::Global, 1, 1),
    ("bytes", Function::Bytes, Style::Global, 1, 1),
    ("bool", Function::Bool, Style::Global, 1, 1),
    ("dyn", Function::Dyn, Style::Global, 1, 1),
    ("timestamp", Function::Timestamp, Style::Global, 1, 1),
    ("duration", Function::Duration, Style::Global, 1, 1),
];

impl Function {
    /// The function of a call, or why there is none.
    pub(crate) fn resolve(name: &str, style: Style, operands: usize) -> Result<Self, String> {
        match SIGNATURES.iter().filter(|row| row.0 == name).max_by_key(|row| row.2 == style) {
            None => Err(format!("unknown function `{name}`")),
            Some(&(_, _, Style::Global, ..)) if style == Style::Method => {
                Err(format!("write {name}(x), not x.{name}()"))
            }
            Some(&(_, _, Style::Method, ..)) if style == Style::Global => {
                Err(format!("write x.{name}(…), not {name}(x, …)"))
            }
            Some(&(_, function, _, min, max)) if (min.into()..=max.into()).contains(&operands) => {
                Ok(function)
            }
            Some(_) => Err(format!("wrong number of arguments for `{name}`")),
        }
    }

    pub(crate) fn call<'a>(self, operands: &[Value<'a>], budget: &mut Budget) -> Outcome<Value<'a>> {
        use Value::{Bool, Bytes, Int, List, Map, Text};
        self.charge(operands, budget)?;
        // The optional last argument of the functions for strings; `resolve` has limited their number.
        let optional = |rest: &[Value<'a>]| match rest {
            [] => Ok(None),
            [Int(number)] => Ok(Some(*number)),
            _ => Err(self.undefined(operands)),
        };
        match (self, operands) {
            (Self::Size, [Text(text)]) => Ok(Int(text.chars().count() as i64)),
            (Self::Size, [Bytes(bytes)]) => Ok(Int(bytes.len() as i64)),
            (Self::Size, [List(list)]) => Ok(Int(list.len() as i64)),
            (Self::Size, [Map(map)]) => Ok(Int(map.len() as i64)),
            (Self::Matches, [Text(text), Text(source)]) => {
                Pattern::compile(source, budget)?.is_found(text, budget).map(Bool)
            }
            (Self::Contains, [Text(text), Text(part)]) => Ok(Bool(text.contains(&**part))),
            (Self::StartsWith, [Text(text), Text(part)]) => Ok(Bool(text.starts_with(&**part))),
            (Self::EndsWith, [Text(text), Text(part)]) => Ok(Bool(text.ends_with(&**part))),
            (Self::CharAt, [Text(text), Int(at)]) => Value::text(strings::char_at(text, *at)?, budget),
            (Self::IndexOf, [Text(text), Text(part), rest @ ..]) => {
                strings::index_of(text, part, optional(rest)?).map(Int)
            }
            (Self::LastIndexOf, [Text(text), Text(part), rest @ ..]) => {
                strings::last_index_of(text, part, optional(rest)?).map(Int)
            }
            (Self::LowerAscii, [Text(text)]) => Value::text(&text.to_ascii_lowercase(), budget),
            (Self::UpperAscii, [Text(text)]) => Value::text(&text.to_ascii_uppercase(), budget),
            (Self::Replace, [Text(text), Text(old), Text(new), rest @ ..]) => {
                Value::text(&strings::replace(text, old, new, optional(rest)?, budget)?, budget)
            }
            (Self::Split, [Text(text), Text(separator), rest @ ..]) => {
                strings::split(text, separator, optional(rest)?, budget)
            }
            (Self::Substring, [Text(text), Int(start), rest @ ..]) => {
                Value::text(strings::substring(text, *start, optional(rest)?)?, budget)
            }
            (Self::Trim, [Text(text)]) => Value::text(text.trim(), budget),
            (Self::Join, [List(parts)]) => Value::text(&strings::join(parts, "", budget)?, budget),
            (Self::Join, [List(parts), Text(separator)]) => {
                Value::text(&strings::join(parts, separator, budget)?, budget)
            }
            (Self::Base64Encode, [Bytes(bytes)]) => Value::text(&base64::encode(bytes), budget),
            (Self::Base64Decode, [Text(text)]) => Value::bytes(
                &base64::decode_optional_padding(text).ok_or_else(|| failed("the string is not base64"))?,
                budget,
            ),
            (Self::Dyn, [same]) | (Self::String, [same @ Text(_)]) | (Self::Bytes, [same @ Bytes(_)]) => {
                Ok(same.clone())
            }
            (Self::Bytes, [Text(text)]) => Value::bytes(text.as_bytes(), budget),
            (Self::String, [value]) => Value::text(&self.convert(value, conversions::string)?, budget),
            (Self::Int, [value]) => self.convert(value, conversions::int).map(Int),
            (Self::Uint, [value]) => self.convert(value, conversions::uint).map(Value::Uint),
            (Self::Double, [value]) => self.convert(value, conversions::double).map(Value::Double),
            (Self::Bool, [value]) => self.convert(value, conversions::bool).map(Bool),
            (Self::Timestamp, [value]) => self.convert(value, conversions::timestamp).map(Value::Timestamp),
            (Self::Duration, [value]) => self.convert(value, conversions::duration).map(Value::Duration),
            _ => Err(self.undefined(operands)),
        }
    }

    /// Charges the call, and the passes over the texts and bytes that it reads.
    fn charge(self, operands: &[Value<'_>], budget: &mut Budget) -> Outcome<()> {
        let (items, passes, unread) = match self {
            Self::StartsWith | Self::EndsWith => (1, 1, 1),
            Self::Base64Encode | Self::Base64Decode => (2, 3, 0),
            Self::Double | Self::String | Self::Timestamp => (12, 1, 0),
            Self::LastIndexOf => (2, 4, 0),
            Self::Duration => (4, 8, 0),
            _ => (2, 1, 0),
        };
        for operand in operands.iter().skip(unread) {
            match operand {
                Value::Text(text) => budget.scan(passes * text.len())?,
                Value::Bytes(bytes) => budget.scan(passes * bytes.len())?,
                _ => {}
            }
        }
        budget.spend(items * ITEM_STEPS)
    }

    fn convert<T>(self, value: &Value<'_>, conversion: fn(&Value<'_>) -> Option<T>) -> Outcome<T> {
        let reason = || format!("this {} cannot be converted to {}", value.type_name(), self.name());
        conversion(value).ok_or_else(|| EvaluationError::Failed(reason()))
    }

    fn undefined(self, operands: &[Value<'_>]) -> EvaluationError {
        wrong_types(&["`", self.name(), "`"].concat(), &operands.iter().collect::<Vec<_>>())
    }

    fn name(self) -> &'static str {
        SIGNATURES.iter().find(|row| row.1 == self).map_or("", |row| row.0)
    }
}
