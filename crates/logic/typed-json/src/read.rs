//! A deserializer that gives each value in the form that its Rust type asks for.

use serde::de::value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, Deserializer, Error as _, IntoDeserializer, Visitor};
use serde_json::{Error, Number};

use crate::texts::{field_of, fits_number, names_float, shortest};
use crate::tree::{Form, Hint, Node};

/// How a text may differ from what [`write`](crate::write) gives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spelling {
    /// Only by its hints.
    Strict,
    /// A number may be in quotes, and a text may be a number, so that a decimal keeps all its digits.
    Lenient,
    /// As `Lenient`, and the field `user_id` may be named `userId`.
    Protobuf,
}

/// Reads a value. `hints` have the positions of their values in bytes, which never fall. A branch or `Unset` comes first.
///
/// # Errors
/// If the text is not JSON, has more than 256 levels, or does not fit the type.
pub fn read<T: DeserializeOwned>(
    json: &str,
    hints: &[(usize, Hint<'_>)],
    spelling: Spelling,
) -> Result<T, Error> {
    let root = Value {
        node: &Node::parse(json, hints)?,
        spelling,
        prefers_hints: false,
        has_defaults: true,
        is_in_variant: false,
    };
    T::deserialize(root).or_else(|error| {
        let attempt = |(prefers_hints, has_defaults)| {
            T::deserialize(Value { prefers_hints, has_defaults, ..root }).ok()
        };
        [(false, false), (true, true), (true, false)].into_iter().find_map(attempt).ok_or(error)
    })
}

#[derive(Clone, Copy)]
struct Value<'a> {
    node: &'a Node<'a>,
    spelling: Spelling,
    /// The form for a type that does not say what it wants, as behind `flatten` and in tagged enums.
    prefers_hints: bool,
    /// Whether unset members are given. A type such as a UUID takes no empty text, but may have its own default.
    has_defaults: bool,
    /// Whether an enum has already taken the name of this value's branch.
    is_in_variant: bool,
}

impl<'a> Value<'a> {
    fn at(self, node: &'a Node<'a>) -> Self {
        Self { node, is_in_variant: false, ..self }
    }

    fn hint(self) -> Option<Hint<'a>> {
        self.node.hints.last().map(|(_, hint)| *hint)
    }

    fn unwrapped(self) -> Self {
        match (&self.node.form, self.hint()) {
            (Form::Object(members), Some(Hint::Wrapper)) if let [(_, inner)] = &members[..] => self.at(inner),
            _ => self,
        }
    }

    /// The variant that has the full or the short name of this value's branch.
    fn variant_of_branch(self, variants: &[&str]) -> Option<&'a str> {
        let label = match (&self.node.form, self.node.hints.first()?.1) {
            (_, Hint::Branch(label)) if !self.is_in_variant => label,
            (Form::Object(all), Hint::Wrapper) if let Form::Text(label) = &all.first()?.0.form => label,
            _ => return None,
        };
        [label, label.rsplit('.').next()?].into_iter().find(|name| variants.contains(name))
    }

    /// The characters from which a scalar of another type may be parsed.
    fn characters(self) -> Option<&'a str> {
        match &self.node.form {
            Form::Number(digits) => Some(digits),
            Form::Text(text) if self.spelling != Spelling::Strict || names_float(text) => Some(text),
            _ => None,
        }
    }

    fn members<'de>(
        self,
        members: impl Iterator<Item = (&'a Node<'a>, &'a Node<'a>)>,
    ) -> MapDeserializer<'de, impl Iterator<Item = (Self, Self)>, Error> {
        let name = move |node| Self { node, spelling: Spelling::Lenient, prefers_hints: false, ..self };
        let members = members.filter(move |(_, value)| self.has_defaults || !value.is_unset());
        MapDeserializer::new(members.map(move |(key, value)| (name(key), self.at(value))))
    }
}

macro_rules! integers {
    ($($method:ident $visit:ident),+) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            let value = self.unwrapped();
            match (value.hint(), value.characters()) {
                (Some(Hint::Integer(number)), _) => visitor.visit_i64(number),
                (_, Some(digits)) if let Ok(number) = shortest(digits).parse() => visitor.$visit(number),
                _ => value.deserialize_any(visitor),
            }
        })+
    };
}

macro_rules! floats {
    ($($method:ident $visit:ident $type:ty),+) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            let text = self.unwrapped().characters().unwrap_or_default();
            match text.parse::<$type>() {
                Ok(number) if number.is_finite() || text.ends_with(char::is_alphabetic) => visitor.$visit(number),
                Ok(_) => Err(Error::custom(concat!("the number is too large for ", stringify!($type)))),
                Err(_) => self.deserialize_any(visitor),
            }
        })+
    };
}

macro_rules! same_as {
    ($other:ident: $($method:ident($($type:ty),*))+) => {
        $(fn $method<V: Visitor<'de>>(self, $(_: $type,)* visitor: V) -> Result<V::Value, Error> {
            self.$other(visitor)
        })+
    };
}

impl<'de> Deserializer<'de> for Value<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match (&self.node.form, self.hint().filter(|_| self.prefers_hints)) {
            (Form::Text(text), _) if self.prefers_hints && names_float(text) => self.deserialize_f64(visitor),
            (Form::Text(digits), Some(Hint::Quoted)) => digits.parse::<Number>()?.deserialize_any(visitor),
            (Form::Text(_), Some(Hint::Integer(number))) => visitor.visit_i64(number),
            (Form::Text(_), Some(Hint::Bytes(_))) => self.deserialize_seq(visitor),
            (Form::Text(text), _) => visitor.visit_str(text),
            (Form::Null, _) => visitor.visit_unit(),
            (Form::Bool(value), _) => visitor.visit_bool(*value),
            // Types for decimals take texts, and so does the schema when the value is written again.
            (Form::Number(digits), None)
                if matches!(self.hint(), Some(Hint::Bytes(_))) && !fits_number(digits) =>
            {
                visitor.visit_str(digits)
            }
            (Form::Number(digits), _) => digits.parse::<Number>()?.deserialize_any(visitor),
            (Form::Array(items), _) => {
                SeqDeserializer::new(items.iter().map(|item| self.at(item))).deserialize_any(visitor)
            }
            (Form::Object(all), Some(Hint::Wrapper)) if all.len() == 1 => {
                self.unwrapped().deserialize_any(visitor)
            }
            (Form::Object(all), _) => {
                self.members(all.iter().map(|it| (&it.0, &it.1))).deserialize_any(visitor)
            }
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if matches!(self.node.form, Form::Null) || self.node.is_unset() {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.characters().and_then(|text| text.parse().ok()) {
            Some(value) => visitor.visit_bool(value),
            None => self.deserialize_any(visitor),
        }
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match &self.unwrapped().node.form {
            Form::Text(text) => visitor.visit_str(text),
            Form::Number(digits) if self.spelling != Spelling::Strict => visitor.visit_str(digits),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.unwrapped().hint() {
            Some(Hint::Bytes(bytes)) => visitor.visit_bytes(bytes),
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.unwrapped().hint() {
            Some(Hint::Bytes(bytes)) => SeqDeserializer::new(bytes.iter().copied()).deserialize_any(visitor),
            _ => self.deserialize_any(visitor),
        }
    }

    /// A struct with defaults would take members under other names for absent ones, without an error.
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let is_field = |name: &Node<'_>| matches!(&name.form, Form::Text(name) if fields.contains(&&**name));
        match &self.node.form {
            Form::Object(all) if self.spelling == Spelling::Protobuf => {
                let names = Vec::from_iter(all.iter().map(|(name, _)| field_of(name, fields)));
                let members =
                    all.iter().zip(&names).map(|(it, name)| (name.as_ref().unwrap_or(&it.0), &it.1));
                self.members(members).deserialize_any(visitor)
            }
            Form::Object(all) if all.first().is_some_and(|(name, _)| is_field(name)) => {
                self.deserialize_any(visitor)
            }
            _ => self.unwrapped().deserialize_any(visitor),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &str,
        variants: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let value = self.unwrapped();
        match (self.variant_of_branch(variants), &value.node.form) {
            (Some(variant), _) => {
                let member = (variant, Value { is_in_variant: true, ..value });
                visitor.visit_enum(MapAccessDeserializer::new(MapDeserializer::new([member].into_iter())))
            }
            (_, Form::Text(symbol)) => visitor.visit_enum((**symbol).into_deserializer()),
            (_, Form::Object(all)) if let [(name, content)] = &all[..] => {
                visitor.visit_enum(MapAccessDeserializer::new(self.members([(name, content)].into_iter())))
            }
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    integers! {
        deserialize_i8 visit_i8, deserialize_i16 visit_i16, deserialize_i32 visit_i32, deserialize_i64 visit_i64,
        deserialize_u8 visit_u8, deserialize_u16 visit_u16, deserialize_u32 visit_u32, deserialize_u64 visit_u64,
        deserialize_i128 visit_i128, deserialize_u128 visit_u128
    }
    floats! { deserialize_f32 visit_f32 f32, deserialize_f64 visit_f64 f64 }
    same_as! { deserialize_str: deserialize_string() deserialize_char() }
    same_as! { deserialize_bytes: deserialize_byte_buf() }
    same_as! { deserialize_seq: deserialize_tuple(usize) deserialize_tuple_struct(&str, usize) }
    serde::forward_to_deserialize_any! { unit unit_struct map identifier }
}

impl IntoDeserializer<'_, Error> for Value<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}
