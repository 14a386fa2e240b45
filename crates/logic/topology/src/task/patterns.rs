//! The inputs of a source with a pattern. The source's own input gets no records; each of its topics has another.

use types::TopicPartition;

use super::Task;
use super::input::Input;

impl Task {
    /// The input that reads a partition; `None` if the task does not read it. For a topic that matches a pattern, the
    /// first call adds an input after the others.
    pub fn input_for(&mut self, partition: &TopicPartition) -> Option<usize> {
        if partition.partition != self.shared.id.partition {
            return None;
        }
        let inputs = &mut self.operators.inputs;
        if let known @ Some(_) = inputs.iter().position(|input| input.partition == *partition) {
            return known;
        }
        let name = &self.graph.reader_of(&partition.topic)?.source.as_ref()?.name;
        let pattern = inputs.iter().find(|input| input.partition.topic == *name)?;
        let source = pattern.source.for_topic(&partition.topic)?;
        inputs.push(Input::new(&self.graph, partition.clone(), source));
        Some(inputs.len() - 1)
    }
}
