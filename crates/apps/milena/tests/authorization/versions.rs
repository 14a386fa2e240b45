//! A client without any right, at every version of every API.
//!
//! The suite `rights` compares the whole answers with those of Apache Kafka.

use std::sync::Arc;

use protocol::api::{self, Api};
use protocol::messages::api_versions_response::ApiVersionsResponse;

use crate::authorization::node::TestNode;
use crate::authorization::policy::DenyingAll;
use crate::authorization::{OPEN, cluster_rows, row, rows};

/// They answer without an error, in some versions at least, and leave out everything that the client may not see.
const LISTS: [i16; 5] = [
    api::LIST_GROUPS,
    api::LIST_TRANSACTIONS,
    api::DESCRIBE_LOG_DIRS,
    api::DESCRIBE_CLUSTER,
    api::DESCRIBE_DELEGATION_TOKEN,
];

/// Whether an answer has nothing that the client may not know.
fn tells_nothing(told: &str, is_list: bool) -> bool {
    // Some rows ask by name or by id where the version cannot. The last two show that nothing was changed.
    let refusals = [
        "_AUTHORIZATION_FAILED",
        "UNKNOWN_TOPIC",
        "INVALID_REQUEST",
        "may 0x0",
        "transaction.version at 2",
        "1 is there",
    ];
    let is_refused = |item: &str| refusals.iter().any(|refusal| item.contains(refusal));
    // In some versions only the items have errors, not the whole answer.
    let may_have_no_error = is_list || is_refused(told);
    told.split(", ").all(|item| item.is_empty() || is_refused(item) || may_have_no_error && item == "NONE")
}

#[tokio::test]
async fn a_client_without_rights_is_refused_at_every_version() {
    let mut node = TestNode::start().await;
    node.find_coordinator().await;
    node.begin_transaction().await;
    node.create_token().await;
    node.obey(Arc::new(DenyingAll));
    let asked = cluster_rows::api_versions();
    let answer = node.ask(asked.api, asked.version, asked.body(&node)).await.expect("answered");
    let advertised: ApiVersionsResponse = row::decode(asked.api, asked.version, answer);
    let rows = rows();
    let mut breaches = Vec::new();
    for api in &advertised.api_keys {
        let known = Api::by_key(api.api_key).expect("it is served");
        // Older versions of Produce are advertised and refused.
        for version in api.min_version.max(known.min_version)..=api.max_version {
            let mut answers = Vec::new();
            for row in rows.iter().filter(|row| row.api == api.api_key) {
                answers.extend(row.told_at(&node, version).await);
            }
            // Before version 3, a client can ask only for a token of its own.
            let is_open =
                OPEN.contains(&api.api_key) || (api.api_key == api::CREATE_DELEGATION_TOKEN && version < 3);
            let is_list = LISTS.contains(&api.api_key);
            let has_refusal = answers.iter().any(|told| told.contains("_AUTHORIZATION_FAILED"));
            let tells_nothing = answers.iter().all(|told| tells_nothing(told, is_list));
            if !(is_open || (is_list || has_refusal) && tells_nothing) {
                breaches.push(format!("{} v{version}: told {answers:?}", known.name));
            }
        }
    }
    assert!(breaches.is_empty(), "{}", breaches.join("\n"));
}
