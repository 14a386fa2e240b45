//! Without transactions, a crash keeps any part of the unacknowledged records. That may repeat results, but loses none.

use std::collections::BTreeSet;

use topology::runtime::{TaskId, TaskSettings};
use topology::*;

use super::cluster::Cluster;
use super::programs::programs;
use super::worker::{Worker, finish};

/// The programs that hold results back. A repeated input may change the value of a result, but not its key and time.
const HOLDING: [&str; 6] =
    ["closed hopping", "final tumbling", "two buffers", "grace", "outer stream join", "calls"];

#[test]
fn no_held_result_is_lost_whichever_topic_alone_gets_its_records() -> Result<(), TaskError> {
    let mut hurt = Vec::new();
    for (name, _, topology) in programs().filter(|(name, ..)| HOLDING.contains(name)) {
        let mut committed = Cluster::with_input(1, 1, 80);
        let mut worker = Worker::start_all(&topology, &committed, 0)?.remove(0);
        worker.process(&committed, 30)?;
        worker.commit(&mut committed)?;
        let expected = results(&topology, committed.clone())?;
        let loses = |is_transactional| {
            let mut settings = TaskSettings::default();
            settings.is_transactional = is_transactional;
            crashes(&topology, committed.clone(), settings)?.into_iter().try_fold(false, |loses, crashed| {
                Ok::<_, TaskError>(loses || !results(&topology, crashed)?.is_superset(&expected))
            })
        };
        assert!(!loses(false)?, "{name}");
        hurt.extend(loses(true)?.then_some(name));
    }
    assert!(hurt.contains(&"final tumbling"), "these crashes do hurt a task that logs at once: {hurt:?}");
    Ok(())
}

/// What a crash can leave at each wait of the next commit.
fn crashes(
    topology: &Topology,
    mut cluster: Cluster,
    settings: TaskSettings,
) -> Result<Vec<Cluster>, TaskError> {
    let mut worker = Worker::start_with(topology, &cluster, TaskId::default(), Default::default(), settings)?;
    worker.process(&cluster, 25)?;
    worker.task.prepare_commit(&mut worker.output, 0)?;
    let mut crashes = Vec::new();
    loop {
        let sent = std::mem::take(&mut worker.output.records);
        for lucky in BTreeSet::from_iter(sent.iter().map(|(partition, _)| partition)) {
            let mut crashed = cluster.clone();
            sent.iter()
                .filter(|it| it.0 == *lucky)
                .for_each(|it| crashed.append(lucky.clone(), it.1.clone()));
            crashes.push(crashed);
        }
        sent.into_iter().for_each(|(partition, record)| cluster.append(partition, record));
        if !worker.task.send_changelog(&mut worker.output, 0)? {
            return Ok(crashes);
        }
    }
}

/// The keys and times in `out` after a run to the end.
fn results(topology: &Topology, mut cluster: Cluster) -> Result<BTreeSet<(Vec<u8>, i64)>, TaskError> {
    finish(&mut Worker::start_all(topology, &cluster, 0)?, &mut cluster)?;
    let out = cluster.logs[&types::TopicPartition::new("out", 0)].iter();
    Ok(out.map(|(_, record)| (record.key.clone().unwrap_or_default(), record.timestamp)).collect())
}
