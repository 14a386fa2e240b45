//! What the sink does after a request without success: it waits, blames the records, or fails.

use std::ops::RangeInclusive;

use bytes::Bytes;
use connect_model::settings::{FromSetting, Problems, Settings};
use web::client::{Response, Verdict};

use super::sink_keys::ON_ERROR;

/// Confluent's default of `max.retries`. It limits the attempts for answers that HTTP itself does not call temporary.
const DOUBTFUL_RETRIES_MAX: u32 = 10;

/// The settings for refusals, and the failures of the present request.
#[derive(Clone)]
pub(super) struct Refusals {
    retried: Vec<Statuses>,
    retries_max: Option<u32>,
    /// Whether 404 is about a record. Otherwise a wrong URL would turn all records into dead letters.
    blames_absence: bool,
    /// The failed attempts so far.
    failures: u32,
    /// Those of `failures` to which [`DOUBTFUL_RETRIES_MAX`] applies.
    doubts: u32,
}

impl Refusals {
    pub(super) fn read(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            retried: settings.get("retry.on.status.codes")?,
            retries_max: settings.optional("max.retries")?,
            blames_absence: settings.get::<String>("http.api.url")?.contains("${key}")
                || settings.text(ON_ERROR) != Some("fail"),
            failures: 0,
            doubts: 0,
        })
    }

    /// Counts a failed attempt, and returns whether `max.retries` allows another.
    pub(super) fn count_failure(&mut self) -> bool {
        self.failures = self.failures.saturating_add(1);
        self.retries_max.is_none_or(|max| self.failures <= max)
    }

    /// The meaning of an answer with these settings. Any but [`Verdict::Again`] ends the present request.
    pub(super) fn judge(&mut self, answer: &Response<Bytes>) -> Verdict {
        let status = answer.status().as_u16();
        let verdict = Verdict::of(answer.status(), answer.headers());
        // A service that knows `Idempotency-Key` answers 409 while it still works on an earlier attempt.
        let is_doubtful = verdict != Verdict::Again
            && (status == 409 && self.failures > 0
                || self.retried.iter().any(|range| range.0.contains(&status)));
        self.doubts += u32::from(is_doubtful);
        let can_pass = verdict == Verdict::Again
            || is_doubtful && self.doubts <= self.retries_max.unwrap_or(DOUBTFUL_RETRIES_MAX);
        if can_pass && self.count_failure() {
            return Verdict::Again;
        }
        self.end_request();
        match verdict {
            Verdict::Again => Verdict::BadItem,
            Verdict::Absent if self.blames_absence => Verdict::BadItem,
            verdict => verdict,
        }
    }

    /// Gives the next request all of its attempts.
    pub(super) fn end_request(&mut self) {
        self.failures = 0;
        self.doubts = 0;
    }
}

/// `409`, `500-599` or `400-`.
#[derive(Clone)]
struct Statuses(RangeInclusive<u16>);

impl FromSetting for Statuses {
    fn from_setting(text: &str) -> Result<Self, String> {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        let last = if last.is_empty() { Ok(u16::MAX) } else { last.trim().parse() };
        match (first.trim().parse(), last) {
            (Ok(first @ 300..), Ok(last)) if first <= last => Ok(Self(first..=last)),
            _ => Err("must be statuses from 300 on, such as 404,408-409,500-".into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use Verdict::*;

    use super::*;

    fn verdicts(pairs: &str, statuses: &[u16]) -> Vec<Verdict> {
        let pairs = pairs.split_whitespace().filter_map(|pair| pair.split_once('='));
        let pairs = [("http.api.url", "http://localhost")].into_iter().chain(pairs);
        let config = pairs.map(|(key, value)| (key.into(), value.into())).collect();
        let settings = Settings::read(crate::http::sink_keys::KEYS, &config).unwrap();
        let mut refusals = Refusals::read(&settings).unwrap();
        let answer = |status: u16| Response::builder().status(status).body(Bytes::new()).unwrap();
        statuses.iter().map(|status| refusals.judge(&answer(*status))).collect()
    }

    #[test]
    fn a_record_is_blamed_for_a_missing_address_only_if_it_has_chosen_it_or_the_settings_say_so() {
        assert_eq!(verdicts("", &[422, 409, 404, 415]), [BadItem, BadItem, Absent, BadItem]);
        for pairs in ["http.api.url=http://localhost/${key}", "behavior.on.error=log"] {
            assert_eq!(verdicts(pairs, &[404, 410, 401]), [BadItem, BadItem, Denied]);
        }
    }

    #[test]
    fn a_conflict_with_an_earlier_attempt_is_awaited_but_not_for_ever() {
        let statuses = [vec![504; 20], vec![409; 11]].concat();
        assert_eq!(verdicts("", &statuses), [vec![Again; 30], vec![BadItem]].concat());
    }

    #[test]
    fn each_request_has_its_own_retries() {
        let found = verdicts("max.retries=1 retry.on.status.codes=400-", &[500, 200, 500, 500, 401, 401]);
        assert_eq!(found, [Again, Done, Again, BadItem, Again, Denied]);
    }

    #[test]
    fn only_refusals_can_be_listed_for_retries() {
        for text in ["200", "-500", "500-400", "5xx"] {
            assert!(Statuses::from_setting(text).is_err(), "{text}");
        }
    }
}
