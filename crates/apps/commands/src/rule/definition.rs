//! The options that define a rule. A text that begins with `@` names a file.

use std::path::Path;

use clap::Args;
use event_rules::{Condition, Pattern, Transform};
use record_formats::input;
use terminal::failure::Failure;

use crate::key_value;

/// Leaves room for the indentation of the longest pattern.
const FILE_BYTES_MAX: usize = 1 << 20;

/// Which events are selected.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Events")]
pub struct SelectionArguments {
    /// Only events that match this pattern of Amazon EventBridge, such as '{"data":{"total":[{"numeric":[">",100]}]}}'; @FILE
    /// reads it from a file.
    #[arg(long, value_name = "JSON")]
    pattern: Option<String>,

    /// Only events for which this expression in CEL is true, such as 'event.data.paid < event.data.total'; @FILE reads it from a
    /// file.
    #[arg(long, value_name = "CEL")]
    condition: Option<String>,
}

/// What is made of an event.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Transform")]
pub(super) struct TransformArguments {
    /// Make this JSON of each event; @FILE reads it from a file.
    #[arg(long, value_name = "JSON", group = "transform")]
    input: Option<String>,

    /// Take only this part of the event, such as '$.data'.
    #[arg(long, value_name = "PATH", group = "transform")]
    input_path: Option<String>,

    /// Fill this text or JSON, in which each name in angle brackets stands for a variable; @FILE reads it from a file.
    #[arg(long, value_name = "TEXT", group = "transform")]
    template: Option<String>,

    /// A variable of the template and its part of the event, such as 'total=$.data.total'; may be repeated.
    #[arg(long = "variable", value_name = "NAME=PATH", value_parser = key_value::parse, requires = "template")]
    variables: Vec<(String, String)>,
}

impl SelectionArguments {
    pub(crate) fn read(&self) -> Result<(Option<Pattern>, Option<Condition>), Failure> {
        let pattern = text(self.pattern.as_deref())?.map(|text| Pattern::parse(&text));
        let condition = text(self.condition.as_deref())?.map(|text| Condition::parse(&text));
        Ok((
            pattern.transpose().map_err(|error| Failure::usage("rule", error).about("the pattern"))?,
            condition.transpose().map_err(|error| Failure::usage("rule", error).about("the condition"))?,
        ))
    }
}

impl TransformArguments {
    pub(super) fn read(&self) -> Result<Option<Transform>, Failure> {
        let variables =
            Vec::from_iter(self.variables.iter().map(|(name, path)| (name.as_str(), path.as_str())));
        let transform =
            match (text(self.input.as_deref())?, &self.input_path, text(self.template.as_deref())?) {
                (Some(json), ..) => Transform::constant(&json),
                (_, Some(path), _) => Transform::part(path),
                (.., Some(template)) => Transform::template(&template, &variables),
                (None, None, None) => return Ok(None),
            };
        transform.map(Some).map_err(|error| Failure::usage("rule", error))
    }
}

/// The line break at the end of a file is not part of the text.
fn text(argument: Option<&str>) -> Result<Option<String>, Failure> {
    let read = |argument: &str| match argument.strip_prefix('@') {
        Some(path) => {
            Ok(input::whole_text(Path::new(path), FILE_BYTES_MAX)?.trim_end_matches(['\r', '\n']).into())
        }
        None => Ok(argument.to_owned()),
    };
    argument.map(read).transpose()
}
