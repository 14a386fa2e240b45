//! Reads decoded JSON into the types of serde, with two conversions that serde_json lacks.
//!
//! A number may be in quotes, because Protobuf's JSON has 64-bit integers in that form. A text may be a number, so that a decimal keeps
//! all its digits.

use schemas::json::Json;
use serde::de::value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{Deserializer, IntoDeserializer, Visitor};
use serde_json::Error;

pub(crate) struct Lenient(pub Json);

macro_rules! parsed_from_text {
    ($($method:ident $visit:ident),+) => {
        $(#[allow(irrefutable_let_patterns, reason = "every text parses as a String")]
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            match &self.0 {
                Json::String(text) | Json::Number(text) if let Ok(value) = text.parse() => visitor.$visit(value),
                _ => self.deserialize_any(visitor),
            }
        })+
    };
}

impl<'de> Deserializer<'de> for Lenient {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Json::Null => visitor.visit_unit(),
            Json::Bool(value) => visitor.visit_bool(value),
            Json::Number(digits) => digits.parse::<serde_json::Number>()?.deserialize_any(visitor),
            Json::String(text) => visitor.visit_string(text),
            Json::Array(items) => SeqDeserializer::new(items.into_iter().map(Self)).deserialize_any(visitor),
            Json::Object(members) => MapDeserializer::new(entries(members)).deserialize_any(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.0 == Json::Null { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Json::String(symbol) => visitor.visit_enum(symbol.into_deserializer()),
            Json::Object(members) if members.len() == 1 => {
                visitor.visit_enum(MapAccessDeserializer::new(MapDeserializer::new(entries(members))))
            }
            other => Self(other).deserialize_any(visitor),
        }
    }

    parsed_from_text!(
        deserialize_i8 visit_i8, deserialize_i16 visit_i16, deserialize_i32 visit_i32, deserialize_i64 visit_i64,
        deserialize_u8 visit_u8, deserialize_u16 visit_u16, deserialize_u32 visit_u32, deserialize_u64 visit_u64,
        deserialize_i128 visit_i128, deserialize_u128 visit_u128, deserialize_f32 visit_f32, deserialize_f64 visit_f64,
        deserialize_bool visit_bool, deserialize_str visit_string, deserialize_string visit_string
    );

    serde::forward_to_deserialize_any! {
        char bytes byte_buf unit unit_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

impl IntoDeserializer<'_, Error> for Lenient {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

fn entries(members: Vec<(String, Json)>) -> impl Iterator<Item = (Lenient, Lenient)> {
    members.into_iter().map(|(name, value)| (Lenient(Json::String(name)), Lenient(value)))
}
