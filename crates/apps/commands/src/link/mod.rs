//! `milena link`: copies of another cluster's topics with the same offsets, for a move or a standby.

mod change;
mod create;
mod describe;
mod reverse;
mod schemas;
pub(crate) mod shown;
mod source;
mod stop;

use clap::Subcommand;
use client::admin::Admin;
use client::admin::links::{DescribedLink, LinkAction, LinkRequest};
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum LinkVerb {
    /// Show what a link would copy, what it cannot, and which permissions are missing
    Check(create::CheckArguments),
    /// Start copying topics, their settings and ACLs, and the offsets of groups
    Create(create::CreateArguments),
    /// List links
    #[command(visible_alias = "ls")]
    List(describe::ListArguments),
    /// Show the lag of each topic, the time left, and what is not copied
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Change the patterns, the throttle or the credentials of a link
    Alter(change::AlterArguments),
    /// Stop copying for a while
    Pause(change::NameArguments),
    /// Resume copying, and retry the failed topics
    Resume(change::ResumeArguments),
    /// Make the copies writable, once the source is quiet and nothing is missing
    Promote(stop::PromoteArguments),
    /// Make the copies writable without the source; what is not copied yet is missing
    Failover(stop::FailoverArguments),
    /// Make a former source the mirror of the cluster that has taken over
    Reverse(reverse::ReverseArguments),
    /// Delete a link whose topics are promoted or deleted
    #[command(visible_alias = "rm")]
    Delete(change::NameArguments),
}

/// Runs the command.
pub fn perform(verb: &LinkVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        LinkVerb::Check(arguments) => create::check(arguments, caller),
        LinkVerb::Create(arguments) => create::create(arguments, caller),
        LinkVerb::List(arguments) => describe::list(arguments, caller),
        LinkVerb::Describe(arguments) => describe::describe(arguments, caller),
        LinkVerb::Alter(arguments) => change::alter(arguments, caller),
        LinkVerb::Pause(arguments) => change::simply(LinkAction::Pause, "paused", arguments, caller),
        LinkVerb::Resume(arguments) => change::resume(arguments, caller),
        LinkVerb::Promote(arguments) => stop::promote(arguments, caller),
        LinkVerb::Failover(arguments) => stop::fail_over(arguments, caller),
        LinkVerb::Reverse(arguments) => reverse::reverse(arguments, caller),
        LinkVerb::Delete(arguments) => change::simply(LinkAction::Delete, "deleted", arguments, caller),
    }
}

fn named(name: &str) -> LinkRequest {
    LinkRequest { name: name.to_owned(), ..Default::default() }
}

/// The one link of an answer.
async fn ask(admin: &Admin, action: LinkAction, request: LinkRequest) -> Result<DescribedLink, Failure> {
    Ok(admin.link(action, request).await?.links.pop().unwrap_or_default())
}

/// Fails if a link has problems, after it has been shown.
fn without_problems(link: &DescribedLink, consequence: &str) -> Result<(), Failure> {
    match link.findings.iter().filter(|it| it.is_problem).count() {
        0 => Ok(()),
        count => Err(Failure::runtime(
            "link",
            format!("{}: {consequence}", terminal::output::words::counted(count, "problem")),
        )),
    }
}
