//! Figures under load. Producers do not wait for answers, so a slow answer hides no other.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use record::{AnyBatch, Batches};
use remote_storage::{Fault, Operation};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::sleep;

use super::{BATCH_BYTES, TIMEOUT, make_topic, request};
use crate::actors::reading::{content, fetch_request};
use crate::cluster::Cluster;
use crate::cluster::calls::base_offset;
use crate::cluster::client::Client;
use crate::cluster::diskless::plan::{DISKLESS, any};
use crate::cluster::diskless::watch::memory;
use crate::cluster::ledger::PartitionId;
use crate::cluster::network::{CLIENTS, Place};
use crate::cluster::plan::{ZONES, zone};
use crate::cluster::waiting::until;

const PARTITIONS: i32 = 60;
const SECONDS: usize = 40;
const BATCHES: usize = SECONDS * 20_000_000 / BATCH_BYTES;
const NOTHING_FAILS: &str = "nothing fails during this measurement";

/// Each zone writes to all partitions, and reads a third of them.
pub(super) async fn steady(cluster: &Rc<Cluster>) -> Vec<String> {
    let partitions = make_topic(cluster, "load", PARTITIONS, &DISKLESS).await;
    let mut producers = ZONES.map(|zone| Client::in_zone(cluster, "producer".to_owned(), Some(zone)));
    let (ages, mut shares) = (Rc::<RefCell<Vec<_>>>::default(), BTreeMap::<_, Vec<_>>::new());
    for id in &partitions {
        let client = &mut producers[cluster.entropy.below(3) as usize];
        shares.entry(broker_for(client, *id).await).or_default().push(*id);
    }
    shares
        .into_iter()
        .for_each(|(node, ids)| _ = spawn_local(consume(cluster.clone(), node, ids, ages.clone())));
    let crossed = Arc::new(AtomicUsize::new(0));
    let sum = crossed.clone();
    cluster.network.set_tap(Some(Box::new(move |from, to, bytes| {
        if from != CLIENTS && to != CLIENTS && zone(from) != zone(to) {
            sum.fetch_add(bytes.len(), Ordering::Relaxed);
        }
    })));
    let (began, mut answers, mut waits) = (tokio::time::Instant::now(), Vec::new(), Vec::new());
    for number in 0..BATCHES {
        tokio::time::sleep_until(began + Duration::from_millis((number * SECONDS * 1_000 / BATCHES) as u64))
            .await;
        answers.push(send(&mut producers[number % 3], any(&cluster.entropy, &partitions), BATCH_BYTES).await);
    }
    for answer in answers {
        waits.push(answer.await.expect(NOTHING_FAILS));
    }
    until(cluster, "readers_miss_nothing", || {
        (ages.borrow().len() != BATCHES).then(|| format!("{} batches are read", ages.borrow().len()))
    })
    .await;
    let content = cluster.bucket.content();
    let gets =
        ZONES.map(|own| content.gets.iter().filter(|((node, _), _)| zone(*node) == own).collect::<Vec<_>>());
    let objects: usize = gets
        .iter()
        .map(|all| std::collections::BTreeSet::from_iter(all.iter().map(|((_, key), _)| key)).len())
        .sum();
    let all_gets: u64 = content.gets.values().sum();
    vec![
        format!("{BATCHES} batches of 16 KiB in {SECONDS} s to {PARTITIONS} partitions"),
        format!("acknowledgement: {}", percentiles(waits)),
        format!("end to end: {}", percentiles(ages.take())),
        format!(
            "across zones: {:.2} % of the produced bytes",
            100.0 * crossed.load(Ordering::Relaxed) as f64 / (BATCHES * BATCH_BYTES) as f64
        ),
        format!("shared objects: {} puts, {all_gets} gets", content.counts.shared_objects_put),
        format!("gets per object and zone that downloads it: {:.3}", all_gets as f64 / objects as f64),
    ]
}

/// Sends one broker more than its budget at once.
pub(super) async fn flood(cluster: &Rc<Cluster>) -> Vec<String> {
    const MEBIBYTES: usize = 400;
    let id = make_topic(cluster, "flood", 1, &DISKLESS).await[0];
    cluster.store().set_fault(Operation::Put, Some(Fault::Slow(Duration::from_secs(1))));
    let (mut client, mut answers, mut most) = (Client::new(cluster, "producer".to_owned()), Vec::new(), 0);
    for _ in 0..MEBIBYTES {
        answers.push(send(&mut client, id, 1 << 20).await);
    }
    while !answers.iter().all(JoinHandle::is_finished) {
        most = most.max(memory(cluster));
        sleep(Duration::from_millis(10)).await;
    }
    vec![format!(
        "{MEBIBYTES} MiB at once, and puts that take a second longer: at most {} MiB for batches and objects",
        most >> 20
    )]
}

async fn broker_for(client: &mut Client, id: PartitionId) -> Place {
    let node = client.leader(id).await.expect(NOTHING_FAILS).node;
    assert!(client.zone.is_none_or(|own| own == zone(node)), "no client adds to the bytes across zones");
    node
}

/// The task returns the milliseconds until the acknowledgement.
pub(super) async fn send(client: &mut Client, id: PartitionId, bytes: usize) -> JoinHandle<i64> {
    let (node, clock) = (broker_for(client, id).await, client.cluster.clock());
    let (began_ms, request) = (clock.now_ms(), request(&client.cluster, id, bytes));
    let answer = client.begin(node, &request, TIMEOUT).await.expect(NOTHING_FAILS);
    spawn_local(async move {
        base_offset(&answer.await.expect(NOTHING_FAILS).expect(NOTHING_FAILS)).expect(NOTHING_FAILS);
        clock.now_ms() - began_ms
    })
}

/// Notes the age of each batch, in milliseconds.
async fn consume(cluster: Rc<Cluster>, node: Place, ids: Vec<PartitionId>, ages: Rc<RefCell<Vec<i64>>>) {
    let mut client = Client::in_zone(&cluster, "consumer".to_owned(), Some(zone(node)));
    let mut positions: BTreeMap<_, _> = ids.iter().map(|id| (id.1, 0)).collect();
    loop {
        let mut request = fetch_request(ids[0].0, "", &Vec::from_iter(positions.clone()), 1 << 20);
        (request.max_wait_ms, request.min_bytes) = (500, 1);
        for data in client
            .call(node, &request)
            .await
            .expect(NOTHING_FAILS)
            .responses
            .iter()
            .flat_map(|it| &it.partitions)
        {
            for batch in Batches::new(content(data)) {
                let Ok(AnyBatch::Batch(batch)) = batch else { break };
                positions.insert(data.partition_index, batch.header().next_offset().0);
                ages.borrow_mut().push(cluster.clock().now_ms() - batch.header().max_timestamp);
            }
        }
    }
}

fn percentiles(mut times_ms: Vec<i64>) -> String {
    times_ms.sort_unstable();
    let [median, p99, most] = [50, 99, 100].map(|percent| times_ms[(times_ms.len() - 1) * percent / 100]);
    format!("p50 {median} ms, p99 {p99} ms, at most {most} ms")
}
