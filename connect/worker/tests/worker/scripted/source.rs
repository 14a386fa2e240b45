//! A source that sends the batches of its test. All tasks share one partition, whose offset is a number: the position.

use std::future::pending;

use connect_model::{Data, Map, Record, Type};
use connector::{Batch, Commit, Durable, Fault, Offsets, Outlet, Source, Step, TaskContext};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::sync::watch;

use crate::patience::awaited;

/// The topic that sources write, and that sinks read.
pub const TOPIC: &str = "orders";

pub fn record(value: &str) -> Record {
    Record { topic: TOPIC.into(), value: Data::new(Type::String, value), ..Record::default() }
}

pub fn partition() -> Map {
    Map::from_iter([("table", "orders")])
}

pub fn offset(position: i64) -> Map {
    Map::from_iter([("position", position)])
}

/// The test's end of a task. A task that has to stop stays in [`Source::close`] until this value is dropped.
pub struct SourceTask {
    pub number: u32,
    /// The committed position that the task got at its start.
    pub position: Option<i64>,
    /// The setting, as the task got it.
    pub login: String,
    actions: UnboundedSender<Action>,
    durable: watch::Receiver<Durable>,
    is_closing: watch::Receiver<bool>,
}

enum Action {
    Send(Batch),
    Fail(Fault),
    Panic(String),
}

impl SourceTask {
    /// Sends a batch after which the source continues at `position`.
    pub fn send(&self, records: Vec<Record>, position: i64, commit: Commit) {
        self.act(Action::Send(Batch {
            records,
            offsets: Offsets::of(partition(), offset(position)),
            commit,
        }));
    }

    /// Sends a batch that asks for a commit. Returns true if the worker confirms the position, and false if the task ends before.
    pub async fn commit(&mut self, records: Vec<Record>, position: i64) -> bool {
        self.send(records, position, Commit::Now);
        let confirmed = self.durable.wait_for(|it| it.offsets.get(&partition()) == Some(&offset(position)));
        awaited("a commit of the source", confirmed).await.is_ok()
    }

    pub fn fail(self, fault: Fault) {
        self.act(Action::Fail(fault));
    }

    pub fn panic(self, message: &str) {
        self.act(Action::Panic(message.into()));
    }

    /// Waits until the worker calls [`Source::close`].
    pub async fn closing(&mut self) {
        let closing = self.is_closing.wait_for(|is_closing| *is_closing);
        awaited("the stop of a source", closing).await.expect("the task stops in order");
    }

    fn act(&self, action: Action) {
        self.actions.send(action).expect("the task still runs");
    }
}

pub(super) struct ScriptedSource {
    number: u32,
    position: Option<i64>,
    login: String,
    test: UnboundedSender<SourceTask>,
    is_closing: watch::Sender<bool>,
}

impl ScriptedSource {
    pub(super) fn new(
        task: &TaskContext<'_>,
        login: &str,
        test: UnboundedSender<SourceTask>,
    ) -> Result<Self, Fault> {
        let position = task.offsets.number(&partition(), "position")?;
        Ok(Self {
            number: task.number,
            position,
            login: login.into(),
            test,
            is_closing: watch::Sender::new(false),
        })
    }
}

impl Source for ScriptedSource {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async move {
            let (actions, mut script) = unbounded_channel();
            let task = SourceTask {
                number: self.number,
                position: self.position,
                login: self.login.clone(),
                actions,
                durable: outlet.durable(),
                is_closing: self.is_closing.subscribe(),
            };
            self.test.send(task).map_err(Fault::temporary)?;
            loop {
                match script.recv().await {
                    Some(Action::Send(batch)) => _ = outlet.send(batch).await,
                    Some(Action::Fail(fault)) => return Err(fault),
                    Some(Action::Panic(message)) => panic!("{message}"),
                    None => return pending().await,
                }
            }
        })
    }

    fn close<'a>(&'a mut self, _: &'a Durable) -> Step<'a> {
        Box::pin(async {
            self.is_closing.send_replace(true);
            self.is_closing.closed().await;
            Ok(())
        })
    }
}
