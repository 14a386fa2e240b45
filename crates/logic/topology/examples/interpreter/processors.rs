//! Processors that use a store, and forward what they see.

use serde_json::Value;
use topology::{
    BoxError, Context, FixedKey, Halt, Processor, ProcessorContext, Record, Schedule, Stream, Timer,
};

use crate::graph::Graph;
use crate::node::{Dice, Node, Word, joined};
use crate::processor_stores::{ProcessorStore, handles};

impl Graph<'_> {
    pub fn add_processor<P: 'static>(&self, node: Node<'_>, stream: Stream<Word, Word, P>) {
        let visitor = Visitor { dice: node.dice(), store: self.find(node.text("store")) };
        let (stores, options) = (handles(&visitor.store), node.0.clone());
        if node.verb() == "process_values" {
            return self.keep_stream(node, stream.process_values(&stores, move || visitor));
        }
        let result = stream.process(&stores, move || Free {
            visitor,
            options: options.clone(),
            is_scheduled: false,
            calls: 0,
        });
        if node.has("child") {
            self.keep_branch(node, ".1", result.child(node.id()));
        }
        self.keep_stream(node, result);
    }
}

#[derive(Clone, Copy)]
struct Visitor {
    dice: Dice,
    store: Option<ProcessorStore>,
}

impl Visitor {
    fn visit(self, cx: &mut Context<'_>, key: &Word, value: &Word) -> Result<Word, Halt> {
        let Some(store) = self.store else {
            let origin = cx.origin().map(|origin| format!("{}@{}", origin.topic, origin.offset));
            return Ok(Some(joined(&[value, &origin, &cx.stream_time().unwrap_or(-1), &cx.now_ms()])));
        };
        let time = cx.timestamp();
        let writes = key.is_some() && self.dice.matches(&[value, &time]);
        let written = if writes { store.write(cx, key, value, time)? } else { 0 };
        Ok(Some(joined(&[value, &written, &store.read(cx, key, time)?])))
    }
}

impl Processor<FixedKey<Word>, Word> for Visitor {
    type Key = FixedKey<Word>;
    type Value = Word;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<'_, Self::Key, Word>,
        record: Record<Self::Key, Word>,
    ) -> Result<(), BoxError> {
        let seen = self.visit(cx, &record.key, &self.dice.value(&[&record.value]))?;
        Ok(cx.forward(record.with_value(seen))?)
    }
}

/// It can also change keys, times and headers, choose a child, and punctuate.
struct Free {
    visitor: Visitor,
    options: Value,
    is_scheduled: bool,
    calls: i64,
}

type FreeContext<'a> = ProcessorContext<'a, Word, Word>;

impl Free {
    fn schedule(&mut self, cx: &mut FreeContext<'_>) -> Result<(), BoxError> {
        let node = Node(&self.options);
        let schedule = match (node.text("punctuate"), std::mem::replace(&mut self.is_scheduled, true)) {
            ("stream_time", false) => Schedule::stream_time(node.duration("interval")),
            ("wall_clock", false) => Schedule::wall_clock(node.duration("interval")),
            _ => return Ok(()),
        };
        cx.schedule(if node.has("anchor") { schedule.anchored_at(node.number("anchor")) } else { schedule })?;
        Ok(())
    }
}

impl Processor<Word, Word> for Free {
    type Key = Word;
    type Value = Word;

    fn init(&mut self, cx: &mut FreeContext<'_>) -> Result<(), BoxError> {
        if Node(&self.options).has("schedules_late") { Ok(()) } else { self.schedule(cx) }
    }

    fn process(&mut self, cx: &mut FreeContext<'_>, record: Record<Word, Word>) -> Result<(), BoxError> {
        self.schedule(cx)?;
        let (node, dice, Record { key, value, .. }) = (Node(&self.options), self.visitor.dice, &record);
        let mut result = record.clone().with_value(self.visitor.visit(cx, key, &dice.value(&[value]))?);
        if node.has("edits") {
            result.key = dice.key(&[value]);
            result.timestamp = (record.timestamp + dice.pick(7, &[value]) - 3).max(0);
            result.headers.remove("h");
            result.headers.push("by", node.id());
        }
        let is_for_child = node.has("child") && !dice.matches(&[key, value]);
        Ok(if is_for_child { cx.forward_to(node.id(), result) } else { cx.forward(result) }?)
    }

    fn punctuate(&mut self, cx: &mut FreeContext<'_>, timer: Timer) -> Result<(), BoxError> {
        let (dice, time) = (self.visitor.dice, cx.timestamp());
        let key = dice.key(&[&time]);
        let seen = self.visitor.visit(cx, &key, &dice.value(&[&time]))?;
        cx.forward(Record::new(key, seen, time))?;
        self.calls += 1;
        if self.calls == Node(&self.options).number("cancels_after") {
            cx.cancel(timer);
        }
        Ok(())
    }
}
