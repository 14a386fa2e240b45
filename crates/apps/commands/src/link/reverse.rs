//! `milena link reverse`: the way back after a failover or a promotion.

use std::time::Duration;

use clap::Args;
use client::admin::links::{DescribedLink, LinkAction, LinkRequest, LinkState};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::mirrors;
use operations::registry::RegistryArguments;
use record_formats::duration;
use terminal::failure::Failure;
use terminal::output::words;
use tokio::time::{Instant, sleep};

use super::create::{enable_feature, plan};
use super::schemas::Registries;
use super::source::SourceArguments;
use super::{ask, named, shown, without_problems};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Args, Clone, Debug)]
pub struct ReverseArguments {
    /// The name of the new link. -b specifies the former source, and --from the cluster that has taken over.
    pub name: String,

    /// Confirm that the topics become read-only, that their records after the stop points move to stray directories, and that
    /// permissions that the other cluster has revoked are removed.
    #[arg(long)]
    pub yes: bool,

    /// How long to wait until all replicas are truncated.
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = duration::parse)]
    pub wait: Duration,

    #[command(flatten)]
    pub source: SourceArguments,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) fn reverse(arguments: &ReverseArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let ReverseArguments { name, change, .. } = arguments;
    let request = LinkRequest { settings: arguments.source.complete_settings()?, ..named(name) };
    let registries = Registries::find(&request.settings, &arguments.registry, &change.ask.cluster)?;
    caller.ask(&change.ask, async |admin| {
        let plan = plan(admin, LinkAction::Reverse, &request, registries.as_ref()).await?;
        let (is_possible, cuts) = (without_problems(&plan, "nothing is cut"), cuts(&plan));
        if is_possible.is_err() || change.dry_run {
            return caller.show(&change.ask, shown::with_findings(&plan, shown::item(&plan, None), &cuts.join("\n"))).and(is_possible);
        }
        cuts.iter().for_each(|cut| caller.warn(cut.clone()));
        plan.findings.iter().filter(|_| !cuts.is_empty()).for_each(|it| caller.note(mirrors::finding_text(it)));
        if !cuts.is_empty() && !arguments.yes {
            return Err(Failure::usage("yes", "add --yes to make these topics read-only mirrors; the removed records are kept in stray directories"));
        }
        enable_feature(admin, caller).await?;
        let (mut link, deadline) = (ask(admin, LinkAction::Reverse, request).await?, Instant::now() + arguments.wait);
        while let Some(mirror) = link.mirrors.iter().find(|it| it.state == LinkState::Cutting.code()) {
            if Instant::now() > deadline {
                let wait = mirrors::wait(mirror).unwrap_or("its replicas are at work");
                return Err(Failure::runtime("link", format!("{} is not cut yet ({wait}); the cluster continues automatically", mirror.topic)));
            }
            sleep(POLL_INTERVAL).await;
            link = ask(admin, LinkAction::Describe, named(name)).await?;
        }
        let line = format!("link {name}: {} mirrored from {}", words::counted(link.mirrors.len(), "topic"), shown::source(&link));
        caller.show(&change.ask, shown::with_findings(&link, shown::item(&link, None), &line))?;
        caller.advise("delete the old link in the other cluster, which would take the new records here for late writes");
        without_problems(&link, "the link does not copy everything")
    })
}

/// A line for each topic that would be cut.
fn cuts(plan: &DescribedLink) -> Vec<String> {
    let lines = plan.mirrors.iter().filter(|it| it.state == LinkState::Cutting.code()).map(|mirror| {
        let removed: i64 = mirror.partitions.iter().map(|it| (it.end_offset - it.copied_end).max(0)).sum();
        format!(
            "{} becomes a mirror, and loses {} that only this cluster has",
            mirror.topic,
            words::counted(removed, "offset")
        )
    });
    lines.collect()
}
