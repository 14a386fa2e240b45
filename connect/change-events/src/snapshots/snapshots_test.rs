//! The rules for chunks and signals. The suite `connect-snapshots` runs them with real servers.

use connect_model::{Map, Schema, Type, Value};
use connector::Notices;

use super::{Chunk, Snapshots};
use crate::settings::tests::options;
use crate::{Event, Shape, TableName};

fn shape(columns: &[&str]) -> Shape {
    let (number, name) = (Schema::from(Type::Int64), TableName { schema: "s".into(), table: "a".into() });
    let mut value = columns.iter().map(|name| (*name, &number));
    Shape::new(&name, &mut [("id", &number)].into_iter(), &mut value, &number, &options(&[])).unwrap()
}

fn row(id: i64, small: i64, large: i64) -> Event {
    let key = shape(&[]).key(Value::Struct(vec![id.into()]));
    Event { operation: "u", key, after: Value::Struct(vec![small.into(), large.into()]), ..Event::default() }
}

fn signalled(signals: &[&str], notices: &Notices) -> Snapshots {
    let mut snapshots = Snapshots::default();
    signals.iter().for_each(|signal| snapshots.add_record(signal.as_bytes()));
    snapshots.obey(&["s.a".into(), "s.b".into()], notices);
    snapshots
}

const ALL: &str = r#"{"type": "execute-snapshot", "data": {"data-collections": ["s\\..*"]}}"#;

fn with_chunk(asked: usize) -> Snapshots {
    let (mut snapshots, mut chunk) = (signalled(&[ALL], &Notices::default()), Chunk::default());
    (1..=4).for_each(|id| chunk.add(row(id, 0, 7), vec![id.to_string()]));
    snapshots.open(shape(&["small", "large"]), "id".into(), chunk, asked);
    snapshots
}

#[test]
fn a_change_takes_its_row_out_unless_its_record_lacks_a_part() {
    let (mut snapshots, shape) = (with_chunk(4), shape(&["small", "large"]));
    snapshots.notice(&shape, &row(1, 1, 1), false);
    snapshots.notice(&shape, &Event { lacking: vec![1], ..row(2, 2, -1) }, false);
    snapshots.notice(&shape, &row(3, 3, 3), true);
    let rows = snapshots.close(&Notices::default()).unwrap().1;
    assert_eq!(
        Vec::from_iter(rows.into_iter().map(|row| row.1)),
        [row(2, 2, 7), row(3, 3, 3), row(4, 0, 7)].map(|row| row.after)
    );
}

#[test]
fn a_chunk_is_read_again_after_its_table_has_changed() {
    let mut snapshots = with_chunk(4);
    snapshots.notice(&shape(&["small", "other"]), &row(9, 0, 0), false);
    assert!(snapshots.next().is_some_and(|job| job.last("id").is_empty()));
}

#[test]
fn a_job_continues_from_an_offset_and_ends_with_a_short_chunk() {
    for (asked, table, last) in [(4, "s.a", &["4"][..]), (5, "s.b", &[])] {
        let (mut snapshots, mut offset) = (with_chunk(asked), Map::default());
        snapshots.close(&Notices::default());
        snapshots.describe(&mut offset);
        let job = Snapshots::of_offset(&offset).unwrap().next().unwrap().clone();
        assert!(job.table == table && job.last("id") == last && job.last("other").is_empty(), "{job:?}");
    }
}

#[test]
fn signals_stop_and_pause_and_bad_ones_are_named() {
    let next = |signals: &[&str]| {
        let notices = Notices::default();
        (signalled(signals, &notices).next().map(|job| job.table.clone()), notices.lines().join("\n"))
    };
    assert_eq!(
        next(&[ALL, r#"{"type": "stop-snapshot", "data": {"data-collections": ["s.a"]}}"#]).0.unwrap(),
        "s.b"
    );
    assert_eq!(next(&[ALL, r#"{"type": "pause-snapshot"}"#]).0, None);
    for (signal, warning) in [
        ("{", "it needs the type"),
        (r#"{"type": "execute-snapshot", "data": {"data-collections": ["s.c"]}}"#, "no captured table"),
        (
            r#"{"type": "execute-snapshot", "data": {"data-collections": ["s.a"], "additional-condition": "1); drop"}}"#,
            "semicolon",
        ),
    ] {
        assert!(matches!(next(&[signal]), (None, lines) if lines.contains(warning)), "{signal}");
    }
}

#[test]
fn the_tables_that_debezium_has_not_finished_begin_again() {
    for text in ["s.b", r#"[{"incremental_snapshot_collections_id": "s.b"}]"#] {
        let mut snapshots = Snapshots::of_offset(&Map::from_iter([(super::OF_DEBEZIUM, text)])).unwrap();
        snapshots.obey(&["s.b".into()], &Notices::default());
        assert_eq!(snapshots.next().unwrap().table, "s.b");
    }
}
