//! Avro, with the names that Confluent's converter uses.

mod parser;
mod printer;
mod writer;

use connect_model::Logical;

use crate::labels::Names;
pub(crate) use parser::shape;
pub(crate) use printer::text;
pub use writer::AvroWriter;

const LABELS: Names = ["connect.name", "connect.doc"];
const UNNAMED: &str = "io.confluent.connect.avro.ConnectDefault";
const ENTRY: &str = "io.confluent.connect.avro.MapEntry";
const PRECISION: &str = "connect.decimal.precision";
/// In the order of [`connect_model::Type`].
const WORDS: [&str; 12] =
    ["int", "int", "int", "long", "float", "double", "boolean", "string", "bytes", "array", "map", "record"];
const TIMES: [(Logical, &str); 3] =
    [(Logical::Date, "date"), (Logical::Time, "time-millis"), (Logical::Timestamp, "timestamp-millis")];
/// The logical types of `long` that Connect lacks, and the names in `io.debezium.time` that have their units.
const FINE_TIMES: [(&str, &str); 6] = [
    ("time-micros", "MicroTime"),
    ("timestamp-micros", "MicroTimestamp"),
    ("timestamp-nanos", "NanoTimestamp"),
    ("local-timestamp-millis", "Timestamp"),
    ("local-timestamp-micros", "MicroTimestamp"),
    ("local-timestamp-nanos", "NanoTimestamp"),
];
