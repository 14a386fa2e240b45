//! The time before the first fault, in which no record of a diskless topic leaves its zone.

use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crate::cluster::Cluster;
use crate::cluster::client::Client;
use crate::cluster::network::CLIENTS;
use crate::cluster::plan::{ZONES, zone};
use crate::cluster::waiting::{insist, until};
use crate::invariants::Violation;

const INVARIANT: &str = "payload_stays_in_its_zone";
const CALM_MIN: Duration = Duration::from_millis(1_500);
const RECORDS_MIN: u64 = 20;
/// Only the records of the topics that always begin as diskless ones have this.
const PADDING: &str = "xxxxxxxx";
/// Dead letters copy such records to a topic that may be local.
const OF_LETTER: &str = "__dlq.errors.";

/// Searches all that brokers send to other zones for records, and checks where the clients of each zone are sent.
pub(super) async fn pass(cluster: &Rc<Cluster>) {
    let (crossing, began) = (Arc::new(OnceLock::new()), cluster.now());
    let found = crossing.clone();
    cluster.network.set_tap(Some(Box::new(move |from, to, bytes| {
        let has = |text| String::from_utf8_lossy(bytes).contains(text);
        if from != CLIENTS && to != CLIENTS && zone(from) != zone(to) && has(PADDING) && !has(OF_LETTER) {
            found.get_or_init(|| format!("node {from} sends node {to} {}", bytes.escape_ascii()));
        }
    })));
    until(cluster, "every_partition_takes_records", || {
        let counts = cluster.counts.borrow();
        let records = counts.records_acknowledged.min(counts.records_read);
        (records < RECORDS_MIN || cluster.now() < began + CALM_MIN)
            .then(|| format!("{records} records without a fault"))
    })
    .await;
    cluster.network.set_tap(None);
    if let Some(detail) = crossing.get() {
        cluster.fail(Violation::new(INVARIANT, detail.clone()));
    }
    let partitions = cluster.ledger.borrow().partitions();
    for own in ZONES {
        let mut client = Client::in_zone(cluster, "visitor".to_owned(), Some(own));
        for id in &partitions {
            let node = insist(cluster, INVARIANT, async || Ok(client.leader(*id).await?.node)).await;
            if zone(node) != own {
                cluster.fail(Violation::new(
                    INVARIANT,
                    format!("a client in zone {own} is sent to node {node}"),
                ));
            }
        }
    }
}
