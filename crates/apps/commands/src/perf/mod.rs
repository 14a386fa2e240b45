//! `milena perf`: measures the performance of a cluster from one client.

mod consume;
mod dry_run;
mod e2e;
mod figures;
mod produce;

use clap::Subcommand;
use client::NetworkClient;
use operations::missing;
use terminal::failure::Failure;
use types::TopicPartition;

/// The measurements.
#[derive(Clone, Debug, Subcommand)]
pub enum PerfVerb {
    /// Measure how fast records are acknowledged
    Produce(produce::ProduceArguments),
    /// Measure how fast records are read
    Consume(consume::ConsumeArguments),
    /// Measure the time of single records from a producer to a consumer
    E2e(e2e::E2eArguments),
}

/// Runs the command.
pub fn perform(verb: &PerfVerb) -> Result<(), Failure> {
    match verb {
        PerfVerb::Produce(arguments) => produce::produce(arguments),
        PerfVerb::Consume(arguments) => consume::consume(arguments),
        PerfVerb::E2e(arguments) => e2e::e2e(arguments),
    }
}

/// All partitions of an existing topic.
async fn partitions(client: &NetworkClient, topic: &str) -> Result<Vec<TopicPartition>, Failure> {
    let topic = missing::expect_topic(client, topic).await?;
    let indexes = topic.partitions.iter().map(|known| known.index);
    Ok(indexes.map(|partition| TopicPartition { topic: topic.name.clone(), partition }).collect())
}
