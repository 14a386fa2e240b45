//! All options that define a rule. They are read before the first request, because a password may have to be typed.

use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use schemas::json::{Comments, Json};
use terminal::failure::Failure;

use super::definition::{SelectionArguments, TransformArguments};
use super::edit::{Edit, Members, TRANSFORMS};
use super::webhook::WebhookArguments;
use crate::bus::client::parse_name;
use crate::bus::json::{pairs_or_null, text_or_null};
use crate::caller::Caller;
use crate::connector::session::text_of;

const OPTIONAL: [&str; 10] = [
    "pattern",
    "condition",
    "schedule",
    "description",
    "transform",
    "variables",
    "headers",
    "login",
    "rate",
    "max-attempts",
];

#[derive(Args, Clone, Debug)]
pub(super) struct DefinitionArguments {
    /// A target: the URL of a webhook, or a topic; may be repeated. Without --target, these are all targets of the rule.
    #[arg(long, value_name = "URL_OR_TOPIC")]
    to: Vec<String>,

    /// The id of the one target that --to, the transform and the options for webhooks are for [default: all targets].
    #[arg(long, value_name = "ID", value_parser = parse_name)]
    target: Option<String>,

    /// Publish a tick at these times, and match it: 'rate(5 minutes)', or 'cron(0 8 ? * MON-FRI *)' in UTC.
    #[arg(long, value_name = "TIMES")]
    schedule: Option<String>,

    /// The JSON that the rule sees: with type and data, or with detail-type and detail.
    #[arg(long, value_parser = ["cloudevents", "eventbridge"])]
    view: Option<String>,

    /// A text for people.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,

    /// A file with the whole rule as JSON, also that of milena rule describe; - is standard input. Other options override it.
    #[arg(short, long, value_hint = ValueHint::FilePath)]
    file: Option<PathBuf>,

    #[command(flatten)]
    selection: SelectionArguments,

    #[command(flatten)]
    transform: TransformArguments,

    /// Send the whole event in this form [default: original for topics, structured for webhooks].
    #[arg(long, group = "transform", value_parser = ["original", "structured", "binary", "batch"])]
    mode: Option<String>,

    #[command(flatten)]
    webhook: WebhookArguments,
}

/// The options that edit a rule, which may already exist.
#[derive(Args, Clone, Debug)]
pub(super) struct EditArguments {
    /// Remove these parts, separated by commas.
    #[arg(long, value_name = "PART", value_delimiter = ',', value_parser = OPTIONAL)]
    unset: Vec<String>,

    #[command(flatten)]
    definition: DefinitionArguments,
}

impl EditArguments {
    pub(super) fn read(&self, caller: &Caller<'_>) -> Result<Edit, Failure> {
        self.definition.read(&self.unset, caller)
    }
}

impl DefinitionArguments {
    pub(super) fn read(&self, unset: &[String], caller: &Caller<'_>) -> Result<Edit, Failure> {
        let file = self.file.as_ref().map(|path| rule_in(path, caller)).transpose()?;
        let mut edit = Edit { file, to: self.to.clone(), only: self.target.clone(), ..Edit::default() };
        let ([pattern, condition], [input, path, template]) =
            (self.selection.texts(caller)?, self.transform.texts(caller)?);
        let transforms = [&self.mode, &input, &path, &template];
        for part in OPTIONAL {
            match part {
                _ if unset.iter().all(|it| it != part) => {}
                "transform" => {}
                "variables" => edit.of_targets.push((part, Json::Null)),
                "headers" | "login" | "rate" => edit.of_webhooks.push((part, Json::Null)),
                "max-attempts" => edit.of_webhooks.push(("max_attempts", Json::Null)),
                _ => edit.of_rule.push((part, Json::Null)),
            }
        }
        if transforms.iter().any(|it| it.is_some()) || unset.iter().any(|it| it == "transform") {
            for (name, text) in TRANSFORMS.into_iter().zip(transforms) {
                edit.of_targets.push((name, text_or_null(text.as_deref())));
            }
        }
        let of_rule = [
            ("pattern", text_or_null(pattern.as_deref())),
            ("condition", text_or_null(condition.as_deref())),
            ("schedule", text_or_null(self.schedule.as_deref())),
            ("view", text_or_null(self.view.as_deref())),
            ("description", text_or_null(self.description.as_deref())),
        ];
        add_given(&mut edit.of_rule, &of_rule);
        add_given(&mut edit.of_targets, &[("variables", pairs_or_null(&self.transform.variables))]);
        add_given(&mut edit.of_webhooks, &self.webhook.members(caller)?);
        Ok(edit)
    }
}

fn add_given(members: &mut Members, options: &[(&'static str, Json)]) {
    members.extend(options.iter().filter(|(_, value)| *value != Json::Null).cloned());
}

fn rule_in(path: &Path, caller: &Caller<'_>) -> Result<Json, Failure> {
    let wrong = |reason: String| Failure::usage("rule", reason).about(path.display());
    let json =
        Json::parse(&text_of(caller, path)?, Comments::Refused).map_err(|error| wrong(error.to_string()))?;
    let rule = json.get("rule").unwrap_or(&json);
    match (rule, rule.get("targets")) {
        (Json::Object(_), None | Some(Json::Array(_))) => Ok(rule.clone()),
        _ => Err(wrong(r#"expected a rule, such as {"targets": [{"topic": "orders"}]}"#.into())),
    }
}
