//! The formats of the log: text for people, or an object of JSON on each line for programs.

use std::fmt::{self, Write};

use clap::ValueEnum;
use serde::Serialize;
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::fmt::format::{Format, Writer};
use tracing_subscriber::fmt::time::{FormatTime, SystemTime};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

use crate::journal;

/// How lines on standard error are written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// For people
    #[default]
    Text,
    /// One JSON object per line
    Json,
}

/// A line in the format JSON. `timestamp`, `level` and `message` are its first fields.
pub struct JsonLine(String);

impl JsonLine {
    /// Begins a line.
    pub fn new(level: Level, message: &str) -> Self {
        let mut time = String::new();
        // Writing to a string cannot fail.
        let _ = SystemTime.format_time(&mut Writer::new(&mut time));
        let mut line = Self(String::with_capacity(256));
        line.field("timestamp", &time);
        line.field("level", level.as_str());
        line.field("message", message);
        line
    }

    /// Adds a field. A value that JSON does not have, such as an infinite number, is null.
    pub fn field(&mut self, name: &str, value: &(impl Serialize + ?Sized)) {
        self.0.push(if self.0.is_empty() { '{' } else { ',' });
        let value = serde_json::to_string(value).unwrap_or_else(|_| "null".to_owned());
        // A `Value` is displayed as JSON, too.
        let _ = write!(self.0, "{}:{value}", serde_json::Value::from(name));
    }

    /// The line, without its end.
    pub fn finish(mut self) -> String {
        self.0.push('}');
        self.0
    }
}

/// Writes the events of the log in one of the formats.
pub struct LogLines {
    format: LogFormat,
    text: Format,
    /// Whether the lines go to the systemd journal, which reads their priorities.
    is_for_journal: bool,
}

impl LogLines {
    /// Writes in this format, with priorities if standard error leads to the journal.
    pub fn new(format: LogFormat) -> Self {
        Self { format, text: Format::default(), is_for_journal: journal::has_standard_error() }
    }

    fn write<S, N>(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result
    where
        S: Subscriber + for<'a> LookupSpan<'a>,
        N: for<'a> FormatFields<'a> + 'static,
    {
        if self.format == LogFormat::Text {
            return self.text.format_event(context, writer, event);
        }
        let mut message = Message(String::new());
        event.record(&mut message);
        let metadata = event.metadata();
        let mut line = JsonLine::new(*metadata.level(), &message.0);
        line.field("target", metadata.target());
        event.record(&mut Fields(&mut line));
        writeln!(writer, "{}", line.finish())
    }
}

impl<S, N> FormatEvent<S, N> for LogLines
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        if !self.is_for_journal {
            return self.write(context, writer, event);
        }
        let mut lines = String::new();
        self.write(context, Writer::new(&mut lines), event)?;
        writer.write_str(&journal::with_priority(*event.metadata().level(), &lines))
    }
}

/// The name of the field with the text of an event.
const MESSAGE: &str = "message";

/// Finds the text of an event, which may be anywhere among its fields.
struct Message(String);

impl Visit for Message {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        if field.name() == MESSAGE {
            self.0 = format!("{value:?}");
        }
    }
}

/// Adds the other fields.
struct Fields<'a>(&'a mut JsonLine);

impl Fields<'_> {
    fn add(&mut self, field: &Field, value: &(impl Serialize + ?Sized)) {
        if field.name() != MESSAGE {
            self.0.field(field.name(), value);
        }
    }
}

impl Visit for Fields<'_> {
    fn record_f64(&mut self, field: &Field, value: f64) {
        self.add(field, &value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add(field, &value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field, &value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add(field, &value);
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.add(field, value);
    }

    fn record_error(&mut self, field: &Field, value: &(dyn std::error::Error + 'static)) {
        self.add(field, &value.to_string());
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.add(field, &format!("{value:?}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_one_object_whatever_its_texts_contain() {
        let mut line = JsonLine::new(Level::WARN, "two\nlines and \"quotes\"");
        line.field("path", "\u{1b}[31m\\");
        line.field("infinite", &f64::INFINITY);
        let line = line.finish();
        assert_eq!(line.lines().count(), 1);
        let read: serde_json::Value = serde_json::from_str(&line).expect("JSON");
        assert_eq!(read["message"], "two\nlines and \"quotes\"");
        assert_eq!((&read["path"], &read["level"]), (&"\u{1b}[31m\\".into(), &"WARN".into()));
        assert!(read["infinite"].is_null() && line.starts_with("{\"timestamp\":\"2"), "{line}");
    }
}
