//! Figures of diskless topics in simulated time: six brokers in three zones with default settings, and a store whose puts take 100 ms at the
//! median and 400 ms at the 99th percentile. The network takes 1 ms each way. Processors and disks take no time.
//!
//! | file | figures |
//! |---|---|
//! | `load` | latencies, bytes across zones, requests to the store; memory while the store is slow |
//! | `changes` | a new broker, and a leader that dies |

mod changes;
mod load;

use std::rc::Rc;
use std::time::Duration;

use io::Entropy;
use protocol::messages::produce_request::ProduceRequest;
use record::{BatchBuilder, BatchOptions};
use tokio::time::sleep;

use super::operator;
use crate::cluster::calls::produce_request;
use crate::cluster::client::Client;
use crate::cluster::ledger::PartitionId;
use crate::cluster::network::Place;
use crate::cluster::plan::{Plan, Quorum};
use crate::cluster::{Cluster, story};

/// The broker that is not there at first.
const NEWCOMER: Place = 7;
const BATCH_BYTES: usize = 16 << 10;
/// The default of clients.
const TIMEOUT: Duration = Duration::from_secs(30);

/// What can be measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Measurement {
    /// Latencies, bytes across zones, and requests to the store, at 20 MB/s. Needs 3 GB of memory.
    Load,
    /// The memory of a broker whose producers are faster than the store.
    Memory,
    /// The time until a new broker serves its share of 1,000 partitions.
    NewBroker,
    /// The pause of producers when a leader dies, for a diskless and a local topic.
    Failover,
}

pub(in crate::cluster) fn plan(entropy: &Entropy) -> Plan {
    let settings = vec![
        ("remote.log.storage.system.enable", "true"),
        ("remote.log.storage.manager.class.name", "io.aiven.kafka.tieredstorage.RemoteStorageManager"),
        (
            "rsm.config.storage.backend.class",
            "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
        ),
        ("rsm.config.storage.root", "/bucket"),
        ("rsm.config.chunk.size", "4194304"),
    ];
    Plan {
        brokers: NEWCOMER,
        is_diskless: true,
        has_default_timeouts: true,
        put_median: Duration::from_millis(100),
        delay: Duration::from_micros(500),
        quorum: Some(Quorum { is_apart: false, is_dynamic: false }),
        settings,
        ..Plan::draw(entropy)
    }
}

impl Measurement {
    /// Returns a line for each figure.
    pub(in crate::cluster) async fn take(self, cluster: &Rc<Cluster>) -> Vec<String> {
        cluster.machine(NEWCOMER).retire();
        story::start(cluster).await;
        operator::set_features(&mut Client::new(cluster, "operator".to_owned()), 1).await;
        match self {
            Self::Load => load::steady(cluster).await,
            Self::Memory => load::flood(cluster).await,
            Self::NewBroker => changes::new_broker(cluster).await,
            Self::Failover => changes::failover(cluster).await,
        }
    }
}

async fn make_topic(
    cluster: &Rc<Cluster>,
    name: &str,
    partitions: i32,
    settings: &[(&str, &str)],
) -> Vec<PartitionId> {
    let id = story::create(cluster, name, partitions, settings, 1).await.unwrap_or_default();
    cluster.ledger.borrow_mut().topics.insert(name.to_owned(), (id, partitions));
    // The ledger is created, and the followers begin to fetch.
    sleep(Duration::from_secs(3)).await;
    (0..partitions).map(|index| (id, index)).collect()
}

/// A batch of this size, from 9 KiB to 1 MiB, with the present time.
fn request(cluster: &Cluster, id: PartitionId, bytes: usize) -> ProduceRequest {
    const FRAME_BYTES: usize = 72;
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    builder
        .append(cluster.clock().now_ms(), None, Some(&vec![b'x'; bytes - FRAME_BYTES]), &[])
        .expect("the record fits");
    let batch = builder.build().expect("memory takes the batch").expect("there is a record");
    assert_eq!(batch.len(), bytes, "the figures name the size of a batch");
    ProduceRequest { timeout_ms: TIMEOUT.as_millis() as i32, ..produce_request(id, batch) }
}
