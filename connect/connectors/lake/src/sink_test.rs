//! Tasks with a directory, a simulated clock, and a group in memory.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use connect_model::settings::{Config, Settings};
use connect_model::{Data, Header, Map, Record, Value};
use connector::{Directories, Fault, Feedback, Flush, Notes, Notices, Origin, Positions, Sink, SinkRecord};
use io::{Clock, Entropy};
use types::{Offset, TopicPartition};

use crate::classes::{CLASSES, confluent_layout};
use crate::formats::Compression;
use crate::sink::LakeSink;
use crate::store::Target;
use crate::views::{Part, View};

const BY_FIELD: &str = "partitioner.class=FieldPartitioner partition.field.name=kind";

/// An offset and its note.
#[derive(Clone, Default)]
struct Commit(i64, Notes);

struct Task {
    sink: LakeSink,
    notices: Notices,
    position: i64,
    committed: Commit,
}

fn partition() -> TopicPartition {
    TopicPartition::new("t", 0)
}

/// Records are a second apart, and of three kinds.
fn record(at: i64) -> SinkRecord {
    let value = Data::schemaless(Map::from_iter([("at", at), ("kind", at % 3)]));
    let origin = Origin {
        partition: partition(),
        offset: Offset(at),
        timestamp_ms: None,
        key: None,
        value: None,
        headers: Vec::new(),
    };
    SinkRecord {
        record: Record { topic: "t".into(), timestamp_ms: Some(at * 1000), value, ..Record::default() },
        origin: origin.into(),
    }
}

impl Task {
    async fn start(root: &Path, settings: &str, clock: &Clock, committed: Commit) -> Self {
        let words =
            format!("directory=. format.class=JsonFormat filename.offset.zero.pad.width=0 {settings}");
        let pairs = words.split(' ').filter_map(|word| word.split_once('='));
        let config = Config::from_iter(pairs.map(|(key, value)| (key.into(), value.into())));
        let layout =
            confluent_layout(&Settings::read(CLASSES[0].plugin.keys, &config).unwrap(), Compression::None)
                .unwrap();
        let directories = Directories { roots: vec![root.canonicalize().unwrap()], withheld: Vec::new() };
        let store = Target::Directory(".".into()).open(&directories).unwrap();
        let notices = Notices::default();
        let mut sink = LakeSink::new(layout.into(), store, clock.clone(), notices.clone());
        sink.assigned(&[partition()], &mut Feedback { notes: committed.1.clone(), ..Feedback::default() })
            .await
            .unwrap();
        Self { sink, notices, position: committed.0, committed }
    }

    async fn put(&mut self, records: impl IntoIterator<Item = SinkRecord>) -> Feedback {
        let (mut records, mut feedback) = (VecDeque::from_iter(records), Feedback::default());
        let offered = records.len();
        self.sink.put(&mut records, &mut feedback).await.unwrap();
        self.position += (offered - records.len()) as i64;
        feedback
    }

    /// What the task wants to commit.
    async fn flush(&mut self, why: Flush) -> Commit {
        self.try_flush(why).await.unwrap()
    }

    async fn try_flush(&mut self, why: Flush) -> Result<Commit, Fault> {
        let mut positions = Positions::from([(partition(), Offset(self.position))]);
        let mut feedback = Feedback { notes: self.committed.1.clone(), ..Feedback::default() };
        self.sink.flush(why, &mut positions, &mut feedback).await?;
        Ok(Commit(positions[&partition()].0, feedback.notes))
    }

    /// Offers the first record of a topic that was created again, and writes all that the task holds.
    async fn begin_again(&mut self) -> Result<(), Fault> {
        let mut first = record(99);
        let origin = Arc::get_mut(&mut first.origin).unwrap();
        (origin.offset, origin.timestamp_ms, self.position) = (Offset(0), Some(99), 0);
        self.put([first]).await;
        for _ in 0..3 {
            self.committed = self.try_flush(Flush::Final).await?;
        }
        Ok(())
    }

    async fn deliver_until(&mut self, end: i64) {
        while self.committed.0 < end {
            self.put((self.position..end).map(record)).await;
            self.committed = self.flush(if self.position < end { Flush::Due } else { Flush::Final }).await;
        }
    }
}

/// The contents by the names below a directory.
fn files(directory: &Path) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    for entry in std::fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        match std::fs::read_to_string(entry.path()) {
            Ok(content) => found.extend([(name, content)]),
            Err(_) => found.extend(
                files(&entry.path()).into_iter().map(|(below, content)| (format!("{name}/{below}"), content)),
            ),
        }
    }
    found
}

fn has_each_once(root: &Path, offsets: Range<i64>) -> bool {
    let all: String = files(root).into_values().collect();
    offsets.into_iter().all(|at| all.matches(&format!("\"at\":{at},")).count() == 1)
}

#[tokio::test]
async fn each_record_is_in_one_file_although_replaced_tasks_go_on_writing() {
    let by_clock = "partitioner.class=TimeBasedPartitioner path.format=mm-ss partition.duration.ms=7000";
    for (seed, settings) in (0..12).zip(["flush.size=7", BY_FIELD, by_clock].into_iter().cycle()) {
        let (root, clock, chance) =
            (tempfile::tempdir().unwrap(), Clock::simulated(0), Entropy::from_seed(seed));
        let (mut group, mut replaced) = (Commit::default(), Vec::new());
        let mut task = Task::start(root.path(), settings, &clock, group.clone()).await;
        while task.position < 40 {
            clock.set_ms(clock.now_ms() + chance.below(6000) as i64);
            match chance.below(10) {
                0 => replaced.push(std::mem::replace(
                    &mut task,
                    Task::start(root.path(), settings, &clock, group.clone()).await,
                )),
                // The commit is lost, or its answer.
                1 | 2 => _ = task.flush(Flush::Due).await,
                3 => group = task.flush(Flush::Due).await,
                4 | 5 => {
                    group = task.flush(Flush::Due).await;
                    task.committed = group.clone();
                }
                _ => _ = task.put((task.position..).take(chance.below(6) as usize).map(record)).await,
            }
        }
        task.deliver_until(50).await;
        for mut late in replaced {
            late.flush(Flush::Final).await;
            // It has now seen the files of its successors, which is no reason to fail.
            late.flush(Flush::Final).await;
        }
        assert!(has_each_once(root.path(), 0..50), "seed {seed}: {:?}", files(root.path()));
    }
}

#[tokio::test]
async fn each_limit_ends_files() {
    let few_files = format!("{BY_FIELD} milena.open.files=2");
    for (settings, records, expected) in [
        ("flush.size=4", 9, &[0, 4, 8][..]),
        ("rotate.interval.ms=3000 timestamp.extractor=Record", 7, &[0, 3, 6]),
        ("milena.buffer.bytes=1024", 60, &[0, 55]),
        (BY_FIELD, 5, &[0, 1, 2]),
        (&few_files, 5, &[0, 3, 1, 4, 2]),
    ] {
        let root = tempfile::tempdir().unwrap();
        Task::start(root.path(), settings, &Clock::simulated(0), Commit::default())
            .await
            .deliver_until(records)
            .await;
        let start = |name: String| name.rsplit(['+', '.']).nth(1).unwrap().parse::<i32>().unwrap();
        assert_eq!(Vec::from_iter(files(root.path()).into_keys().map(start)), expected, "{settings}");
        assert!(has_each_once(root.path(), 0..records), "{settings}");
    }
}

#[tokio::test]
async fn a_bad_key_leaves_no_value_and_holds_back_later_records() {
    let (root, settings) =
        (tempfile::tempdir().unwrap(), "store.kafka.keys=true keys.format.class=ByteArrayFormat");
    let mut task = Task::start(root.path(), settings, &Clock::simulated(0), Commit::default()).await;
    let mut records = [0, 1, 2].map(record);
    records[1].record.key.value = Value::Int32(1);
    assert_eq!(task.put(records).await.rejected[0].0.offset, Offset(1));
    assert_eq!(task.position, 2);
    task.deliver_until(3).await;
    assert_eq!(
        Vec::from_iter(files(root.path()).into_values()),
        ["{\"at\":0,\"kind\":0}\n{\"at\":2,\"kind\":2}\n", "\n\n"]
    );
}

#[tokio::test]
async fn offsets_that_go_back_replace_no_file_unless_that_is_allowed() {
    let (root, clock) = (tempfile::tempdir().unwrap(), Clock::simulated(0));
    let mut task = Task::start(root.path(), "", &clock, Commit::default()).await;
    task.deliver_until(3).await;
    task.put([3, 4].map(record)).await;
    for _restart in 0..2 {
        assert!(task.begin_again().await.unwrap_err().cause.contains("t-0 from offset 0 would replace"));
        assert!(has_each_once(root.path(), 0..5));
        assert_eq!(task.committed.0, 0);
        task = Task::start(root.path(), "", &clock, task.committed).await;
    }
    task = Task::start(root.path(), "milena.replace.files=true", &clock, task.committed).await;
    task.begin_again().await.unwrap();
    assert!(has_each_once(root.path(), 99..100));
}

#[tokio::test]
async fn a_note_about_other_records_gives_no_right_to_replace() {
    for (start, repeated) in [(0, 0), (0, 1), (2, 0)] {
        let (root, clock) = (tempfile::tempdir().unwrap(), Clock::simulated(0));
        let mut task = Task::start(root.path(), "", &clock, Commit::default()).await;
        task.deliver_until(start).await;
        task.put((start..4).map(record)).await;
        task.committed = task.flush(Flush::Final).await;
        task.flush(Flush::Final).await;
        task = Task::start(root.path(), "", &clock, task.committed).await;
        task.put((start..).take(repeated).map(record)).await;
        assert!(!task.begin_again().await.unwrap_err().is_temporary());
        assert!(has_each_once(root.path(), 0..4), "{start} {repeated}");
    }
}

#[tokio::test]
async fn a_replaced_task_does_not_repeat_a_file_with_fewer_records() {
    let (root, clock) = (tempfile::tempdir().unwrap(), Clock::simulated(0));
    let mut task = Task::start(root.path(), "", &clock, Commit::default()).await;
    task.put((0..3).map(record)).await;
    task.committed = task.flush(Flush::Final).await;
    let mut late = Task::start(root.path(), "", &clock, task.committed.clone()).await;
    task.deliver_until(3).await;
    late.put([0, 2].map(record)).await;
    late.position = 3;
    late.flush(Flush::Final).await;
    assert!(has_each_once(root.path(), 0..3));
}

#[tokio::test]
async fn a_record_that_readers_would_miss_or_misread_is_rejected() {
    let row = |name: &str, number: i64| Value::from(Map::from_iter([(name, number)]));
    let daily = "partitioner.class=DailyPartitioner timestamp.extractor=Record";
    for (settings, value, cause) in [
        ("", Value::Null, Some("behavior.on.null.values=ignore")),
        ("format.class=ByteArrayFormat", "a\nb".into(), Some("format.bytearray.separator")),
        ("", row("partition", 7), Some("field partition: readers")),
        ("", row("Partition", 7), Some("field Partition: readers")),
        ("", row("partition", 0), None),
        ("", row("year", 1999), None),
        (daily, row("year", 1999), Some("field year: readers")),
        (daily, row("month", 1), None),
        (BY_FIELD, Map::from_iter([("kind", "a/b")]).into(), None),
    ] {
        let root = tempfile::tempdir().unwrap();
        let mut task = Task::start(root.path(), settings, &Clock::simulated(0), Commit::default()).await;
        let mut first = record(0);
        first.record.value.value = value;
        let error = task.put([first]).await.rejected.pop().map(|(_, error)| error.to_string());
        assert_eq!(error.is_some(), cause.is_some(), "{settings}: {error:?}");
        assert!(error.unwrap_or_default().contains(cause.unwrap_or_default()), "{cause:?}");
    }
}

#[test]
fn headers_keep_their_text_and_a_map_rejects_repeated_ones() {
    let header = Header { name: "h".into(), data: Data::schemaless(Value::Date(1)) };
    let (mut record, view) = (record(0), View::Only(Part::Headers));
    record.record.headers.push(header.clone());
    assert_eq!(view.of(&record).unwrap().to_string(), "{h=1970-01-02}");
    record.record.headers.push(header);
    assert!(view.of(&record).is_err() && View::HeaderList.of(&record).is_ok());
}

#[tokio::test]
async fn a_skipped_tombstone_and_a_value_with_the_separator_are_shown() {
    let root = tempfile::tempdir().unwrap();
    let settings =
        r"format.class=ByteArrayFormat format.bytearray.separator=\n behavior.on.null.values=ignore";
    let mut task = Task::start(root.path(), settings, &Clock::simulated(0), Commit::default()).await;
    let mut records = [0, 1, 2].map(record);
    for (each, value) in records.iter_mut().zip([Value::Null, "a\nb".into(), "c".into()]) {
        each.record.value.value = value;
    }
    task.put(records).await;
    assert_eq!(
        task.notices.lines(),
        [
            "dropped 1: tombstones, by behavior.on.null.values (last: t-0 at offset 0)",
            "separator: t-0 at offset 1 contains it, so readers see several rows",
        ]
    );
}
