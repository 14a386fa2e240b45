//! Checks of groups: which of them wait for something, as `milena why` explains it.

use client::ClientError;
use client::admin::{Admin, GroupListing, GroupsFilter, NodeDescription};
use terminal::output::words;
use types::NodeId;
use waits::{Explanation, Report};

use super::finding::{Finding, State};
use crate::any_group::{self, GroupType};

/// States in which a group works, or has no members. Most waits are normal then.
const SETTLED: &[&str] = &["Stable", "Empty", "Dead"];

/// Waits that are a problem in these states, too.
const BLOCKED_WHEN_SETTLED: &[&str] = &[
    "group.committed-beyond-end",
    "group.log-not-opened",
    "group.log-not-read",
    "group.share-state-is-missing",
    "group.dead-letters-not-written",
    "group.dead-letters-are-rejected",
    "group.application-shuts-down",
];

/// The number of groups that are checked, those in other states first.
const ASKED_MAX: usize = 50;

/// Checks the groups. `asked`: the brokers that answer; another check reports the others.
///
/// # Errors
/// If no broker lists its groups.
pub(super) async fn check(admin: &Admin, asked: &[NodeDescription]) -> Result<Vec<Finding>, ClientError> {
    let answers = admin.list_groups_by_broker(&GroupsFilter::default()).await?;
    let is_asked = |node: NodeId| asked.iter().any(|asked| asked.id == node);
    let refused = answers.iter().filter(|(node, _)| is_asked(**node)).filter_map(|(_, it)| it.as_ref().err());
    let mut findings: Vec<Finding> = refused.map(|error| Finding::unanswered("groups", error)).collect();
    let listed: Vec<GroupListing> = answers.into_values().flatten().flatten().collect();
    let is_settled = |group: &GroupListing| SETTLED.contains(&group.state.as_str());
    let moving = listed.iter().filter(|group| !is_settled(group));
    let asked = moving.chain(listed.iter().filter(|group| is_settled(group))).take(ASKED_MAX);
    for group in asked {
        match why(admin, group).await {
            Ok(answer) => {
                let is_problem =
                    |wait: &&Explanation| !is_settled(group) || BLOCKED_WHEN_SETTLED.contains(&&*wait.code);
                let problems = answer.waits.iter().filter(is_problem).filter(|wait| !is_usual_delay(wait));
                findings.extend(problems.map(|wait| waiting(&group.group, &group.state, wait)));
            }
            // Apache Kafka cannot explain the other groups either.
            Err(ClientError::NotMilena { .. }) if is_settled(group) => break,
            Err(ClientError::NotMilena { .. }) => {
                let text =
                    format!("group {} is {}; only Milena brokers can explain why", group.group, group.state);
                findings.push(
                    Finding::new("groups", State::Warning, text)
                        .help(format!("milena group describe {}", group.group)),
                );
            }
            // The group was deleted, or its coordinator has changed: this is not a problem.
            Err(ClientError::Topic { .. }) => {}
            // The other groups would take as long.
            Err(error) => {
                findings.push(Finding::unanswered("groups", &error));
                break;
            }
        }
    }
    if findings.is_empty() {
        let text = format!("{} were checked, and none is blocked", words::counted(listed.len(), "group"));
        findings.push(Finding::new("groups", State::Fine, text));
    }
    Ok(findings)
}

/// Every new group waits a few seconds for more members.
fn is_usual_delay(wait: &Explanation) -> bool {
    &*wait.code == "group.initial-delay" && wait.left_ms.is_none_or(|left_ms| left_ms <= 10_000)
}

async fn why(admin: &Admin, group: &GroupListing) -> Result<Report, ClientError> {
    let mut report = admin.why_group(&group.group).await?;
    if group.group_type == GroupType::Share.name() {
        any_group::add_waits_of_leaders(admin, &group.group, &mut report).await?;
    }
    Ok(report)
}

fn waiting(group: &str, state: &str, wait: &Explanation) -> Finding {
    let mut seen = wait.evidence.clone();
    seen.push(format!("freed by: {}", wait.freed_by));
    Finding::new(
        "groups",
        State::Warning,
        format!("group {group} is {state}: {} [{}]", wait.cause, wait.code),
    )
    .seen(seen)
    .help(format!("milena why group {group}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_is_reported_with_its_evidence_and_its_command() {
        let wait = Explanation {
            code: "group.member-has-not-joined".into(),
            cause: "a member has not joined".to_owned(),
            evidence: vec!["member b-1".to_owned()],
            freed_by: "its JoinGroup".to_owned(),
            left_ms: None,
        };
        let expected = "warning  groups       group g is PreparingRebalance: a member has not joined \
                        [group.member-has-not-joined]\n                      seen: member b-1\n                      \
                        seen: freed by: its JoinGroup\n                      help: milena why group g";
        assert_eq!(waiting("g", "PreparingRebalance", &wait).in_words(), expected);
    }
}
