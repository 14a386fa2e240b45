//! The types of schemas, and Kafka's logical types.

/// How the values of a schema are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Type {
    Int8,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    Boolean,
    String,
    Bytes,
    Array,
    Map,
    Struct,
}

impl Type {
    /// The types without parts, in the order of the variants.
    pub(crate) const PRIMITIVES: [Self; 9] = [
        Self::Int8,
        Self::Int16,
        Self::Int32,
        Self::Int64,
        Self::Float32,
        Self::Float64,
        Self::Boolean,
        Self::String,
        Self::Bytes,
    ];

    /// The name in settings and messages.
    pub fn name(self) -> &'static str {
        [
            "int8", "int16", "int32", "int64", "float32", "float64", "boolean", "string", "bytes", "array",
            "map", "struct",
        ][self as usize]
    }
}

/// A meaning that the name of a schema gives to its type. Each has its own variant of `Value`.
///
/// Other names, such as `io.debezium.time.MicroTimestamp`, leave the values as they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Logical {
    /// An exact number, stored as bytes.
    Decimal {
        /// The digits after the point.
        scale: i32,
    },
    /// Days since 1970, stored as int32.
    Date,
    /// Milliseconds since midnight, stored as int32.
    Time,
    /// Milliseconds since 1970, stored as int64.
    Timestamp,
}

impl Logical {
    /// The name of its schemas.
    pub fn name(self) -> &'static str {
        match self {
            Self::Decimal { .. } => "org.apache.kafka.connect.data.Decimal",
            Self::Date => "org.apache.kafka.connect.data.Date",
            Self::Time => "org.apache.kafka.connect.data.Time",
            Self::Timestamp => "org.apache.kafka.connect.data.Timestamp",
        }
    }

    pub(crate) fn kind(self) -> Type {
        match self {
            Self::Decimal { .. } => Type::Bytes,
            Self::Date | Self::Time => Type::Int32,
            Self::Timestamp => Type::Int64,
        }
    }
}
