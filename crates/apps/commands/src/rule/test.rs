//! `milena rule test`. It needs no cluster.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueHint};
use event_rules::{Condition, Mismatch, Pattern, Trigger, Verdict};
use record_formats::input;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::definition::{SelectionArguments, TransformArguments};
use crate::arguments::OutputArguments;

const EVENT_BYTES_MAX: usize = 16 << 20;

#[derive(Args, Clone, Debug)]
#[command(group(ArgGroup::new("rule").multiple(true).required(true).args(["pattern", "condition", "input", "input_path", "template"])))]
pub struct TestArguments {
    /// The file with the event, which is a JSON object; - is standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    file: PathBuf,

    #[command(flatten)]
    selection: SelectionArguments,

    #[command(flatten)]
    transform: TransformArguments,

    #[command(flatten)]
    output: OutputArguments,
}

pub(super) fn test(arguments: &TestArguments) -> Result<(), Failure> {
    let ((pattern, condition), transform) = (arguments.selection.read()?, arguments.transform.read()?);
    let (event, file) = (input::whole_text(&arguments.file, EVENT_BYTES_MAX)?, arguments.file.display());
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
    let text = body.map_or_else(|| format!("{file} matches"), String::from);
    let shown = Report::one(item, View::Texts(Vec::from_iter(reasons.is_empty().then_some(text))));
    let failures = reasons.iter().map(|reason| Failure::runtime("no-match", reason).about(&file));
    shown.print(&arguments.output.output).and(Failure::of_all(failures))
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
