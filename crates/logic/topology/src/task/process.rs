//! The loop of a task: choose a record, pass it through the operators, punctuate.

use super::input::{Input, Wait};
use super::{Operators, Task};
use crate::engine::{Clock, Context, Current, Output};
use crate::error::{Flow, TaskError};

/// What a call of [`Task::process`] has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The number of input records that were processed.
    pub records: usize,
    /// Why it has ended before its limit.
    pub wait: Option<Wait>,
}

impl Task {
    /// Processes at most `records_max` records, each followed by the punctuations by stream time that are due.
    pub fn process(
        &mut self,
        output: &mut dyn Output,
        now_ms: i64,
        records_max: usize,
    ) -> Result<Progress, TaskError> {
        self.run(output, now_ms, |operators, cx| {
            operators.hooks.iter().try_for_each(|(_, hooks)| hooks.poll(cx))?;
            for input in std::mem::take(&mut operators.unread) {
                operators.decode_head(cx, input)?;
            }
            for records in 0..records_max {
                if let wait @ Some(_) = operators.step(cx)? {
                    return Ok(Progress { records, wait });
                }
            }
            Ok(Progress { records: records_max, wait: None })
        })
    }

    /// Runs the punctuations by the wall clock that are due, unless an operator can take no more records.
    pub fn punctuate(&mut self, output: &mut dyn Output, now_ms: i64) -> Result<(), TaskError> {
        self.run(output, now_ms, |operators, cx| {
            if operators.is_full() { Ok(()) } else { operators.punctuate(cx, Clock::Wall, now_ms) }
        })
    }

    /// When [`Self::punctuate`] has work next, or [`Self::process`] has a timeout or a retry, by the wall clock.
    pub fn next_punctuation_ms(&self) -> Option<i64> {
        self.shared
            .timers
            .next_due(Clock::Wall)
            .filter(|_| !self.operators.is_full())
            .into_iter()
            .chain(self.call_deadline_ms())
            .min()
    }
}

impl Operators {
    /// Processes one record, or says why not.
    fn step(&mut self, cx: &mut Context<'_>) -> Flow<Option<Wait>> {
        if let wait @ Some(_) = self.obstacle(cx) {
            return Ok(wait);
        }
        let Some((time, input)) = self.heads.pop() else { return self.rest(cx).map(Some) };
        self.idle_since_ms = None;
        if time > cx.task.stream_time {
            cx.task.current = Current::at(time);
            self.hooks.iter().try_for_each(|(_, hooks)| hooks.before_later_record(cx))?;
        }
        self.inputs[input].process_head(cx)?;
        self.punctuate(cx, Clock::Stream, cx.task.stream_time)?;
        if cx.task.stores.cache_bytes() > cx.task.settings.cache_bytes_max {
            cx.flush_caches()?;
        }
        self.decode_head(cx, input)?;
        Ok(None)
    }

    fn obstacle(&mut self, cx: &Context<'_>) -> Option<Wait> {
        if let Some(input) = self.unread.first() {
            return Some(Wait::Codec(*input));
        }
        if self.is_full() {
            return Some(Wait::Operator);
        }
        if !(1..self.inputs.len()).contains(&self.heads.len()) {
            return None;
        }
        // Each input is asked, so that their idle times run side by side.
        let inputs = self.inputs.iter_mut().enumerate();
        inputs
            .map(|(index, input)| input.holds_back(index, cx.now_ms, cx.task.settings.idle_ms_max))
            .fold(None, Option::or)
    }

    fn is_full(&self) -> bool {
        self.hooks.iter().any(|(_, hooks)| hooks.is_full())
    }

    /// All inputs are empty.
    fn rest(&mut self, cx: &mut Context<'_>) -> Flow<Wait> {
        if self.inputs.iter().all(|input| input.lag == Some(0) || input.is_finished()) {
            self.advance_by_clock(cx)?;
        }
        if self.hooks.iter().any(|(_, hooks)| hooks.is_pending()) {
            return Ok(Wait::Operator);
        }
        Ok(if self.inputs.iter().all(Input::is_finished) { Wait::Finished } else { Wait::Records })
    }

    fn decode_head(&mut self, cx: &mut Context<'_>, input: usize) -> Flow {
        match self.inputs[input].decode_head(cx)? {
            Some(time) => self.heads.push(time, input),
            None if self.inputs[input].is_empty() => {}
            None => self.unread.push(input),
        }
        Ok(())
    }

    fn punctuate(&self, cx: &mut Context<'_>, clock: Clock, time: i64) -> Flow {
        while let Some((owner, timer)) = cx.task.timers.pop_due(clock, time) {
            cx.task.current = Current::at(time);
            self.hooks
                .iter()
                .filter(|(node, _)| *node == owner)
                .try_for_each(|(_, hooks)| cx.contain(|cx| hooks.punctuate(cx, timer)))?;
        }
        Ok(())
    }
}
