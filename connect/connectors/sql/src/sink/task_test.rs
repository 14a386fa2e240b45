//! Tasks on a file of SQLite, in orders of events that the suite `connect-sql` reaches only by chance.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use connect_model::{Data, Field, Record, Schema, Type, Value};
use connector::{
    Directories, Fault, Feedback, Flush, Lookup, Notices, Origin, Positions, Sink, SinkRecord, Step, Visit,
};
use tempfile::TempDir;
use types::{Offset, TopicPartition, Uuid};

use super::ledger::Ledger;
use super::rules::Rules;
use super::task::Writer;
use crate::database::{Access, Session};

/// A partition whose nine records retention has deleted.
pub(super) struct Emptied;

impl Lookup for Emptied {
    fn read<'a>(&'a self, _: &'a TopicPartition, _: BTreeSet<Offset>, _: Visit<'a>) -> Step<'a, Offset> {
        Box::pin(async { Ok(Offset(9)) })
    }
}

struct Site(TempDir, Arc<Rules>, Notices);

impl Site {
    async fn new(check: &str) -> Self {
        Self::with(&format!("CREATE TABLE t (id integer CHECK ({check}));"), "").await
    }

    async fn with(tables: &str, more: &str) -> Self {
        let text =
            format!("connection.url=jdbc:sqlite:db?foreign_keys=true milena.offsets.table=offsets {more}");
        let rules = Rules::confluent(&crate::settings(&super::CONFLUENT, &text)).unwrap();
        let site = Self(tempfile::tempdir().unwrap(), rules.into(), Notices::default());
        site.session().transact(tables).await.unwrap();
        site
    }

    fn session(&self) -> Session {
        let directories =
            Directories { roots: vec![self.0.path().canonicalize().unwrap()], ..Directories::default() };
        Session::new(self.1.url.clone(), Access::Write, &directories).unwrap()
    }

    /// A task, and the offset to which it seeks.
    async fn task(&self) -> (Writer, Option<i64>) {
        let (mut task, partition) = (
            Writer::new(self.1.clone(), "sink", self.session(), Arc::new(Emptied), self.2.clone()),
            TopicPartition::new("t", 0),
        );
        let mut feedback =
            Feedback { topic_ids: [(partition.topic.clone(), Uuid::ZERO)].into(), ..Feedback::default() };
        task.assigned(&[partition], &mut feedback).await.unwrap();
        (task, feedback.seeks.into_values().next().map(|offset| offset.0))
    }

    async fn ids(&self) -> String {
        self.session().query::<1>("SELECT id FROM t").await.unwrap().concat().join(" ")
    }
}

/// Offers records whose ids are their offsets, until the task has taken all, rejects one or seeks.
async fn put(task: &mut Writer, offsets: Range<i64>) -> Result<Feedback, Fault> {
    put_into("t", task, offsets).await
}

async fn put_into(topic: &str, task: &mut Writer, offsets: Range<i64>) -> Result<Feedback, Fault> {
    let schema = Schema::structure([Field::new("id", Type::Int64)]).unwrap();
    let mut records = VecDeque::from_iter(offsets.map(|at| {
        let (partition, value) =
            (TopicPartition::new(topic, 0), Data::new(schema.clone(), Value::Struct(vec![at.into()])));
        let origin = Origin {
            partition,
            offset: Offset(at),
            timestamp_ms: None,
            key: None,
            value: None,
            headers: Vec::new(),
        };
        SinkRecord {
            record: Record { topic: topic.into(), value, ..Record::default() },
            origin: origin.into(),
        }
    }));
    let mut feedback = Feedback::default();
    while !records.is_empty() && feedback.rejected.is_empty() && feedback.seeks.is_empty() {
        task.put(&mut records, &mut feedback).await?;
    }
    Ok(feedback)
}

/// Returns the offset that the task would commit, and the rejected ones.
async fn flush(task: &mut Writer, position: i64) -> (i64, Vec<i64>) {
    let mut positions = Positions::from([(TopicPartition::new("t", 0), Offset(position))]);
    let mut feedback = Feedback::default();
    task.flush(Flush::Due, &mut positions, &mut feedback).await.unwrap();
    (positions.into_values().next().unwrap().0, feedback.rejected.iter().map(|it| it.0.offset.0).collect())
}

const FAMILY: &str =
    "CREATE TABLE parents (id integer PRIMARY KEY); INSERT INTO parents VALUES (0), (2), (3);
    CREATE TABLE t (id integer REFERENCES parents);";

#[tokio::test]
async fn a_child_waits_for_a_parent_of_the_same_task() {
    let site = Site::with(FAMILY, "max.retries=100000").await;
    let mut task = site.task().await.0;
    for offsets in [0..3, 3..4, 2..4] {
        put(&mut task, offsets).await.unwrap();
    }
    assert_eq!(flush(&mut task, 4).await, (1, vec![]));
    assert_eq!((site.ids().await.as_str(), site.task().await.1), ("0", Some(1)));
    assert!(site.2.lines()[0].contains("FOREIGN KEY"));
    put_into("parents", &mut task, 1..2).await.unwrap();
    for _ in 1..4 {
        flush(&mut task, 4).await;
    }
    assert_eq!(flush(&mut task, 4).await, (4, vec![]));
    assert_eq!((site.ids().await.as_str(), site.2.lines().len()), ("0 1 2 3", 0));
}

#[tokio::test]
async fn rows_behind_an_orphan_are_written_only_after_its_dead_letter() {
    let site = Site::with(FAMILY, "max.retries=1 retry.backoff.ms=1").await;
    let mut task = site.task().await.0;
    put(&mut task, 0..3).await.unwrap();
    while flush(&mut task, 3).await == (1, vec![]) {}
    flush(&mut task, 1).await;
    assert_eq!((site.ids().await.as_str(), site.task().await.1), ("0", Some(1)));
    flush(&mut task, 3).await;
    assert_eq!(site.ids().await, "0 2");
}

#[tokio::test]
async fn a_former_owner_writes_nothing_twice() {
    let site = Site::new("true").await;
    let mut former = site.task().await.0;
    put(&mut former, 0..2).await.unwrap();
    let (mut next, start) = site.task().await;
    assert_eq!(start, Some(2));
    put(&mut next, 2..4).await.unwrap();
    let feedback = put(&mut former, 2..6).await.unwrap();
    assert_eq!((Vec::from_iter(feedback.seeks.into_values()), feedback.rejected.len()), (vec![Offset(4)], 0));
    assert_eq!(site.ids().await, "0 1 2 3");
}

#[tokio::test]
async fn a_task_from_before_a_reset_writes_nothing() {
    let site = Site::new("true").await;
    let mut former = site.task().await.0;
    Ledger::new(&site.1, "sink").unwrap().alter(&mut site.session(), None).await.unwrap();
    assert!(put(&mut former, 7..9).await.unwrap_err().cause.contains("were reset"));
    assert_eq!((site.ids().await.as_str(), site.task().await.1), ("", None));
}

#[tokio::test]
async fn a_running_task_fails_when_its_partition_goes_back() {
    let site = Site::new("true").await;
    let mut task = site.task().await.0;
    put(&mut task, 0..3).await.unwrap();
    assert!(put(&mut task, 2..5).await.unwrap_err().cause.contains("gone back from offset 3 to 2"));
    assert_eq!(site.ids().await, "0 1 2");
}

#[tokio::test]
async fn the_stored_offset_stays_before_a_rejected_record() {
    let site = Site::new("id <> 5").await;
    let mut task = site.task().await.0;
    assert_eq!(put(&mut task, 0..9).await.unwrap().rejected[0].0.offset, Offset(5));
    assert_eq!(site.task().await.1, Some(5));
    put(&mut task, 6..9).await.unwrap();
    assert_eq!(site.ids().await, "0 1 2 3 4 6 7 8");
}

#[tokio::test]
async fn an_included_field_that_no_record_has_gives_a_warning() {
    for (fields, warnings) in
        [("id", ""), ("t:id,nme", "the list of included fields: no record of this task has had nme")]
    {
        let site = Site::with("CREATE TABLE t (id integer);", &format!("fields.whitelist={fields}")).await;
        put(&mut site.task().await.0, 0..2).await.unwrap();
        assert_eq!(site.2.lines().concat(), warnings);
    }
}
