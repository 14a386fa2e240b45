//! The changes of MySQL and MariaDB, with the class names, the records, the offsets and the history of Debezium 3.8.
//!
//! | module | content | IO |
//! |---|---|---|
//! | `task` | the order of snapshot and stream, and incremental snapshots | yes |
//! | `server`, `binlog`, `history` | queries; the stream of events; the topic with the DDL so far | yes |
//! | `catalog` | the definitions of tables, and how DDL changes them. By default, the binlog has no names of columns | |
//! | `values`, `events` | cells of the binlog and of queries, their one conversion, and records | |
//! | `position`, `gtids`, `prepared` | places in the binlog, the XA transactions that are open there, and offsets | |

mod binlog;
mod catalog;
mod events;
mod gtids;
mod history;
mod position;
mod prepared;
mod server;
mod settings;
mod task;
mod values;

use std::sync::Arc;
use std::time::Duration;

use change_events::{SignalTopic, Snapshots};
use connect_model::settings::{Plugin, Problems, Settings};
use connector::{
    Class, Connector, Context, Fault, Kind, Offsets, Outlet, Plan, Source, Step, Task, TaskContext,
};

use crate::position::Position;
use crate::settings::{Options, SnapshotMode};

/// The connectors of this crate. Each works with both servers.
pub static CLASSES: [&Class; 2] = [
    &Class {
        plugin: Plugin {
            class: "io.debezium.connector.mysql.MySqlConnector",
            summary: "Reports the rows of MySQL's tables, and then [their changes](connect-mysql.md). One task; exactly once is possible.",
            keys: settings::KEYS,
            create: |settings| create(settings, "mysql"),
        },
        kind: Kind::Source,
        task_class: "io.debezium.connector.mysql.MySqlConnectorTask",
        defaults: &[],
    },
    &Class {
        plugin: Plugin {
            class: "io.debezium.connector.mariadb.MariaDbConnector",
            summary: "Reports the rows of MariaDB's tables, and then their changes. Its records name `mariadb` as their source.",
            keys: settings::KEYS,
            create: |settings| create(settings, "mariadb"),
        },
        kind: Kind::Source,
        task_class: "io.debezium.connector.mariadb.MariaDbConnectorTask",
        defaults: &[],
    },
];

struct MySql(Arc<Options>);

struct Changes(Option<task::Start>);

fn create(settings: &Settings, name: &'static str) -> Result<Box<dyn Connector>, Problems> {
    Ok(Box::new(MySql(Arc::new(Options::read(settings, name)?))))
}

impl Connector for MySql {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        if context.worker_topics.contains(&self.0.history.topic) {
            return Err(Problems::of(history::TOPIC, "is a topic of the worker"));
        }
        self.0.login(&context.directories).map(drop)
    }

    fn plan<'a>(&'a self, _context: &'a Context) -> Step<'a, Plan> {
        Box::pin(async { Ok(Plan::equal(1)) })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let (context, offset) = (task.connector, task.offsets.get(&task::partition(&self.0)));
            let snapshots = offset.map(Snapshots::of_offset).transpose()?.unwrap_or_default();
            let (options, directories) = (self.0.clone(), context.directories.clone());
            Ok(Task::Source(Box::new(Changes(Some(task::Start {
                stored: offset.map(Position::read).transpose()?,
                login: io::Blocking::Threads.run(move || options.login(&directories)).await?,
                pace: if context.has_transactions { self.0.pace } else { self.0.pace.without_transactions() },
                history: self.0.history.topic(context),
                signals: SignalTopic::open(&self.0, context, &snapshots),
                snapshots,
                options: self.0.clone(),
                notices: context.notices.clone(),
            })))))
        })
    }

    fn first_retry_delay(&self) -> Option<Duration> {
        self.0.pace.retry_delay
    }

    fn is_exactly_once(&self) -> bool {
        self.0.locks && !matches!(self.0.snapshot_mode, SnapshotMode::Always | SnapshotMode::InitialOnly)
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
            let subject = format!("the database at {}", start.login.address);
            task::run(start, outlet).await.map_err(|fault| fault.about(subject))
        })
    }
}
