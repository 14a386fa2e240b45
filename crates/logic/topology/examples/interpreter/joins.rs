//! The joins of streams, and those of tables by foreign keys.

use topology::{ForeignKeyJoin, GlobalTable, JoinGrace, JoinWindow, Stream, Table};

use crate::graph::Graph;
use crate::node::{Dice, Node, Shown, Word, joined};

impl Graph<'_> {
    pub fn add_join(&self, node: Node<'_>) {
        match node.verb() {
            "foreign_key" => self.keep_derived(node, self.join_by_foreign_key(node)),
            "table" => self.keep_stream(node, self.join_table(node)),
            _ => self.keep_stream(node, self.join_streams(node)),
        }
    }

    pub fn join_global<P>(&self, node: Node<'_>, left: Stream<Word, Word, P>) -> Stream<Word, Word, P> {
        let (dice, right) = (node.dice(), self.input::<GlobalTable<Word, Word>>(node, 1));
        match node.text("kind") {
            "inner" if node.has("with_key") => {
                left.join_global_with_keys(&right, select(dice), move |key, selected, value, row| {
                    dice.value(&[&joined(&[key, selected]), &value, &row])
                })
            }
            _ if node.has("with_key") => {
                left.left_join_global_with_keys(&right, select(dice), move |key, selected, value, row| {
                    dice.value(&[&joined(&[key, &selected]), &value, &row])
                })
            }
            "inner" => left.join_global(&right, select(dice), join(dice)),
            _ => left.left_join_global(&right, select(dice), join(dice)),
        }
    }

    fn join_streams(&self, node: Node<'_>) -> Stream<Word, Word> {
        let (id, dice) = (node.id(), node.dice());
        let window = JoinWindow::of(node.duration("before"))
            .after(node.duration("after"))
            .grace(node.duration("grace"));
        let inner = move |left: &Word, right: &Word| dice.value(&[left, right]);
        let keyed = move |key: &Word, left: &Word, right: &Word| dice.value(&[key, left, right]);
        if node.verb() == "self" {
            let both = self.rekeyed(node, 0).repartition(id);
            return if node.has("with_key") {
                both.self_join_with_key(id, window, keyed)
            } else {
                both.self_join(id, window, inner)
            };
        }
        let (left, right) = (self.partitioned(node, 0, "-left"), self.partitioned(node, 1, "-right"));
        match node.text("kind") {
            "inner" if node.has("with_key") => left.join_stream_with_key(right, id, window, keyed),
            "left" if node.has("with_key") => {
                left.left_join_stream_with_key(right, id, window, move |key, left, right| {
                    dice.value(&[key, left, &right])
                })
            }
            _ if node.has("with_key") => {
                left.outer_join_stream_with_key(right, id, window, move |key, left, right| {
                    dice.value(&[key, &left, &right])
                })
            }
            "inner" => left.join_stream(right, id, window, inner),
            "left" => {
                left.left_join_stream(right, id, window, move |left, right| dice.value(&[left, &right]))
            }
            _ => left.outer_join_stream(right, id, window, move |left, right| dice.value(&[&left, &right])),
        }
    }

    fn join_table(&self, node: Node<'_>) -> Stream<Word, Word> {
        let (left, right) = (self.partitioned(node, 0, ""), self.input::<Table<Word, Word>>(node, 1));
        let grace = node.has("grace").then(|| JoinGrace::new(node.id(), node.duration("grace")));
        match (node.text("kind"), grace) {
            ("inner", None) if node.has("with_key") => left.join_with_key(&right, keyed(node.dice())),
            ("inner", Some(grace)) if node.has("with_key") => {
                left.join_with_grace_and_key(&right, grace, keyed(node.dice()))
            }
            (_, None) if node.has("with_key") => left.left_join_with_key(&right, keyed(node.dice())),
            (_, Some(grace)) if node.has("with_key") => {
                left.left_join_with_grace_and_key(&right, grace, keyed(node.dice()))
            }
            ("inner", None) => left.join(&right, join(node.dice())),
            ("inner", Some(grace)) => left.join_with_grace(&right, grace, join(node.dice())),
            (_, None) => left.left_join(&right, join(node.dice())),
            (_, Some(grace)) => left.left_join_with_grace(&right, grace, join(node.dice())),
        }
    }

    fn join_by_foreign_key(&self, node: Node<'_>) -> Table<Word, Word> {
        let (mut options, dice) = (ForeignKeyJoin::new(node.id()), node.dice());
        if self.case.has("repairs_of_foreign_keys") {
            options = options.without_repairs();
        }
        let [left, right] = [0, 1].map(|index| self.input::<Table<Word, Word>>(node, index));
        match node.text("kind") {
            "inner" => left.join_by_foreign_key(&right, options, select(dice), move |left, right| {
                dice.value(&[left, right])
            }),
            _ => left.left_join_by_foreign_key(&right, options, select(dice), move |left, right| {
                dice.value(&[left, &right])
            }),
        }
    }
}

fn select(dice: Dice) -> impl Fn(&Word, &Word) -> Option<Word> {
    move |key, value| dice.key(&[key, value]).map(Some)
}

fn join<R: Shown>(dice: Dice) -> impl Fn(Word, R) -> Word {
    move |left, right| dice.value(&[&left, &right])
}

fn keyed<R: Shown>(dice: Dice) -> impl Fn(&Word, Word, R) -> Word {
    move |key, left, right| dice.value(&[key, &left, &right])
}
