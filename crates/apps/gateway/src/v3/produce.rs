//! Writes a stream of records, or a batch. Each record has a report of its own.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use client::producer::Delivery;
use record_formats::json_parts::{each_field, take_items, take_raw};
use registry_client::{Part, RegistryClient};
use types::calendar::DateTime;
use types::text::without_bom;
use web_api::StatusCode;

use super::objects::Objects;
use super::record::{Data, Record};
use crate::call::{Answer, Call, JSON};
use crate::error::{ApiError, Code, Result};
use crate::fields::{take_text, unknown};
use crate::format::{Format, Packer};
use crate::json::{Json, object};
use crate::outlet::{Outgoing, Outlet};
use crate::registry;
use crate::upload::{self, Submitted, Upload};
use crate::user::User;

const ID_BYTES_MAX: usize = 80;

struct Writer {
    user: User,
    /// An error is that of each record, as in Confluent's server.
    outlet: Result<Outlet>,
    /// An error is that of each record with a schema.
    registry: Result<Arc<RegistryClient>>,
    /// The fields that all reports have.
    topic: Json,
    /// The last timestamp, and its text. Hundreds of records share a millisecond.
    time: (i64, String),
}

struct Stream(Objects, Writer);

pub(crate) async fn stream(mut call: Call) -> Answer {
    let writer = Writer::new(&call).await;
    let objects = Objects::new(call.request.streamed_body().await, call.user.common.clone());
    Ok(upload::respond(call.user, JSON, Stream(objects, writer)))
}

impl Upload for Stream {
    async fn submit_next(&mut self) -> Result<Option<Submitted>> {
        let Self(objects, writer) = self;
        let Some(arrived) = objects.peek().await? else { return Ok(None) };
        // The parser also finds the end of the object, which saves a pass over its data.
        let mut rest = &arrived[..];
        let collected;
        let record = if let Ok(record) = Record::take(&mut rest) {
            objects.skip(arrived.len() - rest.len());
            Ok(record)
        } else {
            collected = objects.collect().await?;
            Record::take(&mut &collected[..])
        };
        Ok(Some(writer.submit(record).await))
    }

    async fn report(submitted: Submitted) -> Json {
        result(submitted).await.map_or_else(|error| error.json(), |report| report.with("error_code", &200))
    }
}

pub(crate) async fn batch(mut call: Call) -> Answer {
    let text = call.request.whole_body().await?;
    let entries = entries(without_bom(&text), call.user.settings().batch_entries_max);
    let entries = entries.map_err(|reason| Code::InvalidBatch.because(reason))?;
    let (mut writer, mut sent) = (Writer::new(&call).await, Vec::new());
    for (id, entry) in entries {
        sent.push((object! { "id": id }, writer.submit(Record::take(&mut entry.as_bytes())).await));
    }
    let (mut successes, mut failures) = (Vec::new(), Vec::new());
    for (id, submitted) in sent {
        match result(submitted).await {
            Ok(report) => successes.push(id.and(&report)),
            Err(error) => failures.push(id.and(&error.json())),
        }
    }
    Ok(call.respond(StatusCode::MULTI_STATUS, &object! { "successes": successes, "failures": failures }))
}

/// The id and the text of each entry.
fn entries<'a>(text: &'a [u8], count_max: usize) -> Result<Vec<(String, &'a str)>, String> {
    let (mut entries, mut ids) = (Vec::new(), BTreeSet::new());
    let wrong_count = || format!("a batch has 1 to {count_max} entries");
    let mut take_entry = |rest: &mut &'a [u8]| {
        let (entry, mut id) = (take_raw(rest)?, String::new());
        each_field(entry.as_bytes(), |name, rest| match name {
            "id" => take_text(rest).map(|text| id = text.unwrap_or_default().into_owned()),
            _ => take_raw(rest).map(drop),
        })?;
        if !(1..=ID_BYTES_MAX).contains(&id.len()) || !ids.insert(id.clone()) {
            return Err(format!("each entry needs an id of its own, with 1 to {ID_BYTES_MAX} bytes"));
        }
        entries.push((id, entry));
        if entries.len() > count_max { Err(wrong_count()) } else { Ok(()) }
    };
    each_field(
        text,
        |name, rest| if name == "entries" { take_items(rest, &mut take_entry) } else { unknown(name) },
    )?;
    if entries.is_empty() { Err(wrong_count()) } else { Ok(entries) }
}

async fn result(Submitted { delivery, known }: Submitted) -> Result<Json> {
    let (partition, offset) = Outlet::result(delivery).await.map_err(ApiError::in_v3)?;
    Ok(known.with("partition_id", &partition).with("offset", &offset))
}

impl Writer {
    async fn new(call: &Call) -> Self {
        let topic = object! { "cluster_id": call.path.text("cluster"), "topic_name": call.topic() };
        let (outlet, registry) = (Outlet::open(call).await, registry::of(call));
        Self { user: call.user.clone(), outlet, registry, topic, time: (-1, String::new()) }
    }

    async fn submit(&mut self, record: Result<Record<'_>, String>) -> Submitted {
        match self.send(record).await {
            Ok((delivery, known)) => Submitted { delivery: Ok(delivery), known },
            Err(error) => Submitted { delivery: Err(error), known: object! {} },
        }
    }

    async fn send(&mut self, record: Result<Record<'_>, String>) -> Result<(Delivery, Json)> {
        let record = record.map_err(|reason| Code::BadRequest.because(reason))?;
        let outlet = self.outlet.as_ref().map_err(ApiError::clone)?;
        let (mut known, mut packed) = (Json::with_capacity(256).and(&self.topic), [None, None]);
        let parts = [(Part::Key, "key", &record.key), (Part::Value, "value", &record.value)];
        for (bytes, (part, name, data)) in packed.iter_mut().zip(parts) {
            if self.user.settings().has_confluent_rules && data.as_ref().is_some_and(|data| !data.has_data) {
                return Err(Code::BadRequest
                    .because("the member data is missing; it may be null")
                    .about(name));
            }
            if let Some(data @ Data { json: Some(json), .. }) = data {
                let (own, report) =
                    self.pack(&outlet.topic, part, data, json).await.map_err(|it| it.about(name))?;
                (*bytes, known) = (Some(own), known.with(name, &report));
            }
        }
        let ms = record.timestamp.unwrap_or_else(|| io::Clock::System.now_ms());
        let [key, value] = packed.each_ref().map(Option::as_deref);
        let record = Outgoing {
            partition: record.partition,
            timestamp: Some(ms),
            key,
            value,
            headers: &record.headers,
        };
        let delivery = outlet.send(record).await?;
        if self.time.0 != ms {
            self.time = (ms, format!("{}.{:03}Z", DateTime::of_seconds(ms / 1000), ms % 1000));
        }
        Ok((delivery, known.with("timestamp", &self.time.1)))
    }

    /// The bytes of a key or a value, and their part of the report.
    async fn pack<'a>(
        &self,
        topic: &str,
        part: Part,
        data: &Data<'_>,
        json: &'a str,
    ) -> Result<(Cow<'a, [u8]>, Json)> {
        let settings = self.user.settings();
        let packer = match data.format.and_then(|format| Packer::plain(format, part, settings)) {
            Some(packer) => packer,
            None => {
                let choice = data.choice(part, settings);
                Packer::with_schema(
                    self.registry.clone()?.encoder(topic, part, &choice).await?,
                    data.format,
                    settings,
                )?
            }
        };
        let bytes = packer.pack(json)?;
        let format = data.format.or_else(|| Format::of_schema(packer.schema()?));
        let mut report = object! { "type": format.map(Format::name), "size": bytes.len() };
        if let Some(schema) = packer.schema() {
            report = report.and(&object! { "subject": schema.subject, "schema_id": schema.id, "schema_version": schema.version });
        }
        Ok((bytes, report))
    }
}
