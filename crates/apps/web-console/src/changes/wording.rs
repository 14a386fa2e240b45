//! Rewrites the errors of commands for a form: they name the form's fields, and not the options of a command line.

use terminal::failure::Failure;

use super::{Change, Field, Kind};
use crate::query::Query;

/// The options whose fields have other names, each with the name of its field.
const FIELDS_OF_OPTIONS: [(&str, &str); 13] = [
    ("user-defaults", "user"),
    ("client-defaults", "client-id"),
    ("ip-defaults", "ip"),
    ("replication-factor", "replicas"),
    ("config", "settings"),
    ("before", "time"),
    ("to-datetime", "time"),
    ("to-offset", "number"),
    ("shift-by", "number"),
    ("to-group", "other"),
    ("topic", "topics"),
    ("set", "offsets"),
    ("to", "destination"),
];

/// Phrases of commands and of Rust's parsers, each with its replacement.
const PHRASES: [(&str, &str); 10] = [
    ("add --type avro or --type json", "choose one"),
    ("add --include FOLDER or --reference NAME=SUBJECT", "register it, and add it to “References”"),
    ("a partition and an offset, such as orders-0=1000 or orders-0=end", "an offset, such as 1000"),
    ("partition: expected a number", "Partition: expected a number"),
    ("invalid digit found in string", "expected a whole number"),
    ("number too large to fit in target type", "the number is too large"),
    ("number too small to fit in target type", "the number is too small"),
    (", or one of their --…-defaults", ""),
    ("key_base64 is not base64", "Key: expected bytes in Base64"),
    ("value_base64 is not base64", "Value: expected bytes in Base64"),
];

/// Returns `failure` with the same codes, in the words of the form that has sent `values`.
pub(crate) fn for_form(change: &Change, values: &Query, failure: &Failure) -> Failure {
    let reworded = failure.each().into_iter().map(|(code, message)| {
        let message = PHRASES.iter().fold(message.to_owned(), |text, (old, new)| text.replace(old, new));
        let message = invalid_value(change, values, &message)
            .or_else(|| conflict(change, &message))
            .unwrap_or_else(|| with_labels(change, values, &message));
        Failure::new(failure.class(), code, message)
    });
    Failure::of_all(reworded).expect_err("a failure has at least one error")
}

/// Rewrites clap's `invalid value 'x' for '--partitions <NUMBER>': REASON` as `Partitions: REASON`.
fn invalid_value(change: &Change, values: &Query, message: &str) -> Option<String> {
    let (value, rest) = message.strip_prefix("invalid value '")?.split_once("' for '")?;
    let (argument, reason) = rest.split_once('\'')?;
    let (key, assigned) = value.split_once('=').unwrap_or_default();
    let holds_value = |field: &&Field| {
        let text = values.text(field.name);
        !matches!(field.kind, Kind::Fixed) && !text.is_empty() && (text == assigned || text.contains(value))
    };
    // Finds the form field that holds the invalid value. A setting such as `retention.ms` may have a field of its own, so the field with
    // the setting's name is tried first.
    let field = (named(change, key).filter(holds_value))
        .or_else(|| of_option(change, argument.split(' ').next()?))
        .or_else(|| change.fields.iter().find(holds_value))?;
    let label = field.label;
    let reason = reason.trim_start_matches(':').trim();
    Some(match (field.kind, reason.split_once(" is not in ")) {
        _ if value.is_empty() => format!("{label} is missing"),
        (Kind::Number, Some(_)) => format!("{label} cannot be {value}"),
        (Kind::Lines, _) => format!("{label}, in the line {value:?}: {reason}"),
        _ => format!("{label}: {reason}"),
    })
}

/// Rewrites clap's error for two options that exclude each other.
fn conflict(change: &Change, message: &str) -> Option<String> {
    let (one, others) = message.strip_prefix("the argument '")?.split_once("' cannot be used with")?;
    let label = |text: &str| Some(text.split([' ', '\'', '\n']).find_map(|it| of_option(change, it))?.label);
    Some(format!("“{}” cannot be combined with “{}”", label(one)?, label(others)?))
}

/// Replaces options by the labels of their fields. A suggested command keeps its options, and the user's own text stays as it is.
fn with_labels(change: &Change, values: &Query, message: &str) -> String {
    let (prose, command) = message.split_at(message.find("milena ").unwrap_or(message.len()));
    let words = prose.split_inclusive(' ').map(|word| {
        let option = word.trim_end_matches([' ', ',', ';', ':']);
        match of_option(change, option).filter(|_| !values.pairs().any(|(_, typed)| typed.contains(option))) {
            Some(field) => format!("“{}”{}", field.label, &word[option.len()..]),
            None => word.to_owned(),
        }
    });
    words.collect::<String>() + command
}

fn of_option(change: &Change, option: &str) -> Option<&'static Field> {
    let option = option.strip_prefix("--")?;
    let renamed = FIELDS_OF_OPTIONS.iter().find(|(name, _)| *name == option);
    renamed.and_then(|(_, field)| named(change, field)).or_else(|| named(change, option))
}

fn named(change: &Change, name: &str) -> Option<&'static Field> {
    change.fields.iter().find(|field| field.name == name)
}
