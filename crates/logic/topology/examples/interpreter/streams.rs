//! The operators that take a stream whether or not its keys have changed.

use std::fmt;

use topology::{Repartition, Stream, Topic};

use crate::graph::Graph;
use crate::node::{Node, Shown, Word, joined};

impl Graph<'_> {
    pub fn add_to_stream<P: 'static>(&self, node: Node<'_>, stream: Stream<Word, Word, P>) {
        let (id, dice) = (node.id(), node.dice());
        let keep = |stream| self.keep_stream::<P>(node, stream);
        let matches = move |key: &Word, value: &Word| dice.matches(&[key, value]);
        let (answer, seen, out) = (self.answer.clone(), format!("seen-{id}"), format!("out-{id}"));
        let note = move |key: &Word, value: &Word| answer.note(&seen, &joined(&[key, value]));
        match node.verb() {
            "filter" => keep(stream.filter(matches)),
            "filter_not" => keep(stream.filter_not(matches)),
            "map" => self.keep_stream(
                node,
                stream.map(move |key, value| (dice.key(&[&value]), dice.value(&[&key, &value]))),
            ),
            "map_values" => keep(stream.map_values(move |value| dice.value(&[&value]))),
            "map_values_with_key" => {
                keep(stream.map_values_with_key(move |key, value| dice.value(&[key, &value])))
            }
            "try_map_values" => keep(stream.try_map_values(move |value| {
                if dice.matches(&[&value]) { Ok(dice.value(&[&value])) } else { Err("refused") }
            })),
            "flat_map" => {
                let parts = move |key: Word, value| {
                    dice.values(&value).into_iter().map(move |part| (dice.key(&[&key, &part]), part))
                };
                self.keep_stream(node, stream.flat_map(parts));
            }
            "flat_map_values" => keep(stream.flat_map_values(move |value| dice.values(&value))),
            "select_key" => {
                self.keep_stream(node, stream.select_key(move |key, value| dice.key(&[key, value])))
            }
            "peek" => keep(stream.peek(note)),
            "merge" => match self.try_input::<Stream<Word, Word, P>>(node, 1) {
                Some(other) => keep(stream.merge(other)),
                None => self.keep_stream(node, self.rekeyed(node, 0).merge(self.rekeyed(node, 1))),
            },
            "split" => {
                let (first, rest) = stream.split(move |_, value| !dice.matches(&[value]));
                let (second, rest) = rest.split(matches);
                self.keep_branch(node, ".1", second);
                self.keep_branch(node, ".2", rest);
                keep(first);
            }
            "repartition" => {
                let topic = Repartition::new(id);
                let topic = if node.has("partitions") { topic.partitions(3) } else { topic };
                self.keep_stream(node, stream.repartition(topic));
            }
            "through" => {
                let topic = Topic::new(format!("via-{id}"));
                stream.to(topic.clone());
                self.keep_stream(node, self.app.stream(topic));
            }
            "to_table" => self.keep_table(node, self.partitioned(node, 0, "").to_table(node.store())),
            "for_each" => stream.for_each(move |key, value| note(&key, &value)),
            "print" => stream.map(|key, value| (Printed(key), Printed(value))).print(id),
            "to" => stream.to(Topic::new("shared")),
            "to_chosen" => stream.to_chosen("shared", move |key, value, cx| {
                dice.matches(&[key, value, &cx.timestamp()]).then(|| out.clone())
            }),
            "to_partitions" => stream.to(Topic::<Word, Word>::new(out)
                .partition_by(move |key, value, _| dice.matches(&[key, &value]).then_some(0))),
            "global" => keep(self.join_global(node, stream)),
            _ => self.add_processor(node, stream),
        }
    }
}

/// Prints as in Java.
struct Printed(Word);

impl fmt::Debug for Printed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.shown())
    }
}
