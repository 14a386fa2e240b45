//! `milena doctor`: problems of this machine, of a node's directories and of a cluster, each with its evidence and a solution.

mod checked_node;
mod clock;
mod directories;
mod host;
mod listening_node;
mod way_back;

use clap::Args;
use client::ClientError;
use operations::arguments::AskArguments;
use operations::checks::{self, Finding, Services, State};
use operations::connect::{named_servers, with_short_timeouts};
use operations::registry::RegistryArguments;
use operations::workers::WorkerArguments;
use terminal::failure::Failure;
use terminal::output::{Report, View};

use self::checked_node::CheckedNode;
use super::storage::NodeArguments;

#[derive(Args, Clone, Debug)]
pub struct DoctorArguments {
    /// Check only this machine and the directories, and not the cluster.
    #[arg(long)]
    pub offline: bool,

    /// Show successful checks, too.
    #[arg(short, long)]
    pub all: bool,

    /// The node whose directories are checked.
    #[command(flatten)]
    pub node: NodeArguments,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn doctor(arguments: &DoctorArguments) -> Result<(), Failure> {
    let mut findings = Vec::new();
    let node = CheckedNode::find(&arguments.node)?;
    let paths: Vec<_> = node.directories.iter().map(|directory| directory.path.clone()).collect();
    findings.extend([host::check(node.limit), clock::check_files(&paths)]);
    match node.directories.as_slice() {
        [] => findings.push(
            Finding::new("directories", State::Skipped, "this machine has no node in the usual places")
                .help("name its directories: milena doctor --data-dir DIR, or --config FILE"),
        ),
        found => findings.extend(directories::check(found)),
    }
    // This reads the whole metadata log, and finds nothing that is shown without --all.
    if arguments.all {
        findings.extend(paths.iter().flat_map(|path| way_back::check(path)));
    }
    let mut unreachable = None;
    let mut of_silent_broker = None;
    if !arguments.offline {
        let mut is_own_cluster = checked_node::is_named(&arguments.node);
        let mut ask = arguments.ask.clone();
        if let Some(address) = node.address.filter(|_| ask.cluster.bootstrap_server.is_empty())
            && named_servers(&ask.cluster)?.is_none()
        {
            ask.cluster.bootstrap_server = vec![address];
            is_own_cluster = true;
        }
        let checked = ask.ask(async |admin| {
            let (admin, apart) = (with_short_timeouts(admin), with_short_timeouts(admin));
            let of_services = async {
                let services =
                    Services::of_shell(&apart, &ask.cluster, &arguments.registry, &arguments.workers).await?;
                Ok::<_, Failure>((checks::check_services(&apart, &services).await, services.unsurveyed()))
            };
            let (of_services, checked) = tokio::join!(of_services, checks::check(&admin));
            let (of_services, unsurveyed) = of_services?;
            // A cluster that does not answer at all has its own error.
            findings.extend(of_services.into_iter().chain(unsurveyed.filter(|_| checked.is_ok())));
            if let Err(ClientError::Timeout { address, .. }) = &checked {
                let settings =
                    node.config.filter(|_| is_own_cluster).or_else(|| listening_node::settings(address));
                of_silent_broker = Some(checks::check_silent_broker(settings.as_ref()).await);
            }
            Ok(checked?)
        });
        match checked {
            Ok(asked) => findings.extend(asked),
            Err(failure) => unreachable = Some(failure),
        }
    }
    let failures = problems(&findings).chain(unreachable).collect::<Vec<_>>();
    // This finding only explains the missing answer, which has its own exit code.
    findings.extend(of_silent_broker);
    findings.retain(|finding| arguments.all || finding.state > State::Skipped);
    if findings.is_empty() && failures.is_empty() {
        findings.push(Finding::new("doctor", State::Fine, "no problems found; --all shows every check"));
    }
    let texts = vec![findings.iter().map(Finding::in_words).collect::<Vec<_>>().join("\n")];
    let items = findings.iter().map(Finding::item).collect();
    if !findings.is_empty() {
        Report::many(items, View::Texts(texts)).print(&arguments.ask.output.output)?;
    }
    Failure::of_all(failures)
}

/// The findings that set the exit code.
fn problems(findings: &[Finding]) -> impl Iterator<Item = Failure> {
    let problems = findings.iter().filter(|finding| finding.state == State::Problem);
    problems.map(|finding| Failure::runtime(finding.check, &finding.text))
}
