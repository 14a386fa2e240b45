//! `milena pipe preview`, and the dry runs of other commands: what a worker makes of records of the input.

use clap::Args;
use operations::caller::Caller;
use operations::workers::connector::PIPE_CLASS;
use operations::workers::json::{count, counted, is, member};
use operations::workers::{Config, Worker, items, json_of, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use web::client::Method;

use crate::connector::NameArguments;
use crate::connector::session::Session;

pub(super) const RECORDS_DEFAULT: u16 = 5;
const COLUMNS: &[Column] = &[column("RECORD", "name"), column("INPUT", "input"), column("OUTPUT", "outputs")];

#[derive(Args, Clone, Debug)]
pub struct PreviewArguments {
    /// How many of the latest records to show.
    #[arg(long, value_name = "COUNT", default_value_t = RECORDS_DEFAULT)]
    pub records: u16,

    #[command(flatten)]
    pub which: NameArguments,
}

/// The response of a worker.
pub(crate) struct Preview {
    topic: String,
    response: Json,
}

pub(super) async fn preview(arguments: &PreviewArguments, session: Session<'_>) -> Result<(), Failure> {
    let pipe = session.connector(&arguments.which.name).await?;
    let preview = Preview::of(&pipe.worker, &pipe.config, arguments.records).await?;
    preview.show(&session)?;
    preview.judge(session.caller)
}

impl Preview {
    pub(crate) async fn of(worker: &Worker, config: &Config, records: u16) -> Result<Self, Failure> {
        let path = format!("/connector-plugins/{PIPE_CLASS}/config/preview?records={records}");
        let response = worker.call(Method::PUT, &path, Some(json_of(config))).await?;
        Ok(Self { topic: config.get("topics").cloned().unwrap_or_default(), response })
    }

    /// Fails if a path matches nothing, or a record would fail the pipe.
    pub(crate) fn judge(&self, caller: &Caller<'_>) -> Result<(), Failure> {
        let (Self { topic, response }, sampled) =
            (self, counted(&self.response, "sampled", "sampled record"));
        let unmatched = items(response, "unmatched").iter().filter_map(Json::as_str);
        let problem = response.get("problem").and_then(Json::as_str).map(one_line);
        Failure::of_all(unmatched.map(|path| {
            let reason = format!("{} matches no field in {sampled} of {topic}", one_line(path));
            Failure::usage("connector", reason).with(problem.as_deref().unwrap_or("correct the path"))
        }))?;
        if let Some(problem) = problem {
            return Err(Failure::usage("connector", format!("the pipe would fail: {problem}")));
        }
        for path in items(response, "absent").iter().filter_map(Json::as_str) {
            caller.warn(format!("{}? matches no field in {sampled} of {topic}", one_line(path)));
        }
        if !is(response, "is_checked") {
            caller.warn(format!(
                "{topic} has no records yet, so the paths are not checked until the first one arrives"
            ));
        } else if count(response, "bad") > 0 {
            caller.warn(format!("the pipe would skip {} of {sampled} as bad", count(response, "bad")));
        } else if count(response, "passed") == 0 {
            caller.warn(format!("the filter selects none of {sampled}"));
        }
        Ok(())
    }

    pub(super) fn show(&self, session: &Session<'_>) -> Result<(), Failure> {
        let (mut rows, mut texts) = (Vec::new(), Vec::new());
        for record in items(&self.response, "records") {
            let name = format!("{}-{}@{}", self.topic, count(record, "partition"), count(record, "offset"));
            let (input, outputs) = (member(record, "input"), items(record, "outputs"));
            let fate = match text(record, "error") {
                "" if outputs.is_empty() => "(filtered out)".to_owned(),
                "" => Vec::from_iter(outputs.iter().map(in_words)).join("\n  out: "),
                error => format!("(fails: {})", one_line(error)),
            };
            texts.push(format!("{name}\n  in:  {}\n  out: {fate}", in_words(input)));
            rows.push(Value::object([
                ("name", name.into()),
                ("input", item(input).in_words(in_words(input))),
                ("outputs", Value::list(outputs.iter().map(item)).in_words(fate.replace("\n  out:", " and"))),
                ("error", record.get("error").and_then(Json::as_str).into()),
            ]));
        }
        let passed = count(&self.response, "passed");
        texts.push(format!(
            "the pipe copies {passed} of {}",
            counted(&self.response, "sampled", "sampled record")
        ));
        let view =
            if matches!(session.caller, Caller::Shell) { View::Texts(texts) } else { View::Table(COLUMNS) };
        session.show(Report::many(rows, view))
    }
}

fn item(record: &Json) -> Value {
    Value::object(["key", "value"].map(|part| (part, record.get(part).and_then(Json::as_str).into())))
}

fn in_words(record: &Json) -> String {
    let value = record.get("value").and_then(Json::as_str).unwrap_or("(tombstone)");
    one_line(
        &record
            .get("key")
            .and_then(Json::as_str)
            .map_or_else(|| value.to_owned(), |key| format!("{key} => {value}")),
    )
}

fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}
