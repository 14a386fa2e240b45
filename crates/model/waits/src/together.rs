//! Combines the waits of many partitions.

use types::TopicPartition;

use super::Explanation;

/// Maximum number of listed partitions for one cause; the others are counted.
const NAMED_MAX: usize = 10;

impl Explanation {
    /// One explanation for each cause: its evidence lists the partitions first, up to ten of them.
    pub fn together(waits: impl IntoIterator<Item = (TopicPartition, Self)>) -> Vec<Self> {
        let mut together: Vec<(Self, usize)> = Vec::new();
        for (partition, mut wait) in waits {
            let shown = std::mem::take(&mut wait.evidence).join("; ");
            let at = together.iter().position(|(known, _)| known.code == wait.code).unwrap_or_else(|| {
                together.push((wait, 0));
                together.len() - 1
            });
            let (known, count) = &mut together[at];
            *count += 1;
            if *count <= NAMED_MAX {
                known.evidence.push(label(&partition) + shown.as_str());
            }
        }
        let told = together.into_iter().map(|(mut wait, count)| {
            if count > NAMED_MAX {
                wait.evidence.push(format!("further partitions: {}", count - NAMED_MAX));
            }
            wait
        });
        told.collect()
    }

    /// The reverse of [`Self::together`]: the part of one partition; `None` if it is not listed.
    pub fn part_of(&self, partition: &TopicPartition) -> Option<Self> {
        let label = label(partition);
        let shown = self.evidence.iter().find_map(|line| line.strip_prefix(label.as_str()))?;
        Some(Self { evidence: vec![shown.to_owned()], ..self.clone() })
    }
}

fn label(partition: &TopicPartition) -> String {
    format!("{partition}: ")
}

#[cfg(test)]
mod tests {
    use types::NodeId;

    use super::*;
    use crate::PartitionWait;

    #[test]
    fn partitions_with_one_cause_are_told_under_it() {
        let node = NodeId(1);
        let waits = (0..12).map(|index| {
            let wait = match index {
                0 => PartitionWait::LogFailed { node },
                _ => PartitionWait::LogNotMade { node, reason: "no space".to_owned() },
            };
            (TopicPartition::new("t", index), Explanation::from(&wait))
        });
        let told = Explanation::together(waits);
        let codes: Vec<&str> = told.iter().map(|wait| &*wait.code).collect();
        assert_eq!(codes, ["partition.log-failed", "partition.log-not-made"]);
        assert_eq!(told[1].evidence[0], "t-1: no space");
        assert_eq!((told[1].evidence.len(), &*told[1].evidence[10]), (11, "further partitions: 1"));
    }
}
