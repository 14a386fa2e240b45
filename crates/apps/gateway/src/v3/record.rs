//! One record of a request, and the rules for naming its schemas.

use std::borrow::Cow;

use record_formats::datetime;
use record_formats::json_parts::{take_fields, take_items};
use registry_client::{Part, SchemaChoice, SchemaSource, SchemaText, SubjectStrategy, Version};

use crate::fields::{take_data, take_number, take_text, unknown};
use crate::format::Format;
use crate::settings::Settings;

#[derive(Default)]
pub(super) struct Record<'a> {
    pub(super) partition: Option<i32>,
    pub(super) headers: Vec<(String, Option<Vec<u8>>)>,
    pub(super) key: Option<Data<'a>>,
    pub(super) value: Option<Data<'a>>,
    /// Milliseconds since 1970.
    pub(super) timestamp: Option<i64>,
}

/// A key or a value.
#[derive(Default)]
pub(super) struct Data<'a> {
    pub(super) json: Option<&'a str>,
    /// Whether the member `data` is there. Without it, the client has probably lost a variable, and does not mean a tombstone.
    pub(super) has_data: bool,
    pub(super) format: Option<Format>,
    subject: Option<Cow<'a, str>>,
    strategy: Option<SubjectStrategy>,
    schema_id: Option<i32>,
    schema_version: Option<i32>,
    schema: Option<Cow<'a, str>>,
}

impl<'a> Record<'a> {
    /// Reads the object at the front of `rest`.
    pub(super) fn take(rest: &mut &'a [u8]) -> Result<Self, String> {
        let mut record = Self::default();
        take_fields(rest, &mut |name, rest| {
            record.take_field(name, rest).map_err(|reason| format!("{name}: {reason}"))
        })?;
        Ok(record)
    }

    fn take_field(&mut self, name: &str, rest: &mut &'a [u8]) -> Result<(), String> {
        match name {
            // The id of an entry in a batch is read before the entry.
            _ if name == "id" || rest.trim_ascii_start().starts_with(b"null") => drop(take_data(rest)?),
            "partition_id" => self.partition = take_number(rest)?,
            "headers" => {
                take_items(rest, &mut |rest| take_header(rest).map(|header| self.headers.push(header)))?
            }
            "key" => self.key = Some(Data::take(rest)?),
            "value" => self.value = Some(Data::take(rest)?),
            "timestamp" => {
                self.timestamp = take_text(rest)?.as_deref().map(datetime::parse_ms).transpose()?
            }
            _ => return Err("a record has no such field".to_owned()),
        }
        Ok(())
    }
}

impl<'a> Data<'a> {
    fn take(rest: &mut &'a [u8]) -> Result<Self, String> {
        let mut data = Self::default();
        take_fields(rest, &mut |name, rest| match name {
            "data" => take_data(rest).map(|it| {
                data.json = it;
                data.has_data = true;
            }),
            "type" => take_parsed(rest, "a type", Format::named).map(|it| data.format = it),
            "subject" => take_text(rest).map(|it| data.subject = it),
            "subject_name_strategy" => {
                take_parsed(rest, "a strategy", SubjectStrategy::named).map(|it| data.strategy = it)
            }
            "schema_id" => take_number(rest).map(|it| data.schema_id = it),
            "schema_version" => take_number(rest).map(|it| data.schema_version = it),
            "schema" => take_text(rest).map(|it| data.schema = it),
            _ => unknown(name),
        })?;
        let subjects = usize::from(data.subject.is_some()) + usize::from(data.strategy.is_some());
        let schemas =
            data.schema_id.iter().chain(&data.schema_version).count() + usize::from(data.schema.is_some());
        Err(match data.format {
            _ if subjects > 1 => "subject and subject_name_strategy exclude each other".to_owned(),
            _ if schemas > 1 => "schema, schema_id and schema_version exclude each other".to_owned(),
            None if data.schema.is_some() => "a schema needs its type".to_owned(),
            Some(format) if subjects + schemas > 0 && format.schema_type().is_none() => {
                format!("the type {} has neither a schema nor a subject", format.name())
            }
            _ => return Ok(data),
        })
    }

    /// The schema, for a format that has one. If the data names none, it is the latest version of the subject.
    pub(super) fn choice(&self, part: Part, settings: &Settings) -> SchemaChoice {
        let source = match (self.schema_id, self.format.and_then(Format::schema_type), &self.schema) {
            (Some(id), ..) => SchemaSource::Id(id),
            (None, Some(schema_type), Some(text)) => settings.source(SchemaText::new(schema_type, text)),
            _ => SchemaSource::Version(self.schema_version.map_or(Version::Latest, Version::Number)),
        };
        let strategy = self.strategy.unwrap_or(settings.strategy(part));
        SchemaChoice { subject: self.subject.as_deref().map(str::to_owned), strategy, ..source.into() }
    }
}

fn take_header(rest: &mut &[u8]) -> Result<(String, Option<Vec<u8>>), String> {
    let (mut key, mut value) = (None, None);
    take_fields(rest, &mut |name, rest| match name {
        "name" => take_text(rest).map(|it| key = it),
        "value" => take_parsed(rest, "Base64", types::base64::decode_optional_padding).map(|it| value = it),
        _ => unknown(name),
    })?;
    Ok((key.ok_or("a header has no name")?.into_owned(), value))
}

fn take_parsed<T>(
    rest: &mut &[u8],
    expected: &str,
    parse: fn(&str) -> Option<T>,
) -> Result<Option<T>, String> {
    take_text(rest)?
        .map(|text| parse(&text).ok_or_else(|| format!("expected {expected}, not {text:?}")))
        .transpose()
}
