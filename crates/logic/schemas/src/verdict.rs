//! The result of comparing a new schema with an old one.

/// Which of the two schemas reads the data that was written with the other one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// The new schema reads old data.
    Backward,
    /// The old schema reads new data.
    Forward,
}

/// One reason why data cannot be read. Its texts are for the author of the new schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Incompatibility {
    /// The `errorType` of Confluent's API, such as `READER_FIELD_MISSING_DEFAULT_VALUE`.
    pub kind: &'static str,
    /// The place in the schema that reads, as a JSON pointer: `/fields/2` in Avro, `#/properties/total` in JSON Schema,
    /// and `#/Order/2` for the field with the number 2 in Protobuf.
    pub path: String,
    /// What cannot be read and why, with the name of the field.
    pub reason: String,
    /// A change to the new schema that would make it compatible here.
    pub advice: String,
}
