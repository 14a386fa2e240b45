//! The options for patterns, conditions and transforms. A text that begins with `@` names a file.

use std::path::Path;

use clap::Args;
use event_rules::{Condition, Pattern, Transform};
use operations::arguments::key_value;
use operations::caller::Caller;
use record_formats::input;
use terminal::failure::Failure;

/// Leaves room for the indentation of the longest pattern.
const FILE_BYTES_MAX: usize = 1 << 20;

/// Which events are selected.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Events")]
pub struct SelectionArguments {
    /// Only events that match this Amazon EventBridge pattern, such as '{"data":{"total":[{"numeric":[">",100]}]}}'; @FILE
    /// reads it from a file.
    #[arg(long, value_name = "JSON")]
    pattern: Option<String>,

    /// Only events for which this CEL expression is true, such as 'event.data.paid < event.data.total'; @FILE reads it from a
    /// file.
    #[arg(long, value_name = "CEL")]
    condition: Option<String>,
}

/// What is made of an event.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Transform")]
pub(crate) struct TransformArguments {
    /// Replace each event with this JSON; @FILE reads it from a file.
    #[arg(long, value_name = "JSON", group = "transform")]
    input: Option<String>,

    /// Take only this part of the event, such as '$.data'.
    #[arg(long, value_name = "PATH", group = "transform")]
    input_path: Option<String>,

    /// Fill this text or JSON, in which each name in angle brackets stands for a variable; @FILE reads it from a file.
    #[arg(long, value_name = "TEXT", group = "transform")]
    template: Option<String>,

    /// A variable of the template, or of a webhook's URL and headers, and its part of the event, such as 'total=$.data.total'; may be repeated.
    #[arg(long = "variable", value_name = "NAME=PATH", value_parser = key_value::parse)]
    pub(crate) variables: Vec<(String, String)>,

    /// In a JSON template, write "" in place of null for a variable without a value.
    #[arg(long)]
    pub(crate) empty_if_missing: bool,
}

impl SelectionArguments {
    pub(crate) fn read(&self, caller: &Caller<'_>) -> Result<(Option<Pattern>, Option<Condition>), Failure> {
        let [pattern, condition] = self.texts(caller)?;
        Ok((
            pattern.as_deref().map(parse_pattern).transpose()?,
            condition.as_deref().map(parse_condition).transpose()?,
        ))
    }

    /// A valid pattern, and a valid condition.
    pub(crate) fn texts(&self, caller: &Caller<'_>) -> Result<[Option<String>; 2], Failure> {
        let (pattern, condition) =
            (pattern_text(self.pattern.as_deref(), caller)?, text(self.condition.as_deref(), caller)?);
        condition.as_deref().map(parse_condition).transpose()?;
        Ok([pattern, condition])
    }
}

impl TransformArguments {
    pub(crate) fn read(&self, caller: &Caller<'_>) -> Result<Option<Transform>, Failure> {
        let variables =
            Vec::from_iter(self.variables.iter().map(|(name, path)| (name.as_str(), path.as_str())));
        let transform = match self.texts(caller)? {
            [.., Some(template)] => Transform::template(&template, &variables)
                .map(|it| if self.empty_if_missing { it.with_empty_if_missing() } else { it }),
            _ if self.empty_if_missing => {
                return Err(Failure::unparsed("--empty-if-missing needs --template"));
            }
            _ if !variables.is_empty() => return Err(Failure::unparsed("--variable needs --template")),
            [Some(json), ..] => Transform::constant(&json),
            [_, Some(path), _] => Transform::part(&path),
            [None, None, None] => return Ok(None),
        };
        transform.map(Some).map_err(|error| Failure::usage("rule", error))
    }

    /// The input, the path and the template.
    pub(crate) fn texts(&self, caller: &Caller<'_>) -> Result<[Option<String>; 3], Failure> {
        Ok([
            text(self.input.as_deref(), caller)?,
            self.input_path.clone(),
            text(self.template.as_deref(), caller)?,
        ])
    }
}

/// The text of a valid pattern.
pub(crate) fn pattern_text(argument: Option<&str>, caller: &Caller<'_>) -> Result<Option<String>, Failure> {
    let text = text(argument, caller)?;
    text.as_deref().map(parse_pattern).transpose()?;
    Ok(text)
}

fn parse_pattern(text: &str) -> Result<Pattern, Failure> {
    Pattern::parse(text).map_err(|error| Failure::usage("rule", error).about("the pattern"))
}

fn parse_condition(text: &str) -> Result<Condition, Failure> {
    Condition::parse(text).map_err(|error| Failure::usage("rule", error).about("the condition"))
}

/// The line break at the end of a file is not part of the text. For the user of a program, no file is read.
fn text(argument: Option<&str>, caller: &Caller<'_>) -> Result<Option<String>, Failure> {
    match (argument.and_then(|it| it.strip_prefix('@')), caller) {
        (None, _) => Ok(argument.map(str::to_owned)),
        (Some(_), Caller::Program(_)) => {
            Err(Failure::usage("rule", "a pattern, a condition or a template cannot start with @"))
        }
        (Some(path), Caller::Shell) => Ok(Some(
            input::whole_text(Path::new(path), FILE_BYTES_MAX)?.trim_end_matches(['\r', '\n']).into(),
        )),
    }
}
