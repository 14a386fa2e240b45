//! `RegexRouter` and `TimestampRouter`: records get another topic.

use super::{Created, keeping};
use crate::Text;
use crate::error::fail;
use crate::java::{DateFormat, Rewrite};
use crate::settings::{Key, Problems, Settings};

pub(super) const REGEX_KEYS: &[Key] = &[
    Key::string("regex", "A regular expression for whole names. Other topics stay.").required(),
    Key::string("replacement", "The new topic, with `$1` or `${name}` for groups.").required(),
];
pub(super) const TIMESTAMP_KEYS: &[Key] = &[
    Key::string("topic.format", "The new topic.").default("${topic}-${timestamp}"),
    Key::string("timestamp.format", "A pattern of Java's `SimpleDateFormat`, in UTC.").default("yyyyMMdd"),
];

const FORMAT_BYTES_MAX: usize = 1024;

/// Reads a pattern and its replacement from two keys.
pub(super) fn rewrite(settings: &Settings, pattern: &str, replacement: &str) -> Result<Rewrite, Problems> {
    Rewrite::new(settings.get(pattern)?, &settings.get::<Text>(replacement)?)
        .map_err(|error| Problems::of(replacement, error))
}

pub(super) fn by_regex(settings: &Settings) -> Created {
    let mut rewrite = rewrite(settings, "regex", "replacement")?;
    keeping(move |record| {
        if let Some(topic) = rewrite.apply(&record.topic)? {
            record.topic = topic;
        }
        Ok(())
    })
}

pub(super) fn by_timestamp(settings: &Settings) -> Created {
    let (topic, format): (String, DateFormat) =
        (settings.get("topic.format")?, settings.get("timestamp.format")?);
    keeping(move |record| {
        let Some(time_ms) = record.timestamp_ms else { return fail("the record has no timestamp") };
        let time = format.format(time_ms);
        // Each placeholder multiplies the length, and so does each further router.
        if topic.len().max(time.len()).max(record.topic.len()) > FORMAT_BYTES_MAX {
            return fail(format!("a topic or a format has more than {FORMAT_BYTES_MAX} bytes"));
        }
        record.topic = topic.replace("${timestamp}", &time).replace("${topic}", &record.topic).into();
        Ok(())
    })
}
