//! Predicts from the settings of a topic which records the brokers will refuse, and which the retention will delete at once.

use client::admin::ConfigEntry;
use client::producer::ProducerRecord;
use record::{BatchBuilder, HEADER_SIZE};
use terminal::failure::{Failure, FailureClass};
use terminal::output::words;
use types::ErrorCode;

use super::RecordDefaults;
use crate::input::{Chunk, Form, Place};

const BEFORE_MAX: &str = "message.timestamp.before.max.ms";
const AFTER_MAX: &str = "message.timestamp.after.max.ms";

/// The settings of a topic that apply to single records. A limit is `None` if it does not apply, or is not known.
#[derive(Clone, Debug)]
pub struct TopicRules {
    /// The age of a producer's timestamp at which the record is deleted.
    pub retention_ms: Option<i64>,
    /// The size limit for an uncompressed batch. A caller that compresses its batches clears this limit.
    pub batch_bytes_max: Option<i64>,
    needs_key: bool,
    before_ms_max: Option<i64>,
    after_ms_max: Option<i64>,
}

/// Records that are older than the retention of their topic when they are sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Expired {
    /// Their number.
    pub records: u64,
    /// The size of their keys and values.
    pub bytes: u64,
}

impl Expired {
    /// Adds the records of a chunk whose timestamps are before `limit_ms`, in milliseconds since 1970.
    pub fn add(&mut self, defaults: &RecordDefaults<'_>, chunk: &Chunk, form: &Form, limit_ms: i64) {
        for (_, _, record) in chunk.records(form) {
            if record.timestamp.or(defaults.timestamp).is_some_and(|ms| (0..limit_ms).contains(&ms)) {
                self.records += 1;
                self.bytes += record.size() as u64;
            }
        }
    }
}

impl TopicRules {
    /// The rules of a topic with these settings. Without any settings, nothing is refused or deleted.
    pub fn of(settings: &[ConfigEntry]) -> Self {
        Self::of_values(&|key| settings.iter().find(|entry| entry.name == key)?.value.as_deref())
    }

    fn of_values<'a>(value: &dyn Fn(&str) -> Option<&'a str>) -> Self {
        let limit = |key| value(key)?.parse().ok().filter(|limit: &i64| *limit >= 0);
        let time_limit =
            |key| limit(key).filter(|_| value("message.timestamp.type") != Some("LogAppendTime"));
        let policy = value("cleanup.policy").unwrap_or_default();
        Self {
            retention_ms: time_limit("retention.ms").filter(|_| policy.contains("delete")),
            batch_bytes_max: limit("max.message.bytes"),
            needs_key: policy.contains("compact"),
            before_ms_max: time_limit(BEFORE_MAX),
            after_ms_max: time_limit(AFTER_MAX),
        }
    }

    /// Checks a record that is sent at `now_ms`, in milliseconds since 1970.
    ///
    /// # Errors
    /// The error code that the broker would return, with the setting that causes it.
    pub fn check(&self, record: &ProducerRecord<'_>, now_ms: i64) -> Result<(), Failure> {
        let refused = |code: ErrorCode, reason: String| {
            let message = format!("topic {} rejects the record: {reason}", record.topic);
            Err(Failure::new(FailureClass::Refused, code.name(), message))
        };
        let bytes = HEADER_SIZE + BatchBuilder::record_size(0, 0, record.key, record.value, record.headers);
        if let Some(limit) = self.batch_bytes_max.filter(|limit| bytes as i64 > *limit) {
            let reason = format!("it needs {bytes} bytes, and max.message.bytes is {limit}");
            return refused(ErrorCode::MessageTooLarge, reason);
        }
        if self.needs_key && record.key.is_none() {
            return refused(
                ErrorCode::InvalidRecord,
                "it has no key, and cleanup.policy has compact".to_owned(),
            );
        }
        let Some(timestamp) = record.timestamp.filter(|ms| *ms >= 0) else { return Ok(()) };
        let (key, limit) = if timestamp < now_ms {
            (BEFORE_MAX, self.before_ms_max)
        } else {
            (AFTER_MAX, self.after_ms_max)
        };
        let Some(limit) = limit.filter(|limit| (now_ms - timestamp).abs() > *limit) else { return Ok(()) };
        let (time, limit) = (words::time_ms(timestamp), words::duration_ms(limit));
        refused(ErrorCode::InvalidTimestamp, format!("its timestamp is {time}, and {key} is {limit}"))
    }

    /// [`Self::check`] for each record of a chunk.
    ///
    /// # Errors
    /// The first refusal, with the position of the record in the input.
    pub fn check_chunk(
        &self,
        defaults: &RecordDefaults<'_>,
        chunk: &Chunk,
        form: &Form,
        now_ms: i64,
    ) -> Result<(), Failure> {
        for (unit, number, read) in chunk.records(form) {
            let checked = self.check(&defaults.complete(&read, &read.headers(defaults.headers)), now_ms);
            checked.map_err(|failure| failure.about(Place { unit, number, file: chunk.file.clone() }))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_timestamps_expire_only_if_the_topic_keeps_them_and_deletes_by_time() {
        let retention = |policy, timestamp_type, ms| {
            let settings = [
                ("cleanup.policy", policy),
                ("message.timestamp.type", timestamp_type),
                ("retention.ms", ms),
            ];
            TopicRules::of_values(&|key| Some(settings.iter().find(|it| it.0 == key)?.1)).retention_ms
        };
        assert_eq!(retention("compact,delete", "CreateTime", "7"), Some(7));
        assert_eq!(retention("compact", "CreateTime", "7"), None);
        assert_eq!(retention("delete", "LogAppendTime", "7"), None);
        assert_eq!(retention("delete", "CreateTime", "-1"), None);
    }
}
