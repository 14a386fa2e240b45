//! `milena link promote` and `failover`. The cluster completes a stop by itself, so both can be interrupted and repeated.

use std::time::Duration;

use clap::Args;
use client::admin::Admin;
use client::admin::links::{DescribedLink, LinkAction, LinkRequest, LinkState};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::shortfall::Shortfall;
use operations::{first_few, mirrors};
use record_formats::duration;
use terminal::failure::Failure;
use terminal::output::{Report, words};
use tokio::time::{Instant, sleep};

use super::{ask, named, shown, without_problems};
use crate::backup::Steps;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Args, Clone, Debug)]
pub struct PromoteArguments {
    /// The name of the link.
    pub name: String,

    /// Only these topics; the link continues with the others [default: all, and the link stops].
    pub topics: Vec<String>,

    /// How long to wait until the copies are complete and writable.
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = duration::parse)]
    pub wait: Duration,

    #[command(flatten)]
    pub change: ChangeArguments,
}

#[derive(Args, Clone, Debug)]
pub struct FailoverArguments {
    /// Confirm that what is not copied yet may be missing.
    #[arg(long)]
    pub yes: bool,

    #[command(flatten)]
    pub stop: PromoteArguments,
}

impl PromoteArguments {
    fn request(&self, is_dry_run: bool) -> LinkRequest {
        LinkRequest { topics: self.topics.clone(), is_dry_run, ..named(&self.name) }
    }
}

pub(super) fn promote(arguments: &PromoteArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (change, deadline, steps) = (&arguments.change, Instant::now() + arguments.wait, Steps::default());
    caller.ask(&change.ask, async |admin| {
        let link = loop {
            let mut answer = admin.link(LinkAction::Promote, arguments.request(change.dry_run)).await?;
            let link = answer.links.pop().unwrap_or_default();
            if answer.error_code != 0 {
                let item = Shortfall::from_iter(problems(&link)).added_to(shown::item(&link, None));
                caller.show(&change.ask, shown::with_findings(&link, item, ""))?;
                return without_problems(&link, "nothing is promoted");
            }
            if answer.is_done {
                break link;
            }
            let lag =
                mirrors::lag(&link.mirrors).map_or("an unknown number of".to_owned(), |lag| lag.to_string());
            let step = format!("the mirrors are missing {lag} offsets{}", waits(&link));
            if change.dry_run || Instant::now() > deadline {
                return Err(Failure::runtime("link", format!("{step}; nothing is promoted")));
            }
            steps.tell(&step);
        };
        let mut stopped =
            if change.dry_run { link.clone() } else { until_writable(admin, arguments, deadline).await? };
        stopped.findings = link.findings;
        caller.show(&change.ask, outcome(&stopped, &change.done("promoted"), &Shortfall::default()))
    })
}

pub(super) fn fail_over(
    FailoverArguments { yes, stop }: &FailoverArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    let change = &stop.change;
    caller.ask(&change.ask, async |admin| {
        let mut link = ask(admin, LinkAction::Failover, stop.request(true)).await?;
        let is_needed = link.mirrors.iter().any(|it| !matches!(LinkState::of(it.state), LinkState::Stopping | LinkState::Stopped));
        let shortfall = losses(&link);
        shortfall.sentences().iter().for_each(|loss| caller.warn(loss.clone()));
        link.findings.iter().filter(|it| !it.is_problem).for_each(|it| caller.note(mirrors::finding_text(it)));
        if !change.dry_run {
            if is_needed && !yes {
                return Err(Failure::usage("yes", "add --yes to make the topics writable; milena link promote loses nothing, but needs the source"));
            }
            admin.link(LinkAction::Failover, stop.request(false)).await?;
            link = until_writable(admin, stop, Instant::now() + stop.wait).await?;
        }
        link.findings.clear();
        caller.show(&change.ask, outcome(&link, &change.done("failed over"), &shortfall))
    })
}

fn problems(link: &DescribedLink) -> impl Iterator<Item = String> {
    link.findings.iter().filter(|it| it.is_problem).map(mirrors::finding_text)
}

/// What a failover can cost.
fn losses(link: &DescribedLink) -> Shortfall {
    let ago = mirrors::lag_ms(&link.mirrors)
        .filter(|ms| *ms > 0)
        .map(|ms| format!(", and all that it has taken in the last {}", words::duration_ms(ms)));
    let copied = link.mirrors.iter().filter(|it| it.state != LinkState::Stopped.code());
    let has_stopped = !link.mirrors.is_empty() && copied.clone().next().is_none();
    let mut losses = vec![match mirrors::lag(&link.mirrors) {
        _ if has_stopped => {
            "the topics were made writable earlier, and are missing everything that the link had not copied by then"
                .to_owned()
        }
        Some(lag) => format!(
            "{} that the source was known to have will be missing{}",
            words::counted(lag, "offset"),
            ago.unwrap_or(", and all later ones".to_owned())
        ),
        None => "how many records of the source will be missing is not known".to_owned(),
    }];
    if let open @ 1.. = copied.flat_map(|it| &it.partitions).map(|it| it.transactions).sum() {
        losses.push(format!("{} in partitions will be aborted", words::counted(open, "open transaction")));
    }
    losses.push("a transaction may be committed in one partition and aborted in another, so the state of Kafka Streams needs a reset".to_owned());
    let lowered: Vec<_> = link
        .groups
        .iter()
        .filter(|it| it.lowered_by > 0)
        .map(|it| format!("{} by {}", it.name, it.lowered_by))
        .collect();
    if !lowered.is_empty() {
        losses.push(format!(
            "groups had read beyond the mirrors, and are lowered: {}",
            first_few::named(&lowered).collect::<Vec<_>>().join(", ")
        ));
    }
    if link.settings.iter().any(|it| it.name == "schema.registry.url" && !it.value.is_empty()) {
        losses.push("schemas that were registered since the last sync will be missing, and their ids will be given to others".to_owned());
    }
    losses.extend(problems(link));
    losses.push("groups read again what they have committed since the last sync".to_owned());
    Shortfall::from_iter(losses)
}

/// What the first waiting mirror waits for, to be appended to a sentence.
fn waits(link: &DescribedLink) -> String {
    let first = link.mirrors.iter().find_map(|it| Some(format!(" ({}: {})", it.topic, mirrors::wait(it)?)));
    first.unwrap_or_default()
}

async fn until_writable(
    admin: &Admin,
    arguments: &PromoteArguments,
    deadline: Instant,
) -> Result<DescribedLink, Failure> {
    loop {
        let mut link = ask(admin, LinkAction::Describe, named(&arguments.name)).await?;
        link.mirrors.retain(|it| arguments.topics.is_empty() || arguments.topics.contains(&it.topic));
        // A leader reports only after it has applied the stop.
        if link.mirrors.iter().all(|it| it.state == LinkState::Stopped.code() && mirrors::wait(it).is_none())
        {
            return Ok(link);
        }
        if Instant::now() > deadline {
            let message = format!(
                "not every topic is writable yet{}; the cluster continues automatically",
                waits(&link)
            );
            return Err(Failure::runtime("link", message));
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn outcome(link: &DescribedLink, done: &str, shortfall: &Shortfall) -> Report {
    let aborted: i32 = link
        .mirrors
        .iter()
        .filter(|it| it.state == LinkState::Stopped.code())
        .flat_map(|it| &it.partitions)
        .map(|it| it.transactions)
        .sum();
    let aborted = if aborted > 0 {
        format!("; {} aborted", words::counted(aborted, "transaction"))
    } else {
        String::new()
    };
    let line = format!("link {}: {} {done}{aborted}", link.name, words::counted(link.mirrors.len(), "topic"));
    shown::with_findings(link, shortfall.added_to(shown::item(link, None)), &line)
}
