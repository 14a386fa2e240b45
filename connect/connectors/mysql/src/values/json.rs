//! MySQL's binary JSON as Debezium prints it: without spaces, and with the members in their stored order.

use std::fmt::Write;
use std::io::{Error, Result};

use connect_model::java;
use mysql_common::binlog::jsonb::{JsonDom, JsonNumber, JsonScalar, ObjectKey, Value};

/// The server's limit is 100.
const DEPTH_MAX: usize = 150;

pub(super) fn text(value: Value<'_>) -> Option<String> {
    let mut text = String::new();
    write(value, &mut text, 0).ok().map(|()| text)
}

type Member<'a> = Result<(Option<ObjectKey<'a>>, Value<'a>)>;

fn write(value: Value<'_>, out: &mut String, depth: usize) -> Result<()> {
    match &value {
        Value::SmallArray(array) => {
            members(&mut array.iter().map(|item| Ok((None, item?))), "[]", out, depth)?
        }
        Value::LargeArray(array) => {
            members(&mut array.iter().map(|item| Ok((None, item?))), "[]", out, depth)?
        }
        Value::SmallObject(object) => {
            members(&mut object.iter().map(|it| it.map(|(key, item)| (Some(key), item))), "{}", out, depth)?
        }
        Value::LargeObject(object) => {
            members(&mut object.iter().map(|it| it.map(|(key, item)| (Some(key), item))), "{}", out, depth)?
        }
        _ => {
            let JsonDom::Scalar(scalar) = value.parse()? else {
                unreachable!("containers are matched above")
            };
            _ = match scalar {
                JsonScalar::Null => write!(out, "null"),
                JsonScalar::Boolean(flag) => write!(out, "{flag}"),
                JsonScalar::Number(JsonNumber::Int(number)) => write!(out, "{number}"),
                JsonScalar::Number(JsonNumber::Uint(number)) => write!(out, "{number}"),
                JsonScalar::Number(JsonNumber::Decimal(number)) => write!(out, "{number}"),
                JsonScalar::Number(JsonNumber::Double(number)) => write!(out, "{}", java::float_text(number)),
                JsonScalar::String(text) => write!(out, "{}", serde_json::Value::from(text)),
                JsonScalar::DateTime(time) => write!(out, "\"{time:.6}\""),
                other => write!(out, "{}", serde_json::Value::from(JsonDom::Scalar(other))),
            };
        }
    }
    Ok(())
}

fn members(
    members: &mut dyn Iterator<Item = Member<'_>>,
    brackets: &str,
    out: &mut String,
    depth: usize,
) -> Result<()> {
    if depth > DEPTH_MAX {
        return Err(Error::other("the value is nested too deeply"));
    }
    *out += &brackets[..1];
    for (at, member) in members.enumerate() {
        let (key, value) = member?;
        out.extend((at > 0).then_some(','));
        key.iter().for_each(|key| _ = write!(out, "{}:", serde_json::Value::from(key.value())));
        write(value, out, depth + 1)?;
    }
    *out += &brackets[1..];
    Ok(())
}
