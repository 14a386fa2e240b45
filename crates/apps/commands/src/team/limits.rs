//! The options for limits, and for members.

use clap::Args;
use operations::teams::{parse_limit, parse_member};
use teams::{Change, Key, Limit};

/// Each limit also takes `unlimited`, and `default` to remove it.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Limits (each also takes unlimited, or default to remove it)")]
pub struct LimitArguments {
    /// The most partitions of all topics together.
    #[arg(long, value_name = "COUNT", value_parser = typed(Limit::Partitions))]
    partitions: Option<Typed>,

    /// The most data in all topics together, local and remote, before replication, such as 500GiB.
    #[arg(long, value_name = "SIZE", value_parser = typed(Limit::Storage))]
    storage: Option<Typed>,

    /// The lowest replication factor of a topic.
    #[arg(long, value_name = "COUNT", value_parser = typed(Limit::Replication))]
    min_replication: Option<Typed>,

    /// The longest retention of a topic that is not only compacted, such as 30d.
    #[arg(long, value_name = "DURATION", value_parser = typed(Limit::Retention))]
    max_retention: Option<Typed>,

    /// The highest write rate on all brokers together, such as 20MB/s.
    #[arg(long, value_name = "RATE", value_parser = typed(Limit::Write))]
    write: Option<Typed>,

    /// The highest read rate on all brokers together.
    #[arg(long, value_name = "RATE", value_parser = typed(Limit::Read))]
    read: Option<Typed>,
}

/// A limit and its new value.
#[derive(Clone, Copy, Debug)]
struct Typed(Limit, Option<i64>);

fn typed(limit: Limit) -> impl Fn(&str) -> Result<Typed, String> + Clone {
    move |text| parse_limit(limit, text).map(|value| Typed(limit, value))
}

impl LimitArguments {
    pub(super) fn add_to(&self, change: &mut Change) {
        let Self { partitions, storage, min_replication, max_retention, write, read } = *self;
        for Typed(limit, value) in
            [partitions, storage, min_replication, max_retention, write, read].into_iter().flatten()
        {
            change.set(Key::Limit(limit), value.map(|value| value.to_string()).as_deref());
        }
    }
}

/// Principals from one value of an option.
#[derive(Clone, Debug)]
pub(super) struct Members(pub(super) Vec<String>);

/// `ann,Group:analysts`. The subject of a certificate has commas itself, and is one member.
pub(super) fn members(text: &str) -> Result<Members, String> {
    let names = if text.contains('=') { vec![text] } else { text.split(',').collect() };
    let names = names.into_iter().filter(|name| !name.trim().is_empty());
    names.map(parse_member).collect::<Result<_, _>>().map(Members)
}
