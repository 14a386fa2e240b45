//! Requests with which the authorizations of Apache Kafka could once be avoided.

use protocol::api;

use crate::authorization::row::Row;
use crate::authorization::{record_rows, transaction_rows};

/// The answer to a request of a client without these rights.
async fn denied(rows: Vec<Row>, api: i16, what: &str, questions: &[&'static str]) -> String {
    let row = rows.into_iter().find(|row| row.api == api && row.title().ends_with(what));
    row.expect("there is such a row").run(questions).await.0
}

/// CVE-2018-1288: a client that fetched as a replica moved the high watermark, and partitions lost records.
#[tokio::test]
async fn cve_2018_1288_a_client_cannot_fetch_as_a_replica() {
    let told = denied(record_rows::rows(), api::FETCH, "as a replica", &["ClusterAction cluster"]).await;
    assert_eq!(told, "id of t/0 TOPIC_AUTHORIZATION_FAILED, id of u/0 TOPIC_AUTHORIZATION_FAILED");
}

/// CVE-2018-17196: the right to write to a topic was enough to write in the transactions of others.
#[tokio::test]
async fn cve_2018_17196_a_transactional_id_needs_its_own_right() {
    let told = denied(transaction_rows::rows(), api::PRODUCE, "", &["Write transactional id x"]).await;
    let expected = "t/0 TRANSACTIONAL_ID_AUTHORIZATION_FAILED, u/0 TRANSACTIONAL_ID_AUTHORIZATION_FAILED";
    assert_eq!(told, expected);
}
