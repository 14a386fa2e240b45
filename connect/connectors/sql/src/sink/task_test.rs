//! Tasks on a file of SQLite, in orders of events that the suite `connect-sql` reaches only by chance.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use connect_model::{Data, Field, Record, Schema, Type, Value};
use connector::{Directories, Fault, Feedback, Lookup, Origin, Sink, SinkRecord, Step, Visit};
use tempfile::TempDir;
use types::{Offset, TopicPartition, Uuid};

use super::ledger::Ledger;
use super::rules::Rules;
use super::task::Writer;
use crate::database::{Access, Session};

/// A partition whose nine records retention has deleted.
struct Emptied;

impl Lookup for Emptied {
    fn read<'a>(&'a self, _: &'a TopicPartition, _: BTreeSet<Offset>, _: Visit<'a>) -> Step<'a, Offset> {
        Box::pin(async { Ok(Offset(9)) })
    }
}

struct Site(TempDir, Arc<Rules>);

impl Site {
    async fn new(check: &str) -> Self {
        let settings =
            crate::settings(&super::CONFLUENT, "connection.url=jdbc:sqlite:db milena.offsets.table=offsets");
        let site = Self(tempfile::tempdir().unwrap(), Rules::confluent(&settings).unwrap().into());
        site.session().transact(&format!("CREATE TABLE t (id integer CHECK ({check}));")).await.unwrap();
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
            Writer::new(self.1.clone(), "sink", self.session(), Arc::new(Emptied)),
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
    let schema = Schema::structure([Field::new("id", Type::Int64)]).unwrap();
    let mut records = VecDeque::from_iter(offsets.map(|at| {
        let (partition, value) =
            (TopicPartition::new("t", 0), Data::new(schema.clone(), Value::Struct(vec![at.into()])));
        let origin = Origin {
            partition,
            offset: Offset(at),
            timestamp_ms: None,
            key: None,
            value: None,
            headers: Vec::new(),
        };
        SinkRecord { record: Record { topic: "t".into(), value, ..Record::default() }, origin: origin.into() }
    }));
    let mut feedback = Feedback::default();
    while !records.is_empty() && feedback.rejected.is_empty() && feedback.seeks.is_empty() {
        task.put(&mut records, &mut feedback).await?;
    }
    Ok(feedback)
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
