//! `milena why partition`.

use clap::Args;
use terminal::failure::Failure;
use types::TopicPartition;

use super::report;
use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::{completion, missing, topic_partition};

#[derive(Args, Clone, Debug)]
pub struct PartitionArguments {
    /// The partition, such as orders-0.
    #[arg(value_name = "TOPIC-PARTITION", value_parser = topic_partition::parse, add = completion::partitions(""))]
    pub partition: TopicPartition,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn partition(arguments: &PartitionArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let answer = caller.ask(&arguments.ask, async |admin| {
        missing::answered(admin, admin.why_partition(&arguments.partition).await).await
    })?;
    caller.show(&arguments.ask, report("partition", &arguments.partition.to_string(), &answer))
}
