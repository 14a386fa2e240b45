//! A serializer around that of `serde_json`, which changes only floats that are not finite.

use std::cell::Cell;
use std::fmt::Display;

use serde::ser::{self, Serialize, Serializer};

/// `serde_json` reads 127 levels, and a variant of an enum can take two.
const PLAIN_DEPTH_MAX: u32 = 62;

/// Whether `serde_json` is known to read a text again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Written {
    /// It is.
    Plain,
    /// The text has a float in quotes, or is nested deeply.
    Unusual,
}

/// Appends the JSON of a value.
///
/// # Errors
/// If the value refuses to be serialized, or has a map whose keys cannot be texts.
pub fn write<T: Serialize + ?Sized>(value: &T, out: &mut Vec<u8>) -> serde_json::Result<Written> {
    let written = Cell::new(Written::Plain);
    serde_json::to_writer(out, &Within(value, Level { depth: 0, written: &written }))?;
    Ok(written.get())
}

#[derive(Clone, Copy)]
struct Level<'a> {
    depth: u32,
    written: &'a Cell<Written>,
}

impl Level<'_> {
    #[inline]
    fn deeper(self) -> Self {
        if self.depth == PLAIN_DEPTH_MAX {
            self.written.set(Written::Unusual);
        }
        Self { depth: self.depth + 1, ..self }
    }

    #[cold]
    fn name_of(self, float: f64) -> &'static str {
        self.written.set(Written::Unusual);
        match float {
            f64::INFINITY => "Infinity",
            f64::NEG_INFINITY => "-Infinity",
            _ => "NaN",
        }
    }
}

/// A value, a serializer or an open container, which passes its level on to all its parts.
struct Within<'a, T>(T, Level<'a>);

impl<T: Serialize + ?Sized> Serialize for Within<'_, &T> {
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Within(serializer, self.1))
    }
}

type Name = &'static str;

macro_rules! unchanged {
    ($($method:ident($($name:ident: $type:ty),*))+) => {
        $(#[inline]
        fn $method(self, $($name: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($name),*)
        })+
    };
}

macro_rules! floats {
    ($($method:ident($type:ty))+) => {
        $(#[inline]
        fn $method(self, it: $type) -> Result<S::Ok, S::Error> {
            if it.is_finite() { self.0.$method(it) } else { self.0.serialize_str(self.1.name_of(it.into())) }
        })+
    };
}

macro_rules! wrappers {
    ($($method:ident($($name:ident: $type:ty),*))+) => {
        $(#[inline]
        fn $method<T: Serialize + ?Sized>(self, $($name: $type,)* value: &T) -> Result<S::Ok, S::Error> {
            self.0.$method($($name,)* &Within(value, self.1.deeper()))
        })+
    };
}

macro_rules! openings {
    ($($method:ident($($name:ident: $type:ty),*) -> $container:ident)+) => {
        $(type $container = Within<'a, S::$container>;

        #[inline]
        fn $method(self, $($name: $type),*) -> Result<Self::$container, S::Error> {
            Ok(Within(self.0.$method($($name),*)?, self.1.deeper()))
        })+
    };
}

impl<'a, S: Serializer> Serializer for Within<'a, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    unchanged! {
        serialize_i8(it: i8) serialize_i16(it: i16) serialize_i32(it: i32) serialize_i64(it: i64) serialize_i128(it: i128)
        serialize_u8(it: u8) serialize_u16(it: u16) serialize_u32(it: u32) serialize_u64(it: u64) serialize_u128(it: u128)
        serialize_bool(it: bool) serialize_char(it: char) serialize_str(it: &str) serialize_bytes(it: &[u8])
        serialize_none() serialize_unit() serialize_unit_struct(name: Name)
        serialize_unit_variant(name: Name, index: u32, variant: Name)
    }

    floats! { serialize_f32(f32) serialize_f64(f64) }

    wrappers! {
        serialize_some()
        serialize_newtype_struct(name: Name)
        serialize_newtype_variant(name: Name, index: u32, variant: Name)
    }

    openings! {
        serialize_seq(length: Option<usize>) -> SerializeSeq
        serialize_map(length: Option<usize>) -> SerializeMap
        serialize_tuple(length: usize) -> SerializeTuple
        serialize_struct(name: Name, length: usize) -> SerializeStruct
        serialize_tuple_struct(name: Name, length: usize) -> SerializeTupleStruct
        serialize_tuple_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeTupleVariant
        serialize_struct_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeStructVariant
    }

    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.collect_str(value)
    }
}

macro_rules! containers {
    ($($container:ident: $($method:ident($($name:ident)?))+;)+) => {
        $(impl<C: ser::$container> ser::$container for Within<'_, C> {
            type Ok = C::Ok;
            type Error = C::Error;

            $(#[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? part: &T) -> Result<(), C::Error> {
                self.0.$method($($name,)? &Within(part, self.1))
            })+

            #[inline]
            fn end(self) -> Result<C::Ok, C::Error> {
                self.0.end()
            }
        })+
    };
}

containers! {
    SerializeSeq: serialize_element();
    SerializeMap: serialize_key() serialize_value();
    SerializeTuple: serialize_element();
    SerializeStruct: serialize_field(name);
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeStructVariant: serialize_field(name);
}
