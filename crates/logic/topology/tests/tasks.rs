//! Tasks as a runtime sees them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use topology::runtime::*;
use topology::*;
use types::{Offset, PartitionIndex, Uuid, base64};

/// Records with these times from offset 0 on, and a transaction marker.
struct Times(&'static [i64], usize);

impl Batch for Times {
    fn next(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, BoxError> {
        let index = self.1;
        self.1 += 1;
        Ok(self
            .0
            .get(index)
            .map(|time| (Offset(index as i64), RawRecord::new(Some(b"k"), Some(b"v"), *time))))
    }

    fn end(&self) -> Offset {
        Offset(self.0.len() as i64 + 1)
    }

    fn bytes(&self) -> usize {
        self.0.len()
    }
}

/// The times of the sent records.
#[derive(Default)]
struct Sent(Vec<i64>);

impl Output for Sent {
    fn partitions(&mut self, _: &Destination) -> Result<i32, SendError> {
        Ok(1)
    }

    fn send(
        &mut self,
        _: &Destination,
        _: Option<PartitionIndex>,
        record: &RawRecord<'_>,
    ) -> Result<(), SendError> {
        self.0.push(record.timestamp);
        Ok(())
    }

    fn wait_for_codec(&mut self, _: u32, _: &str) -> bool {
        true
    }

    fn skipped(&mut self, error: &TaskError) {
        panic!("{error}");
    }
}

fn merging(codec: impl Codec<String>) -> (Task, Sent) {
    let app = Builder::new("app");
    let topic = Topic::<String, String>::with_codecs("a", Text, codec);
    app.stream(topic).merge(app.stream("b")).to_table(Store::new("rows").without_cache());
    let mut settings = TaskSettings::default();
    settings.idle_ms_max = 100;
    let task = Task::new(
        &app.build().expect("no mistakes"),
        TaskId::default(),
        Arc::new(MemoryKeyspace::default()),
        settings,
    );
    (task.expect("one subtopology"), Sent::default())
}

fn offsets(task: &mut Task, sent: &mut Sent) -> Result<Vec<i64>, TaskError> {
    let offsets = task.prepare_commit(sent, 0)?;
    task.committed(&mut |_| None)?;
    Ok(offsets.iter().map(|input| input.offset.0).collect())
}

#[test]
fn a_task_merges_by_time_says_why_it_waits_and_commits_only_what_is_processed() -> Result<(), BoxError> {
    let (mut task, mut sent) = merging(Text);
    task.push(0, Box::new(Times(&[1, 4, 9], 0)));
    assert_eq!(task.process(&mut sent, 0, 9)?.wait, Some(Wait::UnknownLag(1)));
    task.set_lag(1, Some(3));
    assert_eq!(task.process(&mut sent, 0, 9)?.wait, Some(Wait::Fetch(1)));
    task.push(1, Box::new(Times(&[2, 5], 0)));
    task.set_lag(1, Some(0));
    assert_eq!(task.process(&mut sent, 7, 9)?.wait, Some(Wait::Idle { input: 1, until_ms: 107 }));
    assert_eq!(offsets(&mut task, &mut sent)?, [2, 3]);
    assert_eq!(task.buffered(), Buffered { input_bytes: 3, cache_bytes: 0, write_bytes: 0 });
    assert_eq!(task.process(&mut sent, 107, 9)?, Progress { records: 1, wait: Some(Wait::Records) });
    assert_eq!(sent.0, [1, 2, 4, 5, 9]);
    Ok(())
}

/// Answers "wait" to every other call.
struct Slow(AtomicBool);

impl Codec<String> for Slow {
    fn encode(&self, value: &String, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        if self.0.fetch_not(Ordering::Relaxed) {
            Err(CodecError::Wait("slow".into()))
        } else {
            Text.encode(value, out, place)
        }
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<String, CodecError> {
        if self.0.fetch_not(Ordering::Relaxed) {
            Err(CodecError::Wait("slow".into()))
        } else {
            Text.decode(bytes, place)
        }
    }
}

#[test]
fn a_bounded_run_waits_for_its_codec_and_ends_at_its_offset() -> Result<(), BoxError> {
    let (mut task, mut sent) = merging(Slow(AtomicBool::new(true)));
    task.stop_at(0, Offset(2));
    task.stop_at(1, Offset(0));
    task.push(0, Box::new(Times(&[1, 4, 9], 0)));
    for (wait, offset) in [(Wait::Codec(0), 0), (Wait::Codec(0), 1), (Wait::Finished, 2)] {
        assert_eq!(task.process(&mut sent, 0, 9)?.wait, Some(wait));
        assert_eq!(offsets(&mut task, &mut sent)?, [offset]);
    }
    assert_eq!(sent.0, [1, 4]);
    Ok(())
}

#[test]
fn times_survive_in_the_metadata_and_cut_metadata_is_refused() -> Result<(), BoxError> {
    let (mut task, mut sent) = merging(Text);
    let bytes = b"\x02\0\0\0\0\0\0\0\x2a\0\0\0\x01\0\0\0\x01w\0\0\0\0\0\0\0\x07";
    for length in 0..=bytes.len() {
        let resumed = task.resume(0, Offset(5), &base64::encode(&bytes[..length]));
        assert_eq!(resumed.is_ok(), [0, 9, bytes.len()].contains(&length));
    }
    assert_eq!(task.stream_time(), Some(42));
    assert_eq!(task.prepare_commit(&mut sent, 0)?[0].metadata, base64::encode(bytes));
    Ok(())
}

#[test]
fn stores_are_restored_on_other_threads_and_wiped_alone() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.table::<String, String>("a", "in").map_values(|row| row).materialize("b");
    let topology = app.build()?;
    let keyspace: Arc<dyn Keyspace> = Arc::new(MemoryKeyspace::default());
    let restorer =
        |store: usize| topology.describe().subtopologies[0].stores[store].restorer(keyspace.clone());
    let checkpoint = Checkpoint { topic_id: Uuid::from_halves(1, 2), next_offset: Offset(1) };
    for mut restorer in [0, 1].map(restorer) {
        let thread = std::thread::spawn(move || {
            restorer.apply(&RawRecord::new(Some(b"k"), Some(b"v"), 0))?;
            restorer.commit(checkpoint)
        });
        thread.join().unwrap()?;
    }
    restorer(0).wipe()?;
    assert_eq!([restorer(0).checkpoint()?, restorer(1).checkpoint()?], [None, Some(checkpoint)]);
    let rows = |name| KeyValueView::<String, String>::open(&topology, name, vec![keyspace.clone()])?.all();
    assert_eq!([rows("a")?, rows("b")?], [vec![], vec![("k".into(), "v".into())]]);
    Ok(())
}
