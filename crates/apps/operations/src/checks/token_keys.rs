//! Whether all brokers have the same `delegation.token.secret.key`. No broker tells it, but each computes the HMACs of tokens with its own.

use std::collections::BTreeMap;

use client::Secret;
use client::admin::{Admin, DelegationToken, NodeDescription, Outcomes};
use types::{ErrorCode, NodeId};

use super::finding::{Finding, State};
use crate::first_few::named;

/// Finds nothing without a login. Different keys show only if this user may see a token.
pub(super) async fn check(
    admin: &Admin,
    asked: &[NodeDescription],
    registered: &[NodeDescription],
) -> Option<Finding> {
    if asked.len() < 2 {
        return None;
    }
    let away: Vec<_> =
        registered.iter().map(|it| it.id).filter(|id| asked.iter().all(|it| it.id != *id)).collect();
    let answers = admin.excluding_brokers(away).describe_delegation_tokens_by_broker(None).await.ok()?;
    let seen = differences(&answers);
    let text =
        "delegation.token.secret.key is not the same on all brokers, so some reject token authentication";
    let help = "set the same key on all brokers and controllers, and restart those that had another";
    (!seen.is_empty()).then(|| Finding::new("tokens", State::Problem, text).seen(named(&seen)).help(help))
}

fn differences(answers: &Outcomes<NodeId, Vec<DelegationToken>>) -> Vec<String> {
    let Some((first, tokens)) = answers.iter().find_map(|(node, it)| Some((node, it.as_ref().ok()?))) else {
        return Vec::new();
    };
    let hmacs: BTreeMap<&str, &Secret> = tokens.iter().map(|it| (it.id.as_str(), &it.hmac)).collect();
    let differs =
        |token: &DelegationToken| hmacs.get(token.id.as_str()).is_some_and(|hmac| **hmac != token.hmac);
    let seen = answers.iter().filter_map(|(node, answer)| match answer {
        Ok(tokens) if tokens.iter().any(differs) => {
            Some(format!("node {node} has another key than node {first}"))
        }
        Err(error) if error.code() == Some(ErrorCode::DelegationTokenAuthDisabled) => {
            Some(format!("node {node} has no key"))
        }
        _ => None,
    });
    seen.collect()
}

#[cfg(test)]
mod tests {
    use client::ClientError;

    use super::*;

    fn seen(hmacs: &[&str]) -> Vec<String> {
        let answer = |hmac: &&str| match *hmac {
            "disabled" => Err(ClientError::server("", ErrorCode::DelegationTokenAuthDisabled)),
            "behind" => Ok(Vec::new()),
            hmac => Ok(vec![DelegationToken {
                id: "id".to_owned(),
                hmac: hmac.into(),
                owner: String::new(),
                requester: String::new(),
                renewers: Vec::new(),
                issue_timestamp_ms: 0,
                expiry_timestamp_ms: 0,
                max_timestamp_ms: 0,
            }]),
        };
        differences(&(1..).map(NodeId).zip(hmacs.iter().map(answer)).collect())
    }

    #[test]
    fn brokers_with_another_key_or_none_are_named() {
        assert!(seen(&["disabled", "disabled"]).is_empty());
        assert!(seen(&["a", "behind", "a"]).is_empty());
        assert_eq!(
            seen(&["disabled", "a", "b"]),
            ["node 1 has no key", "node 3 has another key than node 2"]
        );
    }
}
