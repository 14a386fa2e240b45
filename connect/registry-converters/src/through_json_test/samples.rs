//! Seeded schemas and values.

use connect_model::{Decimal, Field, Logical, Map, Schema, Type, Value};

pub(super) struct Samples {
    bits: Box<dyn Iterator<Item = u64>>,
    texts: Vec<String>,
    doubles: Vec<f64>,
}

impl Samples {
    pub(super) fn new() -> Self {
        let texts = hard_values::texts().into_iter().filter(|text| text.len() < 300).collect();
        Self { bits: Box::new(hard_values::seeded(7)), texts, doubles: hard_values::doubles() }
    }

    pub(super) fn below(&mut self, end: usize) -> usize {
        (self.bits() >> 32) as usize % end
    }

    pub(super) fn structure(&mut self, depth: usize) -> Schema {
        let count = 1 + self.below(5);
        Schema::structure((0..count).map(|at| Field::new(format!("f_{at}"), self.schema(depth)))).unwrap()
    }

    pub(super) fn schema(&mut self, depth: usize) -> Schema {
        use Type::{Boolean, Bytes, Float32, Float64, Int8, Int16, Int32, Int64};
        let schema = match self.below(if depth == 0 { 14 } else { 19 }) {
            at @ ..9 => {
                [Int8, Int16, Int32, Int64, Float32, Float64, Boolean, Type::String, Bytes][at].into()
            }
            at @ 9..13 => [Logical::Date, Logical::Time, Logical::Timestamp, Logical::Decimal { scale: 2 }]
                [at - 9]
                .into(),
            13 => Schema::from(Int64).named("io.debezium.time.MicroTimestamp"),
            14 => Schema::array(self.schema(depth - 1)),
            15 => Schema::map(Type::String, self.schema(depth - 1)),
            16 => Schema::map(Int32, self.schema(depth - 1)),
            _ => self.structure(depth - 1),
        };
        match self.below(5) {
            0 if matches!(schema.kind(), Int32 | Type::String) => {
                schema.clone().optional().with_default(self.value(&schema))
            }
            0 | 1 => schema.optional(),
            _ => schema,
        }
    }

    /// A struct with a field of another type, with a field more or less, or with its fields in another order.
    pub(super) fn changed(&mut self, schema: &Schema) -> Schema {
        let mut fields = schema.fields().to_vec();
        let at = self.below(fields.len());
        match self.below(4) {
            0 => fields[at] = Field::new(fields[at].name(), self.schema(1)),
            1 => fields.insert(at, Field::new("added", self.schema(0))),
            2 => drop(fields.remove(at)),
            _ => fields.reverse(),
        }
        Schema::structure(fields).unwrap()
    }

    pub(super) fn value(&mut self, schema: &Schema) -> Value {
        if schema.is_optional() && self.below(5) < 2 {
            return Value::Null;
        }
        let number = self.bits().cast_signed() >> self.below(64).max(self.below(64));
        let count = self.below(3);
        let double = if count == 0 {
            f64::from_bits(self.bits())
        } else {
            self.doubles[number as usize % self.doubles.len()]
        };
        match (schema.logical(), schema.kind()) {
            (Some(Logical::Decimal { scale }), _) => {
                Decimal::new(number.into(), scale - (count / 2) as i32).into()
            }
            (Some(Logical::Date), _) => Value::Date((number % 100_000) as i32),
            (Some(Logical::Time), _) => Value::Time(number.rem_euclid(86_400_000) as i32),
            (Some(Logical::Timestamp), _) => Value::Timestamp(number),
            (_, Type::Int8) => (number as i8).into(),
            (_, Type::Int16) => (number as i16).into(),
            (_, Type::Int32) => (number as i32).into(),
            (_, Type::Int64) => number.into(),
            (_, Type::Float32) if count == 1 => f32::from(number as i8).into(),
            (_, Type::Float32) => (double as f32).into(),
            (_, Type::Float64) => double.into(),
            (_, Type::Boolean) => (count == 0).into(),
            (_, Type::String) if count == 0 => "x".into(),
            (_, Type::String) => self.texts[number as usize % self.texts.len()].as_str().into(),
            (_, Type::Bytes) => Value::Bytes(number.to_le_bytes()[..count].to_vec().into()),
            (_, Type::Array) => {
                Value::Array((0..count).map(|_| self.value(schema.items().unwrap())).collect())
            }
            (_, Type::Map) => {
                let parts = [schema.keys().unwrap(), schema.items().unwrap()];
                Map::from_iter((0..count).map(|_| (self.value(parts[0]), self.value(parts[1])))).into()
            }
            (_, Type::Struct) => {
                Value::Struct(schema.fields().iter().map(|field| self.value(field.schema())).collect())
            }
        }
    }

    fn bits(&mut self) -> u64 {
        self.bits.next().unwrap()
    }
}
