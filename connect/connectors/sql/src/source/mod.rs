//! The source. A `feed` polls a table or a query behind its `cursor`, and makes `values` of the rows.

mod continuity;
mod cursor;
mod feed;
#[cfg(test)]
mod feed_test;
mod keys;
mod limits;
mod lookback;
mod place;
mod progress;
mod records;
mod recount;
mod rules;
mod tables;
mod task;
mod trail;
#[cfg(test)]
mod trail_test;
mod values;

use std::sync::Arc;
use std::time::Duration;

use connect_model::settings::{Plugin, Problems};
use connector::{Class, Connector, Context, Kind, Offsets, Plan, Step, Task, TaskContext};

use crate::database::{Access, Session};
use feed::Feed;
use place::Place;
use rules::Rules;
use task::Reader;

pub(crate) static CONFLUENT: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.jdbc.JdbcSourceConnector",
        summary: "Polls tables or a query in PostgreSQL, MySQL, MariaDB or SQLite. With an incrementing column, exactly once is possible.",
        keys: keys::CONFLUENT,
        create: |settings| Ok(Box::new(SqlSource(Rules::confluent(settings)?.into()))),
    },
    kind: Kind::Source,
    task_class: "io.confluent.connect.jdbc.source.JdbcSourceTask",
    defaults: &[],
};

pub(crate) static AIVEN: Class = Class {
    plugin: Plugin {
        class: "io.aiven.connect.jdbc.JdbcSourceConnector",
        summary: "The SQL source with Aiven's keys.",
        keys: keys::AIVEN,
        create: |settings| Ok(Box::new(SqlSource(Rules::aiven(settings)?.into()))),
    },
    kind: Kind::Source,
    task_class: "io.aiven.connect.jdbc.source.JdbcSourceTask",
    defaults: &[],
};

struct SqlSource(Arc<Rules>);

impl Connector for SqlSource {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        Session::new(self.0.url.clone(), Access::Read, &context.directories).map(drop)
    }

    fn plan<'a>(&'a self, context: &'a Context) -> Step<'a, Plan> {
        Box::pin(tables::plan(&self.0, context))
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let session = Session::open(&self.0.url, Access::Read, &task.connector.directories).await?;
            let notices = task.connector.notices.clone();
            let feeds = tables::of_share(&self.0, task.share).into_iter();
            let count = feeds.len();
            let feeds = feeds
                .map(|table| Feed::new(self.0.clone(), table, count, &task.offsets, notices.clone()))
                .collect::<Result<_, _>>()?;
            Ok(Task::Source(Box::new(Reader { session, feeds, pause: self.0.poll_interval, notices })))
        })
    }

    fn first_retry_delay(&self) -> Option<Duration> {
        self.0.retry_delay
    }

    fn is_exactly_once(&self) -> bool {
        self.0.counter.is_some()
    }

    fn alter_offsets<'a>(&'a self, changes: &'a Offsets) -> Step<'a> {
        Box::pin(async {
            changes.iter().filter_map(|it| it.1.as_ref()).try_for_each(|offset| Place::read(offset).map(drop))
        })
    }
}
