//! The changes of a PostgreSQL database, with the class name, the records and the offsets of Debezium 3.8.
//!
//! `task` drives `database` over a connection. The other modules have no IO: `pgoutput` reads messages, `values` and `events` make
//! records of them, and `position` makes offsets. Snapshot and stream both deliver values as text, and share one conversion.

mod database;
mod events;
mod pgoutput;
mod position;
mod relation;
mod settings;
mod task;
mod values;

use std::sync::Arc;
use std::time::Duration;

use change_events::{SignalTopic, Snapshots};
use connect_model::settings::{Plugin, Problems};
use connector::{
    Class, Connector, Context, Directories, Fault, Kind, Offsets, Outlet, Plan, Source, Step, Task,
    TaskContext,
};
use postgres_connection::Server;

use crate::position::Position;
use crate::settings::{Options, SnapshotMode};

/// The connectors of this crate.
pub static CLASSES: [&Class; 1] = [&Class {
    plugin: Plugin {
        class: "io.debezium.connector.postgresql.PostgresConnector",
        summary: "Reports the rows of PostgreSQL's tables, and then their changes. One task; exactly once is possible.",
        keys: settings::KEYS,
        create: |settings| Ok(Box::new(Postgres(Arc::new(Options::read(settings)?)))),
    },
    kind: Kind::Source,
    task_class: "io.debezium.connector.postgresql.PostgresConnectorTask",
    defaults: &[],
}];

struct Postgres(Arc<Options>);

struct Changes(Option<task::Start>);

impl Connector for Postgres {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        server(&self.0, &context.directories).map(drop)
    }

    fn plan<'a>(&'a self, _context: &'a Context) -> Step<'a, Plan> {
        Box::pin(async { Ok(Plan::equal(1)) })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let offset = task.offsets.get(&task::partition(&self.0));
            let stored = offset.map(Position::read).transpose()?;
            let snapshots = offset.map(Snapshots::of_offset).transpose()?.unwrap_or_default();
            let signals = SignalTopic::open(&self.0, task.connector, &snapshots);
            let (options, directories) = (self.0.clone(), task.connector.directories.clone());
            let server = io::Blocking::Threads.run(move || server(&options, &directories)).await?;
            let pace = if task.connector.has_transactions {
                self.0.pace
            } else {
                self.0.pace.without_transactions()
            };
            let (options, notices) = (self.0.clone(), task.connector.notices.clone());
            Ok(Task::Source(Box::new(Changes(Some(task::Start {
                options,
                pace,
                server,
                stored,
                snapshots,
                signals,
                notices,
            })))))
        })
    }

    fn first_retry_delay(&self) -> Option<Duration> {
        self.0.pace.retry_delay
    }

    fn is_exactly_once(&self) -> bool {
        !matches!(self.0.snapshot_mode, SnapshotMode::Always | SnapshotMode::InitialOnly)
    }

    fn marks_boundaries(&self) -> bool {
        true
    }

    fn alter_offsets<'a>(&'a self, changes: &'a Offsets) -> Step<'a> {
        Box::pin(async {
            for (partition, offset) in changes.iter() {
                if offset.as_ref().map(Position::read).transpose()?.is_some()
                    && partition.get("server").is_none()
                {
                    return Err(Fault::lasting(
                        "a partition needs the member server",
                        "set it to the topic.prefix",
                    ));
                }
            }
            Ok(())
        })
    }
}

impl Source for Changes {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async {
            let start = self.0.take().expect("a task runs once");
            let subject = format!("PostgreSQL at {}", start.server.login.address);
            task::run(start, outlet).await.map_err(|fault| fault.about(subject))
        })
    }
}

fn server(options: &Options, directories: &Directories) -> Result<Server, Problems> {
    let tls = options.tls.load(directories).map_err(|problems| problems.prefixed("database."))?;
    Ok(Server { login: options.login.clone(), tls, may_read_password: options.tls.has_mode() })
}
