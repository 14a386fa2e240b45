//! After the last record: the cluster comes to rest, and goes back to what Apache Kafka can take over.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use config::StorageMode;
use io::Disk;
use io::disk::OpenMode;
use tokio::time::sleep;

use super::operator::{self, modes};
use super::plan::any;
use crate::actors::reading::has_no_pointer;
use crate::cluster::bucket::shared_id;
use crate::cluster::client::Client;
use crate::cluster::plan::{COMPACTED, DIRECTORIES, TABLE};
use crate::cluster::waiting::{insist, until};
use crate::cluster::{Cluster, faults, story, whole};
use crate::invariants::Violation;

const NO_LEADER: &str = "no controller leads";

/// All switches end, all records reach the tier, and two generations later no shared object is left.
pub(super) async fn rest(client: &mut Client) {
    let cluster = &client.cluster.clone();
    client.tell("the cluster rests");
    until(cluster, "switches_end", || switching(cluster)).await;
    let mut halves = 0..4;
    insist(cluster, "no_shared_object_is_left", async || {
        while !halves.is_empty() {
            operator::age_metadata(client).await?;
            halves.next();
        }
        let left = cluster.bucket.content().objects.keys().find_map(shared_id).map(str::to_owned);
        // A late batch, or the probe of a store that was away, has a generation that may not be deleted yet.
        let generation = left.as_ref().and_then(|id| id.split_once('/')?.0.parse::<i64>().ok());
        if generation
            .zip(whole::image(cluster))
            .is_some_and(|(of, image)| image.provenance.offset.0 / 512 < of + 2)
        {
            halves = 0..1;
        }
        left.map_or(Ok(()), |id| {
            Err(format!("{id} is there; {}", logs(cluster, |log| log.pointers_start().is_some())))
        })
    })
    .await;
}

/// All topics become tiered or local, and the features are switched off. Not even a power failure brings a pointer back.
pub(super) async fn go_back(client: &mut Client) {
    let (cluster, mut targets) = (&client.cluster.clone(), BTreeMap::new());
    insist(cluster, "switches_end", async || {
        for (topic, from) in modes(&*whole::image(cluster).ok_or(NO_LEADER)?) {
            let is_compacted = [TABLE, COMPACTED].contains(&topic);
            let drawn = if is_compacted {
                StorageMode::Local
            } else {
                any(&client.entropy, &[StorageMode::Local, StorageMode::Tiered])
            };
            let to = *targets.entry(topic.to_owned()).or_insert(drawn);
            if from > to {
                operator::switch(client, topic, from, to).await?;
            }
        }
        Ok(())
    })
    .await;
    sleep(Duration::from_millis(100)).await;
    until(cluster, "switches_end", || switching(cluster)).await;
    operator::set_features(client, 0).await;
    faults::fall_everywhere(cluster, Duration::ZERO).await;
    for machine in &cluster.machines {
        for directory in DIRECTORIES {
            let searched =
                search(&Disk::Simulated(machine.disk()), Path::new(directory), &|path, batches| {
                    let place = format!("{} of node {}", path.display(), machine.id);
                    cluster.check(has_no_pointer("no_pointer_is_left", &place, &batches.into()));
                });
            searched.expect("the disk works");
        }
    }
    story::recover(cluster, "the way back").await;
    until(cluster, "local_topics_leave_the_store", || object_of_local_topic(cluster)).await;
    story::audit_tier(cluster).await;
}

/// Events that did not happen prove nothing. These happen in every run; the tests count the others over several seeds.
pub(super) fn has_proved_something(cluster: &Cluster) -> Result<(), Violation> {
    let it = cluster.counts.borrow();
    let needed = [
        it.pointers_checked,
        it.shared_objects_deleted,
        it.segments_checked,
        it.batches_compared,
        it.table_scans,
    ];
    if needed.contains(&0) { Err(Violation::new("runs_prove_something", format!("{it:?}"))) } else { Ok(()) }
}

fn switching(cluster: &Cluster) -> Option<String> {
    let Some(image) = whole::image(cluster) else { return Some(NO_LEADER.to_owned()) };
    let (topic, mode) = modes(&image).into_iter().find(|(_, mode)| mode.is_switching())?;
    Some(format!("{topic} is {mode:?}; {}", logs(cluster, |log| log.config().storage_mode.is_switching())))
}

/// Describes some replicas.
fn logs(cluster: &Cluster, is_shown: fn(&storage::Log) -> bool) -> String {
    let shown = whole::replicas(cluster).into_values().flatten().filter(|(_, log)| is_shown(log)).map(|(node, log)| {
        let (at, path, tier, pointers) = (log.offsets(), log.path(), log.tiered_end(), log.pointers_start());
        let offsets = [at.log_start, log.first_segment_offset(), at.local_start, at.last_stable, at.log_end].map(|it| it.0);
        format!("{} of node {node}: start, disk, local, stable, end {offsets:?}, tier to {tier:?}, pointers from {pointers:?}", path.display())
    });
    shown.collect::<Vec<_>>().join("; ")
}

fn object_of_local_topic(cluster: &Cluster) -> Option<String> {
    let Some(image) = whole::image(cluster) else { return Some(NO_LEADER.to_owned()) };
    let local = modes(&image).into_iter().filter(|(_, mode)| *mode == StorageMode::Local);
    let ids: Vec<_> = local.filter_map(|(topic, _)| Some(image.topics.id_of(topic)?.to_string())).collect();
    let content = cluster.bucket.content();
    content.objects.keys().find(|key| ids.iter().any(|id| key.as_str().contains(id))).map(ToString::to_string)
}

/// Reads the segment files that a broker would open.
fn search(disk: &Disk, directory: &Path, found: &dyn Fn(&Path, Vec<u8>)) -> std::io::Result<()> {
    for entry in disk.read_directory(directory)? {
        let path = directory.join(&entry.name);
        if entry.is_directory && !entry.name.ends_with("-delete") && !entry.name.ends_with("-stray") {
            search(disk, &path, found)?;
        } else if entry.name.ends_with(".log") {
            let file = disk.open(&path, OpenMode::Read)?;
            let mut batches = vec![0; file.len()? as usize];
            file.read_exact_at(&mut batches, 0)?;
            found(&path, batches);
        }
    }
    Ok(())
}
