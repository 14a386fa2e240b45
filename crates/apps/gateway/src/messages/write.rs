//! `POST /topics/{topic}/messages`: the body is one value, or with the type NDJSON a record on each line.

use std::borrow::Cow;

use client::producer::Delivery;
use record_formats::json_parts::{each_field, normalized_key};
use record_formats::{datetime, record_json};
use registry_client::{Encoder, InputRules, JsonStyle, Part, SchemaChoice, SchemaSource};
use types::text::without_bom;
use web_api::Body;

use crate::call::{Answer, Call, NDJSON};
use crate::error::{ApiError, Code, Result};
use crate::fields::take_data;
use crate::json::{Json, object};
use crate::outlet::{Outgoing, Outlet};
use crate::registry;
use crate::upload::{self, Submitted, Upload};

const HEADER_PREFIX: &str = "kafka-header-";

/// What the URL and the headers say about all records of a request.
struct Writer {
    outlet: Outlet,
    key: Option<Vec<u8>>,
    partition: Option<i32>,
    timestamp: Option<i64>,
    headers: Vec<(String, Option<Vec<u8>>)>,
    key_schema: Option<Encoder>,
    value_schema: Option<Encoder>,
    normalizes_keys: bool,
}

struct Lines {
    body: Body,
    writer: Writer,
    are_values: bool,
    /// The number of lines so far, with the empty ones.
    count: usize,
}

pub(crate) async fn write(mut call: Call) -> Answer {
    let is_ndjson = matches!(
        call.request.content_type().as_deref(),
        Some(NDJSON | "application/ndjson" | "application/jsonl")
    );
    let are_values = match call.query.get("lines") {
        None => is_ndjson.then_some(false),
        Some(kind @ ("records" | "values")) => Some(kind == "values"),
        Some(_) => return Err(bad("lines can be records or values")),
    };
    let writer = Writer::new(&call).await?;
    if let Some(are_values) = are_values {
        let lines = Lines { body: call.request.streamed_body().await, writer, are_values, count: 0 };
        return Ok(upload::respond(call.user, NDJSON, lines));
    }
    let value = call.request.whole_body().await?;
    let (partition, offset) = Outlet::result(writer.send_value(&value).await).await?;
    call.ok(&object! { "partition": partition, "offset": offset })
}

impl Upload for Lines {
    async fn submit_next(&mut self) -> Result<Option<Submitted>> {
        while let Some(line) = self.body.next_line().await? {
            self.count += 1;
            let line = if self.count == 1 { without_bom(&line) } else { &line };
            let delivery = match self.are_values {
                true if !line.is_empty() => self.writer.send_value(line).await,
                false if !line.trim_ascii().is_empty() => self.writer.send_record(line).await,
                _ => continue,
            };
            return Ok(Some(Submitted { delivery, known: object! { "line": self.count } }));
        }
        Ok(None)
    }

    async fn report(Submitted { delivery, known }: Submitted) -> Json {
        match Outlet::result(delivery).await {
            Ok((partition, offset)) => known.with("partition", &partition).with("offset", &offset),
            Err(error) => known.and(&error.json()),
        }
    }
}

impl Writer {
    async fn new(call: &Call) -> Result<Self> {
        let query = &call.query;
        let key = match (query.get("key"), query.get("key_base64")) {
            (key, None) => key.map(Vec::from),
            // A plus sign in a URL arrives as a space.
            (None, Some(text)) => Some(
                types::base64::decode_any(&text.replace(' ', "+"))
                    .ok_or_else(|| bad("key_base64 is not Base64"))?,
            ),
            _ => return Err(bad("key and key_base64 exclude each other")),
        };
        let header = |(name, value): (&web_api::header::HeaderName, &web_api::header::HeaderValue)| {
            Some((name.as_str().strip_prefix(HEADER_PREFIX)?.to_owned(), Some(value.as_bytes().to_vec())))
        };
        let headers = call.request.headers.iter().filter_map(header).collect();
        let timestamp = query.get("timestamp").map(datetime::parse_ms).transpose().map_err(bad)?;
        let partition = query.parsed("partition")?;
        let key_schema = encoder(call, Part::Key, ["key_schema", "key_subject", "key_message"]).await?;
        let value_schema = encoder(call, Part::Value, ["schema", "subject", "message"]).await?;
        let normalizes_keys = query.flag("normalize_keys")? && key_schema.is_none();
        let outlet = Outlet::open(call).await?;
        if let Some(index) = partition {
            outlet.check_partition(index).await?;
        }
        Ok(Self { outlet, key, partition, timestamp, headers, key_schema, value_schema, normalizes_keys })
    }

    async fn send_value(&self, value: &[u8]) -> Result<Delivery> {
        self.send(Outgoing { value: Some(value), headers: &self.headers, ..Outgoing::default() }).await
    }

    async fn send_record(&self, line: &[u8]) -> Result<Delivery> {
        let mut record =
            record_json::parse(line).map_err(|it| bad(it.replace("--json-values", "?lines=values")))?;
        record.headers.splice(..0, self.headers.iter().cloned());
        let (mut key, mut value) = (record.key.as_deref(), record.value.as_deref());
        if self.key_schema.is_some() || self.value_schema.is_some() {
            // A schema takes the JSON text, in which a string has its quotes.
            let found = each_field(line, |name, rest| {
                match (name, take_data(rest)?) {
                    ("key", Some(json)) if self.key_schema.is_some() => key = Some(json.as_bytes()),
                    ("value", Some(json)) if self.value_schema.is_some() => value = Some(json.as_bytes()),
                    _ => {}
                }
                Ok(())
            });
            found.map_err(bad)?;
        }
        self.send(Outgoing {
            partition: None,
            timestamp: record.timestamp,
            key,
            value,
            headers: &record.headers,
        })
        .await
    }

    async fn send(&self, own: Outgoing<'_>) -> Result<Delivery> {
        let key = encoded(self.key_schema.as_ref(), own.key.or(self.key.as_deref()))
            .map_err(|it| it.about("key"))?;
        let normalized = key.as_deref().filter(|_| self.normalizes_keys).and_then(normalized_key);
        let key = normalized.map(Cow::Owned).or(key);
        let value = encoded(self.value_schema.as_ref(), own.value).map_err(|it| it.about("value"))?;
        let (partition, timestamp) = (self.partition, own.timestamp.or(self.timestamp));
        self.outlet
            .send(Outgoing { partition, timestamp, key: key.as_deref(), value: value.as_deref(), ..own })
            .await
    }
}

/// The schema that these three parameters choose; `None` without any of them.
#[io::boxed]
async fn encoder(call: &Call, part: Part, names: [&'static str; 3]) -> Result<Option<Encoder>> {
    let [schema, subject, message] = names.map(|name| call.query.get(name).map(str::to_owned));
    let source = match schema.as_deref() {
        None if subject.is_none() && message.is_none() => return Ok(None),
        None | Some("" | "encode") => Some(SchemaSource::default()),
        Some(text) => match text.strip_prefix("id:") {
            Some(id) => id.parse().ok().map(SchemaSource::Id),
            None => text.parse().ok().map(SchemaSource::Version),
        },
    };
    let source = source.ok_or_else(|| bad(format!("{} can be encode, a version, or id:NUMBER", names[0])))?;
    let choice = SchemaChoice { source, subject, message, strategy: call.user.settings().strategy(part) };
    let rules = InputRules { applies_formats_and_defaults: call.query.flag("formats_and_defaults")? };
    Ok(Some(registry::of(call)?.encoder(call.topic(), part, &choice).await?.with_rules(rules)))
}

fn encoded<'a>(schema: Option<&Encoder>, data: Option<&'a [u8]>) -> Result<Option<Cow<'a, [u8]>>> {
    let (Some(schema), Some(data)) = (schema, data) else { return Ok(data.map(Cow::Borrowed)) };
    let json =
        str::from_utf8(without_bom(data)).map_err(|_| Code::DataMismatch.because("it is not UTF-8"))?;
    Ok(Some(schema.encode(json, JsonStyle::Plain).map_err(|error| Code::DataMismatch.because(error))?.into()))
}

fn bad(reason: impl std::fmt::Display) -> ApiError {
    Code::BadRequest.because(reason)
}
