//! The aggregates of streams, with each kind of windows and without.

use topology::{
    Cogrouped, Data, Grouped, Hopping, Sessions, Sliding, Table, Tumbling, Unlimited, Windowed, Windows,
};

use crate::graph::Graph;
use crate::node::{Dice, Node, Word};

/// The kinds of windows share the names of their options, but no trait for them.
macro_rules! with_options {
    ($node:ident, $windows:expr) => {{
        let mut windows = $windows.grace($node.duration("grace"));
        if $node.has("retention") {
            windows = windows.retention($node.duration("retention"));
        }
        if $node.has("on_close") { windows.emit_on_close() } else { windows }
    }};
}

impl Graph<'_> {
    pub fn add_aggregate(&self, node: Node<'_>) {
        let size = node.duration("size");
        match node.text("window") {
            "tumbling" => self.by_time(node, with_options!(node, Tumbling::of(size))),
            "hopping" => self.by_time(node, with_options!(node, Hopping::of(size, node.duration("advance")))),
            "sliding" => self.by_time(node, with_options!(node, Sliding::of(size))),
            "unlimited" => self.by_time(node, Unlimited::starting_at(node.number("size"))),
            "session" => self.by_session(node, with_options!(node, Sessions::with_gap(size))),
            _ => self.by_key(node),
        }
    }

    fn by_key(&self, node: Node<'_>) {
        let table = match node.verb() {
            "count" => as_words(&self.grouped(node, 0).count(node.store())),
            "reduce" => self.grouped(node, 0).reduce(node.store(), combine(node.dice())),
            "aggregate" => self.grouped(node, 0).aggregate(node.store(), zero, add(node.dice())),
            _ => self.cogrouped(node).aggregate(node.store(), zero),
        };
        self.keep_table(node, table);
    }

    fn by_time(&self, node: Node<'_>, windows: impl Windows<Word, Key = Windowed<Word>> + Copy) {
        let grouped = || self.grouped(node, 0).window(windows);
        let table = match node.verb() {
            "count" => as_words(&grouped().count(node.store())),
            "reduce" => grouped().reduce(node.store(), combine(node.dice())),
            "aggregate" => grouped().aggregate(node.store(), zero, add(node.dice())),
            _ => self.cogrouped(node).window(windows).aggregate(node.store(), zero),
        };
        self.keep_table(node, table);
    }

    fn by_session(&self, node: Node<'_>, sessions: Sessions) {
        let (dice, grouped) = (node.dice(), || self.grouped(node, 0).window(sessions));
        let merge = move |key: &Word, total: Word, next: Word| dice.value(&[key, &total, &next]);
        let table = match node.verb() {
            "count" => as_words(&grouped().count(node.store())),
            "reduce" => grouped().reduce(node.store(), combine(dice)),
            "aggregate" => grouped().aggregate(node.store(), zero, add(dice), merge),
            _ => self.cogrouped(node).window(sessions).aggregate(node.store(), zero, merge),
        };
        self.keep_table(node, table);
    }

    fn grouped(&self, node: Node<'_>, input: usize) -> Grouped<Word, Word> {
        let (dice, suffix) = (node.dice(), format!("-{input}"));
        let select = move |key: &Word, value: &Word| dice.key(&[key, value]);
        if !node.has("group_by") {
            self.partitioned(node, input, &suffix).group_by_key()
        } else if self.case.has("null_keys_in_repartitions") {
            self.repartition(node, self.rekeyed(node, input).select_key(select), &suffix).group_by_key()
        } else {
            self.rekeyed(node, input).group_by(&*format!("{}{suffix}", node.id()), select)
        }
    }

    fn cogrouped(&self, node: Node<'_>) -> Cogrouped<Word, Word> {
        let dice = node.dice();
        let first = self.grouped(node, 0).cogroup(add(dice));
        first.cogroup(self.grouped(node, 1), move |_, value, total| dice.value(&[&total, value]))
    }
}

pub fn zero() -> Word {
    Some("0".into())
}

pub fn as_words<K: Data>(counts: &Table<K, i64>) -> Table<K, Word> {
    counts.map_values(|count| Some(count.to_string()))
}

fn add(dice: Dice) -> impl Fn(&Word, &Word, Word) -> Word {
    move |key, value, total| dice.value(&[key, value, &total])
}

fn combine(dice: Dice) -> impl Fn(Word, &Word) -> Word {
    move |total, value| dice.value(&[&total, value])
}
