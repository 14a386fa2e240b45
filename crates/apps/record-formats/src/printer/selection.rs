//! `--pattern` and `--condition`: which records are printed, judged as events.

use std::cell::{Cell, LazyCell};
use std::fmt::Display;

use event_rules::{Condition, Matcher, Mismatch, Pattern, Record, TooCostly, Verdict};
use record::RecordView;
use registry_client::{Encoded, JsonStyle, Matchable, Part, RegistryClient};
use schemas::payload::Payload;
use serde_json::Value;
use terminal::failure::Failure;
use terminal::log_output;
use tokio::runtime::Handle;
use types::TopicPartition;

use crate::filter::check_headers;
use crate::registry;

const CONTENT_TYPE: &[u8] = b"content-type";

/// The records that are checked for a comparison of different types. The check is much slower than matching.
const TYPE_CHECKS_MAX: u8 = 100;

type Connected = Result<RegistryClient, Failure>;
type Connect = Box<dyn FnOnce() -> Connected + Send>;

/// A pattern, and a condition for the events that match it.
pub struct Selection {
    pattern: Option<(Pattern, Matcher)>,
    /// 0 after the first match or warning.
    type_checks_left: Cell<u8>,
    condition: Option<Condition>,
    registry: Option<(LazyCell<Connected, Connect>, Handle)>,
}

impl Selection {
    /// `None` without both.
    pub fn of(pattern: Option<Pattern>, condition: Option<Condition>) -> Option<Self> {
        let is_any = pattern.is_some() || condition.is_some();
        let matcher = pattern.as_ref().map(|pattern| Matcher::new([pattern]));
        let (pattern, type_checks_left) = (pattern.zip(matcher), Cell::new(TYPE_CHECKS_MAX));
        is_any.then_some(Self { pattern, type_checks_left, condition, registry: None })
    }

    /// Judges a value with a schema by its JSON, also if its bytes are printed. `connect` is called at the first schema id.
    pub fn decoding(self, connect: Connect, runtime: Handle) -> Self {
        Self { registry: Some((LazyCell::new(connect), runtime)), ..self }
    }

    /// The registry, if a record has needed it.
    pub(super) fn registry(&self) -> Option<&RegistryClient> {
        LazyCell::get(&self.registry.as_ref()?.0)?.as_ref().ok()
    }

    /// Whether the condition is false, judged only by the fields that it reads. That spares most of the decoding of an Avro record.
    pub(super) fn rules_out(
        &self,
        registry: &RegistryClient,
        place: &TopicPartition,
        record: &RecordView<'_>,
    ) -> bool {
        let verdict = || {
            let condition = self.condition.as_ref().filter(|_| self.pattern.is_none())?;
            let (names, encoded) =
                (condition.data_fields()?, Encoded::of(&place.topic, Part::Value, record)?);
            let payload = Payload::read(encoded.header, encoded.bytes).ok()?;
            let json = registry.cached_codec_of(encoded).ok()??.decode_fields(&payload, names)?;
            check_headers(place.partition.0, record).ok()?;
            condition.holds_for(&for_rules(place, record, Some(&json), &mut Vec::new())).ok()
        };
        verdict() == Some(false)
    }

    /// Fails for a record that cannot be judged, because the output would look complete without it.
    pub(super) fn wants(
        &self,
        place: &TopicPartition,
        record: &RecordView<'_>,
        printed: Option<&Matchable>,
    ) -> Result<bool, Failure> {
        let offset = record.offset.0;
        let failed = |reason: &dyn Display| {
            Failure::runtime("rule", reason).about(format!("offset {offset} of {place}"))
        };
        check_headers(place.partition.0, record)?;
        let own = if printed.is_some() { None } else { self.json(place, record)? };
        let (decoded, mut headers) = (printed.or(own.as_ref()), Vec::new());
        let record = for_rules(place, record, decoded.map(|it| &*it.json), &mut headers);
        if let Some((pattern, matcher)) = &self.pattern {
            let event = record.event();
            let quoted_numbers = decoded.map(|it| &it.quoted_numbers[..]).unwrap_or_default();
            let found = matcher.find_decoded(&event, quoted_numbers).map_err(|error| failed(&error))?;
            if !found.matched.is_empty() {
                self.type_checks_left.set(0);
            } else if self.type_checks_left.get() > 0 && quoted_numbers.is_empty() {
                self.warn_of_types(pattern, &event);
            }
            if !found.undecided.is_empty() {
                return Err(failed(&TooCostly));
            }
            if found.matched.is_empty() {
                return Ok(false);
            }
        }
        self.condition.as_ref().map_or(Ok(true), |condition| condition.holds_for(&record)).map_err(|error| {
            failed(&format!("the condition: {error}")).with("--pattern or has() can leave out such records")
        })
    }

    /// Warns once if the pattern compares a string with a number. Otherwise an empty output would look like a result.
    fn warn_of_types(&self, pattern: &Pattern, event: &str) {
        self.type_checks_left.update(|left| left - 1);
        let Ok(Verdict::Differs(mismatches)) = pattern.judge(event) else { return };
        if let Some((mismatch, reason)) = mismatches.iter().find_map(|it| Some((it, other_type(it)?))) {
            self.type_checks_left.set(0);
            log_output::print(format_args!("warning: {mismatch}: {reason}"));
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
                Failure::runtime("not-decoded", error).with("--decode warns and continues")
            }
            Err(error) => registry::failure(error),
        };
        let subject =
            format!("the value at offset {} of {place} cannot be judged without its schema", record.offset);
        Err(failure.about(subject).with("--raw judges its bytes"))
    }
}

/// The record with `json` in place of its value. `headers` gets its headers.
fn for_rules<'a, 'h>(
    place: &'a TopicPartition,
    record: &RecordView<'a>,
    json: Option<&'a str>,
    headers: &'h mut Vec<(&'a [u8], Option<&'a [u8]>)>,
) -> Record<'h> {
    headers.extend(record.headers.iter().map(|header| (header.key, header.value)));
    if json.is_some() {
        headers.retain(|(key, _)| *key != CONTENT_TYPE);
        headers.push((CONTENT_TYPE, Some(b"application/json")));
    }
    let RecordView { offset, timestamp: timestamp_ms, key, value, .. } = *record;
    let value = json.map(str::as_bytes).or(value);
    Record {
        topic: &place.topic,
        partition: place.partition.0,
        offset: offset.0,
        timestamp_ms,
        key,
        value,
        headers,
    }
}

/// The explanation if a field fails because of its type, whatever its value is.
fn other_type(mismatch: &Mismatch) -> Option<&'static str> {
    let expected: Vec<Value> = serde_json::from_str(&mismatch.expected).ok()?;
    let is_numeric = |test: &Value| test.is_number() || test.get("numeric").is_some();
    match serde_json::from_str::<Value>(mismatch.found.first()?).ok()? {
        Value::String(_) if expected.iter().all(is_numeric) => Some(
            "a string never matches a number; milena produce --csv stores numbers only with --infer-schema or --schema",
        ),
        Value::Number(_) if expected.iter().all(Value::is_string) => {
            Some("a number never matches a string; remove the quotes in the pattern")
        }
        _ => None,
    }
}
