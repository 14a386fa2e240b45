//! `milena rule test`. The worker judges by a saved rule; options need no cluster.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use clap::{ArgGroup, Args, ValueHint};
use event_rules::{Condition, Mismatch, Pattern, Trigger, Verdict};
use operations::caller::Caller;
use operations::workers::json::{is, line, member};
use operations::workers::{items, text};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use web::client::Method;

use super::preview::{errors, reasons};
use crate::bus::Reading;
use crate::bus::client::parse_name;
use crate::bus::definition::{SelectionArguments, TransformArguments};
use crate::connector::session::{Session, text_of};

const PARTS: [&str; 5] = ["pattern", "condition", "input", "input_path", "template"];

#[derive(Args, Clone, Debug)]
#[command(
    group(ArgGroup::new("rule").multiple(true).required(true).arg("file").args(PARTS)),
    override_usage = "milena rule test [OPTIONS] <NAME> <FILE>\n       milena rule test [OPTIONS] <FILE> --pattern <JSON>"
)]
pub struct TestArguments {
    /// A saved rule. Omit it to test a pattern, a condition or a transform, which needs no cluster.
    #[arg(value_name = "NAME", value_hint = ValueHint::FilePath)]
    first: PathBuf,

    /// The file with the event, which is a JSON object; - is standard input.
    #[arg(value_hint = ValueHint::FilePath, conflicts_with_all = PARTS, conflicts_with_all = ["variables", "empty_if_missing"])]
    file: Option<PathBuf>,

    /// The bus of the rule [default: the only one that has a rule of this name].
    #[arg(long, value_parser = parse_name, conflicts_with_all = PARTS)]
    bus: Option<String>,

    #[command(flatten)]
    selection: SelectionArguments,

    #[command(flatten)]
    transform: TransformArguments,

    #[command(flatten)]
    how: Reading,
}

pub(super) fn test(arguments: &TestArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    match &arguments.file {
        Some(file) => arguments.how.run(caller, &|at| Box::pin(by_rule(arguments, file, at))),
        None => by_options(arguments, caller),
    }
}

async fn by_rule(arguments: &TestArguments, file: &Path, session: Session<'_>) -> Result<(), Failure> {
    let name = parse_name(&arguments.first.to_string_lossy())
        .map_err(|it| Failure::unparsed(it).about("the rule"))?;
    let (event, file) = (session.text_of(file)?, file.display().to_string());
    let (bus, _) = session.rule(&name, arguments.bus.as_deref()).await?;
    let trial = bus.send(Method::POST, &format!("/rules/{name}/test"), event).await?;
    if !is(&trial, "enabled") {
        session.caller.warn(format!("the rule {name} is disabled, so its targets get no event"));
    }
    let mut shown = if is(&trial, "matches") { format!("{file} matches") } else { String::new() };
    for target in items(&trial, "targets") {
        if let Some(body) = member(target, "body").as_str() {
            shown += &format!("\ntarget {} gets {}", line(text(target, "id")), line(body.trim_end()));
        }
    }
    session
        .show(Report::one(bus.item(&trial, &[("name", file.as_str().into())]), View::Texts(vec![shown])))?;
    let mut failures = Vec::new();
    reasons(&trial)
        .iter()
        .for_each(|reason| failures.push(Failure::runtime("no-match", reason).about(&file)));
    errors(&trial).iter().for_each(|error| failures.push(Failure::runtime("rule", error).about(&file)));
    Failure::of_all(failures)
}

fn by_options(arguments: &TestArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let ((pattern, condition), transform) =
        (arguments.selection.read(caller)?, arguments.transform.read(caller)?);
    let (event, file) = (text_of(caller, &arguments.first)?, arguments.first.display());
    let (mismatches, reasons) = judge(pattern, condition, &event).map_err(|failure| failure.about(&file))?;
    let trigger = Trigger { rule_name: "test", rule_arn: "test", ingested_ms: io::Clock::System.now_ms() };
    let body =
        transform.as_ref().filter(|_| reasons.is_empty()).map(|transform| transform.apply(&event, trigger));
    let body = body.transpose().map_err(|error| Failure::runtime("rule", error).about(&file))?;
    let item = Value::object([
        ("name", file.to_string().into()),
        ("matches", reasons.is_empty().into()),
        ("reasons", Value::list(reasons.iter().map(String::as_str))),
        ("mismatches", Value::list(mismatches.iter().map(as_value))),
        ("body", body.as_deref().into()),
    ]);
    let text = match body {
        Some(body) if std::io::stdout().is_terminal() => Vec::from_iter(body.lines().map(line)).join("\n"),
        Some(body) => body.into(),
        None => format!("{file} matches"),
    };
    let shown = Report::one(item, View::Texts(Vec::from_iter(reasons.is_empty().then_some(text))));
    let failures = reasons.iter().map(|reason| Failure::runtime("no-match", line(reason)).about(&file));
    caller.show(&arguments.how.ask, shown).and(Failure::of_all(failures))
}

/// The fields that do not match, and all reasons against the event in words.
fn judge(
    pattern: Option<Pattern>,
    condition: Option<Condition>,
    event: &str,
) -> Result<(Vec<Mismatch>, Vec<String>), Failure> {
    let mismatches =
        match pattern.unwrap_or_default().judge(event).map_err(|error| Failure::usage("input", error))? {
            Verdict::Matches => Vec::new(),
            Verdict::Differs(mismatches) => mismatches,
            Verdict::Undecided(error) => return Err(Failure::runtime("rule", error)),
        };
    let mut reasons = Vec::from_iter(mismatches.iter().map(Mismatch::to_string));
    if let Some(condition) = condition.filter(|_| reasons.is_empty())
        && !condition.holds(event).map_err(|error| Failure::runtime("rule", error).about("the condition"))?
    {
        reasons.push("the condition is false".into());
    }
    Ok((mismatches, reasons))
}

fn as_value(mismatch: &Mismatch) -> Value {
    Value::object([
        ("path", mismatch.path.as_str().into()),
        ("expected", mismatch.expected.as_str().into()),
        ("found", Value::list(mismatch.found.iter().map(String::as_str))),
        ("in_other_element", mismatch.is_in_other_element.into()),
    ])
}
