//! `milena rule dead-letters`, `send-back` and `discard`. With `--bus`, they also reach the letters of deleted rules.

use std::num::NonZeroUsize;

use clap::Args;
use operations::workers::json::{count, counted, each, item, member, text_or_null};
use operations::workers::{items, object};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use web::client::Method;

use crate::bus::client::{Bus, parse_name};
use crate::bus::progress::{self, PaceArguments};
use crate::bus::{Changing, Reading};
use crate::connector::session::Session;

/// With events of 16 KiB that are full of escapes, an answer stays below the limit of the client.
const PAGE_LETTERS_MAX: usize = 200;

const PAGE: View = View::Pages { facts: &[column("dead letters", "total")], tables: &[("letters", LETTERS)] };

const LETTERS: &[Column] = &[
    column("LETTER", "letter"),
    column("TIME", "time_ms"),
    column("RULE", "rule"),
    column("TARGET", "target"),
    column("ATTEMPTS", "attempts"),
    column("ERROR", "error"),
    wide("WEBHOOK ID", "webhook_id"),
    wide("EVENT", "event"),
];

#[derive(Args, Clone, Debug)]
struct ChoiceArguments {
    /// The rule.
    #[arg(value_parser = parse_name, required_unless_present = "all")]
    name: Option<String>,

    /// Its bus [default: the only one that has a rule of this name].
    #[arg(long, value_parser = parse_name)]
    bus: Option<String>,

    /// In place of a rule: all dead letters of the bus.
    #[arg(long, requires = "bus", conflicts_with_all = ["name", "target"])]
    all: bool,

    /// Only the dead letters of this target.
    #[arg(long, value_name = "ID", value_parser = parse_name)]
    target: Option<String>,
}

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    #[command(flatten)]
    which: ChoiceArguments,

    /// Start at this dead letter.
    #[arg(long, value_name = "LETTER", default_value = "0")]
    from: i64,

    /// Stop after this many dead letters.
    #[arg(long, value_name = "NUMBER", default_value = "100")]
    limit: NonZeroUsize,

    #[command(flatten)]
    pub(super) how: Reading,
}

#[derive(Args, Clone, Debug)]
pub struct SettleArguments {
    #[command(flatten)]
    which: ChoiceArguments,

    #[command(flatten)]
    pace: PaceArguments,

    #[command(flatten)]
    pub(super) how: Changing,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    SendBack,
    Discard,
}

pub(super) async fn list(arguments: &ListArguments, session: Session<'_>) -> Result<(), Failure> {
    let (bus, limit) = (arguments.which.bus(&session).await?, arguments.limit.get());
    let (mut letters, mut from) = (Vec::new(), arguments.from);
    let (last, next) = loop {
        let page = bus.get(&arguments.which.path(from, PAGE_LETTERS_MAX.min(limit - letters.len()))).await?;
        letters.append(&mut each(items(&page, "letters"), &|it| item(it, &[])));
        match member(&page, "next").as_i64().filter(|_| (letters.len() as i64) < count(&page, "total")) {
            Some(next) if next > from && letters.len() < limit => from = next,
            next => break (page, next),
        }
    };
    let part = format!("the list has {} of {}", letters.len(), counted(&last, "total", "letter"));
    if let Some(next) = next {
        session.caller.warn(format!("{part}; --from {next} continues it"));
    } else if arguments.from == 0 && (letters.len() as i64) < count(&last, "total") {
        session.caller.warn(format!("{part}; the others have expired"));
    }
    let name = arguments.which.name.as_deref();
    let fields = [("name", name.into()), ("next", next.into()), ("letters", Value::List(letters))];
    session.show(Report::one(bus.item(&last, &fields), PAGE))
}

pub(super) async fn settle(
    arguments: &SettleArguments,
    fate: Fate,
    session: Session<'_>,
) -> Result<(), Failure> {
    let SettleArguments { which, pace, how } = arguments;
    let (route, done) =
        if fate == Fate::Discard { ("discard", "discarded") } else { ("send-back", "sent back") };
    let bus = which.bus(&session).await?;
    // No letter is so late, so the worker only counts.
    let open = bus.get(&which.path(i64::MAX, 1)).await?;
    let (total, letters) = (count(&open, "total"), counted(&open, "total", "dead letter"));
    if fate == Fate::Discard && total > 0 {
        session.caller.warn(format!("this discards {letters}, which nobody can then send back"));
    }
    if how.change.dry_run || total == 0 {
        let item = bus.item(&Json::Null, &[("name", Value::Null), ("dead_letters", total.into())]);
        return session
            .show(Report::one(item, View::Texts(vec![format!("{letters} {}", how.change.done(done))])));
    }
    let choice = object(&[
        ("rule", text_or_null(which.name.as_deref())),
        ("target", text_or_null(which.target.as_deref())),
        ("rate", pace.rate()),
    ]);
    let started = bus.send(Method::POST, &format!("/dead-letters/{route}"), choice.to_string()).await?;
    let rest = match total - count(&started, "dead_letters") {
        ..=0 => String::new(),
        left => format!("; not {left} more, whose rules or targets are disabled or removed"),
    };
    progress::follow(&session, &bus, started, pace, &|it| {
        format!("{} {done}{rest}", counted(it, "dead_letters", "dead letter"))
    })
    .await
}

impl ChoiceArguments {
    async fn bus<'a>(&self, session: &'a Session<'_>) -> Result<Bus<'a>, Failure> {
        match &self.bus {
            Some(bus) => session.bus(bus).await,
            None => Ok(session.rule(self.name.as_deref().unwrap_or_default(), None).await?.0),
        }
    }

    fn path(&self, from: i64, limit: usize) -> String {
        let only =
            |key: &str, name: Option<&String>| name.map(|it| format!("&{key}={it}")).unwrap_or_default();
        let (rule, target) = (only("rule", self.name.as_ref()), only("target", self.target.as_ref()));
        format!("/dead-letters?from={from}&limit={limit}{rule}{target}")
    }
}
