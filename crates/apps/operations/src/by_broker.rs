//! Lists of which every broker has a part: the answers are shown, and the brokers that did not answer are named.

use client::ClientError;
use client::admin::{Admin, Outcomes};
use terminal::cluster_failure::failure;
use terminal::failure::{Failure, FailureClass};
use types::NodeId;

/// All items, and the errors of the brokers that did not answer.
///
/// # Errors
/// The error of the first broker, if no broker answered: a request that every broker refuses is reported once.
pub fn split<T>(answers: Outcomes<NodeId, Vec<T>>) -> Result<(Vec<T>, Vec<Failure>), Failure> {
    let has_answer = answers.is_empty() || answers.values().any(Result::is_ok);
    let (mut items, mut failures) = (Vec::new(), Vec::new());
    for (node, answers) in answers {
        match answers {
            Ok(part) => items.extend(part),
            Err(error) if !has_answer => return Err(failure(&error)),
            // The usual hint applies only if no broker was reached.
            Err(error @ ClientError::Unreachable { .. }) => {
                let message = format!("node {node} is left out: {error}");
                failures.push(Failure::new(FailureClass::Unreachable, "unreachable", message));
            }
            Err(error) => failures.push(failure(&error).about(format!("node {node} is left out"))),
        }
    }
    Ok((items, failures))
}

/// The internal topic of group coordinators, and what they list.
pub const GROUPS: (&str, &str) = ("__consumer_offsets", "groups");
/// The internal topic of transaction coordinators, and what they list.
pub const TRANSACTIONS: (&str, &str) = ("__transaction_state", "transactional ids");

/// The error for a list that lacks the items of coordinators without a leader. Fenced brokers are not asked for their part of a list, so
/// [`split`] does not notice them. `None` also if this user may not describe the internal topic.
pub async fn without_coordinator(admin: &Admin, (topic, items): (&str, &str)) -> Option<Failure> {
    let partitions = admin.describe_topics(&[topic.to_owned()]).await.ok()?.remove(topic)?.ok()?.partitions;
    let (offline, all) = (partitions.iter().filter(|it| it.leader.is_none()).count(), partitions.len());
    let message = format!("{items} may be left out: {topic} has no leader in {offline} of {all} partitions");
    (offline > 0).then(|| Failure::new(FailureClass::Unreachable, "unreachable", message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_that_does_not_answer_is_named_with_the_answers_of_the_others() {
        let answers = |first, second| split(Outcomes::from([(NodeId(1), first), (NodeId(2), second)]));
        let (items, failures) = answers(Ok(vec!["a"]), Err(ClientError::Closed)).expect("one has answered");
        assert_eq!((items, failures.len()), (vec!["a"], 1));
        assert!(failures[0].to_string().contains("node 2 is left out"), "{}", failures[0]);
        assert!(answers(Err(ClientError::Closed), Err(ClientError::Closed)).is_err());
    }
}
