//! What a processor can do.

use std::ops::{Deref, DerefMut};

use crate::engine::{Context, Current, Schedule, Timer};
use crate::error::{Flow, Halt, Line, Stage};
use crate::graph::NodeId;
use crate::record::Record;

/// Passes a record to the child with an index, or to all children.
pub(super) type Forward<K, V> = Box<dyn Fn(&mut Context<'_>, Option<usize>, K, V) -> Flow>;

/// A [`Context`] that can also forward records and start timers.
pub struct ProcessorContext<'a, K, V> {
    pub(super) cx: Context<'a>,
    pub(super) next: &'a Forward<K, V>,
    pub(super) node: NodeId,
    pub(super) line: Line,
}

impl<K, V> ProcessorContext<'_, K, V> {
    /// Passes a record through all following operators, and fails if one of them stops the task. A negative timestamp is
    /// a processing error.
    pub fn forward(&mut self, record: Record<K, V>) -> Result<(), Halt> {
        self.send(record, None)
    }

    /// As [`Self::forward`], but only to the [`child`](crate::Stream::child) with this name. An unknown name stops the task.
    pub fn forward_to(&mut self, child: &str, record: Record<K, V>) -> Result<(), Halt> {
        let nodes = &self.cx.graph.nodes;
        match nodes[self.node].children.iter().position(|node| nodes[*node].name == child) {
            Some(index) => self.send(record, Some(index)),
            None => {
                Err(self.cx.halt(Stage::Processing, format!("the processor has no child {child:?}").into()))
            }
        }
    }

    /// Starts calls of [`Processor::punctuate`](crate::Processor::punctuate). An interval below 1 ms stops the task.
    pub fn schedule(&mut self, schedule: Schedule) -> Result<Timer, Halt> {
        self.cx.start_timer(self.node, schedule)
    }

    /// Ends the calls of a timer.
    pub fn cancel(&mut self, timer: Timer) {
        self.cx.task.timers.cancel(timer);
    }

    fn send(&mut self, record: Record<K, V>, child: Option<usize>) -> Flow {
        self.cx.alive()?;
        let Record { key, value, timestamp, headers } = record;
        if timestamp < 0 {
            return self.cx.fail(
                Stage::Processing,
                Some(self.line),
                format!("the timestamp {timestamp} is negative").into(),
            );
        }
        let Current { origin, source, .. } = &self.cx.task.current;
        let current = Current { timestamp, headers, origin: origin.clone(), source: source.clone() };
        self.cx.with(current, |cx| (self.next)(cx, child, key, value))
    }
}

impl<'a, K, V> Deref for ProcessorContext<'a, K, V> {
    type Target = Context<'a>;

    fn deref(&self) -> &Context<'a> {
        &self.cx
    }
}

impl<K, V> DerefMut for ProcessorContext<'_, K, V> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.cx
    }
}
