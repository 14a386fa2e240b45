//! `milena why partition`.

use clap::Args;
use operations::arguments::{AskArguments, topic_partition};
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::tiering::reports::StorageReports;
use operations::{completion, missing};
use terminal::failure::Failure;
use types::TopicPartition;

use super::report;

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
        let name = &arguments.partition;
        let mut answer = missing::answered(admin, admin.why_partition(name).await).await?;
        // The leader of such a partition does not know what waits at the other brokers.
        if answer.facts.iter().any(|fact| fact.name == "storage mode") {
            let reports =
                StorageReports::ask(&with_short_timeouts(admin), Some(&name.topic), Some(name.partition))
                    .await
                    .unwrap_or_else(|error| {
                        caller.warn(format!("the reports of the other brokers are missing: {error}"));
                        StorageReports::default()
                    });
            reports.gaps().for_each(|gap| caller.warn(gap));
            answer.waits.retain(|wait| reports.waits.iter().all(|it| it.code != wait.code));
            answer.waits.splice(0..0, reports.waits);
        }
        Ok(answer)
    })?;
    caller.show(&arguments.ask, report("partition", &arguments.partition.to_string(), &answer))
}
