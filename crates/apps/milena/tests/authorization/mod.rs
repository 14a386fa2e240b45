//! The authorizations that every API needs, and its answers if they are denied.
//!
//! Each API of a node has rows here: a valid request, the authorizations that its handler checks if all are allowed, and for each
//! of them the answer of Apache Kafka if it is denied. Three tests compare the handlers with the rows:
//!
//! 1. an API without a row fails, so a new API needs rows in one of the files `*_rows.rs`;
//! 2. a request that may do everything checks exactly the authorizations in its row;
//! 3. each authorization of a row is denied in one of its denials, with the answer in the row.
//!
//! A fourth one (`versions`) denies everything, at every version that is advertised.
//!
//! Every request has its own node, with the topics `t` and `u` of one partition each.

mod acl_rows;
mod admin_rows;
mod cluster_rows;
mod group_rows;
mod node;
mod older_rows;
mod past_cves;
mod policy;
mod record_rows;
mod row;
mod share_rows;
mod storage_rows;
mod streams_rows;
mod token_rows;
mod topic_rows;
mod transaction_rows;
mod versions;

use std::collections::BTreeSet;

use protocol::api::{self, Api};
use protocol::messages::api_versions_response::ApiVersionsResponse;

use crate::authorization::node::TestNode;
use crate::authorization::row::Row;

/// What every client may ask: the requests with which it says who it is, reports of its metrics, and changes of its own tokens.
const OPEN: [i16; 7] = [
    api::RENEW_DELEGATION_TOKEN,
    api::EXPIRE_DELEGATION_TOKEN,
    api::SASL_HANDSHAKE,
    api::API_VERSIONS,
    api::SASL_AUTHENTICATE,
    api::GET_TELEMETRY_SUBSCRIPTIONS,
    api::PUSH_TELEMETRY,
];

fn rows() -> Vec<Row> {
    let rows = [
        record_rows::rows(),
        topic_rows::rows(),
        cluster_rows::rows(),
        acl_rows::rows(),
        admin_rows::rows(),
        group_rows::rows(),
        older_rows::rows(),
        share_rows::rows(),
        storage_rows::rows(),
        streams_rows::rows(),
        token_rows::rows(),
        transaction_rows::rows(),
    ];
    rows.into_iter().flatten().collect()
}

#[tokio::test]
async fn every_served_api_has_a_row() {
    let node = TestNode::start().await;
    let asked = cluster_rows::api_versions();
    let answer = node.ask(asked.api, asked.version, asked.body(&node)).await.expect("answered");
    let advertised: ApiVersionsResponse = row::decode(api::API_VERSIONS, asked.version, answer);
    let advertised: BTreeSet<i16> = advertised.api_keys.iter().map(|api| api.api_key).collect();
    let name = |key: i16| Api::by_key(key).map_or("unknown", |api| api.name);
    let in_rows: BTreeSet<i16> = rows().iter().map(|row| row.api).collect();
    // Milena's own APIs are not advertised, and those for metrics of clients only if somebody wants them.
    let unseen = api::private::APIS.iter().map(|api| api.key);
    let unseen = unseen.chain([api::GET_TELEMETRY_SUBSCRIPTIONS, api::PUSH_TELEMETRY]);
    let served: BTreeSet<i16> = advertised.into_iter().chain(unseen).collect();
    let missing: Vec<_> = served.difference(&in_rows).copied().map(name).collect();
    assert!(
        missing.is_empty(),
        "served without a row in crates/apps/milena/tests/authorization: {missing:?}"
    );
    let stale: Vec<_> = in_rows.difference(&served).copied().map(name).collect();
    assert!(stale.is_empty(), "rows of APIs that are not served: {stale:?}");
}

#[tokio::test]
async fn a_request_that_may_do_everything_asks_what_its_row_says() {
    let mut breaches = Vec::new();
    for row in rows() {
        let (told, asked) = row.run(&[]).await;
        if told != row.allowed {
            breaches.push(format!("{}: told\n    {told}\n  and not\n    {}", row.title(), row.allowed));
        }
        let expected = row.expected_questions();
        let asked: BTreeSet<String> = asked.into_iter().collect();
        if asked != expected {
            breaches.push(format!("{}: asked\n    {asked:?}\n  and not\n    {expected:?}", row.title()));
        }
    }
    assert!(breaches.is_empty(), "{}", breaches.join("\n"));
}

#[tokio::test]
async fn each_denial_is_answered_as_its_row_says() {
    let mut breaches = Vec::new();
    for row in rows() {
        for denial in &row.denials {
            let (told, asked) = row.run(denial.questions).await;
            let title = format!("{} without {:?}", row.title(), denial.questions);
            if told != denial.told {
                breaches.push(format!("{title}: told\n    {told}\n  and not\n    {}", denial.told));
            }
            let unasked =
                denial.questions.iter().filter(|denied| !asked.iter().any(|asked| asked == *denied));
            let unasked: Vec<_> = unasked.collect();
            if !unasked.is_empty() {
                breaches.push(format!("{title}: not asked: {unasked:?}"));
            }
        }
    }
    assert!(breaches.is_empty(), "{}", breaches.join("\n"));
}

#[test]
fn each_question_of_a_row_is_denied_once() {
    for row in rows() {
        let is_open = OPEN.contains(&row.api);
        assert!(is_open || !row.asks.is_empty(), "{}: asks nothing", row.title());
        for question in row.asks {
            let is_denied = row.denials.iter().any(|denial| denial.questions.contains(question));
            assert!(is_denied, "{}: nobody is denied {question:?}", row.title());
        }
    }
}
