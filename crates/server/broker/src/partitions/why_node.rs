//! What is wrong with the partitions that a broker leads, for `milena doctor`. The metadata says which partitions those are, and
//! their logs say whether they are served.

use storage::log_dirs::JournalState;
use types::{TopicIdPartition, TopicPartition};
use waits::PartitionWait;

use super::Partitions;
use super::why_partition::{open_transactions, transaction_wait};

/// A transaction whose producer has not written for so long is reported: it holds back consumers that read committed records.
const SILENCE_MS: i64 = 60_000;

/// The partitions that a broker leads, and what is wrong with them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeWhy {
    /// How many it leads.
    pub led: usize,
    /// Problems that do not end without action within moments.
    pub defects: Vec<(TopicPartition, PartitionWait)>,
    /// Data directories whose journals have to keep their entries. The log has the reasons, which name topics.
    pub stalled_journals: Vec<String>,
    /// Data directories that would gain from `milena.journal.enable=true`.
    pub without_journal: Vec<String>,
}

impl Partitions {
    /// Looks at every partition that this broker leads, in memory alone.
    pub fn why_node(&self) -> NodeWhy {
        let (image, node, now_ms) = (self.metadata.image(), self.metadata.node_id(), self.clock.now_ms());
        let mut why = NodeWhy::default();
        let mut records_lost = self.records_lost();
        for topic in image.topics.iter() {
            for (index, state) in topic.partitions.iter().filter(|(_, state)| state.leader == Some(node)) {
                why.led += 1;
                let id = TopicIdPartition { topic_id: topic.id, partition: *index };
                let name = TopicPartition { topic: topic.name.clone(), partition: *index };
                let mut defects = match self.registry.get(&id) {
                    None => vec![self.why_not_open(&id).unwrap_or(PartitionWait::LogOpening { node })],
                    Some(partition) => {
                        let mut defects = self.defects(&partition, state.isr.len(), state.replicas.len());
                        // Most logs have no transaction, which is seen without a lock.
                        if partition.log().first_unstable_offset().is_some() {
                            let wait = transaction_wait(&open_transactions(&partition), &partition, now_ms);
                            defects.extend(wait.filter(is_silent));
                        }
                        defects
                    }
                };
                defects.extend(records_lost.remove(&name));
                why.defects.extend(defects.into_iter().map(|defect| (name.clone(), defect)));
            }
        }
        let mut states = image.topics.iter().flat_map(|topic| topic.partitions.iter());
        let replicates = states.any(|(_, it)| it.replicas.len() > 1 && it.replicas.contains(&node));
        for (path, state) in self.log_dirs().journal_states() {
            match state {
                JournalState::Stalled => why.stalled_journals.push(path.display().to_string()),
                JournalState::Unset if replicates => why.without_journal.push(path.display().to_string()),
                _ => {}
            }
        }
        why
    }
}

fn is_silent(wait: &PartitionWait) -> bool {
    matches!(wait, PartitionWait::OpenTransaction(open) if open.silent_ms >= SILENCE_MS)
}
