//! `milena partition delete-records`.

use std::collections::BTreeMap;

use clap::Args;
use operations::arguments::{ChangeArguments, topic_partition};
use operations::caller::Caller;
use operations::{completion, loss, missing};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::{Offset, TopicPartition};

use super::known;

#[derive(Args, Clone, Debug)]
pub struct DeleteRecordsArguments {
    /// Partitions and the first offset to keep, such as orders-0=1000; orders-0=end deletes all committed
    /// records.
    #[arg(
        required = true,
        value_name = "TOPIC-PARTITION=OFFSET",
        value_parser = one_cut,
        add = completion::partitions("=")
    )]
    pub before: Vec<(TopicPartition, Option<i64>)>,

    /// Do not ask for confirmation at a terminal.
    #[arg(long)]
    pub yes: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn delete_records(arguments: &DeleteRecordsArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let before: BTreeMap<TopicPartition, Option<i64>> = arguments.before.iter().cloned().collect();
    let outcome = arguments.change.done("deleted");
    let (items, failures) = caller.ask(&arguments.change.ask, async |admin| {
        let (known, mut failures) = known::split(admin, before.keys()).await?;
        let cut = |partition: &TopicPartition| before.get(partition).copied().flatten().map(Offset);
        let cuts = known.iter().map(|partition| (partition.clone(), cut(partition))).collect();
        let deleted = loss::delete_records(admin, caller, &cuts, &arguments.change, arguments.yes).await;
        let deleted = missing::done(admin, deleted?, &mut failures).await;
        let items = deleted.iter().map(|(partition, begins)| item(partition, *begins, &outcome)).collect();
        Ok((items, failures))
    })?;
    let view = View::Sentences("{name}: records before {begins} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

fn item(partition: &TopicPartition, begins: Offset, outcome: &str) -> Value {
    Value::object([
        ("name", partition.to_string().into()),
        ("begins", Value::Integer(begins.0)),
        ("outcome", outcome.into()),
    ])
}

fn one_cut(text: &str) -> Result<(TopicPartition, Option<i64>), String> {
    let expected = || "expected a partition and an offset, such as orders-0=1000 or orders-0=end".to_owned();
    let (partition, offset) = text.rsplit_once('=').ok_or_else(expected)?;
    let partition = topic_partition::parse(partition)?;
    match (offset, offset.parse()) {
        ("end", _) => Ok((partition, None)),
        (_, Ok(offset)) if offset >= 0 => Ok((partition, Some(offset))),
        _ => Err(expected()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cuts_are_read_as_typed() {
        let partition = TopicPartition::new("t", 0);
        assert_eq!(one_cut("t-0=7"), Ok((partition.clone(), Some(7))));
        assert_eq!(one_cut("t-0=end"), Ok((partition, None)));
        for wrong in ["t-0", "t-0=", "t-0=-1", "t=1"] {
            assert!(one_cut(wrong).is_err(), "{wrong}");
        }
    }
}
