//! Warns of records whose timestamps are older than the retention of their topic, before they are sent.

use client::admin::Admin;
use io::Clock;
use record_formats::input::Chunk;
use record_formats::sending::{Expired, RecordDefaults, TopicRules};
use terminal::log_output;
use terminal::output::words;

use super::records::Records;
use crate::refusals;

/// Kafka's default of `retention.ms`, which is assumed if the settings of the topic cannot be read.
const DEFAULT_RETENTION_MS: i64 = 7 * 86_400_000;

/// Counts the expired records of an input.
pub(super) struct Expiry<'a> {
    admin: Admin,
    defaults: RecordDefaults<'a>,
    /// The retention is requested when the first record has a timestamp, so that other inputs cost no request.
    retention: Option<Retention>,
    seen: Expired,
    /// The number of records in the last warning.
    announced: u64,
}

#[derive(Clone, Copy)]
struct Retention {
    /// `None` if no record is deleted because of its timestamp.
    ms: Option<i64>,
    is_assumed: bool,
}

impl<'a> Expiry<'a> {
    pub(super) fn new(admin: Admin, defaults: RecordDefaults<'a>) -> Self {
        Self { admin, defaults, retention: None, seen: Expired::default(), announced: 0 }
    }

    /// Warns if `chunk` has the first expired record. The warning counts the whole of files, and a pipe up to this chunk.
    pub(super) async fn look_at(&mut self, chunk: &Chunk, records: &Records<'_>) {
        if self.defaults.timestamp.is_none() && !chunk.has_timestamps() {
            return;
        }
        if self.retention.is_none() {
            self.retention = Some(match refusals::topic_settings(&self.admin, self.defaults.topic).await {
                Some(settings) => Retention { ms: TopicRules::of(&settings).retention_ms, is_assumed: false },
                None => Retention { ms: Some(DEFAULT_RETENTION_MS), is_assumed: true },
            });
        }
        let Some(Retention { ms: Some(ms), is_assumed }) = self.retention else { return };
        let limit_ms = Clock::System.now_ms().saturating_sub(ms);
        self.seen.add(&self.defaults, chunk, &records.form, limit_ms);
        if self.seen.records == 0 || self.announced > 0 {
            return;
        }
        let (mut expired, mut scope) = (self.seen, "so far, ");
        if let Ok(Some(mut all)) = records.again() {
            (expired, scope) = (Expired::default(), "");
            // A mistake in the input is reported when the sending reaches it.
            while let Ok(Some(chunk)) = all.next_chunk().await {
                expired.add(&self.defaults, &chunk, &all.form, limit_ms);
            }
        }
        self.announced = expired.records.max(1);
        let assumed = if is_assumed { " by default; the settings of the topic cannot be read" } else { "" };
        let warning = format!(
            "warning: {scope}the input has {} older than the retention of topic {topic} (retention.ms is {}{assumed}). The brokers \
             can delete such records within minutes; to keep them: milena config set topic {topic} retention.ms=-1",
            amount(expired),
            words::duration_ms(ms),
            topic = self.defaults.topic,
        );
        records.bar.suspend(|| log_output::print(warning));
    }

    /// Gives the total, if more records have expired than the warning has counted.
    pub(super) fn finish(&self) {
        if self.seen.records > self.announced {
            log_output::print(format_args!(
                "warning: in all, {} were older than the retention",
                amount(self.seen)
            ));
        }
    }
}

fn amount(expired: Expired) -> String {
    format!("{} ({})", words::counted(expired.records, "record"), words::bytes(expired.bytes))
}
