//! Rejects an input with records that the retention of their topic would delete immediately.

use client::admin::{Admin, ConfigResource, FencedBrokers, ResourceType};
use io::Clock;
use operations::refusals;
use record_formats::input::Chunk;
use record_formats::sending::{Expired, RecordDefaults, TopicRules};
use terminal::failure::Failure;
use terminal::output::words;

use super::records::Records;

/// Kafka's default of `retention.ms`, which is assumed if the settings of the topic cannot be read.
const DEFAULT_RETENTION_MS: i64 = 7 * 86_400_000;

/// Compares the timestamps of an input with the retention of its topic.
pub(super) struct Expiry<'a> {
    admin: Admin,
    defaults: RecordDefaults<'a>,
    /// The retention is requested when the first record has a timestamp, so that other inputs cost no request.
    retention: Option<Retention>,
}

#[derive(Clone, Copy)]
struct Retention {
    /// `None` if no record is deleted because of its timestamp.
    ms: Option<i64>,
    is_assumed: bool,
}

impl<'a> Expiry<'a> {
    pub(super) fn new(admin: Admin, defaults: RecordDefaults<'a>) -> Self {
        Self { admin, defaults, retention: None }
    }

    /// Checks what has been read ahead against the brokers' defaults, if the user may read them, so that a rejected input creates no topic.
    pub(super) async fn check_before_creation(&mut self, records: &Records<'_>) -> Result<(), Failure> {
        let Some(chunk) = records.first.as_ref().filter(|it| self.has_timestamps(it)) else { return Ok(()) };
        let Some(retention) = self.default_retention().await else { return Ok(()) };
        self.retention = Some(retention);
        let remedy = format!("milena topic create {} --config retention.ms=-1", self.defaults.topic);
        self.compare(chunk, true, records, &remedy).await
    }

    /// Fails if `chunk` has an expired record. Files are checked as a whole when the first chunk with timestamps arrives.
    pub(super) async fn check(&mut self, chunk: &Chunk, records: &Records<'_>) -> Result<(), Failure> {
        if !self.has_timestamps(chunk) {
            return Ok(());
        }
        let is_first = self.retention.is_none();
        if is_first {
            self.retention = Some(match refusals::topic_settings(&self.admin, self.defaults.topic).await {
                Some(settings) => Retention { ms: TopicRules::of(&settings).retention_ms, is_assumed: false },
                None => Retention { ms: Some(DEFAULT_RETENTION_MS), is_assumed: true },
            });
        }
        let remedy = format!("milena config set topic {} retention.ms=-1", self.defaults.topic);
        self.compare(chunk, is_first, records, &remedy).await
    }

    fn has_timestamps(&self, chunk: &Chunk) -> bool {
        self.defaults.timestamp.is_some() || chunk.has_timestamps()
    }

    /// The retention that a new topic inherits.
    async fn default_retention(&self) -> Option<Retention> {
        let broker = self.admin.describe_cluster(FencedBrokers::Excluded).await.ok()?.nodes.first()?.id;
        let resource = ConfigResource::new(ResourceType::Broker, broker.to_string());
        let settings = refusals::settings(&self.admin, resource).await?;
        let value = |key: &str| refusals::value(&settings, &format!("log.{key}"));
        let ms = [("retention.ms", 1), ("retention.minutes", 60_000), ("retention.hours", 3_600_000)]
            .into_iter()
            .find_map(|(key, unit_ms)| Some(value(key)?.parse::<i64>().ok()?.saturating_mul(unit_ms)))?;
        let deletes = value("cleanup.policy")?.contains("delete")
            && value("message.timestamp.type")? != "LogAppendTime";
        Some(Retention { ms: (deletes && ms >= 0).then_some(ms), is_assumed: false })
    }

    async fn compare(
        &self,
        chunk: &Chunk,
        is_first: bool,
        records: &Records<'_>,
        remedy: &str,
    ) -> Result<(), Failure> {
        let Some(Retention { ms: Some(ms), is_assumed }) = self.retention else { return Ok(()) };
        let (limit_ms, mut expired) = (Clock::System.now_ms().saturating_sub(ms), Expired::default());
        if is_first && let Some(mut all) = records.again()? {
            // A mistake in the input is reported when the sending reaches it.
            while let Ok(Some(chunk)) = all.next_chunk().await {
                expired.add(&self.defaults, &chunk, &all.form, limit_ms);
            }
        } else {
            expired.add(&self.defaults, chunk, &records.form, limit_ms);
        }
        if expired.records == 0 {
            return Ok(());
        }
        let assumed =
            if is_assumed { " by default; reading the topic's own value needs DESCRIBE_CONFIGS" } else { "" };
        let message = format!(
            "the input has {} ({}) older than the retention of topic {topic} (retention.ms is {}{assumed}), which the brokers would \
             delete within minutes; to keep such records, first run `{remedy}`",
            words::counted(expired.records, "record"),
            words::bytes(expired.bytes),
            words::duration_ms(ms),
            topic = self.defaults.topic,
        );
        Err(Failure::usage("input", message))
    }
}
