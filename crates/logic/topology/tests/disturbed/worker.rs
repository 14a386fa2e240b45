//! The runtime of one task. Unlike the test driver, it can stop anywhere, and can keep its local state.

use std::sync::Arc;

use topology::runtime::*;
use topology::*;
use types::{Offset, PartitionIndex, TopicPartition};

use super::cluster::{Cluster, Fetched, Transaction};

pub struct Worker {
    pub task: Task,
    pub keyspace: Arc<MemoryKeyspace>,
    positions: Vec<(TopicPartition, Offset)>,
    pub output: Transaction,
}

impl Worker {
    pub fn start_all(
        topology: &Topology,
        cluster: &Cluster,
        cache_bytes: usize,
    ) -> Result<Vec<Self>, TaskError> {
        let tasks = |subtopology| {
            (0..cluster.partitions).map(move |index| TaskId { subtopology, partition: PartitionIndex(index) })
        };
        let ids = topology.describe().subtopologies.iter().map(|part| part.id).flat_map(tasks);
        ids.map(|id| Self::start(topology, cluster, id, Arc::default(), cache_bytes)).collect()
    }

    pub fn start(
        topology: &Topology,
        cluster: &Cluster,
        id: TaskId,
        keyspace: Arc<MemoryKeyspace>,
        cache_bytes: usize,
    ) -> Result<Self, TaskError> {
        let mut settings = TaskSettings::default();
        settings.cache_bytes_max = cache_bytes;
        Self::start_with(topology, cluster, id, keyspace, settings)
    }

    pub fn start_with(
        topology: &Topology,
        cluster: &Cluster,
        id: TaskId,
        keyspace: Arc<MemoryKeyspace>,
        settings: TaskSettings,
    ) -> Result<Self, TaskError> {
        for store in &topology.describe().subtopology(id.subtopology).expect("the task exists").stores {
            let topic = store.changelog.as_ref().expect("all stores are logged");
            let changelog = TopicPartition::new(topic.name.clone(), id.partition);
            let mut restorer = store.restorer(keyspace.clone());
            let from = restorer.checkpoint()?.map_or(Offset(0), |checkpoint| checkpoint.next_offset);
            cluster
                .read(&changelog, from)
                .iter()
                .try_for_each(|(_, record)| restorer.apply(&(&**record).into()))?;
            restorer.commit(cluster.end(&changelog))?;
        }
        let mut task = Task::new(topology, id, keyspace.clone(), settings).expect("the subtopology exists");
        let mut positions: Vec<_> = task.inputs().map(|input| (input.clone(), Offset(0))).collect();
        for (input, (partition, position)) in positions.iter_mut().enumerate() {
            task.set_lag(input, Some(0));
            if let Some(committed) = cluster.offsets.get(partition) {
                *position = committed.offset;
                task.resume(input, committed.offset, &committed.metadata)?;
            }
        }
        Ok(Self {
            task,
            keyspace,
            positions,
            output: Transaction { partitions: cluster.partitions, records: Vec::new() },
        })
    }

    pub fn process(&mut self, cluster: &Cluster, records_max: usize) -> Result<Progress, TaskError> {
        for (input, (partition, position)) in self.positions.iter_mut().enumerate() {
            if let records @ [.., (last, _)] = cluster.read(partition, *position) {
                *position = last.plus(1);
                self.task.push(input, Box::new(Fetched(records.to_vec(), 0)));
            }
        }
        self.task.process(&mut self.output, 0, records_max)
    }

    /// The first half of a commit.
    pub fn commit_in_cluster(&mut self, cluster: &mut Cluster) -> Result<(), TaskError> {
        let offsets = self.task.prepare_commit(&mut self.output, 0)?;
        assert!(
            offsets.iter().all(|offset| has_open_calls(&offset.metadata) == (self.task.open_calls() > 0))
        );
        cluster.offsets.extend(offsets.into_iter().map(|offset| (offset.partition.clone(), offset)));
        self.output.records.drain(..).for_each(|(partition, record)| cluster.append(partition, record));
        Ok(())
    }

    pub fn commit(&mut self, cluster: &mut Cluster) -> Result<(), TaskError> {
        self.commit_in_cluster(cluster)?;
        self.task.committed(&mut |changelog| Some(cluster.end(changelog)))
    }
}

/// Processes and commits until no task has work.
pub fn finish(workers: &mut [Worker], cluster: &mut Cluster) -> Result<(), TaskError> {
    for _ in 0..10_000 {
        let mut is_busy = false;
        for worker in &mut *workers {
            is_busy |= worker.process(cluster, 1000)?.wait != Some(Wait::Records);
            if worker.task.needs_commit() {
                is_busy = true;
                worker.commit(cluster)?;
            }
        }
        if !is_busy {
            return Ok(());
        }
    }
    panic!("the tasks never come to rest");
}
