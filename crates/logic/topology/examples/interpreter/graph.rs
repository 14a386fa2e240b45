//! Builds the topology of a case, node by node.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;

use topology::{Builder, Data, OnError, Rekeyed, Repartition, Session, Stream, Table, Topic, Windowed};

use crate::answer::Answer;
use crate::node::{Node, Word};

pub struct Graph<'a> {
    pub app: Builder,
    pub case: Node<'a>,
    pub answer: &'a Answer,
    /// Streams, tables and stores by their ids.
    results: RefCell<BTreeMap<String, Box<dyn Any>>>,
}

impl<'a> Graph<'a> {
    pub fn of(case: Node<'a>, answer: &'a Answer) -> Self {
        let graph = Self { app: Builder::new("app"), case, answer, results: RefCell::default() };
        graph.app.on_processing_error(OnError::Skip);
        case.list("nodes").for_each(|node| graph.add(node));
        graph
    }

    fn add(&self, node: Node<'_>) {
        let first = node.inputs().next().unwrap_or_default();
        match node.text("op").split_once('.').unwrap_or_default() {
            ("source", _) => self.add_source(node),
            ("stream", "again") => {
                let source =
                    self.case.list("nodes").find(|other| other.id() == first).expect("the input exists");
                self.keep_stream(node, self.app.stream(topic_of(source, "")));
            }
            ("store", _) => self.add_store(node),
            ("grouped", _) => self.add_aggregate(node),
            ("stream" | "processor", _) | ("join", "global") => {
                match self.find::<Stream<Word, Word>>(first) {
                    Some(stream) => self.add_to_stream(node, stream),
                    None => self.add_to_stream(node, self.rekeyed(node, 0)),
                }
            }
            ("join", _) => self.add_join(node),
            ("table", _) => self.add_to_plain_table(node, &self.input(node, 0)),
            _ => match self.find(first) {
                Some(table) => self.add_to_windowed_table::<Windowed<Word>>(node, &table),
                None => self.add_to_windowed_table::<Session<Word>>(node, &self.input(node, 0)),
            },
        }
    }

    fn add_source(&self, node: Node<'_>) {
        let (app, topic) = (&self.app, |suffix| topic_of(node, suffix));
        match node.verb() {
            "stream" => self.keep_stream(node, app.stream(topic(""))),
            "streams" => self.keep_stream(node, app.stream(topic("")).merge(app.stream(topic(".1")))),
            "table" if self.case.has("reuses_sources") => {
                self.keep_table(node, app.table(node.store().source_as_changelog(), topic("")))
            }
            "table" => self.keep_table(node, app.table(node.store(), topic(""))),
            _ => self.keep(node.id(), app.global_table(node.id(), topic(""))),
        }
    }

    pub fn keep(&self, id: &str, result: impl Any) {
        self.results.borrow_mut().insert(id.to_owned(), Box::new(result));
    }

    pub fn keep_stream<P: 'static>(&self, node: Node<'_>, stream: Stream<Word, Word, P>) {
        self.keep_branch(node, "", stream);
    }

    pub fn keep_branch<P: 'static>(&self, node: Node<'_>, branch: &str, stream: Stream<Word, Word, P>) {
        let id = format!("{}{branch}", node.id());
        if node.has("tap") {
            stream.clone().to(Topic::new(format!("out-{id}")));
        }
        self.keep(&id, stream);
    }

    pub fn keep_table<K: Data>(&self, node: Node<'_>, table: Table<K, Word>) {
        if node.has("tap") {
            table.to(Topic::new(format!("out-{}", node.id())));
        }
        self.keep(node.id(), table);
    }

    /// The result with this id, if it has the type `T`.
    pub fn find<T: Any + Clone>(&self, id: &str) -> Option<T> {
        self.results.borrow().get(id)?.downcast_ref().cloned()
    }

    pub fn try_input<T: Any + Clone>(&self, node: Node<'_>, index: usize) -> Option<T> {
        self.find(node.inputs().nth(index)?)
    }

    pub fn input<T: Any + Clone>(&self, node: Node<'_>, index: usize) -> T {
        self.try_input(node, index).expect("the generator chooses inputs that fit")
    }

    pub fn rekeyed(&self, node: Node<'_>, index: usize) -> Rekeyed<Word, Word> {
        self.try_input(node, index).unwrap_or_else(|| self.input::<Stream<Word, Word>>(node, index).into())
    }

    /// An input after the repartition that Java adds by itself if the keys have changed.
    pub fn partitioned(&self, node: Node<'_>, index: usize, suffix: &str) -> Stream<Word, Word> {
        self.try_input(node, index).unwrap_or_else(|| self.repartition(node, self.input(node, index), suffix))
    }

    fn repartition(&self, node: Node<'_>, stream: Rekeyed<Word, Word>, suffix: &str) -> Stream<Word, Word> {
        let topic = Repartition::new(format!("{}{suffix}", node.id()));
        stream.repartition(if self.needs_null_keys(node) { topic } else { topic.drop_null_keys() })
    }

    /// Whether the node is a left or outer join of a stream, or sends records to one.
    fn needs_null_keys(&self, node: Node<'_>) -> bool {
        let is_child = |other: &Node<'_>| {
            let senders = if other.text("op") == "join.table" { 1 } else { 2 };
            other.inputs().take(senders).any(|input| input.split('.').next() == Some(node.id()))
        };
        match (node.verb(), node.text("kind")) {
            ("stream" | "table" | "global", "left" | "outer") => true,
            ("through", _) => false,
            _ => self.case.list("nodes").filter(is_child).any(|child| self.needs_null_keys(child)),
        }
    }
}

fn topic_of(node: Node<'_>, suffix: &str) -> Topic<Word, Word> {
    let dice = node.dice();
    let topic = Topic::<Word, Word>::new(format!("in-{}{suffix}", node.id()));
    if !node.has("extract_time") {
        return topic;
    }
    topic.time_with(move |key, value, own, largest| match dice.pick(8, &[key, &value]) {
        0 => largest.unwrap_or(-1),
        choice => own + choice - 4,
    })
}
