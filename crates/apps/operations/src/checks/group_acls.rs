//! ACLs for groups of users. Apache Kafka keeps them, but applies none, not even a DENY.

use client::ClientError;
use client::admin::acls::{Acl, PermissionType};
use client::admin::{Admin, NodeDescription};
use types::ErrorCode;

use super::finding::{Finding, State};
use super::{group_settings, way_back};
use crate::acls::{self, principal};
use crate::first_few::named;
use crate::tiering::reports::Facts;

/// Names those of `acls` that are for groups of users, denials first; `None` if there are none.
pub fn ignored_by_kafka(check: &'static str, mut acls: Vec<Acl>) -> Option<Finding> {
    acls.retain(|acl| principal::group_of(acl).is_some());
    let allows = |acl: &Acl| acl.permission_type == PermissionType::Allow;
    acls.sort_by(|first, second| (allows(first), first).cmp(&(allows(second), second)));
    let texts: Vec<String> = acls.iter().map(acls::text).collect();
    let text = "Apache Kafka would ignore the ACLs for groups of users, also those that deny";
    let help =
        "add the same ACLs for each member (milena acl list shows all), then: milena acl delete Group:NAME";
    (!texts.is_empty()).then(|| Finding::new(check, State::Skipped, text).seen(named(&texts)).help(help))
}

/// With such ACLs, withdraws the finding that Kafka can take over, and reports each broker of Kafka as a problem.
pub(super) async fn check(
    admin: &Admin,
    acls: Result<Vec<Acl>, ClientError>,
    brokers: &[NodeDescription],
    facts: &Facts,
    findings: &mut Vec<Finding>,
) {
    // A cluster without Milena may have a plug-in that knows groups.
    if !brokers.iter().any(|it| facts.has_answer_of(it.id)) {
        return;
    }
    let acls = match acls {
        Ok(acls) => acls,
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => return,
        Err(error) => {
            findings.push(Finding { state: State::Skipped, ..Finding::unanswered("group-acls", &error) });
            return;
        }
    };
    let Some(ignored) = ignored_by_kafka(way_back::CHECK, acls) else { return };
    findings.retain(|it| (it.check, it.state) != (way_back::CHECK, State::Fine));
    for broker in brokers {
        if !facts.has_answer_of(broker.id)
            && matches!(admin.why_node(broker.id).await, Err(ClientError::NotMilena { .. }))
        {
            let text = format!(
                "node {} is not Milena, and ignores the ACLs for groups of users, also those that deny",
                broker.id
            );
            findings.push(Finding { check: "group-acls", state: State::Problem, text, ..ignored.clone() });
        }
    }
    findings.extend(group_settings::check(admin, brokers).await);
    findings.push(ignored);
}
