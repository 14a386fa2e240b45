//! `milena top`: live figures of a cluster: throughput, lag, partitions. Keys sort and filter them.
//!
//! | module | |
//! |---|---|
//! | `table` | two snapshots as rows: what changed between them is throughput |
//! | `controls` | what the keys do; a machine without a terminal |
//! | `screen` | table, controls and a size as lines of text |
//! | `terminal` | the terminal itself |

mod controls;
mod screen;
mod table;
mod terminal;

use std::collections::BTreeMap;
use std::io::{self, IsTerminal};
use std::time::Duration;

use ::terminal::cluster_failure::failure;
use ::terminal::failure::Failure;
use ::terminal::output::{Report, Value, View, words};
use clap::Args;
use client::admin::Admin;
use operations::arguments::AskArguments;
use operations::by_broker;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::reached::Reached;
use operations::snapshot::{Scope, Snapshot};
use record_formats::duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;
use types::NodeId;

use self::controls::{Controls, Reaction, Tab};
use self::table::Table;
use self::terminal::Terminal;

/// Options of `milena top`.
#[derive(Args, Clone, Debug)]
pub struct TopArguments {
    /// The time between two updates.
    #[arg(short, long, value_name = "DURATION", default_value = "2s", value_parser = duration::parse)]
    pub interval: Duration,

    /// Include internal topics, such as __consumer_offsets.
    #[arg(long)]
    pub internal: bool,

    /// Print the changes during one interval, and exit.
    #[arg(long)]
    pub once: bool,

    /// The options of every verb.
    #[command(flatten)]
    pub ask: AskArguments,
}

/// Runs the command.
pub fn top(arguments: &TopArguments) -> Result<(), Failure> {
    if arguments.once {
        let [before, after] = arguments.ask.ask(async |admin| {
            let admin = with_short_timeouts(admin);
            let before = look(arguments, &admin, &BTreeMap::new()).await?;
            sleep(arguments.interval).await;
            let after = look(arguments, &admin, &before.silent).await?;
            Ok([before, after])
        })?;
        report(&before, &after).print(&arguments.ask.output.output)?;
        gaps(&after).iter().for_each(|gap| Caller::Shell.warn(format!("the results are missing {gap}")));
        return after.problem.map_or(Ok(()), |error| Err(error.into()));
    }
    if !io::stdout().is_terminal() || !io::stdin().is_terminal() {
        let message =
            "standard input and output are not a terminal: milena top --once -o json prints the same data";
        return Err(Failure::usage("terminal", message));
    }
    arguments.ask.ask(async |admin| follow(arguments, &with_short_timeouts(admin)).await)
}

async fn look(
    arguments: &TopArguments,
    admin: &Admin,
    silent: &BTreeMap<NodeId, Reached>,
) -> Result<Snapshot, Failure> {
    let mut snapshot = Snapshot::take(admin, scope(arguments), silent).await?;
    let answering = admin.excluding_brokers(snapshot.silent.keys().copied());
    // Silent and fenced brokers are not asked for their groups.
    snapshot.lacks_groups |= !snapshot.silent.is_empty()
        || by_broker::without_coordinator(&answering, by_broker::GROUPS).await.is_some();
    Ok(snapshot)
}

fn scope(arguments: &TopArguments) -> Scope {
    // More would make an update take too long.
    Scope { internal: arguments.internal, groups_max: 200 }
}

/// What is not known of the cluster, and why.
fn problem_of(snapshot: &Snapshot) -> Option<String> {
    match (&snapshot.problem, unavailable(snapshot)) {
        (Some(error), _) => Some(failure(error).to_string()),
        (None, parts) => (!parts.is_empty()).then(|| format!("missing: {}", parts.join(", "))),
    }
}

/// The parts of the cluster that have not answered, and that the rows and sums therefore lack.
fn unavailable(snapshot: &Snapshot) -> Vec<String> {
    let count = snapshot.partitions.values().filter(|partition| partition.end.is_none()).count();
    let partitions = (count > 0).then(|| words::counted(count, "unavailable partition"));
    let groups = snapshot.lacks_groups.then(|| "any groups of unavailable coordinators".to_owned());
    partitions.into_iter().chain(groups).collect()
}

/// The unavailable parts, and the groups beyond the limit of the scope.
fn gaps(snapshot: &Snapshot) -> Vec<String> {
    let (mut gaps, shown, all) = (unavailable(snapshot), snapshot.groups.len(), snapshot.group_count);
    gaps.extend((shown < all).then(|| format!("{} of {all} groups", all - shown)));
    gaps
}

/// Updates the screen until the user quits.
async fn follow(arguments: &TopArguments, admin: &Admin) -> Result<(), Failure> {
    let mut controls = Controls::default();
    let mut after = look(arguments, admin, &BTreeMap::new()).await?;
    let mut before = after.clone();
    // Without this, the signal would end the process and not restore the terminal.
    let mut terminate =
        signal(SignalKind::terminate()).map_err(|error| Failure::runtime("terminal", error))?;
    let mut terminal = Terminal::open().map_err(|error| Failure::runtime("terminal", error))?;
    let mut problem = problem_of(&after);
    loop {
        let next = async {
            sleep(arguments.interval).await;
            look(arguments, admin, &BTreeMap::new()).await
        };
        tokio::pin!(next);
        let taken = loop {
            let table = Table::of(controls.tab, &before, &after);
            let lines = screen::render(&table, &mut controls, &after, problem.as_deref(), terminal.size());
            terminal.draw(&lines).map_err(|error| Failure::output(&error))?;
            tokio::select! {
                biased;
                _ = terminate.recv() => return Ok(()),
                key = terminal.next_key() => match key.map(|key| controls.press(key)) {
                    None | Some(Reaction::Quit) => return Ok(()),
                    Some(Reaction::Redraw) => {}
                },
                taken = &mut next => break taken,
            }
        };
        match taken {
            Ok(taken) => {
                before = std::mem::replace(&mut after, taken);
                problem = problem_of(&after);
            }
            // The cluster may come back. Until then, the last figures and the error are shown.
            Err(failure) => problem = Some(failure.to_string()),
        }
    }
}

/// All tables as data for programs.
fn report(before: &Snapshot, after: &Snapshot) -> Report {
    let tables =
        [Tab::Topics, Tab::Partitions, Tab::Groups, Tab::Nodes].map(|tab| Table::of(tab, before, after));
    let texts = tables.iter().map(|table| table.lines().join("\n")).collect::<Vec<_>>().join("\n\n");
    let [topics, partitions, groups, nodes] = tables.map(|table| table.value());
    let item = Value::object([
        ("name", after.cluster_id.as_str().into()),
        ("topics", topics),
        ("partitions", partitions),
        ("groups", groups),
        ("group_count", after.group_count.into()),
        ("nodes", nodes),
        ("missing", Value::list(gaps(after))),
    ]);
    Report::one(item, View::Texts(vec![texts]))
}
