//! The transforms that Confluent publishes, as its manual describes them.

mod condition;

use condition::Condition;

use super::{Created, Side, Verdict, keeping};
use crate::converters::JsonFormat;
use crate::error::fail;
use crate::settings::{Key, Settings};
use crate::{Data, Text, Value};

pub(super) const FILTER_KEYS: &[Key] = &[
    Key::string(
        "filter.condition",
        "A JSONPath that ends with a filter, such as `$[?(@.total > 9 && @.state in ['new', 'paid'])]`. \
         It can have `== != < <= > >= =~ in nin && || !`, and a field alone tests that it exists.",
    )
    .required(),
    Key::string("filter.type", "Whether the matching records are kept, or dropped.")
        .required()
        .one_of(&["include", "exclude"]),
    Key::string(
        "missing.or.null.behavior",
        "What becomes of null, and of a record that lacks a compared field.",
    )
    .default("fail")
    .one_of(&["fail", "include", "exclude"]),
];
pub(super) const DROP_KEYS: &[Key] = &[Key::string(
    "schema.behavior",
    "The schema is removed, stays, stays and must be optional, or becomes optional.",
)
.default("nullify")
.one_of(&["nullify", "retain", "validate", "force_optional"])];
pub(super) const TOPIC_KEYS: &[Key] = &[
    Key::string("field", "The field with the topic. Without a value, the whole key or value."),
    Key::string("field.format", "The name of the field is no path.").default("PLAIN").one_of(&["PLAIN"]),
    Key::boolean(
        "skip.missing.or.null",
        "Whether a record without that text keeps its topic. Otherwise it is bad.",
    )
    .default("false"),
];
pub(super) const TOMBSTONE_KEYS: &[Key] =
    &[Key::string("behavior", "A tombstone is dropped, dropped and counted, or bad.")
        .default("warn")
        .one_of(&["ignore", "warn", "fail"])];

pub(super) fn filter(settings: &Settings, side: Side) -> Created {
    let (condition, includes) =
        (settings.get::<Condition>("filter.condition")?, settings.text("filter.type") == Some("include"));
    let on_missing: Text = settings.get("missing.or.null.behavior")?;
    Ok(Box::new(move |record| {
        let (Data { schema, value }, mut json) = (side.of(record), Vec::new());
        JsonFormat::default().write(schema.as_ref(), value, &mut json)?;
        let Ok(json) = serde_json::from_slice(&json) else {
            return fail("the data is nested too deeply for a filter");
        };
        let is_kept = match condition.holds(&json)? {
            Some(holds) => holds == includes,
            None if on_missing == "fail" => {
                return fail("a field of filter.condition is missing; see missing.or.null.behavior");
            }
            None => on_missing == "include",
        };
        Ok(if is_kept { Verdict::KEEP } else { Verdict::DROP })
    }))
}

pub(super) fn drop(settings: &Settings, side: Side) -> Created {
    let behavior: Text = settings.get("schema.behavior")?;
    side.always(move |data| {
        let schema = match (&*behavior, data.schema.take()) {
            ("nullify", _) => None,
            ("validate", Some(schema)) if !schema.is_optional() => {
                return fail("the schema does not allow null");
            }
            ("force_optional", schema) => schema.map(|schema| schema.optional()),
            (_, schema) => schema,
        };
        *data = Data { schema, value: Value::Null };
        Ok(())
    })
}

pub(super) fn extract_topic(settings: &Settings, side: Side) -> Created {
    let (field, skips) = (settings.optional::<Text>("field")?, settings.get::<bool>("skip.missing.or.null")?);
    keeping(move |record| {
        let data = side.of(record);
        match field.as_ref().map_or(Some(&data.value), |name| data.field(name)).unwrap_or(&Value::Null) {
            Value::String(topic) => record.topic = topic.clone(),
            Value::Null if skips => {}
            other => return fail(format!("the topic must be a string, not {}", other.type_name())),
        }
        Ok(())
    })
}

pub(super) fn handle_tombstones(settings: &Settings) -> Created {
    let behavior: Text = settings.get("behavior")?;
    Ok(Box::new(move |record| match &*behavior {
        _ if !record.value.value.is_null() => Ok(Verdict::KEEP),
        "ignore" => Ok(Verdict::DROP),
        "warn" => Ok(Verdict::lost("TombstoneHandler drops a tombstone")),
        _ => fail("the record is a tombstone, and the behavior is fail"),
    }))
}
