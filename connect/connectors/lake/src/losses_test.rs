//! Records that readers of the files would see changed.

use connect_model::settings::Settings;
use connect_model::{Data, Map, Record, Value};
use connector::Origin;
use types::{Offset, TopicPartition};

use super::*;
use crate::classes::{CLASSES, confluent_layout};
use crate::formats::Compression;

fn layout(settings: &str) -> Layout {
    let pairs = settings.split(' ').filter_map(|word| word.split_once('=')).chain([("directory", ".")]);
    let config = pairs.map(|(key, value)| (key.into(), value.into())).collect();
    confluent_layout(&Settings::read(CLASSES[0].plugin.keys, &config).unwrap(), Compression::None).unwrap()
}

/// The subjects of the warnings for a record with this value.
fn subjects(layout: &Layout, value: impl Into<Value>) -> String {
    let value = Data::schemaless(value);
    let origin = Origin {
        partition: TopicPartition::new("t", 0),
        offset: Offset(0),
        timestamp_ms: None,
        key: None,
        value: None,
        headers: Vec::new(),
    };
    let record = SinkRecord { record: Record { value, ..Record::default() }, origin: origin.into() };
    let notices = Notices::default();
    report(layout, &record, &notices);
    report_names(layout, &record, &notices);
    notices.lines().iter().filter_map(|line| line.split(':').next()).collect()
}

#[test]
fn a_time_in_seconds_is_shown() {
    let layout = layout("partitioner.class=DailyPartitioner timestamp.extractor=RecordField");
    for (number, wanted) in [(1_700_000_000_i64, "timestamp.field"), (1_700_000_000_000, "")] {
        assert_eq!(subjects(&layout, Map::from_iter([("timestamp", number)])), wanted);
    }
}

#[test]
fn a_comma_is_shown_if_it_moves_other_columns() {
    let mut layout = layout("");
    for (parts, wanted) in [(vec![Part::Value], ""), (vec![Part::Value, Part::Offset], "comma")] {
        layout.outputs[0].view = View::Csv { parts, encodes_value: false };
        assert_eq!(subjects(&layout, "a,b"), wanted);
    }
}
