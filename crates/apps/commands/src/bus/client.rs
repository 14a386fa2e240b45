//! Which worker has a bus, and requests to it.
//!
//! *Invariant:* a change is sent once, unless the worker has refused it. A second attempt could publish an event twice, or miss the only answer with a secret.
//! *Invariant:* the user of a program reaches rules and events only with the right to read the bus, also at a worker without logins.

use operations::caller::Caller;
use operations::rights;
use operations::workers::json::{item, line, member};
use operations::workers::{MEDIA_TYPE, Worker, if_found, segment, text};
use schemas::json::Json;
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Report, Value, View};
use web::client::{Method, StatusCode};

use crate::connector::session::Session;

/// The bus that exists without being created.
pub(crate) const DEFAULT: &str = "default";

/// Values of `kind` in the errors of a worker.
pub(crate) const EXISTS: &str = "exists";
pub(crate) const RACED: &str = "raced";
const NOT_FOUND: &str = "not-found";

/// A bus at a worker. It may not exist.
#[derive(Clone)]
pub(crate) struct Bus<'a> {
    pub(crate) worker: &'a Worker,
    pub(crate) name: String,
}

/// What all workers have answered.
#[derive(Default)]
pub(crate) struct Survey<'a> {
    /// Each with the worker's report.
    pub(crate) buses: Vec<(Bus<'a>, Json)>,
    /// Those that serve buses.
    pub(crate) workers: Vec<&'a Worker>,
    pub(crate) failures: Vec<Failure>,
}

/// Such a name needs no escapes in a path, a query or a shell.
pub(crate) fn parse_name(name: &str) -> Result<String, &'static str> {
    let is_plain = name.bytes().all(|it| it.is_ascii_alphanumeric() || b"._-".contains(&it));
    match is_plain && !matches!(name, "" | "." | "..") {
        true => Ok(name.to_owned()),
        false => Err("expected a name of letters, digits, dots, hyphens and underscores"),
    }
}

pub(crate) fn missing(what: String) -> Failure {
    Failure::not_found("no-bus", what + " does not exist")
}

pub(crate) fn refused(reason: String) -> Failure {
    Failure::new(FailureClass::Refused, "bus", reason)
}

impl Session<'_> {
    /// Leaves out Java's workers. Fails unless a worker has answered.
    pub(crate) async fn survey(&self) -> Result<Survey<'_>, Failure> {
        let survey = Survey::take(&self.workers).await;
        if survey.workers.is_empty() {
            Failure::of_all(survey.failures)?;
            return Err(without_buses(&self.workers[0]));
        }
        Ok(survey)
    }

    /// Among several workers, all have to answer, because a silent one may have a namesake.
    pub(crate) async fn bus(&self, name: &str) -> Result<Bus<'_>, Failure> {
        self.may_read(name).await?;
        if let [worker] = &self.workers[..] {
            return Ok(Bus { worker, name: name.to_owned() });
        }
        let Survey { mut buses, failures, .. } = self.survey().await?;
        Failure::of_all(failures)?;
        buses.retain(|(bus, _)| bus.name == name);
        match buses.pop() {
            Some((bus, _)) if buses.is_empty() => Ok(bus),
            Some(_) => Err(Failure::usage(
                "connect",
                format!("several workers have a bus {name}: choose one with --connect"),
            )),
            None => Err(missing(format!("the bus {name}"))),
        }
    }

    pub(crate) async fn may_read(&self, bus: &str) -> Result<(), Failure> {
        match self.caller {
            Caller::Shell => Ok(()),
            Caller::Program(_) => Ok(rights::proven_on_name(&self.admin, bus, rights::READ).await?),
        }
    }
}

impl<'a> Survey<'a> {
    /// Leaves out Java's workers.
    pub(crate) async fn take(workers: &'a [Worker]) -> Self {
        let mut survey = Self::default();
        for worker in workers {
            match worker.get("/buses").await {
                Ok(Json::Array(reports)) => survey.add(worker, reports),
                Ok(_) => survey.failures.push(worker.unexpected()),
                Err(failure) if failure.is_unsupported() || failure.is_not_found() => {}
                Err(failure) => survey.failures.push(failure),
            }
        }
        survey
    }

    /// All Connect clusters of a Kafka cluster know a bus. The one with its router counts.
    fn add(&mut self, worker: &'a Worker, reports: Vec<Json>) {
        self.workers.push(worker);
        for report in reports {
            let bus = Bus { worker, name: line(text(&report, "name")) };
            let created = member(&report, "created_ms");
            let is_same = |(known, its): &(Bus<'_>, Json)| {
                known.name == bus.name && *created != Json::Null && member(its, "created_ms") == created
            };
            match self.buses.iter().position(is_same) {
                Some(_) if *member(&report, "router") == Json::Null => {}
                Some(at) => self.buses[at] = (bus, report),
                None => self.buses.push((bus, report)),
            }
        }
    }
}

impl Bus<'_> {
    pub(super) fn path(&self, below: &str) -> String {
        format!("/buses/{}{below}", segment(&self.name))
    }

    /// Reads a path below that of the bus.
    pub(crate) async fn get(&self, below: &str) -> Result<Json, Failure> {
        let (status, json) = self.worker.insist(&Method::GET, &self.path(below), String::new()).await?;
        judged(self.worker, status, json)
    }

    /// `None` for what does not exist.
    pub(crate) async fn find(&self, below: &str) -> Result<Option<Json>, Failure> {
        if_found(self.get(below).await)
    }

    pub(crate) async fn list(&self, below: &str) -> Result<Vec<Json>, Failure> {
        let Json::Array(all) = self.get(below).await? else { return Err(self.worker.unexpected()) };
        Ok(all)
    }

    pub(crate) async fn send(&self, method: Method, below: &str, body: String) -> Result<Json, Failure> {
        let (status, json) =
            self.worker.exchange(&method, &self.path(below), MEDIA_TYPE, body.into()).await?;
        judged(self.worker, status, json)
    }

    /// As [`Self::send`], but `None` for an error of this `kind`.
    pub(crate) async fn send_unless(
        &self,
        kind: &str,
        method: Method,
        below: &str,
        body: String,
    ) -> Result<Option<Json>, Failure> {
        let (status, json) =
            self.worker.exchange(&method, &self.path(below), MEDIA_TYPE, body.into()).await?;
        if is_error(kind, json.as_ref()) { Ok(None) } else { judged(self.worker, status, json).map(Some) }
    }

    /// An answer as an item that names this bus and its worker, with `more` fields.
    pub(crate) fn item(&self, answer: &Json, more: &[(&str, Value)]) -> Value {
        item(
            answer,
            &[&[("bus", self.name.as_str().into()), ("connect", self.worker.url().into())], more].concat(),
        )
    }

    /// The report of a change to the `kind` with this name. `rest` continues the sentence.
    pub(crate) fn outcome(&self, [kind, name, done]: [&str; 3], answer: &Json, rest: &str) -> Report {
        let place = if kind == "bus" { String::new() } else { format!(" of bus {}", self.name) };
        let item = self.item(answer, &[("name", name.into()), ("outcome", done.into())]);
        Report::one(item, View::Texts(vec![format!("{kind} {name}{place} {done}{rest}")]))
    }
}

pub(super) fn is_error(kind: &str, answer: Option<&Json>) -> bool {
    answer.is_some_and(|json| text(json, "kind") == kind)
}

/// The body of a successful answer.
pub(crate) fn judged(worker: &Worker, status: StatusCode, json: Option<Json>) -> Result<Json, Failure> {
    let message = line(json.as_ref().map_or("", |json| text(json, "message")));
    match status.as_u16() {
        200..300 => json.ok_or_else(|| worker.unexpected()),
        _ if message.is_empty() => Err(worker.refusal(status, "")),
        400 => Err(Failure::usage("bus", message)),
        404 if is_error(NOT_FOUND, json.as_ref()) => Err(Failure::not_found("no-bus", message)),
        404 => Err(without_buses(worker)),
        409 => Err(refused(message)),
        _ => Err(worker.refusal(status, &message)),
    }
}

fn without_buses(worker: &Worker) -> Failure {
    worker.failure(FailureClass::Unsupported, &"it serves no buses; milena connect starts a worker that does")
}
