//! Sends records to an HTTP service, one request at a time.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use connect_model::converters::JsonFormat;
use connect_model::settings::{Key, Plugin, Problems, Settings};
use connect_model::{DataError, Record, Text, Value};
use connector::{
    Class, Connector, Fault, Feedback, Flush, Kind, Positions, Sink, SinkRecord, Step, Task, TaskContext,
};
use http_service::retry_after;
use tokio::time::Instant;
use web::client::Method;

use super::endpoint::Endpoint;

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.http.HttpSinkConnector",
        summary: "Sends values to an HTTP service, in order and at least once. The header `Idempotency-Key` is `TOPIC-PARTITION-OFFSET`, \
                  for a batch with `-LAST`. The answers 400, 413, 415 and 422 mean a bad record; 408, 409, 425, 429 and 5xx are \
                  tried again; others fail the task.",
        keys: with_endpoint_keys![
            Key::string("http.api.url", "The URL. Its path and query may contain `${topic}` and `${key}`.")
                .required(),
            Key::string("request.method", "The method.").one_of(&["POST", "PUT", "PATCH"]).default("POST"),
            Key::string("request.body.format", "`string` sends strings and bytes as they are.")
                .one_of(&["string", "json"])
                .default("string"),
            Key::int("batch.max.size", "The most records in a request.").default("1").range(1, 10_000),
            Key::boolean("batch.json.as.array", "Whether `json` is an array also with `batch.max.size=1`.")
                .default("true"),
            Key::string("batch.prefix", "For `string`: the beginning of a body.").default(""),
            Key::string(
                "batch.separator",
                "For `string`: what stands between values. An empty one is a line feed."
            )
            .default(","),
            Key::string("batch.suffix", "For `string`: the end of a body.").default(""),
            Key::string(
                "behavior.on.null.values",
                "A tombstone is skipped, becomes a request DELETE, or is a bad record."
            )
            .one_of(&["ignore", "log", "delete", "fail"])
            .default("ignore"),
        ],
        create: |settings| Ok(Box::new(HttpSink::read(settings)?)),
    },
    kind: Kind::Sink,
    task_class: "io.confluent.connect.http.HttpSinkTask",
    defaults: &[],
};

/// After this time, the worker gets its turn to commit, to rebalance or to stop.
const TURN: Duration = Duration::from_secs(1);

#[derive(Clone)]
struct HttpSink {
    endpoint: Arc<Endpoint>,
    method: Method,
    is_json: bool,
    records_max: usize,
    /// Before, between and after the values.
    frame: [Text; 3],
    on_null: Text,
    /// How many of the next records go alone, because the service has refused them as a batch.
    suspects: usize,
}

impl HttpSink {
    fn read(settings: &Settings) -> Result<Self, Problems> {
        let (is_json, records_max) =
            (settings.text("request.body.format") == Some("json"), settings.get("batch.max.size")?);
        let separator = settings.optional("batch.separator")?.unwrap_or(Text::new("\n"));
        let frame = match is_json {
            true if records_max > 1 || settings.get("batch.json.as.array")? => ["[", ",", "]"].map(Text::new),
            true => Default::default(),
            false => [settings.get("batch.prefix")?, separator, settings.get("batch.suffix")?],
        };
        Ok(Self {
            endpoint: Arc::new(Endpoint::read(settings, "http.api.url", &["${topic}", "${key}"])?),
            method: settings.get::<String>("request.method")?.parse().expect("the choices are methods"),
            on_null: settings.get("behavior.on.null.values")?,
            is_json,
            records_max,
            frame,
            suspects: 0,
        })
    }

    /// The path and the part of the body for a record; a tombstone has no body.
    fn render(&self, record: &Record) -> Result<(String, Option<Vec<u8>>), DataError> {
        let key = match &record.key.value {
            Value::Null => String::new(),
            Value::Bytes(bytes) => str::from_utf8(bytes).unwrap_or_default().to_owned(),
            _ => record.key.to_string(),
        };
        // Without a key, the request would address the whole collection.
        let path = self
            .endpoint
            .path(&[("${topic}", &record.topic), ("${key}", &key)])
            .filter(|_| !key.is_empty() || !self.endpoint.uses("${key}"));
        let path = path.ok_or_else(|| DataError::new("the key or the topic cannot be part of the URL"))?;
        let mut body = Vec::new();
        match &record.value.value {
            Value::Null if self.on_null == "delete" => return Ok((path, None)),
            Value::Null => {
                return Err(DataError::new("the value is null, and behavior.on.null.values is fail"));
            }
            value if self.is_json => {
                JsonFormat::default().write(record.value.schema.as_ref(), value, &mut body)?
            }
            Value::Bytes(bytes) => body.extend_from_slice(bytes),
            _ => body = record.value.to_string().into_bytes(),
        }
        Ok((path, Some(body)))
    }

    /// Sends one request for the first records. Returns how many are done with.
    async fn send_first(
        &mut self,
        records: &VecDeque<SinkRecord>,
        feedback: &mut Feedback,
    ) -> Result<usize, Fault> {
        let SinkRecord { record, origin } = &records[0];
        if record.value.value.is_null() && matches!(&*self.on_null, "ignore" | "log") {
            if self.on_null == "log" {
                tracing::info!(partition = %origin.partition, offset = %origin.offset, "a tombstone is skipped");
            }
            return Ok(1);
        }
        let (path, value) = match self.render(record) {
            Ok(rendered) => rendered,
            Err(error) => {
                feedback.rejected.push((origin.clone(), error));
                return Ok(1);
            }
        };
        let (method, count, body) = match value {
            None => (&Method::DELETE, 1, Vec::new()),
            Some(value) => {
                let others =
                    records.iter().take(if self.suspects > 0 { 1 } else { self.records_max }).skip(1);
                let others = others.take_while(|other| other.origin.partition == origin.partition);
                let others =
                    others.map_while(|other| self.render(&other.record).ok().filter(|it| it.0 == path)?.1);
                let values = Vec::from_iter([value].into_iter().chain(others));
                let [prefix, separator, suffix] = self.frame.each_ref().map(|text| text.as_bytes());
                (&self.method, values.len(), [prefix, &values.join(separator), suffix].concat())
            }
        };
        let last = if count > 1 { format!("-{}", records[count - 1].origin.offset) } else { String::new() };
        let id = format!("{}-{}{last}", origin.partition, origin.offset);
        let media_type = if self.is_json { "application/json" } else { "text/plain; charset=utf-8" };
        let answer = self
            .endpoint
            .service
            .send(method, &path, &[("content-type", media_type), ("idempotency-key", &id)], body.into())
            .await?;
        let refusal = self.endpoint.service.refusal(answer.status());
        match answer.status().as_u16() {
            200..300 => {}
            // A repeated deletion finds nothing.
            404 | 410 if method == Method::DELETE => {}
            400 | 413 | 415 | 422 if count > 1 => {
                self.suspects = count;
                return Ok(0);
            }
            400 | 413 | 415 | 422 => feedback.rejected.push((origin.clone(), DataError::new(refusal.cause))),
            _ => {
                feedback.retry_after = retry_after(&answer);
                return Err(refusal);
            }
        }
        Ok(count)
    }
}

impl Connector for HttpSink {
    fn open<'a>(&'a self, _: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async { Ok(Task::Sink(Box::new(self.clone()))) })
    }
}

impl Sink for HttpSink {
    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async move {
            let began = Instant::now();
            feedback.flush_within = Some(TURN);
            // No later record goes out before the worker has decided about a rejected one.
            while !records.is_empty() && feedback.rejected.is_empty() && began.elapsed() < TURN {
                let done = self.send_first(records, feedback).await?;
                self.suspects = self.suspects.saturating_sub(done);
                records.drain(..done);
            }
            Ok(())
        })
    }

    /// A record is delivered when it is taken.
    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        Box::pin(async { Ok(()) })
    }
}
