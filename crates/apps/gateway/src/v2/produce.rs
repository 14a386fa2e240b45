//! Writes a list of records. Nothing is written unless all of them can be read and encoded; after that, each has its own result.

use std::borrow::Cow;

use record_formats::json_parts::{each_field, take_fields, take_items};
use registry_client::{Part, SchemaChoice, SchemaSource, SchemaText};
use types::text::without_bom;
use web_api::StatusCode;

use crate::call::{Answer, Call};
use crate::error::{ApiError, Code, Result};
use crate::fields::{take_data, take_number, take_text, unknown};
use crate::format::{Format, Packer};
use crate::json::object;
use crate::outlet::{Outgoing, Outlet};
use crate::registry;

/// The answer for a record is twenty times as long as the shortest record.
const RECORDS_MAX: usize = 100_000;

/// The defaults of a schema can make a record much larger than its JSON. All records may have this many times the limit of a body.
const GROWTH_MAX: usize = 4;

#[derive(Default)]
struct Body<'a> {
    key_schema: GivenSchema<'a>,
    value_schema: GivenSchema<'a>,
    records: Vec<Record<'a>>,
}

#[derive(Default)]
struct GivenSchema<'a> {
    id: Option<i32>,
    text: Option<Cow<'a, str>>,
}

#[derive(Default)]
struct Record<'a> {
    partition: Option<i32>,
    key: Option<&'a str>,
    value: Option<&'a str>,
}

pub(crate) async fn produce(mut call: Call) -> Answer {
    let format =
        call.request.content_type().map_or(Some(Format::Binary), |given| Format::of_media_type(&given));
    let expected = || format!("the Content-Type must be one of {}", Format::V2_TYPES.join(", "));
    let format = format.ok_or_else(|| Code::UnsupportedType.because(expected()))?;
    let text = call.request.whole_body().await?;
    let body = parse(without_bom(&text)).map_err(|reason| Code::InvalidBody.because(reason))?;
    let (outlet, partition) = (Outlet::open(&call).await?, call.path.parsed("partition")?);
    let keys = packer(&call, format, Part::Key, &body.key_schema).await?;
    let values = packer(&call, format, Part::Value, &body.value_schema).await?;

    let (mut packed, mut bytes) = (Vec::with_capacity(body.records.len()), 0);
    for (index, record) in body.records.iter().enumerate() {
        let about = |part, error: ApiError| error.about(format!("the {part} of record {index}"));
        let key = pack(keys.as_ref(), record.key, Code::KeySchemaMissing).map_err(|it| about("key", it))?;
        let value =
            pack(values.as_ref(), record.value, Code::ValueSchemaMissing).map_err(|it| about("value", it))?;
        bytes += key.iter().chain(&value).map(|part| part.len()).sum::<usize>();
        if bytes > GROWTH_MAX * call.user.common.body_bytes_max {
            return Err(Code::TooLarge.because("the encoded records are too large for one request"));
        }
        let partition = record.partition.or(partition);
        if let Some(index) = partition {
            outlet.check_partition(index).await?;
        }
        packed.push((partition, key, value));
        tokio::task::consume_budget().await;
    }

    let mut deliveries: Vec<Result<_>> = Vec::with_capacity(packed.len());
    for (partition, key, value) in packed {
        let record =
            Outgoing { partition, key: key.as_deref(), value: value.as_deref(), ..Outgoing::default() };
        deliveries.push(match deliveries.last() {
            // Each further record would wait for `max.block.ms` again.
            Some(Err(error)) if !error.is(Code::TooLarge) => Err(error.clone()),
            _ => outlet.send(record).await,
        });
    }
    let (mut status, mut offsets) = (StatusCode::OK, Vec::with_capacity(deliveries.len()));
    for delivery in deliveries {
        offsets.push(match Outlet::result(delivery).await {
            Ok((partition, offset)) => {
                object! { "partition": partition, "offset": offset, "error_code": (), "error": () }
            }
            Err(error) => {
                let is_denied = error.is(Code::Denied) || error.is(Code::LoginEnded);
                status = if is_denied { error.status() } else { status };
                let code =
                    if is_denied || error.is(Code::Retriable) { error.code } else { Code::Kafka as i32 };
                object! { "partition": (), "offset": (), "error_code": code, "error": error.message }
            }
        });
    }
    let [key_id, value_id] = [keys, values].map(|packer| Some(packer?.schema()?.id));
    Ok(call.respond(
        status,
        &object! { "offsets": offsets, "key_schema_id": key_id, "value_schema_id": value_id },
    ))
}

fn parse(text: &[u8]) -> Result<Body<'_>, String> {
    let mut body = Body::default();
    each_field(text, |name, rest| match name {
        "key_schema" => take_text(rest).map(|text| body.key_schema.text = text),
        "key_schema_id" => take_number(rest).map(|id| body.key_schema.id = id),
        "value_schema" => take_text(rest).map(|text| body.value_schema.text = text),
        "value_schema_id" => take_number(rest).map(|id| body.value_schema.id = id),
        "records" => take_items(rest, &mut |rest| match body.records.len() {
            RECORDS_MAX => Err(format!("a request has at most {RECORDS_MAX} records")),
            index => take_record(rest)
                .map(|it| body.records.push(it))
                .map_err(|it| format!("record {index}: {it}")),
        }),
        _ => unknown(name),
    })?;
    if body.records.is_empty() { Err("the request has no records".to_owned()) } else { Ok(body) }
}

fn take_record<'a>(rest: &mut &'a [u8]) -> Result<Record<'a>, String> {
    let mut record = Record::default();
    take_fields(rest, &mut |name, rest| match name {
        "key" => take_data(rest).map(|key| record.key = key),
        "value" => take_data(rest).map(|value| record.value = value),
        "partition" => take_number(rest).map(|partition| record.partition = partition),
        _ => unknown(name),
    })?;
    Ok(record)
}

/// `None` if the format needs a schema, and none is given.
async fn packer(call: &Call, format: Format, part: Part, given: &GivenSchema<'_>) -> Result<Option<Packer>> {
    let settings = call.user.settings();
    let source = match (format.schema_type(), given.id, &given.text) {
        (Some(_), Some(id), _) => SchemaSource::Id(id),
        (Some(schema_type), None, Some(text)) => settings.source(SchemaText::new(schema_type, text)),
        _ => return Ok(Packer::plain(format, part, settings)),
    };
    let choice = SchemaChoice { strategy: settings.strategy(part), ..source.into() };
    let encoder = registry::of(call)?.encoder(call.topic(), part, &choice).await?;
    Packer::with_schema(encoder, Some(format), settings).map(Some)
}

fn pack<'a>(packer: Option<&Packer>, data: Option<&'a str>, missing: Code) -> Result<Option<Cow<'a, [u8]>>> {
    let packer =
        || packer.ok_or_else(|| missing.because("the request has neither its schema nor its schema id"));
    data.map(|json| packer()?.pack(json)).transpose()
}
