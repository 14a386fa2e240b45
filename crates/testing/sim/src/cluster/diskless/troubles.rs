//! The faults that only runs with diskless topics have. They overlap with each other, and with the planned faults of all runs.

use std::rc::Rc;
use std::time::Duration;

use config::StorageMode::{Diskless, Local, Tiered};
use remote_storage::Fault::{Refused, Slow, Unanswered};
use remote_storage::{Cause, Operation};
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::operator;
use super::plan::{MAIN, any};
use crate::cluster::client::{Client, Lost};
use crate::cluster::machine::{End, fall_and_rise};
use crate::cluster::plan::{self, Fault, TABLE, ZONES};
use crate::cluster::{Cluster, faults, tier, whole};

/// After 5 s, brokers count the store as away.
const OUTAGE: Duration = Duration::from_millis(5_500);

/// When this returns, all faults are over.
pub(super) async fn happen(cluster: &Rc<Cluster>) {
    let (planned, mut under_way) = (cluster.clone(), Vec::new());
    let planned = spawn_local(async move { faults::happen(&planned).await });
    while !planned.is_finished() {
        let mut client = Client::new(cluster, "trouble".to_owned());
        client.pause(Duration::from_millis(250)).await;
        under_way.push(spawn_local(async move { befall(&mut client).await }));
    }
    for trouble in under_way {
        // Nothing is expected of a lost request, and panics are counted elsewhere.
        _ = trouble.await;
    }
    // Segments roll by age, and some have begun by a clock that was ahead.
    let jumps =
        cluster.plan.troubles.iter().map(|it| if let Fault::Clock(_, ms) = it.what { ms.max(0) } else { 0 });
    let now_ms = cluster.clock().now_ms() + jumps.sum::<i64>();
    cluster.machines.iter().for_each(|machine| machine.clock().set_ms(now_ms));
}

async fn befall(client: &mut Client) -> Result<(), Lost> {
    let cluster = &client.cluster.clone();
    let lasts = Duration::from_millis(client.entropy.below(1_800));
    match client.entropy.below(200) {
        0..50 => switch(client).await?,
        50..60 => operator::move_replicas(client).await?,
        60..68 => operator::age_ledger(client).await?,
        68..76 => {
            client.tell("two generations pass during an upload");
            for _ in 0..4 {
                operator::age_metadata(client).await?;
            }
        }
        76..88 => {
            client.tell("all scratch files are dropped");
            whole::replicas(cluster).values().flatten().for_each(|(_, log)| log.drop_scratch());
        }
        88..94 => {
            client.tell(&format!("the store loses new objects for {lasts:?}"));
            cluster.bucket.content().is_losing = true;
            tier::count_fault(cluster, sleep(lasts)).await;
            cluster.bucket.content().is_losing = false;
        }
        94..100 => {
            client.tell(&format!("the store confuses objects for {lasts:?}"));
            cluster.bucket.content().is_confused = true;
            tier::count_fault(cluster, sleep(lasts)).await;
            cluster.bucket.content().is_confused = false;
        }
        100..102 => {
            let faults = [
                (None, Refused(Cause::Away)),
                (Some(Operation::Put), Unanswered),
                (Some(Operation::Put), Slow(OUTAGE)),
            ];
            let (operation, fault) = any(&client.entropy, &faults);
            cluster.counts.borrow_mut().long_outages += 1;
            tier::fail(cluster, operation, fault, OUTAGE + lasts).await;
        }
        102..104 => lose_zone(cluster, any(&client.entropy, &ZONES), 2 * lasts).await,
        104..108 => {
            let node = 1 + client.entropy.below(cluster.plan.brokers as u64) as i32;
            fall_and_rise(cluster, node, any(&client.entropy, &[End::Death, End::PowerCut]), 2 * lasts).await;
        }
        108..160 => operator::age_metadata(client).await?,
        _ => {}
    }
    Ok(())
}

/// Also turns a switch round that is under way.
async fn switch(client: &mut Client) -> Result<(), Lost> {
    let image = whole::image(&client.cluster).ok_or(Lost)?;
    let mut modes = operator::modes(&image);
    modes.extend(modes.clone().into_iter().filter(|(topic, _)| [MAIN, TABLE].contains(topic)));
    let ((topic, from), to) = (
        any(&client.entropy, &modes),
        any(&client.entropy, &[Local, Local, Tiered, Diskless, Diskless, Diskless]),
    );
    if from == to || from.is_switching() && client.entropy.below(3) > 0 {
        return Ok(());
    }
    operator::switch(client, topic, from, to).await
}

async fn lose_zone(cluster: &Rc<Cluster>, zone: &str, lasts: Duration) {
    cluster.counts.borrow_mut().zones_lost += 1;
    let falling = (1..=cluster.plan.brokers).filter(|id| plan::zone(*id) == zone).map(|id| {
        let cluster = cluster.clone();
        spawn_local(async move { fall_and_rise(&cluster, id, End::PowerCut, lasts).await })
    });
    for machine in falling.collect::<Vec<_>>() {
        // Panics are counted elsewhere.
        _ = machine.await;
    }
}
