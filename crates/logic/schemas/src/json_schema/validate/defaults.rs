//! `format` and `default`, as Confluent's REST Proxy applies them: each schema that an object fits adds the defaults of its
//! `properties`. A default is not validated, and does not stand in for a required property.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::ptr;

use super::{Walk, assertions};
use crate::data::{Checked, Fault};
use crate::json::{Json, Quoted};
use crate::json_schema::constraints::{Applicator, Id};

/// A property that an object lacks.
pub struct Missing<'a> {
    object: *const Json,
    name: &'a str,
    /// As JSON.
    default: &'a str,
}

/// The defaults by their objects and names.
type Defaults<'a> = BTreeMap<(*const Json, &'a str), &'a str>;

impl Walk<'_> {
    /// Checks the format of a text, or notes the defaults that an object lacks.
    pub(super) fn format_and_defaults(&mut self, id: Id, value: &Json) -> Checked {
        let schemas = &self.constraints.schemas;
        if let (Some(format), Json::String(text)) = (schemas[id].format, value) {
            self.steps.spend(text.len())?;
            if !(format.accepts)(text) {
                return Err(Fault::expected(&format!("a string of the format {}", format.name), value));
            }
        }
        let Json::Object(members) = value else { return Ok(()) };
        for applicator in &schemas[id].applicators {
            let Applicator::Properties(properties) = applicator else { continue };
            self.steps.spend(properties.named.len() / 8)?;
            for (name, id) in &properties.named {
                if let Some(default) = &schemas[*id].default
                    && !assertions::has(members, name, &mut self.steps)?
                {
                    // With a step for each byte, the budget also bounds the memory.
                    self.steps.spend(size_of::<Missing<'_>>() + name.len() + default.len())?;
                    self.missing.push(Missing { object: value, name, default });
                }
            }
        }
        Ok(())
    }
}

/// The text of `given` with the defaults that were found for `validated`, which is the same value with sorted members.
pub fn completed(given: &Json, validated: &Json, missing: &[Missing<'_>]) -> String {
    let mut defaults = Defaults::new();
    for each in missing {
        defaults.entry((each.object, each.name)).or_insert(each.default);
    }
    let mut text = String::new();
    print(given, validated, &defaults, &mut text);
    text
}

fn print(given: &Json, validated: &Json, defaults: &Defaults<'_>, text: &mut String) {
    let closing = match (given, validated) {
        (Json::Array(items), Json::Array(twins)) => {
            text.push('[');
            for (item, twin) in items.iter().zip(twins) {
                print(item, twin, defaults, text);
                text.push(',');
            }
            ']'
        }
        (Json::Object(members), Json::Object(twins)) => {
            text.push('{');
            for (name, member) in members {
                let _ = write!(text, "{}:", Quoted(name));
                print(member, &twins[twins.partition_point(|twin| twin.0 < *name)].1, defaults, text);
                text.push(',');
            }
            let object = ptr::from_ref(validated);
            for ((_, name), default) in defaults.range((object, "")..).take_while(|(key, _)| key.0 == object)
            {
                let _ = write!(text, "{}:{default},", Quoted(name));
            }
            '}'
        }
        _ => {
            let _ = write!(text, "{given}");
            return;
        }
    };
    text.truncate(text.trim_end_matches(',').len());
    text.push(closing);
}
