//! `milena txn abort`.

use std::iter::once;

use clap::Args;
use client::admin::OffsetSpec;
use client::consumer::IsolationLevel;
use operations::arguments::{ChangeArguments, topic_partition};
use operations::caller::Caller;
use operations::{completion, missing, rights};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::{Offset, TopicPartition};

#[derive(Args, Clone, Debug)]
pub struct AbortArguments {
    /// The partition, such as orders-0.
    #[arg(value_name = "TOPIC-PARTITION", value_parser = topic_partition::parse, add = completion::partitions(""))]
    pub partition: TopicPartition,

    /// The first offset of the transaction in the partition, as shown by find-hanging and partition
    /// producers.
    #[arg(long, value_name = "OFFSET")]
    pub start_offset: i64,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn abort(arguments: &AbortArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let AbortArguments { partition, start_offset, change } = arguments;
    let producer_id = caller.ask(&change.ask, async |admin| {
        let asked = std::slice::from_ref(partition);
        let described = admin.describe_producers(asked).await?;
        let (found, failures) = missing::settle(admin, described).await;
        Failure::of_all(failures)?;
        let mut producers = found.into_iter().flat_map(|(_, producers)| producers);
        let producer =
            producers.find(|it| it.transaction_start == Some(Offset(*start_offset))).ok_or_else(|| {
                let message = format!("{partition} has no open transaction that starts at {start_offset}");
                Failure::not_found("no-transaction", message)
            })?;
        let end = once((partition.clone(), OffsetSpec::Latest)).collect();
        let ends = admin.list_offsets(&end, IsolationLevel::ReadUncommitted).await.unwrap_or_default();
        let amount = match ends.into_values().flatten().find_map(|it| it.offset) {
            Some(Offset(end)) => format!("at most {}", words::counted(end.abs_diff(*start_offset), "record")),
            None => "an unknown number of records".to_owned(),
        };
        caller
            .warn(format!("{partition}: the abort hides {amount} from read_committed consumers permanently"));
        if change.dry_run {
            rights::on_cluster(admin, rights::ALTER_OR_CLUSTER_ACTION).await?;
        } else {
            let outcomes = admin.abort_transaction(partition, &producer).await?;
            Failure::of_all(missing::settle(admin, outcomes).await.1)?;
        }
        Ok(producer.producer_id)
    })?;
    let item = Value::object([
        ("name", partition.to_string().into()),
        ("start_offset", (*start_offset).into()),
        ("producer_id", producer_id.into()),
        ("outcome", change.done("aborted").into()),
    ]);
    let view = View::Sentences("{name}: transaction of producer {producer_id} from {start_offset} {outcome}");
    caller.show(&change.ask, Report::many(vec![item], view))
}
