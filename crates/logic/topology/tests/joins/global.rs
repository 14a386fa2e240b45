//! Global tables.

use std::sync::Arc;

use topology::runtime::*;
use types::{Offset, PartitionIndex, Uuid};

use super::*;

fn inner() -> Topology {
    build(|app| {
        app.stream("in")
            .join_global(&app.global_table("rows", "rows"), foreign_key::select, |a, b| {
                pair(Some(&a), Some(&b))
            })
            .to("out")
    })
}

#[test]
fn a_stream_joins_the_last_row_whatever_its_time_is() {
    let left = build(|app| {
        app.stream("in")
            .left_join_global(&app.global_table("rows", "rows"), foreign_key::select, |a, b| {
                pair(Some(&a), b.as_ref())
            })
            .to("out")
    });
    let lines = [
        ("in k=Ax@1", "", "k=Ax+-@1"),
        ("rows x=a@9", "", ""),
        ("in k=Bx@2", "k=Bx+a@2", "k=Bx+a@2"),
        ("rows x=b@1", "", ""),
        ("rows -=c@1", "", ""),
        ("in -=Cx@3", "-=Cx+b@3", "-=Cx+b@3"),
        ("in k=D@4", "", "k=D+-@4"),
        ("in k=-@5", "", ""),
        ("rows x=-@1", "", ""),
        ("in k=Ex@6", "", "k=Ex+-@6"),
    ];
    assert_eq!(play(&inner(), &lines.map(|line| (line.0, line.1))).dropped(DropReason::NullKey), 2);
    play(&left, &lines.map(|line| (line.0, line.2)));
}

#[test]
fn each_task_sees_all_partitions_and_each_update_without_a_commit() {
    let mut driver = TestDriver::with(&inner(), TestOptions::new().partitions(4).manual_commits());
    let mut expected = Vec::new();
    for (key, foreign, row) in ('a'..='h').flat_map(|key| [(key, 'x', 'a'), (key, 'x', 'b'), (key, key, 'c')])
    {
        send(&mut driver, &format!("rows {foreign}={row}@0"));
        send(&mut driver, &format!("in {key}=A{foreign}@0"));
        expected.push(format!("{key}=A{foreign}+{row}@0"));
    }
    driver.commit().unwrap();
    let mut found = read(&mut driver, "out");
    found.sort();
    expected.sort();
    assert_eq!(found, expected);
}

#[test]
fn a_processor_neither_owns_nor_writes_a_global_store() {
    let topology = build(|app| {
        let rows = app.global_table::<i32, i32>("rows", "rows").store();
        for name in ["a", "b"] {
            app.table::<i32, i32>(Store::new(name).only_if_needed(), name)
                .transform_values(&[&rows], move |cx, key, row| Ok(rows.delete(cx, key).map(|()| row)?));
        }
    });
    assert_eq!(
        topology.describe().subtopologies.iter().map(|part| part.stores.len()).collect::<Vec<_>>(),
        [0, 0]
    );
    let error = TestDriver::new(&topology).send("a", 1, 1).unwrap_err();
    assert!(error.to_string().ends_with("the global store rows can only be read here"), "{error}");
}

/// A batch with one row at offset 6, and an output that nothing may use.
struct Fixture(Option<&'static [u8]>);

impl Batch for Fixture {
    fn next(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, BoxError> {
        Ok(self.0.take().map(|key| (Offset(6), Record::new(Some(key), Some(key), 0))))
    }

    fn end(&self) -> Offset {
        Offset(8)
    }

    fn bytes(&self) -> usize {
        0
    }
}

impl Output for Fixture {
    fn partitions(&mut self, _: &Destination) -> Result<i32, SendError> {
        unreachable!()
    }

    fn send(
        &mut self,
        _: &Destination,
        _: Option<PartitionIndex>,
        _: &RawRecord<'_>,
    ) -> Result<(), SendError> {
        unreachable!()
    }

    fn wait_for_codec(&mut self, _: u32, _: &str) -> bool {
        false
    }

    fn dropped(&mut self, error: &Dropped<'_>) {
        assert!(error.to_string().contains("topic rows, partition 1, offset 6"), "{error}");
    }
}

#[test]
fn committed_rows_and_positions_last_as_long_as_their_topic() {
    let topology = build(|app| {
        app.on_decoding_error(OnError::DeadLetter("letters".into()))
            .global_table::<String, String>("rows", "rows");
    });
    let keyspace: Arc<dyn Keyspace> = Arc::new(MemoryKeyspace::default());
    let open = |id| GlobalTask::new(&topology, 0, Uuid::from_bytes([id; 16]), keyspace.clone()).unwrap();
    let mut task = open(1);
    for (partition, key) in (0..).zip([b"a", b"\xff", b"c"]) {
        task.commit().unwrap();
        task.process(&mut Fixture(None), 0, PartitionIndex(partition), Box::new(Fixture(Some(key)))).unwrap();
    }
    let view = KeyValueView::<String, String>::open(&topology, "rows", vec![keyspace.clone()]).unwrap();
    for (id, positions, rows) in [(1, [Some(Offset(8)), Some(Offset(8)), None], 1), (2, [None; 3], 0)] {
        assert_eq!(
            [0, 1, 2].map(|partition| open(id).position(PartitionIndex(partition)).unwrap()),
            positions
        );
        assert_eq!(view.all().unwrap().len(), rows);
    }
}
