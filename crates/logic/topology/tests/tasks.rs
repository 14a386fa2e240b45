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

/// The times of the sent records, and the reports of drops.
#[derive(Default)]
struct Sent(Vec<i64>, Vec<String>);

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

    fn dropped(&mut self, record: &Dropped<'_>) {
        self.1.push(format!("{}: {record}", record.total));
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

/// Counts in windows of 3 seconds, whose time runs on after 3 idle seconds.
fn windows() -> (Task, Sent) {
    let app = Builder::new("app");
    let size = std::time::Duration::from_secs(3);
    app.advance_when_idle(size);
    let windows = Tumbling::of(size).grace(std::time::Duration::ZERO).emit_on_close();
    let windows = app.stream::<String, String>("a").group_by_key().window(windows);
    windows.count(Store::new("counts").without_changelog()).to("out");
    let topology = app.build().expect("no mistakes");
    let task =
        Task::new(&topology, TaskId::default(), Arc::new(MemoryKeyspace::default()), TaskSettings::default());
    (task.expect("one subtopology"), Sent::default())
}

#[test]
fn drops_are_reported_at_a_limited_rate_with_their_total() -> Result<(), TaskError> {
    let (mut task, mut sent) = windows();
    task.push(0, Box::new(Times(&[9000, 1, 2, 3, 4], 0)));
    for now_ms in [0, 0, 1, 9999, 10_000] {
        task.process(&mut sent, now_ms, 1)?;
    }
    assert_eq!(
        sent.1,
        [
            "1: too late, 8999 ms behind the newest input of the task (topic a, partition 0, offset 1)",
            "4: too late, 8996 ms behind the newest input of the task (topic a, partition 0, offset 4)"
        ]
    );
    Ok(())
}

#[test]
fn a_pause_of_the_process_is_no_idle_time() -> Result<(), TaskError> {
    let (mut task, mut sent) = windows();
    task.set_lag(0, Some(0));
    task.push(0, Box::new(Times(&[7], 0)));
    let mut results_at = |now_ms, confirmed_ms| {
        task.confirm_quiet(confirmed_ms);
        task.process(&mut sent, now_ms, 9).map(|_| sent.0.len())
    };
    assert_eq!([results_at(0, 0)?, results_at(60_000, 0)?], [0, 0]);
    for now_ms in (60_000..65_000).step_by(500) {
        assert_eq!(results_at(now_ms, now_ms)?, 0);
    }
    assert_eq!(results_at(65_000, 65_000)?, 1);
    Ok(())
}

#[test]
fn a_stamp_speaks_only_about_its_own_place_and_offset() -> Result<(), TaskError> {
    let stamp = |place, id| Stamp::new("input", place, &[Uuid::from_bytes([id; 16])]);
    let commit = |before: &str, stamps| {
        let (mut task, mut sent) = windows();
        task.resume(0, Offset(5), before)?;
        task.stamp(0, stamps);
        task.prepare_commit(&mut sent, 0).map(|mut offsets| offsets.remove(0).metadata)
    };
    let unstamped = commit("", Vec::new())?;
    let stamped = commit(&unstamped, vec![stamp("here", 1)])?;
    let cases = [("here", 2, 5), ("here", 1, 5), ("mirror", 2, 5), ("here", 2, 6)];
    let found = cases.map(|(place, id, at)| stamp(place, id).contradicts(Offset(at), &stamped));
    assert_eq!(found, [true, false, false, false]);
    assert!(!stamp("here", 2).contradicts(Offset(5), &unstamped));
    assert_eq!(commit(&stamped, Vec::new())?, unstamped);
    Ok(())
}
