//! All options that define a rule. They are read before the first request, because a password may have to be typed.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueHint};
use operations::caller::Caller;
use operations::workers::json::{milliseconds, pairs_or_null, text_or_null};
use record_formats::duration;
use schemas::json::{Comments, Json};
use terminal::failure::Failure;

use super::edit::{Edit, Members, TRANSFORMS};
use super::webhook::WebhookArguments;
use crate::bus::client::parse_name;
use crate::bus::definition::{SelectionArguments, TransformArguments};
use crate::connector::session::text_of;

const OPTIONAL: [&str; 16] = [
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
    "encode-headers",
    "empty-if-missing",
    "key",
    "max-wait",
    "dead-letter-topic",
    "text-attributes",
];

#[derive(Args, Clone, Debug)]
pub(super) struct DefinitionArguments {
    /// A target: the URL of a webhook, or a topic; may be repeated. Without --target, these are all targets of the rule.
    #[arg(long, value_name = "URL_OR_TOPIC")]
    to: Vec<String>,

    /// The id of the one target that --to, the transform and the options for topics and webhooks are for [default: all targets].
    #[arg(long, value_name = "ID", value_parser = parse_name)]
    target: Option<String>,

    /// Publish a tick at these times, and match it: 'rate(5 minutes)', or 'cron(0 8 ? * MON-FRI *)' in UTC.
    #[arg(long, value_name = "TIMES")]
    schedule: Option<String>,

    /// The JSON that the rule sees: with type and data, or with detail-type and detail.
    #[arg(long, value_parser = ["cloudevents", "eventbridge"])]
    view: Option<String>,

    /// Treat the attributes of an event from HTTP as strings, including numbers and booleans.
    #[arg(long)]
    text_attributes: bool,

    /// For topics: the key of all records [default: the key of each event].
    #[arg(long, value_name = "TEXT")]
    key: Option<String>,

    /// For topics: a result that waits this long for an unavailable topic becomes a dead letter [default: 7d].
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_with_unit)]
    max_wait: Option<Duration>,

    /// A topic that gets a copy of each dead letter.
    #[arg(long, value_name = "TOPIC")]
    dead_letter_topic: Option<String>,

    /// A free-form description.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,

    /// A file with the whole rule as JSON, such as the output of milena rule describe; - is standard input. Other options
    /// override it.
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
                "encode-headers" => edit.of_webhooks.push(("encode_headers", Json::Null)),
                "empty-if-missing" => edit.of_targets.push(("empty_if_missing", Json::Null)),
                "dead-letter-topic" => edit.of_targets.push(("dead_letter_topic", Json::Null)),
                "key" => edit.of_topics.push((part, Json::Null)),
                "max-wait" => edit.of_topics.push(("max_wait_ms", Json::Null)),
                // Without the member, the worker would keep the saved value.
                "text-attributes" => edit.of_rule.push(("text_attributes", Json::Bool(false))),
                _ => edit.of_rule.push((part, Json::Null)),
            }
        }
        if transforms.iter().any(|it| it.is_some()) || unset.iter().any(|it| it == "transform") {
            for (name, text) in TRANSFORMS.into_iter().zip(transforms) {
                edit.of_targets.push((name, text_or_null(text.as_deref())));
            }
        }
        let flag = |is_given| if is_given { Json::Bool(true) } else { Json::Null };
        let of_rule = [
            ("pattern", text_or_null(pattern.as_deref())),
            ("condition", text_or_null(condition.as_deref())),
            ("schedule", text_or_null(self.schedule.as_deref())),
            ("view", text_or_null(self.view.as_deref())),
            ("text_attributes", flag(self.text_attributes)),
            ("description", text_or_null(self.description.as_deref())),
        ];
        add_given(&mut edit.of_rule, &of_rule);
        let of_targets = [
            ("variables", pairs_or_null(&self.transform.variables)),
            ("empty_if_missing", flag(self.transform.empty_if_missing)),
            ("dead_letter_topic", text_or_null(self.dead_letter_topic.as_deref())),
        ];
        add_given(&mut edit.of_targets, &of_targets);
        let of_topics = [
            ("key", text_or_null(self.key.as_deref())),
            ("max_wait_ms", self.max_wait.map_or(Json::Null, milliseconds)),
        ];
        add_given(&mut edit.of_topics, &of_topics);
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
