//! Sends records to an HTTP service, one request at a time.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use connect_model::converters::JsonFormat;
use connect_model::settings::{Plugin, Problems, Settings};
use connect_model::{DataError, Record, Text, Value};
use connector::{
    Class, Connector, Fault, Feedback, Flush, Kind, Notices, Origin, Positions, Sink, SinkRecord, Step, Task,
    TaskContext,
};
use tokio::time::Instant;
use types::{TopicName, TopicPartition, Uuid};
use web::client::{Method, StatusCode, Verdict};

use super::endpoint::Endpoint;
use super::idempotency;
use super::refusals::Refusals;
use super::reporter::{Outcome, ReportSettings, Reporter};
use super::sink_keys::{KEYS, ON_ERROR};

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.http.HttpSinkConnector",
        summary: "Sends values to an HTTP service, in order and at least once. Responses such as 408, 429 and 503, and rejections \
                  with `Retry-After`, are retried. Responses such as 400, 409 and 422 mean a bad record, and so do 404 and 410 if the URL \
                  has `${key}`. Failed authentication, a redirect or a wrong method fails the task.",
        keys: KEYS,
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
    refusals: Refusals,
    backoff: Option<Duration>,
    /// A worker that tolerates bad records skips them itself, and writes the dead letters.
    skips_bad: bool,
    topic_ids: BTreeMap<TopicName, Uuid>,
    reports: Option<ReportSettings>,
    /// Whether the report about a refusal is the body of the answer.
    reports_answers: bool,
    notices: Notices,
}

struct HttpTask {
    sink: HttpSink,
    reporter: Option<Reporter>,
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
            refusals: Refusals::read(settings)?,
            backoff: settings.optional("retry.backoff.ms")?.map(Duration::from_millis),
            skips_bad: settings.text(ON_ERROR) != Some("fail")
                && settings.text("errors.tolerance") != Some("all"),
            topic_ids: BTreeMap::new(),
            reports: ReportSettings::read(settings)?,
            reports_answers: settings.text("report.errors.as") == Some("http_response"),
            notices: Notices::default(),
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
                return Err(DataError::new(
                    "the value is null (a tombstone): set behavior.on.null.values to delete, or to ignore",
                ));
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
        reporter: &mut Option<Reporter>,
    ) -> Result<usize, Fault> {
        let SinkRecord { record, origin } = &records[0];
        if record.value.value.is_null() && matches!(&*self.on_null, "ignore" | "log") {
            self.notices.dropped("tombstones", 1, place_of(origin));
            return Ok(1);
        }
        let (path, value) = match self.render(record) {
            Ok(rendered) => rendered,
            Err(error) => {
                report(reporter, Outcome::Error, &[origin], error.to_string().as_bytes()).await;
                self.blame(origin, error, feedback);
                return Ok(1);
            }
        };
        if !self.is_json && matches!(record.value.value, Value::Map(_) | Value::Struct(_)) {
            self.notices
                .warn("request.body.format", "objects are sent as Java prints them; set json for JSON");
        }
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
        let origins = Vec::from_iter(records.range(..count).map(|each| &*each.origin));
        let topic_id = *self.topic_ids.get(&origin.partition.topic).unwrap_or(&Uuid::ZERO);
        let key = idempotency::key(&origins, topic_id);
        let media_type = if self.is_json { "application/json" } else { "text/plain; charset=utf-8" };
        let headers = [("content-type", media_type), ("idempotency-key", &key)];
        let answer = match self.endpoint.service.deliver(method, &path, &headers, body.into()).await {
            Err(fault) if fault.is_temporary() && !self.refusals.count_failure() => {
                let remedy = "restart the task; without max.retries it waits for the service";
                return Err(Fault::lasting(fault.cause, remedy));
            }
            sent => sent?,
        };
        // A repeated deletion finds nothing.
        if method == Method::DELETE && Verdict::of(answer.status(), answer.headers()) == Verdict::Absent {
            report(reporter, Outcome::Result, &origins, answer.body()).await;
            return Ok(count);
        }
        let refusal = || self.endpoint.service.refusal_of(&answer);
        match self.refusals.judge(&answer) {
            Verdict::Done if answer.status() == StatusCode::MULTI_STATUS => {
                let place = place_of(origin);
                self.notices.warn(
                    "207 Multi-Status",
                    format_args!("the service may have rejected records (last: from {place})"),
                );
            }
            Verdict::Done => {}
            Verdict::Again => return Err(Fault { remedy: None, ..refusal() }),
            Verdict::BadItem if count > 1 => {
                self.suspects = count;
                return Ok(0);
            }
            Verdict::BadItem => {
                let cause = refusal().cause;
                report(
                    reporter,
                    Outcome::Error,
                    &origins,
                    if self.reports_answers { answer.body() } else { cause.as_bytes() },
                )
                .await;
                self.blame(origin, DataError::new(cause), feedback);
                return Ok(1);
            }
            Verdict::Absent | Verdict::Denied | Verdict::BadSettings => return Err(refusal()),
        }
        report(reporter, Outcome::Result, &origins, answer.body()).await;
        Ok(count)
    }

    fn blame(&self, origin: &Arc<Origin>, error: DataError, feedback: &mut Feedback) {
        if self.skips_bad {
            self.notices.dropped(ON_ERROR, 1, format_args!("{}: {error}", place_of(origin)));
            feedback.dropped.push(origin.clone());
        } else {
            feedback.rejected.push((origin.clone(), error));
        }
    }
}

async fn report(reporter: &mut Option<Reporter>, outcome: Outcome, origins: &[&Origin], text: &[u8]) {
    let Some(reporter) = reporter else { return };
    for origin in origins {
        reporter.add(outcome, origin, text).await;
    }
}

fn place_of(origin: &Origin) -> String {
    format!("offset {} of {}", origin.offset, origin.partition)
}

impl Connector for HttpSink {
    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        let sink = Self { notices: task.connector.notices.clone(), ..self.clone() };
        Box::pin(async {
            let reporter = match &self.reports {
                Some(reports) => Some(reports.open(task.connector).await?),
                None => None,
            };
            Ok(Task::Sink(Box::new(HttpTask { sink, reporter })))
        })
    }
}

impl Sink for HttpTask {
    fn assigned<'a>(&'a mut self, _: &'a [TopicPartition], feedback: &'a mut Feedback) -> Step<'a> {
        self.sink.topic_ids.extend(feedback.topic_ids.clone());
        Box::pin(async { Ok(()) })
    }

    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        Box::pin(async move {
            let (Self { sink, reporter }, began) = (self, Instant::now());
            feedback.flush_within = Some(TURN);
            // No later record goes out before the worker has decided about a rejected one.
            while !records.is_empty() && feedback.rejected.is_empty() && began.elapsed() < TURN {
                let done = sink
                    .send_first(records, feedback, reporter)
                    .await
                    .map_err(|fault| fault.after(sink.backoff))?;
                sink.refusals.end_request();
                sink.suspects = sink.suspects.saturating_sub(done);
                records.drain(..done);
            }
            // A rejected record can end the task without a flush.
            flush(reporter).await
        })
    }

    /// A record is delivered when it is taken.
    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        Box::pin(flush(&mut self.reporter))
    }
}

async fn flush(reporter: &mut Option<Reporter>) -> Result<(), Fault> {
    let Some(reporter) = reporter else { return Ok(()) };
    reporter.flush().await
}
