//! Crashes, caches, commits and compaction do not change what is committed.

use std::collections::BTreeMap;

use topology::runtime::OwnedRecord;
use topology::*;

use super::cluster::Cluster;
use super::programs::{Determined, programs};
use super::worker::{Worker, finish};
use super::{Random, seeds};

const RECORDS: usize = 80;
const CACHE_BYTES: &[usize] = &[0, 400, 1 << 20];

#[test]
fn committed_results_equal_those_of_an_undisturbed_run() -> Result<(), BoxError> {
    let mut failures = Vec::new();
    for (name, determined, topology) in programs() {
        let mut has_results = false;
        for seed in seeds(4) {
            let partitions = 1 + seed as i32 % 3;
            let mut calm = Cluster::with_input(
                seed,
                if determined == Determined::Rows { 1 } else { partitions },
                RECORDS,
            );
            finish(&mut Worker::start_all(&topology, &calm, 0)?, &mut calm)?;
            let mut disturbed = Cluster::with_input(seed, partitions, RECORDS);
            disturb(&topology, &mut disturbed, &mut Random::new(!seed))
                .map_err(|error| format!("{name}, seed {seed}: {error}"))?;

            let [mut found, mut expected] = [&disturbed, &calm].map(|cluster| results(cluster, determined));
            // As in Java, the updates of sessions have headers only with a cache.
            if name == "final sessions" {
                for record in found.values_mut().chain(expected.values_mut()).flatten() {
                    record.headers = Headers::default();
                }
            }
            has_results |= !expected.is_empty();
            if let Some(key) =
                found.keys().chain(expected.keys()).find(|key| found.get(*key) != expected.get(*key))
            {
                failures.push(format!(
                    "{name}, seed {seed}: {:?}\n  instead of {:?}",
                    found.get(key),
                    expected.get(key)
                ));
                break;
            }
        }
        assert!(has_results, "{name}");
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(())
}

#[test]
fn a_joined_row_is_deleted_if_both_its_sides_are_deleted_within_their_caches() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.table::<i32, i32>("a", "a").join(&app.table::<i32, i32>("b", "b"), |a, b| a + b).to("out");
    let mut driver = TestDriver::with(&app.build()?, TestOptions::new().manual_commits());
    for value in [Some(1), None] {
        driver.send("a", 7, value)?;
        driver.send("b", 7, value)?;
        driver.commit()?;
    }
    assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(7, Some(2)), (7, None)]);
    Ok(())
}

fn disturb(topology: &Topology, cluster: &mut Cluster, random: &mut Random) -> Result<(), TaskError> {
    let mut workers = Worker::start_all(topology, cluster, random.pick(CACHE_BYTES))?;
    let subtopologies = &topology.describe().subtopologies;
    for _ in 0..RECORDS * subtopologies.len() / 2 {
        let index = random.below(workers.len());
        let worker = &mut workers[index];
        worker.process(cluster, random.below(7))?;
        match random.below(7) {
            0..3 => continue,
            3..5 => {
                worker.commit(cluster)?;
                continue;
            }
            5 => worker.commit_in_cluster(cluster)?,
            _ => {}
        }
        let id = worker.task.id();
        if random.below(3) == 0 {
            let stores =
                topology.describe().subtopology(id.subtopology).expect("the task exists").stores.iter();
            stores.flat_map(|store| &store.changelog).for_each(|changelog| cluster.compact(changelog));
        }
        let keyspace = if random.below(2) == 0 { worker.keyspace.clone() } else { Default::default() };
        *worker = Worker::start(topology, cluster, id, keyspace, random.pick(CACHE_BYTES))?;
    }
    finish(&mut workers, cluster)
}

/// The determined part of the output, by key.
fn results(cluster: &Cluster, determined: Determined) -> BTreeMap<Option<Vec<u8>>, Vec<OwnedRecord>> {
    let mut results = BTreeMap::<_, Vec<_>>::new();
    for (_, record) in
        cluster.logs.iter().filter(|(partition, _)| *partition.topic == *"out").flat_map(|(_, log)| log)
    {
        let records = results.entry(record.key.clone()).or_default();
        if determined == Determined::Records {
            records.push((**record).clone());
        } else {
            *records = Vec::from_iter(
                record.value.is_some().then(|| Record::new(record.key.clone(), record.value.clone(), 0)),
            );
        }
    }
    results.retain(|_, records| !records.is_empty());
    results
}
