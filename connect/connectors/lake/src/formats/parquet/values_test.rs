//! Hard values, as the reader of the library finds them in a file.

use bytes::Bytes;
use connect_model::settings::Rounding;
use connect_model::{Data, Decimal, Logical, Schema, Type, Value};
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::record::Field as Cell;

use super::{Compression, FineTimes, Parquet, Writer};

/// `None` if the value is refused.
fn stored(schema: impl Into<Schema>, value: Value) -> Option<Cell> {
    stored_with(FineTimes::new(Rounding::None), schema, value)
}

fn stored_with(fine_times: FineTimes, schema: impl Into<Schema>, value: Value) -> Option<Cell> {
    let schema = schema.into().optional();
    let format = Parquet { codec: Compression::None, knows_debezium: true, fine_times, column: "value" };
    let mut file = Box::new(format.file(schema.clone()).unwrap());
    file.push(&Data::new(schema, value)).ok()?;
    let reader = SerializedFileReader::new(Bytes::from(file.finish().unwrap())).unwrap();
    Some(reader.get_row_iter(None).unwrap().next().unwrap().unwrap().into_columns().remove(0).1)
}

#[test]
fn primitive_values_are_unchanged() {
    let seeded = || hard_values::seeded(1).take(100);
    for number in hard_values::longs().into_iter().chain(seeded().map(u64::cast_signed)) {
        assert_eq!(stored(Type::Int64, number.into()), Some(Cell::Long(number)));
    }
    for number in hard_values::doubles().into_iter().chain(seeded().map(f64::from_bits)) {
        let cell = stored(Type::Float64, Value::Float64(number));
        assert!(matches!(cell, Some(Cell::Double(read)) if read.to_bits() == number.to_bits()), "{number}");
    }
    for text in hard_values::texts() {
        assert_eq!(stored(Type::String, text.as_str().into()), Some(Cell::Str(text)));
    }
    for bytes in hard_values::bytes() {
        assert_eq!(stored(Type::Bytes, Value::Bytes(bytes.clone().into())), Some(Cell::Bytes(bytes.into())));
    }
    let with_default = || Schema::from(Type::Boolean).with_default(true);
    assert_eq!(stored(with_default(), false.into()), Some(Cell::Bool(false)));
    assert_eq!(stored(with_default(), Value::Null), Some(Cell::Null));
}

#[test]
fn a_decimal_keeps_its_digits_or_is_refused() {
    for text in [hard_values::integers(), hard_values::decimals()].concat() {
        let number = Decimal::parse(&text).unwrap();
        match stored(Logical::Decimal { scale: number.scale() }, Value::Decimal(number.clone())) {
            Some(Cell::Decimal(read)) => {
                assert_eq!(Decimal::from_bytes(read.data(), read.scale()), Some(number))
            }
            Some(other) => assert_eq!(other, Cell::Str(text)),
            None => assert!(text.len() > 38, "{text}"),
        }
    }
}

#[test]
fn a_zoned_timestamp_is_cut_only_with_leave_and_never_in_silence() {
    for text in hard_values::instants() {
        let time = types::rfc3339::instant(&text).unwrap();
        let is_fine = time.nanos % 1000 != 0;
        let cell = Some(Cell::TimestampMicros(time.seconds * 1_000_000 + time.nanos / 1000));
        let schema = Schema::from(Type::String).named("io.debezium.time.ZonedTimestamp");
        let lenient = FineTimes::new(Rounding::Approximate);
        assert_eq!(stored_with(lenient.clone(), schema.clone(), text.as_str().into()), cell, "{text}");
        assert_eq!(lenient.take_cut(), is_fine, "{text}");
        assert_eq!(stored(schema, text.as_str().into()), cell.filter(|_| !is_fine), "{text}");
    }
}

#[test]
fn a_time_outside_of_one_day_is_rejected() {
    let schema = Schema::from(Type::Int64).named("io.debezium.time.MicroTime");
    let is_stored = |micros: i64| stored(schema.clone(), micros.into()).is_some();
    assert_eq!([-1, 0, 86_399_999_999, 86_400_000_000].map(is_stored), [false, true, true, false]);
}
