//! The converters for one type each: bytes, booleans and numbers.

use bytes::Bytes;

use super::Converter;
use crate::error::{Outcome, fail};
use crate::{Data, Schema, Type, Value};

struct Binary(Schema);

pub(super) fn create(kind: Type) -> Box<dyn Converter> {
    Box::new(Binary(Schema::from(kind).optional()))
}

impl Converter for Binary {
    fn write<'a>(&mut self, data: &'a Data, buffer: &'a mut Vec<u8>) -> Outcome<Option<&'a [u8]>> {
        if self.0.check(&data.value).is_err() {
            return fail(format!(
                "the converter writes {}, not {}",
                self.0.type_name(),
                data.value.type_name()
            ));
        }
        buffer.clear();
        match &data.value {
            Value::Bytes(bytes) => return Ok(Some(bytes)),
            Value::Boolean(value) => buffer.push((*value).into()),
            Value::Int16(number) => buffer.extend(number.to_be_bytes()),
            Value::Int32(number) => buffer.extend(number.to_be_bytes()),
            Value::Int64(number) => buffer.extend(number.to_be_bytes()),
            Value::Float32(number) => buffer.extend(number.to_be_bytes()),
            Value::Float64(number) => buffer.extend(number.to_be_bytes()),
            _ => return Ok(None),
        }
        Ok(Some(buffer))
    }

    fn read(&mut self, bytes: Option<&Bytes>) -> Outcome<Data> {
        let Some(bytes) = bytes else { return Ok(Data::new(self.0.clone(), Value::Null)) };
        let value = match (self.0.kind(), &bytes[..]) {
            (Type::Boolean, [byte @ (0 | 1)]) => Value::Boolean(*byte == 1),
            (Type::Boolean, _) => return fail("a boolean is the single byte 0 or 1"),
            (Type::Int16, bytes) => i16::from_be_bytes(exactly(bytes)?).into(),
            (Type::Int32, bytes) => i32::from_be_bytes(exactly(bytes)?).into(),
            (Type::Int64, bytes) => i64::from_be_bytes(exactly(bytes)?).into(),
            (Type::Float32, bytes) => f32::from_be_bytes(exactly(bytes)?).into(),
            (Type::Float64, bytes) => f64::from_be_bytes(exactly(bytes)?).into(),
            _ => bytes.clone().into(),
        };
        Ok(Data::new(self.0.clone(), value))
    }
}

fn exactly<const N: usize>(bytes: &[u8]) -> Outcome<[u8; N]> {
    bytes.try_into().or_else(|_| fail(format!("the number needs {N} bytes, not {}", bytes.len())))
}
