//! The two ways in which Kafka prints values: as headers, and by Java's `toString`.

use std::fmt::{self, Display, Formatter};
use std::sync::LazyLock;

use super::record::Data;
use super::schema::Schema;
use super::value::Value;
use crate::java::{DateFormat, float_text};

/// The formats of a time, a date and a timestamp in headers.
pub(crate) static ISO: LazyLock<[DateFormat; 3]> =
    LazyLock::new(|| ["HH:mm:ss.SSS'Z'", "yyyy-MM-dd", "yyyy-MM-dd'T'HH:mm:ss.SSS'Z'"].map(constant));
/// Java's `Date.toString`, and a form of it for times whose milliseconds it would drop.
static JAVA_DATES: LazyLock<[DateFormat; 2]> =
    LazyLock::new(|| ["EEE MMM dd HH:mm:ss zzz y", "EEE MMM dd HH:mm:ss.SSS zzz y"].map(constant));

fn constant(pattern: &str) -> DateFormat {
    DateFormat::new(pattern).expect("the pattern is valid")
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Style {
    /// `Struct{a=x,b=[1, 2]}`.
    Java,
    /// `{"a":"x","b":[1,2]}`; a string alone has no quotes.
    Header,
    /// A part of a header.
    Quoted,
}

/// A value that can be printed.
pub(crate) struct Printed<'a>(pub(crate) Style, pub(crate) Option<&'a Schema>, pub(crate) &'a Value);

/// As Java's `toString`, which `StringConverter` and the file sink write. Bytes are Base64, where Java prints an address.
impl Display for Data {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        Printed(Style::Java, self.schema.as_ref(), &self.value).fmt(out)
    }
}

impl Data {
    /// The text that `SimpleHeaderConverter` writes.
    pub fn as_header(&self) -> impl Display {
        Printed(Style::Header, self.schema.as_ref(), &self.value)
    }
}

impl Display for Printed<'_> {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let Self(style, schema, value) = *self;
        let (inner, comma, colon) =
            if style == Style::Java { (style, ", ", "=") } else { (Style::Quoted, ",", ":") };
        let item = |value| Printed(inner, schema.and_then(Schema::items), value);
        let fields = schema.map_or(&[][..], Schema::fields).iter();
        match value {
            Value::Null => out.write_str("null"),
            Value::Boolean(value) => value.fmt(out),
            Value::Int8(number) => number.fmt(out),
            Value::Int16(number) => number.fmt(out),
            Value::Int32(number) => number.fmt(out),
            Value::Int64(number) => number.fmt(out),
            Value::Float32(number) => float_text(*number).fmt(out),
            Value::Float64(number) => float_text(*number).fmt(out),
            Value::Decimal(number) => number.fmt(out),
            Value::String(text) => string(style, text, out),
            Value::Bytes(bytes) => string(style, &types::base64::encode(bytes), out),
            Value::Date(_) | Value::Time(_) | Value::Timestamp(_) => time(style, value).fmt(out),
            Value::Array(values) => list(out, ["[", comma, "]"], values, |value, out| item(value).fmt(out)),
            Value::Map(map) => list(out, ["{", comma, "}"], map.iter(), |(key, value), out| {
                write!(out, "{}{colon}{}", Printed(inner, schema.and_then(Schema::keys), key), item(value))
            }),
            Value::Struct(values) => {
                let shown = fields.zip(values).filter(|(_, value)| style != Style::Java || !value.is_null());
                let start = if style == Style::Java { "Struct{" } else { "{" };
                list(out, [start, ",", "}"], shown, |(field, value), out| {
                    string(inner, field.name(), out)?;
                    write!(out, "{colon}{}", Printed(inner, Some(field.schema()), value))
                })
            }
        }
    }
}

/// Kafka selects the format by the number, so that it prints 1 January 1970 as a time of day. Here the type selects it.
fn time(style: Style, value: &Value) -> String {
    let ([time, date, timestamp], time_ms) = (&*ISO, value.as_time_ms().expect("the value is a time"));
    let format = match value {
        _ if style == Style::Java => &JAVA_DATES[usize::from(time_ms % 1000 != 0)],
        Value::Time(_) => time,
        Value::Date(_) => date,
        _ => timestamp,
    };
    format.format(time_ms)
}

fn string(style: Style, text: &str, out: &mut Formatter<'_>) -> fmt::Result {
    if style != Style::Quoted {
        return out.write_str(text);
    }
    write!(out, "\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

fn list<T>(
    out: &mut Formatter<'_>,
    [start, comma, end]: [&str; 3],
    items: impl IntoIterator<Item = T>,
    print: impl Fn(T, &mut Formatter<'_>) -> fmt::Result,
) -> fmt::Result {
    out.write_str(start)?;
    for (index, item) in items.into_iter().enumerate() {
        out.write_str(if index > 0 { comma } else { "" })?;
        print(item, out)?;
    }
    out.write_str(end)
}
