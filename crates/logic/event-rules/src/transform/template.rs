//! Templates with `<NAME>`. How a value is written is decided when the template is read, so no event can change that.

use std::borrow::Cow;

use json_reader::{HexCase, push_escaped, push_quoted};
use types::spelling::{nearest, or_nearest};

use super::path::Path;
use super::{TransformError, Trigger};
use crate::event::timestamp;
use crate::json::{Quotes, Read, Reader, SyntaxError, compact};

/// A result may have this many bytes, and twice those of the event.
const RESULT_BYTES: usize = 1 << 20;

#[derive(Debug)]
pub(super) struct Template {
    variables: Vec<Variable>,
    /// Each placeholder with the text before it.
    slots: Vec<Slot>,
    end: String,
    is_json: bool,
    /// The JSON for a variable without a value.
    pub missing: &'static str,
}

#[derive(Debug)]
struct Slot {
    before: String,
    variable: usize,
    is_in_string: bool,
}

#[derive(Debug)]
enum Variable {
    Path(Path),
    RuleName,
    RuleArn,
    IngestionTime,
    Envelope,
    Event,
}

const PREDEFINED: [(&str, Variable); 5] = [
    ("aws.events.rule-name", Variable::RuleName),
    ("aws.events.rule-arn", Variable::RuleArn),
    ("aws.events.event.ingestion-time", Variable::IngestionTime),
    ("aws.events.event", Variable::Envelope),
    ("aws.events.event.json", Variable::Event),
];

pub(super) fn is_own_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
}

impl Template {
    pub fn parse(text: &str, paths: Vec<(&str, Path)>) -> Read<Self> {
        let own = paths.into_iter().map(|(name, path)| (name, Variable::Path(path)));
        let (names, variables): (Vec<_>, Vec<_>) = own.chain(PREDEFINED).unzip();
        let (mut slots, mut quotes, mut start) = (Vec::new(), Quotes::default(), 0);
        // The text with a value of the same length for each placeholder, so that errors have the right places.
        let mut sample = String::new();
        for (at, _) in text.match_indices('<') {
            let inner = text[at + 1..].split_once('>').map(|(name, _)| name);
            let Some(name) = inner.filter(|name| name.split('.').all(is_own_name)) else { continue };
            let variable = names.iter().position(|known| *known == name).ok_or_else(|| {
                let hint = or_nearest(nearest(name, names.iter().copied()));
                SyntaxError::at(text, at, format!("there is no variable {name:.64}{hint}"))
            })?;
            let before = &text[start..at];
            before.chars().for_each(|sign| quotes.pass(sign));
            slots.push(Slot { before: before.into(), variable, is_in_string: quotes.is_inside });
            quotes.pass('<');
            start = at + name.len() + 2;
            sample.push_str(before);
            sample.push_str(&if quotes.is_inside {
                text[at..start].into()
            } else {
                format!("[{:1$}]", "", name.len())
            });
        }
        sample.push_str(&text[start..]);
        // A text such as `[<level>] <message>` or `"<title>" is out` is plain.
        let is_json = match check_json(&sample, &names) {
            Err(error) if looks_like_json(&sample) => return Err(error),
            checked => checked.is_ok() && text.trim_start().starts_with(['{', '[', '"']),
        };
        Ok(Self { variables, slots, end: text[start..].into(), is_json, missing: "null" })
    }

    pub fn fill(&self, event: &str, trigger: Trigger<'_>) -> Result<String, TransformError> {
        let (mut result, bytes_max) = (String::new(), RESULT_BYTES + 2 * event.len());
        let mut values = vec![None; self.variables.len()];
        for Slot { before, variable, is_in_string } in &self.slots {
            let value = match &mut values[*variable] {
                Some(value) => value,
                unread => unread.insert(self.variables[*variable].value(event, trigger)?),
            };
            result.push_str(before);
            match (value.as_deref(), self.is_json, is_in_string) {
                (value, true, false) => result.push_str(value.unwrap_or(self.missing)),
                (None, ..) => {}
                (Some(json), true, true) => push_escaped(&mut result, &as_text(json, true)?, HexCase::Lower),
                (Some(json), false, _) => result.push_str(&as_text(json, false)?),
            }
            if result.len() > bytes_max {
                return Err(TransformError::TooLarge(bytes_max));
            }
        }
        Ok(result + &self.end)
    }
}

impl Variable {
    /// As JSON.
    fn value<'a>(&self, event: &'a str, trigger: Trigger<'_>) -> Read<Option<Cow<'a, str>>> {
        let quoted = |text: &str| {
            let mut json = String::new();
            push_quoted(&mut json, text, HexCase::Lower);
            json.into()
        };
        Ok(Some(match self {
            Self::Path(path) => return path.select(event),
            Self::RuleName => quoted(trigger.rule_name),
            Self::RuleArn => quoted(trigger.rule_arn),
            Self::IngestionTime => quoted(&timestamp(trigger.ingested_ms)),
            Self::Envelope => envelope(event)?.into(),
            Self::Event => Reader::new(event).value()?.into(),
        }))
    }
}

/// As in EventBridge, an object or an array loses its quotes within a string.
fn as_text(json: &str, is_in_string: bool) -> Read<Cow<'_, str>> {
    if json.starts_with('"') {
        return Reader::new(json).text();
    }
    Ok(compact(json).filter(|sign| !is_in_string || *sign != '"').collect())
}

/// The event without its payload. In this variable alone, EventBridge writes `detailType` for `detail-type`.
fn envelope(event: &str) -> Read<String> {
    let mut members = Vec::new();
    Reader::new(event).object(|reader, name, at| {
        let value = reader.value()?;
        match &*name {
            "detail" | "data" | "data_base64" => {}
            "detail-type" => members.push(format!(r#""detailType":{value}"#)),
            _ => members.push(event[at..reader.position()].to_owned()),
        }
        Ok(())
    })?;
    Ok(format!("{{{}}}", members.join(",")))
}

fn looks_like_json(sample: &str) -> bool {
    matches!(compact(sample).take(2).collect::<String>().as_bytes(), [b'{', ..] | b"[{" | b"[\"")
}

/// Accepts one value, or lines that each are a string.
fn check_json(sample: &str, names: &[&str]) -> Read {
    let mut reader = Reader::new(sample);
    let is_lines = reader.peek() == b'"';
    check_value(&mut reader, names)?;
    while is_lines && reader.peek() == b'"' {
        reader.skip()?;
    }
    reader.end()
}

fn check_value(reader: &mut Reader<'_>, names: &[&str]) -> Read {
    match reader.peek() {
        b'{' => reader.object(|reader, member, at| {
            match names.iter().any(|name| member.contains(&format!("<{name}>"))) {
                true => Err(reader.error_at(at, "the name of a member cannot contain a variable")),
                false => check_value(reader, names),
            }
        }),
        b'[' => reader.array(|reader| check_value(reader, names)),
        _ => reader.skip(),
    }
}
