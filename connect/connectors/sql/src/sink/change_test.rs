//! The tables and the keys of records.

use connect_model::{Data, Field, Header, Record, Schema, Type, Value};
use connector::{Origin, SinkRecord};
use types::{Offset, TopicPartition};

use super::change::{Change, Effect};
use super::rules::Rules;
use super::table_name::LastTable;
use crate::dialect::join;

fn numbers(names: &[&str]) -> Data {
    let schema = Schema::structure(names.iter().map(|name| Field::new(*name, Type::Int32))).unwrap();
    Data::new(schema, Value::Struct(vec![Value::Int32(1); names.len()]))
}

#[test]
fn the_settings_choose_table_key_and_fields() {
    let (key, value) = (numbers(&["a", "b"]), numbers(&["c", "b"]));
    let headers = vec![Header { name: "h".into(), data: Data::schemaless("x") }];
    let partition = TopicPartition::new("t", 0);
    let origin = Origin {
        partition,
        offset: Offset(0),
        timestamp_ms: None,
        key: None,
        value: None,
        headers: Vec::new(),
    };
    let record = Record { topic: "s.T".into(), key, value, headers, ..Record::default() };
    let record = SinkRecord { record, origin: origin.into() };
    for (more, expected) in [
        ("primary.key.mode=record_key", "s_t ab c"),
        ("primary.key.mode=record_header quote.identifiers=true", "s_T h cb"),
        ("primary.key.mode=record_value primary.key.fields=b table.name.format=x.${topic}", "x/s_t b c"),
        ("field.exclude.list=s.T:c,other:b", "s_t  b"),
        (
            "primary.key.mode=record_key field.include.list=a,c",
            "the lists of fields leave out a part of the key",
        ),
        ("milena.offsets.table=public.S_T", "a table cannot have the name \"s_t\""),
    ] {
        let settings =
            crate::settings(&super::DEBEZIUM, &format!("connection.url=jdbc:postgresql:db {more}"));
        let found = Change::of(&record, &Rules::debezium(&settings).unwrap(), &mut LastTable::default()).map(
            |effect| {
                let Effect::Change(change) = effect else { panic!("{more} skips the record") };
                let names = join(change.members.iter().map(|member| member.name), "");
                let (key, others) = names.split_at(change.key_count);
                format!("{} {key} {others}", change.table.join("/"))
            },
        );
        assert_eq!(found.unwrap_or_else(|why| why).split(';').next(), Some(expected), "{more}");
    }
}
