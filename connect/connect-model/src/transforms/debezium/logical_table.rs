//! `ByLogicalTableRouter`: the changes of several tables share a topic, and their schemas are named after that topic.

use super::{NameAdjustment, envelope};
use crate::error::Outcome;
use crate::settings::{Key, Settings};
use crate::transforms::routers::rewrite;
use crate::transforms::shape::{values, without_fields};
use crate::transforms::{Created, keeping};
use crate::{Field, Schema, SchemaCache, Text, Type};

pub(in crate::transforms) const fn keys(key_field: &'static str) -> [Key; 9] {
    [
        Key::string("topic.regex", "A regular expression for whole names. Other topics stay.").required(),
        Key::string("topic.replacement", "The new topic, with `$1` or `${name}` for groups.").required(),
        Key::boolean("key.enforce.uniqueness", "Whether the key gets a field with the old topic.")
            .default("true"),
        Key::string("key.field.name", "The name of that field.").default(key_field),
        Key::string("key.field.regex", "A regular expression for the old topic, to shorten that field."),
        Key::string("key.field.replacement", "The value of that field if `key.field.regex` matches."),
        NameAdjustment::key("schema.name.adjustment.mode"),
        Key::int("logical.destination.cache.size", "The cache is limited by its memory.")
            .idle()
            .default("16"),
        Key::int("logical.table.cache.size", "The cache is limited by its memory.").idle(),
    ]
}

pub(in crate::transforms) fn create(settings: &Settings) -> Created {
    let mut topics = rewrite(settings, "topic.regex", "topic.replacement")?;
    let shortens = settings.optional::<Text>("key.field.regex")?.is_some();
    let mut origins =
        shortens.then(|| rewrite(settings, "key.field.regex", "key.field.replacement")).transpose()?;
    let field = Field::new(settings.get::<Text>("key.field.name")?, Type::String);
    let field = settings.get::<bool>("key.enforce.uniqueness")?.then_some(field);
    let names: NameAdjustment = settings.get("schema.name.adjustment.mode")?;
    let (mut keys, mut envelopes) = (SchemaCache::default(), SchemaCache::default());
    keeping(move |record| {
        let Some(topic) = topics.apply(&record.topic)?.filter(|topic| !topic.is_empty()) else {
            return Ok(());
        };
        let name = |suffix: &str| names.schema_name(&format!("{topic}.{suffix}"));
        match &mut record.key.schema {
            schema if record.key.value.is_null() => *schema = None,
            None => return without_fields(&record.key.value),
            Some(schema) => {
                let origin = origins.as_mut().map_or(Ok(None), |origins| origins.apply(&record.topic))?;
                let origin = origin.unwrap_or_else(|| record.topic.clone());
                values(schema, &mut record.key.value)?.extend(field.is_some().then(|| origin.into()));
                let derive = || {
                    schema
                        .extended(field.clone())
                        .map(|new| new.optional_if(schema.is_optional()).named(name("Key")))
                };
                *schema = keys.get_with(schema, topic.clone(), derive)?.clone();
            }
        }
        if let Some(schema) = envelope(&record.value).filter(|_| !record.value.value.is_null()) {
            record.value.schema =
                Some(envelopes.get_with(&schema, topic.clone(), || renamed(&schema, name))?.clone());
        }
        record.topic = topic;
        Ok(())
    })
}

fn renamed(envelope: &Schema, name: impl Fn(&str) -> String) -> Outcome<Schema> {
    let fields = envelope.fields().iter().map(|field| match field.name() {
        "before" | "after" => Field::new(field.name(), field.schema().clone().named(name("Value"))),
        _ => field.clone(),
    });
    Ok(envelope.with_fields(fields)?.optional_if(envelope.is_optional()).named(name("Envelope")))
}
