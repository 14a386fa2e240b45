//! Reads and writes the members of JSON objects, for requests, responses and records.

use schemas::json::{Comments, Json};

/// Why bytes or a JSON value do not have the expected form.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Malformed(pub(crate) String);

impl Malformed {
    pub(crate) fn member(name: &str, expected: &str) -> Self {
        Self(format!("'{name}' must be {expected}"))
    }
}

/// Parses the body of a request, or the key or value of a record.
///
/// # Errors
/// If the bytes are not a JSON object in UTF-8.
pub fn parse_json(bytes: &[u8]) -> Result<Json, Malformed> {
    let text = str::from_utf8(bytes).map_err(|error| Malformed(error.to_string()))?;
    match Json::parse(text, Comments::Refused) {
        Ok(json @ Json::Object(_)) => Ok(json),
        Ok(_) => Err(Malformed("not a JSON object".to_owned())),
        Err(error) => Err(Malformed(error.to_string())),
    }
}

/// A type of the members of objects. Numbers and flags may be quoted, as for Java's library Jackson.
pub(crate) trait Member<'a>: Sized {
    const EXPECTED: &'static str;
    fn read(json: &'a Json) -> Option<Self>;
}

impl<'a> Member<'a> for &'a str {
    const EXPECTED: &'static str = "a string";
    fn read(json: &'a Json) -> Option<Self> {
        match json {
            Json::String(text) | Json::Number(text) => Some(text),
            Json::Bool(flag) => Some(if *flag { "true" } else { "false" }),
            Json::Null | Json::Array(_) | Json::Object(_) => None,
        }
    }
}

impl Member<'_> for i32 {
    const EXPECTED: &'static str = "an integer of 32 bits";
    fn read(json: &Json) -> Option<Self> {
        <&str>::read(json)?.parse().ok()
    }
}

impl Member<'_> for bool {
    const EXPECTED: &'static str = "true or false";
    fn read(json: &Json) -> Option<Self> {
        <&str>::read(json)?.parse().ok()
    }
}

impl<'a> Member<'a> for &'a [Json] {
    const EXPECTED: &'static str = "an array";
    fn read(json: &'a Json) -> Option<Self> {
        json.as_array()
    }
}

impl<'a> Member<'a> for &'a [(String, Json)] {
    const EXPECTED: &'static str = "an object";
    fn read(json: &'a Json) -> Option<Self> {
        json.as_object()
    }
}

/// The member, unless it is missing or `null`.
pub(crate) fn present<'a>(object: &'a Json, name: &str) -> Option<&'a Json> {
    object.get(name).filter(|value| !matches!(value, Json::Null))
}

/// Reads `value`. The name is for the error.
pub(crate) fn typed<'a, T: Member<'a>>(value: &'a Json, name: &str) -> Result<T, Malformed> {
    T::read(value).ok_or_else(|| Malformed::member(name, T::EXPECTED))
}

pub(crate) fn optional<'a, T: Member<'a>>(object: &'a Json, name: &str) -> Result<Option<T>, Malformed> {
    present(object, name).map(|value| typed(value, name)).transpose()
}

pub(crate) fn required<'a, T: Member<'a>>(object: &'a Json, name: &str) -> Result<T, Malformed> {
    typed(object.get(name).unwrap_or(&Json::Null), name)
}

/// An object of those members that are not `null`.
pub fn object(members: &[(&str, &dyn ToJson)]) -> Json {
    let members = members.iter().map(|(name, value)| (name, value.to_json()));
    let members = members.filter(|(_, value)| !matches!(value, Json::Null));
    Json::Object(members.map(|(name, value)| ((*name).to_owned(), value)).collect())
}

/// The members of two objects in one object.
pub(crate) fn joined(mut first: Json, second: Json) -> Json {
    if let (Json::Object(members), Json::Object(more)) = (&mut first, second) {
        members.extend(more);
    }
    first
}

/// The members of a record's value that a newer registry may have written. A record that replaces the value keeps them.
pub(crate) fn unknown_members(value: &Json, is_known: &dyn Fn(&str) -> bool) -> Box<[(String, Json)]> {
    // These belong to the key or to the one record, and must not be copied.
    let is_unknown =
        |name: &str| !matches!(name, "subject" | "offset" | "ts" | "restored") && !is_known(name);
    value.as_object().unwrap_or_default().iter().filter(|(name, _)| is_unknown(name)).cloned().collect()
}

/// A value that has one form in the API.
pub trait ToJson {
    /// The value as a response has it.
    fn to_json(&self) -> Json;
}

impl ToJson for Json {
    fn to_json(&self) -> Json {
        self.clone()
    }
}

impl ToJson for str {
    fn to_json(&self) -> Json {
        self.into()
    }
}

impl ToJson for String {
    fn to_json(&self) -> Json {
        self.as_str().into()
    }
}

impl ToJson for i32 {
    fn to_json(&self) -> Json {
        i64::from(*self).into()
    }
}

impl ToJson for bool {
    fn to_json(&self) -> Json {
        Json::Bool(*self)
    }
}

impl<T: ToJson + ?Sized> ToJson for &T {
    fn to_json(&self) -> Json {
        T::to_json(self)
    }
}

impl<T: ToJson> ToJson for Option<T> {
    fn to_json(&self) -> Json {
        self.as_ref().map_or(Json::Null, T::to_json)
    }
}

impl<T: ToJson> ToJson for Vec<T> {
    fn to_json(&self) -> Json {
        Json::Array(self.iter().map(T::to_json).collect())
    }
}
