//! For `advance_when_idle`: asks the brokers whether the tasks without records really have none.

use std::task::Waker;
use std::time::Duration;

use io::TaskSet;
use tokio::time::timeout;

use super::active::Input;
use super::bell::at_once;
use super::inputs::{Inputs, Running};
use crate::rules::bounded::PartitionOffsets;

/// The next question omits the partitions whose fetches fail, so that they hold up no other task.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// The open question for the ends of the inputs, and when it was asked by the wall clock.
#[derive(Default)]
pub(super) struct Quiet(Option<(i64, TaskSet<Option<PartitionOffsets>>)>);

impl Quiet {
    /// Passes on the last answer, and asks again.
    pub fn confirm(&mut self, inputs: &Inputs, running: &mut Running) {
        if let Some((asked_ms, question)) = &mut self.0 {
            let Some(answer) = at_once(question.join_next(), Waker::noop()) else { return };
            let ends = answer.and_then(Result::ok).flatten().unwrap_or_default();
            let is_read = |input: &Input| ends.get(&input.partition).is_some_and(|end| *end <= input.fetched);
            for active in running.values_mut().filter(|active| active.inputs.iter().all(is_read)) {
                active.task.confirm_quiet(*asked_ms);
            }
        }
        let idle = running.values().filter(|active| active.task.advances_when_idle() && active.is_drained());
        let partitions = Vec::from_iter(idle.flat_map(|it| &it.inputs).map(|input| input.partition.clone()));
        self.0 = (!partitions.is_empty()).then(|| (io::Clock::System.now_ms(), TaskSet::default()));
        if let Some((_, question)) = &mut self.0 {
            let consumer = inputs.consumer.clone();
            question.spawn(async move {
                timeout(ANSWER_TIMEOUT, consumer.end_offsets(&partitions)).await.ok()?.ok()
            });
        }
    }
}
