//! What a cluster may do that does not own the bucket.

use std::rc::Rc;
use std::time::Duration;

use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::backup_response::BackupResponse;
use tokio::time::sleep;

use super::calls::{self, LOWEST};
use super::{nodes, writing};
use crate::cluster::Cluster;
use crate::cluster::client::Client;
use crate::cluster::waiting::insist;
use crate::invariants::Violation;

/// So long after its start, a cluster knows whether it is the owner.
pub(super) const DOUBT: Duration = Duration::from_secs(8);

/// Starts a cluster that does not own the bucket, asks it for all that would change objects, and ends it. Unless the bucket shows
/// that it `is_outdated`, it may take records until the owner has answered.
pub(super) async fn tempt(cluster: &Rc<Cluster>, is_outdated: bool) {
    cluster.bucket.take_journal();
    let client = &mut nodes::start(cluster, "stranger").await;
    if is_outdated {
        offer_records(client).await;
    }
    sleep(DOUBT).await;
    offer_records(client).await;
    if status(client).await.faults.is_empty() {
        cluster.fail(Violation::new("only_owners_write", "the stranger reports no fault".to_owned()));
    }
    // Only the effects on the bucket count.
    _ = calls::ask(
        client,
        LOWEST,
        &BackupRequest { saves_now: true, writes_catalog: true, ..Default::default() },
    )
    .await;
    if let Some((name, _)) = calls::partitions(client).pop() {
        calls::delete_topic(client, name).await;
    }
    sleep(DOUBT / 2).await;
    nodes::end_somehow(cluster).await;
    check_journal(cluster);
}

pub(super) async fn offer_records(client: &mut Client) {
    let has_archive = client.cluster.plan.settings.contains(&("milena.backup.topics", "*"));
    for (name, id) in calls::partitions(client) {
        let values = writing::draw_values(client);
        if (has_archive || !name.starts_with("local")) && writing::send(client, id, &values).await.is_ok() {
            client
                .cluster
                .fail(Violation::new("only_owners_acknowledge", format!("{name} takes {values:?}")));
        }
    }
}

/// A cluster that is not the owner may only have asked for a twin.
pub(super) fn check_journal(cluster: &Cluster) {
    let is_question = |key: &str| key.ends_with("/claim") || key.ends_with("/answer");
    match cluster.bucket.take_journal().iter().find(|key| !is_question(key.as_str())) {
        Some(key) => cluster.fail(Violation::new("only_owners_write", format!("{key} was changed"))),
        None => cluster.counts.borrow_mut().strangers_refused += 1,
    }
}

/// What `milena doctor` learns from the brokers.
pub(super) async fn status(client: &mut Client) -> BackupResponse {
    let cluster = client.cluster.clone();
    let ask = async || calls::ask_all(client, &BackupRequest::default()).await;
    let status = insist(&cluster, "nodes_come_up_again", ask).await;
    client.tell(&format!("faults: {:?}; problems: {:?}", status.faults, status.problems));
    status
}
