//! `milena connector check`. Only the worker's program knows the classes, so it judges the files.

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use clap::{Args, ValueHint};
use operations::arguments::OutputArguments;
use operations::caller::Caller;
use operations::workers::json::line;
use operations::workers::plugins::class_of;
use operations::workers::{Config, Definition, json_of, program, text};
use schemas::json::{Comments, Json};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};

use super::session::text_of;

const REFUSED: &str = "refused";

#[derive(Args, Clone, Debug)]
pub struct CheckArguments {
    /// Connectors, as JSON or as properties, and settings of workers; - for standard input.
    #[arg(required = true, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub files: Vec<PathBuf>,

    /// The settings of the worker that will run the connectors, for its converters, providers, plugins and directories.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub worker: Option<PathBuf>,

    #[command(flatten)]
    pub output: OutputArguments,
}

pub(super) fn check(arguments: &CheckArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    if !matches!(caller, Caller::Shell) {
        return Err(Failure::usage("connector", "only a shell can check files"));
    }
    let read = |path: &PathBuf| Ok(Definition::parse(&text_of(caller, path)?)?.config);
    let configs: Vec<Result<Config, Failure>> = arguments.files.iter().map(read).collect();
    let mut verdicts =
        ask(arguments, &Json::Array(configs.iter().flatten().map(json_of).collect()))?.into_iter();
    let (mut items, mut texts, mut refused) = (Vec::new(), Vec::new(), 0);
    for (file, config) in arguments.files.iter().zip(&configs) {
        let remarks = match config {
            Ok(_) => Vec::from_iter(
                verdicts
                    .next()
                    .iter()
                    .flat_map(Json::as_array)
                    .flatten()
                    .map(|remark| ["level", "key", "message"].map(|name| line(text(remark, name)))),
            ),
            Err(failure) => vec![[REFUSED.to_owned(), "the file".to_owned(), line(failure.each()[0].1)]],
        };
        let (name, runs) =
            (line(&file.display().to_string()), remarks.iter().all(|[level, ..]| level != REFUSED));
        refused += usize::from(!runs);
        let lines = String::from_iter(remarks.iter().map(|remark| format!("\n  {}", remark.join(": "))));
        texts.push(format!("{name}: {}{lines}", if runs { "will run" } else { "will not run" }));
        let remark = |[level, key, message]: [String; 3]| {
            Value::object([("level", level.into()), ("key", key.into()), ("message", message.into())])
        };
        items.push(Value::object([
            ("name", name.into()),
            ("class", config.as_ref().ok().map(class_of).filter(|class| !class.is_empty()).into()),
            ("will_run", runs.into()),
            ("remarks", Value::list(remarks.into_iter().map(remark))),
        ]));
    }
    Report::many(items, View::Texts(vec![texts.join("\n")])).print(&arguments.output.output)?;
    let reason = format!("{refused} of {} will not run", words::counted(configs.len(), "file"));
    if refused == 0 { Ok(()) } else { Err(Failure::usage("connector", reason)) }
}

/// An array of remarks for each of the settings.
fn ask(arguments: &CheckArguments, configs: &Json) -> Result<Vec<Json>, Failure> {
    let mut command = Command::new(program()?);
    command.args(["--check", "--log-level", "error"]).stdin(Stdio::piped()).stdout(Stdio::piped());
    if let Some(file) = &arguments.worker {
        command.arg("--config").arg(file);
    }
    let answer = command.spawn().and_then(|mut worker| {
        // A worker that refuses its own settings reads nothing, and prints why.
        _ = worker.stdin.take().map(|mut input| input.write_all(configs.to_string().as_bytes()));
        worker.wait_with_output()
    });
    let answer =
        answer.map_err(|error| Failure::runtime("connect", format!("cannot run the worker: {error}")))?;
    match Json::parse(&String::from_utf8_lossy(&answer.stdout), Comments::Refused) {
        Ok(Json::Array(verdicts)) if Some(verdicts.len()) == configs.as_array().map(<[_]>::len) => {
            Ok(verdicts)
        }
        _ => Err(Failure::runtime(
            "connect",
            "the worker has not checked the files; its own error stands above",
        )),
    }
}
