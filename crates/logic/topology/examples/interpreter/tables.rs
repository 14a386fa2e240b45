//! The operators of tables, whose keys may have windows.

use topology::{Data, GroupedTable, Table, Until, WindowKey};

use crate::aggregates::{as_words, zero};
use crate::graph::Graph;
use crate::node::{Node, Shown, Word};
use crate::processor_stores::{ProcessorStore, handles};

impl Graph<'_> {
    pub fn add_to_plain_table(&self, node: Node<'_>, table: &Table<Word, Word>) {
        let dice = node.dice();
        match node.verb() {
            "to_stream" => self.keep_stream(node, table.to_stream().map_values(Option::flatten)),
            "filter_not" => {
                self.keep_derived(node, table.filter_not(move |key, value| dice.matches(&[key, value])))
            }
            "transform_values" => self.keep_derived(node, self.transform(node, table)),
            _ => self.add_to_table(node, table),
        }
    }

    pub fn add_to_windowed_table<K: Data + Shown + WindowKey>(&self, node: Node<'_>, table: &Table<K, Word>) {
        let dice = node.dice();
        let rekey = move |key: K, value: Option<Word>| (dice.key(&[&key]), dice.value(&[&key, &value]));
        match node.verb() {
            "to_rekeyed" => self.keep_stream(node, table.to_stream().map(rekey)),
            "suppress_until_close" => {
                self.keep_table(node, table.suppress(node.id(), Until::window_closes()))
            }
            _ => self.add_to_table(node, table),
        }
    }

    fn add_to_table<K: Data + Shown>(&self, node: Node<'_>, table: &Table<K, Word>) {
        let (dice, other) = (node.dice(), || self.input::<Table<K, Word>>(node, 1));
        let derived = match node.verb() {
            "filter" => table.filter(move |key, value| dice.matches(&[key, value])),
            "map_values" => table.map_values_with_key(move |key, value| dice.value(&[key, &value])),
            "join" => table.join(&other(), move |left, right| dice.value(&[left, right])),
            "left_join" => table.left_join(&other(), move |left, right| dice.value(&[left, &right])),
            "outer_join" => table.outer_join(&other(), move |left, right| dice.value(&[&left, &right])),
            "suppress" => table.suppress(node.id(), time_limit(node)),
            _ => {
                let select =
                    move |key: &K, value: Word| (dice.key(&[key, &value]), dice.value(&[&value]).and(value));
                return self.keep_table(node, aggregate(node, table.group_by(node.id(), select)));
            }
        };
        self.keep_derived(node, derived);
    }

    pub fn keep_derived<K: Data>(&self, node: Node<'_>, table: Table<K, Word>) {
        self.keep_table(node, if node.has("stored") { table.materialize(node.store()) } else { table });
    }

    fn transform(&self, node: Node<'_>, table: &Table<Word, Word>) -> Table<Word, Word> {
        let (dice, revives) = (node.dice(), node.has("revives"));
        let store = self.find::<ProcessorStore>(node.text("store"));
        table.transform_values(&handles(&store), move |cx, key, value| {
            if value.is_none() && !revives {
                return Ok(None);
            }
            let seen = store.map_or(Ok(Some(String::new())), |store| store.read(cx, &dice.key(&[key]), 0))?;
            Ok(Some(dice.value(&[key, &value, &seen])))
        })
    }
}

fn aggregate(node: Node<'_>, grouped: GroupedTable<Word, Word>) -> Table<Word, Word> {
    let dice = node.dice();
    match node.verb() {
        "count" => as_words(&grouped.count(node.store())),
        "reduce" => grouped.reduce(
            node.store(),
            move |total, new| dice.value(&[&total, new]),
            move |total, old| dice.value(&[&total, &"-", old]),
        ),
        _ => grouped.aggregate(
            node.store(),
            zero,
            move |key, new, total| dice.value(&[key, new, &total]),
            move |key, old, total| dice.value(&[key, &"-", old, &total]),
        ),
    }
}

fn time_limit<K>(node: Node<'_>) -> Until<K> {
    let until = Until::time_limit(node.duration("wait"));
    match (node.number("records_max") as usize, node.number("bytes_max") as usize) {
        (0, 0) => until,
        (0, bytes) => until.bytes_max(bytes).emit_early_when_full(),
        (records, _) => until.records_max(records).emit_early_when_full(),
    }
}
