//! `milena partition elect`.

use clap::Args;
use client::ClientError;
use client::admin::{Admin, ElectionType, Outcomes, PartitionDescription};
use operations::arguments::{ChangeArguments, topic_partition};
use operations::caller::Caller;
use operations::{completion, missing, rights};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::{ErrorCode, TopicPartition};

use super::{forecast, known};

#[derive(Args, Clone, Debug)]
pub struct ElectArguments {
    /// The partitions, such as orders-0.
    #[arg(
        value_name = "TOPIC-PARTITION",
        value_parser = topic_partition::parse,
        add = completion::partitions(""),
        required_unless_present = "every"
    )]
    pub partitions: Vec<TopicPartition>,

    /// All partitions.
    #[arg(long, conflicts_with = "partitions")]
    pub every: bool,

    /// If no replica is in sync, make any replica the leader; records may be lost. Without this option, the
    /// preferred replica becomes the leader.
    #[arg(long)]
    pub unclean: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn elect(arguments: &ElectArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (items, failures) = caller.ask(&arguments.change.ask, async |admin| {
        let (known, mut failures) = match arguments.every {
            true => (in_need(admin, arguments.unclean).await?, Vec::new()),
            false => known::split(admin, &arguments.partitions).await?,
        };
        if known.is_empty() && !arguments.every {
            return Ok((Vec::new(), failures));
        }
        let election = if arguments.unclean { ElectionType::Unclean } else { ElectionType::Preferred };
        let is_dry = arguments.change.dry_run;
        if is_dry {
            rights::on_cluster(admin, rights::ALTER).await?;
        }
        let mut elected = Outcomes::new();
        if is_dry || arguments.unclean {
            elected = forecast::elections(admin, caller, election, &known).await?;
        }
        if !is_dry {
            let asked_for = if arguments.every { None } else { Some(known.as_slice()) };
            elected = admin.elect_leaders(election, asked_for).await?;
        }
        let (fine, others): (Vec<_>, Vec<_>) = elected.into_iter().partition(|(_, outcome)| {
            matches!(outcome, Err(ClientError::Topic { code: ErrorCode::ElectionNotNeeded, .. }))
        });
        let elected = missing::done(admin, others.into_iter().collect(), &mut failures).await;
        if is_dry && arguments.every {
            // The preview succeeds, so that the other elections can be confirmed.
            failures.drain(..).for_each(|failure| caller.warn(format!("an election would fail: {failure}")));
        }
        let outcome = arguments.change.done("elected");
        let elected = elected.iter().map(|(partition, ())| item(partition, &outcome));
        // With `--every`, partitions that need no election are not listed.
        let fine =
            fine.iter().filter(|_| !arguments.every).map(|(partition, _)| item(partition, "not needed"));
        Ok((elected.chain(fine).collect(), failures))
    })?;
    let view = View::Sentences("leader of {name} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

/// The partitions that an election of all would change: those without a leader, or with another than the preferred one.
async fn in_need(admin: &Admin, is_unclean: bool) -> Result<Vec<TopicPartition>, Failure> {
    let names: Vec<String> = admin.list_topics().await?.into_iter().map(|topic| topic.name).collect();
    let mut found = Vec::new();
    for topic in admin.describe_topics(&names).await?.into_values().flatten() {
        let is_in_need = |it: &&PartitionDescription| {
            if is_unclean { it.leader.is_none() } else { it.leader != it.replicas.first().copied() }
        };
        let partitions = topic.partitions.iter().filter(is_in_need);
        found.extend(partitions.map(|it| TopicPartition::new(topic.name.as_str(), it.index)));
    }
    Ok(found)
}

fn item(partition: &TopicPartition, outcome: &str) -> Value {
    Value::object([("name", partition.to_string().into()), ("outcome", outcome.into())])
}
