//! `--pattern` and `--condition`: which records are printed, judged as events.

use std::cell::LazyCell;
use std::fmt::Display;

use event_rules::{Condition, Matcher, Pattern, Record, TooCostly};
use record::RecordView;
use registry_client::{Encoded, JsonStyle, Matchable, Part, RegistryClient};
use terminal::failure::Failure;
use tokio::runtime::Handle;
use types::TopicPartition;

use crate::filter::check_headers;
use crate::registry;

const CONTENT_TYPE: &[u8] = b"content-type";

type Connected = Result<RegistryClient, Failure>;
type Connect = Box<dyn FnOnce() -> Connected + Send>;

/// A pattern, and a condition for the events that match it.
pub struct Selection {
    matcher: Matcher,
    condition: Option<Condition>,
    registry: Option<(LazyCell<Connected, Connect>, Handle)>,
}

impl Selection {
    /// `None` without both.
    pub fn of(pattern: Option<Pattern>, condition: Option<Condition>) -> Option<Self> {
        (pattern.is_some() || condition.is_some()).then(|| Self {
            matcher: Matcher::new([&pattern.unwrap_or_default()]),
            condition,
            registry: None,
        })
    }

    /// Judges a value with a schema by its JSON, also if its bytes are printed. `connect` is called at the first schema id.
    pub fn decoding(self, connect: Connect, runtime: Handle) -> Self {
        Self { registry: Some((LazyCell::new(connect), runtime)), ..self }
    }

    /// Fails for a record that cannot be judged, because the output would look complete without it.
    pub(super) fn wants(
        &self,
        place: &TopicPartition,
        record: &RecordView<'_>,
        printed: Option<&Matchable>,
    ) -> Result<bool, Failure> {
        let (topic, partition, offset) = (&*place.topic, place.partition.0, record.offset.0);
        let failed = |reason: &dyn Display| {
            Failure::runtime("rule", reason).about(format!("offset {offset} of {place}"))
        };
        check_headers(partition, record)?;
        let own = if printed.is_some() { None } else { self.json(place, record)? };
        let decoded = printed.or(own.as_ref());
        let mut headers = Vec::from_iter(record.headers.iter().map(|header| (header.key, header.value)));
        if decoded.is_some() {
            headers.retain(|(key, _)| *key != CONTENT_TYPE);
            headers.push((CONTENT_TYPE, Some(b"application/json")));
        }
        let RecordView { timestamp: timestamp_ms, key, value, .. } = *record;
        let value = decoded.map(|it| it.json.as_bytes()).or(value);
        let record = Record { topic, partition, offset, timestamp_ms, key, value, headers: &headers };
        let event = record.event();
        let quoted_numbers = decoded.map(|it| &it.quoted_numbers[..]).unwrap_or_default();
        let found = self.matcher.find_decoded(&event, quoted_numbers).map_err(|error| failed(&error))?;
        match &self.condition {
            _ if !found.undecided.is_empty() => Err(failed(&TooCostly)),
            Some(condition) if !found.matched.is_empty() => condition.holds(&event).map_err(|error| {
                failed(&format!("the condition: {error}"))
                    .with("--pattern or has() can leave out such records")
            }),
            _ => Ok(!found.matched.is_empty()),
        }
    }

    /// `None` for a value without a schema id.
    fn json(&self, place: &TopicPartition, record: &RecordView<'_>) -> Result<Option<Matchable>, Failure> {
        let encoded = Encoded::of(&place.topic, Part::Value, record).filter(|it| it.id().is_some());
        let Some((encoded, (client, runtime))) = encoded.zip(self.registry.as_ref()) else { return Ok(None) };
        let client = client.as_ref().map_err(Failure::clone)?;
        let failure = match client
            .codec_of_blocking(runtime, encoded)
            .and_then(|codec| encoded.matchable(&codec, JsonStyle::Plain))
        {
            Ok(decoded) => return Ok(Some(decoded)),
            Err(error) if error.is_about_record() => {
                Failure::runtime("not-decoded", error).with("--decode warns and goes on")
            }
            Err(error) => registry::failure(error),
        };
        let subject =
            format!("the value at offset {} of {place} cannot be judged without its schema", record.offset);
        Err(failure.about(subject).with("--raw judges its bytes"))
    }
}
