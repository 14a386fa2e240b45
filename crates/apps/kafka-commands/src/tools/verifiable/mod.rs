//! The producer and the consumers for system tests, which print each event as a line of JSON.

pub(crate) mod consumer;
pub(crate) mod producer;
pub(crate) mod share_consumer;

use config::Properties;
use io::Clock;
use serde_json::Value;
use types::TopicPartition;

use crate::connect::{self, COMMAND_CONFIG};
use crate::exception::Outcome;
use crate::print::joined;
use crate::say;
use crate::syntax::Options;
use crate::syntax::verbs::Verb;

/// Prints an event that happens now. The values of its fields are JSON.
fn event(name: &str, fields: &[(&str, String)]) {
    let first = [("timestamp", Clock::System.now_ms().to_string()), ("name", json(name))];
    say!("{}", object(&[&first, fields].concat()));
}

/// An object with the fields in this order.
fn object(fields: &[(&str, String)]) -> String {
    format!("{{{}}}", joined(fields.iter().map(|(name, value)| format!("\"{name}\":{value}")), ","))
}

fn array(items: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", joined(items, ","))
}

fn json(value: impl Into<Value>) -> String {
    value.into().to_string()
}

/// The fields that name a partition, and further ones.
fn at<'a>(partition: &TopicPartition, further: &[(&'a str, String)]) -> Vec<(&'a str, String)> {
    [&[("topic", json(&*partition.topic)), ("partition", json(partition.partition.0))], further].concat()
}

/// The settings in the file of `--command-config`, or of the option with its `old` name.
fn settings(command: &Verb, options: &Options, old: &str) -> Outcome<Properties> {
    if options.has(old) {
        if options.has(COMMAND_CONFIG.name) {
            return Err(
                command.mistake(format!("Options --{old} and --command-config are mutually exclusive."))
            );
        }
        say!(
            "Option --{old} has been deprecated and will be removed in a future version. Use --command-config instead."
        );
    }
    connect::load_properties(options.one(old)?.or(options.one(COMMAND_CONFIG.name)?))
        .map_err(|stop| stop.caught(|exception| command.mistake(exception.message)))
}
