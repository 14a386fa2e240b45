//! `milena group dead-letters`.

use std::num::NonZeroUsize;

use clap::Args;
use client::admin::Admin;
use operations::any_group;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::log_reader::Reader;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

use super::letter::Letter;
use super::letters::{LetterArguments, Letters};

const COLUMNS: &[Column] = &[
    column("LETTER", "name"),
    column("STATE", "state"),
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("OFFSET", "offset"),
    column("DELIVERIES", "delivery_count"),
    column("TIME", "timestamp"),
    column("CAUSE", "cause"),
    wide("COPY", "has_copy"),
];

/// The characters of a cause that are shown.
const CAUSE_LENGTH_MAX: usize = 500;

#[derive(Args, Clone, Debug)]
pub struct DeadLettersArguments {
    #[command(flatten)]
    pub which: LetterArguments,

    /// Also those that were sent back.
    #[arg(long)]
    pub all: bool,

    /// Stop after this many dead letters.
    #[arg(long, value_name = "NUMBER", default_value = "1000")]
    pub limit: NonZeroUsize,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &DeadLettersArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    caller.ask(&arguments.ask, async |admin| {
        any_group::warn_of_rejected_letters(admin, &arguments.which.group, caller).await;
        list_letters(arguments, caller, admin).await
    })
}

pub(crate) async fn list_letters(
    arguments: &DeadLettersArguments,
    caller: &Caller<'_>,
    admin: &Admin,
) -> Result<(), Failure> {
    let mut reader = Reader::new(admin, arguments.ask.cluster.timeout);
    let shown = show(arguments, caller, admin, &mut reader).await;
    reader.close().await;
    shown
}

async fn show(
    arguments: &DeadLettersArguments,
    caller: &Caller<'_>,
    admin: &Admin,
    reader: &mut Reader,
) -> Result<(), Failure> {
    let (mut letters, mut items) = (Letters::open(admin, &arguments.which, reader).await?, Vec::new());
    letters.select(&if arguments.all { letters.chosen.clone() } else { letters.named_or_waiting() });
    let unlisted = loop {
        match letters.next().await? {
            Some(letter) if items.len() < arguments.limit.get() => items.push(item(&letter, &letters)),
            unlisted => break unlisted,
        }
    };
    caller.show(&arguments.ask, Report::many(items, View::Table(COLUMNS)))?;
    let Some(next) = unlisted else { return letters.check_names() };
    caller
        .advise(format_args!("there are more letters from {} on; a higher --limit shows them", next.name()));
    Ok(())
}

fn item(letter: &Letter, letters: &Letters<'_>) -> Value {
    let (partition, offset) = letter.origin().unzip();
    let state = match offset {
        None => "malformed",
        Some(_) if letters.was_sent(letter) => "sent back",
        Some(_) => "waiting",
    };
    Value::object([
        ("name", letter.name().to_string().into()),
        ("from", letters.topic.as_str().into()),
        ("state", state.into()),
        ("topic", partition.as_ref().map(|it| &*it.topic).into()),
        ("partition", partition.map(|it| it.partition.0).into()),
        ("offset", offset.into()),
        (
            "delivery_count",
            letter.header("delivery.count").and_then(|count| count.parse::<i32>().ok()).into(),
        ),
        ("timestamp", Value::time_ms(letter.record.timestamp_ms)),
        ("cause", letters.cause(letter).map(|cause| format!("{cause:.CAUSE_LENGTH_MAX$}")).into()),
        ("has_copy", letter.has_copy().into()),
    ])
}
