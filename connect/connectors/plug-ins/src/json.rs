//! Reads and writes JSON in which records and offsets stay text, because `serde_json` rounds decimals.

use std::fmt::Display;

use connector::Fault;
use json_reader::{Dialect, Expected, HalfSurrogates};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The text of one valid JSON value.
pub(crate) type Raw = String;

pub(crate) type Reader<'a> = json_reader::Reader<'a, Answers>;

/// The frame of an answer has a fixed depth, and the converter limits that of the data.
pub(crate) struct Answers;

impl Dialect for Answers {
    const DEPTH_MAX: usize = usize::MAX;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Refused;

    type Error = Fault;

    fn error(_: &str, position: usize, expected: Expected) -> Fault {
        breach(format!("expected {expected} at byte {position}"))
    }
}

/// A part of an answer. Those without [`Raw`] derive `Deserialize`.
pub(crate) trait Part: Sized {
    /// Reads the next value. The fault repeats no value, as the message of `serde_json` would.
    fn read(reader: &mut Reader<'_>) -> Result<Self, Fault>;
}

impl<T: DeserializeOwned> Part for T {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Fault> {
        let start = reader.start();
        serde_json::from_str(reader.value()?).map_err(|error| {
            let message = error.to_string();
            let reason = message.rsplit_once(" at line ").map_or(&message[..], |(reason, _)| reason);
            let position = start + error.column();
            match reason.rsplit_once(", expected ") {
                Some((_, wanted)) if reason.starts_with("invalid") => {
                    breach(format!("expected {wanted} at byte {position}"))
                }
                _ => breach(format!("{reason} at byte {position}")),
            }
        })
    }
}

/// The name of a member, and what reads its value.
type Field<'f, 'a> = (&'static str, &'f mut dyn FnMut(&mut Reader<'a>) -> Result<(), Fault>);

/// Reads an object that has only these members, and each at most once.
pub(crate) fn fields<'a, const N: usize>(
    reader: &mut Reader<'a>,
    known: [Field<'_, 'a>; N],
) -> Result<(), Fault> {
    let names = known.each_ref().map(|(name, _)| *name);
    let mut unread = known.map(|(_, read)| Some(read));
    reader.object(|reader, name, _| {
        let unknown = || breach(format!("unknown field `{name}`, expected one of `{}`", names.join("`, `")));
        let index = names.iter().position(|known| *known == name).ok_or_else(unknown)?;
        let read = unread[index].take().ok_or_else(|| breach(format!("duplicate field `{name}`")))?;
        read(reader)
    })
}

pub(crate) fn required<T>(name: &str, value: Option<T>) -> Result<T, Fault> {
    value.ok_or_else(|| breach(format!("missing field `{name}`")))
}

/// `None` for null.
pub(crate) fn optional<'a, T>(
    reader: &mut Reader<'a>,
    read: fn(&mut Reader<'a>) -> Result<T, Fault>,
) -> Result<Option<T>, Fault> {
    if reader.take("null") { Ok(None) } else { read(reader).map(Some) }
}

pub(crate) fn raw(reader: &mut Reader<'_>) -> Result<Raw, Fault> {
    reader.value().map(Into::into)
}

/// The fault for an answer that the protocol does not allow. A new process would give the same answer.
pub(crate) fn breach(cause: impl Display) -> Fault {
    let remedy = "correct the plugin (docs/connect-plug-ins.md), then restart";
    Fault::lasting(format!("a response from the plugin is not valid: {cause}"), remedy)
}

pub(crate) fn written(value: &(impl Serialize + ?Sized)) -> Raw {
    serde_json::to_string(value).expect("all names are strings")
}

/// An object of names that need no escapes, and the JSON of their values.
pub(crate) fn object(members: &[(&str, &str)]) -> Raw {
    let mut json =
        String::with_capacity(members.iter().map(|(name, value)| name.len() + value.len() + 5).sum());
    json.push('{');
    for (index, (name, value)) in members.iter().enumerate() {
        json.extend([if index == 0 { "\"" } else { ",\"" }, name, "\":", value]);
    }
    json + "}"
}

pub(crate) fn array(items: &[Raw]) -> Raw {
    ["[", &items.join(","), "]"].concat()
}
