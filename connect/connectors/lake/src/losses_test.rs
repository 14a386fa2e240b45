//! Records that readers of the files would see changed.

use bytes::Bytes;
use connect_model::settings::Settings;
use connect_model::{Data, Header, Map};
use types::{Offset, TopicPartition};

use super::*;
use crate::classes::{CLASSES, confluent_layout};
use crate::formats::Compression;

fn layout(settings: &str) -> Layout {
    let pairs = settings.split(' ').filter_map(|word| word.split_once('=')).chain([("directory", ".")]);
    let config = pairs.map(|(key, value)| (key.into(), value.into())).collect();
    confluent_layout(&Settings::read(CLASSES[0].plugin.keys, &config).unwrap(), Compression::None).unwrap()
}

/// The subjects of the warnings for a record whose value and header are `value`, which was read from `bytes`.
fn subjects(layout: &Layout, value: impl Into<Value>, bytes: &'static [u8]) -> String {
    let value = Data::schemaless(value);
    let headers = vec![Header { name: "h".into(), data: value.clone() }];
    let origin = Origin {
        partition: TopicPartition::new("t", 0),
        offset: Offset(0),
        timestamp_ms: None,
        key: None,
        value: None,
        headers: vec![("h".into(), Some(Bytes::from_static(bytes)))],
    };
    let record = SinkRecord { record: Record { value, headers, ..Record::default() }, origin: origin.into() };
    let notices = Notices::default();
    report(layout, &record, &notices);
    report_names(layout, &record, &notices);
    notices.lines().iter().filter_map(|line| line.split(':').next()).collect()
}

#[test]
fn a_hidden_field_and_a_time_in_seconds_are_shown() {
    let by_time = "partitioner.class=DailyPartitioner timestamp.extractor=RecordField";
    for (settings, field, number, wanted) in [
        ("", "partition", 1_i64, "field partition"),
        ("", "year", 1, ""),
        ("partitioner.class=DailyPartitioner", "year", 1, "field year"),
        ("partitioner.class=FieldPartitioner partition.field.name=year", "year", 1, ""),
        (by_time, "timestamp", 1_700_000_000, "timestamp.field"),
        (by_time, "timestamp", 1_700_000_000_000, ""),
    ] {
        assert_eq!(subjects(&layout(settings), Map::from_iter([(field, number)]), b""), wanted, "{settings}");
    }
}

#[test]
fn a_changed_header_is_shown() {
    let layout = layout("store.kafka.headers=true");
    assert_eq!(subjects(&layout, 7_i64, b"007"), "header.converter");
    assert_eq!(subjects(&layout, "\u{FFFD}", b"\xff"), "header.converter");
    assert_eq!(subjects(&layout, 7_i64, b"7"), "");
    assert_eq!(subjects(&layout, Bytes::from_static(b"\xff"), b"\xff"), "");
}

#[test]
fn a_comma_is_shown_if_it_moves_other_columns() {
    let mut layout = layout("");
    for (parts, wanted) in [(vec![Part::Value], ""), (vec![Part::Value, Part::Offset], "comma")] {
        layout.outputs[0].view = View::Csv { parts, encodes_value: false };
        assert_eq!(subjects(&layout, "a,b", b""), wanted);
    }
}
