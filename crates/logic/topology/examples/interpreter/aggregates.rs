//! The aggregates of streams, with each kind of windows and without.

use topology::{
    Cogrouped, CustomWindows, Data, Grouped, Hopping, Sessions, Sliding, Table, Tumbling, Unlimited,
    Windowed, Windows,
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
            "custom" => self.by_time(node, custom(node)),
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

    fn by_time(&self, node: Node<'_>, windows: impl Windows<Word, Key = Windowed<Word>> + Clone) {
        let grouped = || self.grouped(node, 0).window(windows.clone());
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
        let (dice, topic) = (node.dice(), format!("{}-{input}", node.id()));
        match self.try_input::<topology::Stream<Word, Word>>(node, input) {
            _ if node.has("group_by") => {
                self.rekeyed(node, input).group_by(&*topic, move |key, value| dice.key(&[key, value]))
            }
            Some(stream) => stream.group_by_key(),
            None => self.rekeyed(node, input).group_by(&*topic, |key, _| key.clone()),
        }
    }

    fn cogrouped(&self, node: Node<'_>) -> Cogrouped<Word, Word> {
        let dice = node.dice();
        let first = self.grouped(node, 0).cogroup(add(dice));
        first.cogroup(self.grouped(node, 1), move |_, value, total| dice.value(&[&total, value]))
    }
}

/// Windows that start at irregular times, the latest first. With `uneven`, their lengths differ.
fn custom(node: Node<'_>) -> CustomWindows {
    let (size, is_uneven) = (node.number("size"), node.has("uneven"));
    let end = move |start: i64| start + if is_uneven { 1 + start % size } else { size };
    let starts = move |time: i64| {
        (time - size..=time).rev().filter(move |start| start % 7 % 4 == 1 && time < end(*start))
    };
    let windows = CustomWindows::of(node.duration("size"), starts).grace(node.duration("grace"));
    let windows = if is_uneven { windows.ending_at(end) } else { windows };
    if node.has("retention") { windows.retention(node.duration("retention")) } else { windows }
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
