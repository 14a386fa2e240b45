//! The classes, and the way from their tasks to the test.

use std::collections::BTreeMap;

use connect_model::settings::{Key, Plugin, Problems, Settings};
use connector::{Catalog, Class, Connector, Fault, Kind, Offsets, Step, Task, TaskContext};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use types::Mutex;

use super::sink::{Offer, ScriptedSink};
use super::source::{ScriptedSource, SourceTask, TOPIC};
use crate::patience::awaited;

/// The settings that a source needs.
pub const SOURCE: &[(&str, &str)] = &[("connector.class", "ScriptedSource")];
/// The settings that a sink needs.
pub const SINK: &[(&str, &str)] = &[("connector.class", "ScriptedSink"), ("topics", TOPIC)];

const KEYS: &[Key] = &[
    Key::string("login", "A text that the connector quotes in its refusals.").default(""),
    Key::string("validation", "What the check of these settings does.").one_of(&["refuse", "panic"]),
];

static CLASSES: [Class; 2] = [
    Class {
        plugin: Plugin {
            class: "ScriptedSource",
            summary: "",
            keys: KEYS,
            create: |settings| create(Kind::Source, settings),
        },
        kind: Kind::Source,
        task_class: "ScriptedSourceTask",
        defaults: &[],
    },
    Class {
        plugin: Plugin {
            class: "ScriptedSink",
            summary: "",
            keys: KEYS,
            create: |settings| create(Kind::Sink, settings),
        },
        kind: Kind::Sink,
        task_class: "ScriptedSinkTask",
        defaults: &[],
    },
];

/// A class is static, so a task finds its test by the id of the cluster.
static TESTS: Mutex<BTreeMap<String, Test>> = Mutex::new(BTreeMap::new());

#[derive(Clone)]
struct Test {
    sources: UnboundedSender<SourceTask>,
    offers: UnboundedSender<Offer>,
}

pub fn catalog() -> Catalog {
    Catalog { classes: CLASSES.iter().collect(), ..Catalog::default() }
}

/// The tasks on all workers of one cluster.
pub struct Tasks {
    sources: UnboundedReceiver<SourceTask>,
    offers: UnboundedReceiver<Offer>,
}

impl Tasks {
    pub fn of_cluster(cluster_id: &str) -> Self {
        let (source_sender, sources) = unbounded_channel();
        let (offer_sender, offers) = unbounded_channel();
        TESTS.lock().insert(cluster_id.into(), Test { sources: source_sender, offers: offer_sender });
        Self { sources, offers }
    }

    /// Waits until `N` further tasks of sources have started, and sorts them by their numbers.
    pub async fn sources<const N: usize>(&mut self) -> [SourceTask; N] {
        let mut tasks = Vec::new();
        for _ in 0..N {
            tasks.push(awaited("a source", self.sources.recv()).await.expect("the sender is static"));
        }
        tasks.sort_by_key(|task| task.number);
        std::array::from_fn(|_| tasks.remove(0))
    }

    /// Whether a source has started that [`Self::sources`] has not returned.
    pub fn has_new_source(&self) -> bool {
        !self.sources.is_empty()
    }

    /// Waits until a sink is offered its next record, which must have this offset. The commit for the last verdict is over by then.
    pub async fn offer(&mut self, offset: i64) -> Offer {
        let offer = awaited("a record for the sink", self.offers.recv()).await.expect("the sender is static");
        assert_eq!(offer.offset.0, offset, "the offset of the record that the sink is offered");
        offer
    }
}

fn create(kind: Kind, settings: &Settings) -> Result<Box<dyn Connector>, Problems> {
    let login: String = settings.get("login")?;
    match settings.text("validation") {
        Some("panic") => panic!("the validation has a bug"),
        Some(_) => Err(Problems::of("login", format!("{login} is refused"))),
        None => Ok(Box::new(Scripted { kind, login })),
    }
}

struct Scripted {
    kind: Kind,
    login: String,
}

impl Connector for Scripted {
    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let test = TESTS.lock()[task.cluster_id].clone();
            Ok(match self.kind {
                Kind::Source => Task::Source(Box::new(ScriptedSource::new(task, &self.login, test.sources)?)),
                Kind::Sink => Task::Sink(Box::new(ScriptedSink::new(test.offers))),
            })
        })
    }

    fn alter_offsets<'a>(&'a self, _: &'a Offsets) -> Step<'a> {
        Box::pin(async {
            match self.kind {
                Kind::Source => Err(Fault::lasting(format!("{} is refused", self.login), "keep the offsets")),
                Kind::Sink => Ok(()),
            }
        })
    }
}
