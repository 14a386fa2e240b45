//! What an answer asks of its client: the one classification of statuses (RFC 9110), and `Retry-After`.
//!
//! A client of a certain service first looks for the codes that the service documents, and takes [`Verdict::of`] for all other answers.

use std::time::{Duration, UNIX_EPOCH};

use hyper::StatusCode;
use hyper::header::{DATE, HeaderMap, RETRY_AFTER};

const PAUSE_MAX: Duration = Duration::from_secs(3600);

/// What follows from an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The service has done what was asked.
    Done,
    /// The same request can succeed later.
    Again,
    /// The service refuses this content. Other items can succeed.
    BadItem,
    /// The address names nothing. That is about one item if the item is part of the address, and else about the settings.
    Absent,
    /// The login is refused, or lacks a right.
    Denied,
    /// No request of this form can succeed, as with a redirect or a wrong method.
    BadSettings,
}

impl Verdict {
    /// The meaning that HTTP itself gives to an answer. A refusal with `Retry-After` is temporary, whatever its status.
    pub fn of(status: StatusCode, headers: &HeaderMap) -> Self {
        match status.as_u16() {
            200..300 => Self::Done,
            400.. if headers.contains_key(RETRY_AFTER) => Self::Again,
            ..400 | 405 | 406 | 411 | 426 | 428 | 501 | 505 => Self::BadSettings,
            401..=403 | 407 | 511 => Self::Denied,
            404 | 410 => Self::Absent,
            408 | 421 | 423 | 425 | 429 | 499.. => Self::Again,
            _ => Self::BadItem,
        }
    }
}

/// The pause that an answer asks for, in seconds or with a date; at most an hour. `None` if it asks for none.
///
/// A date counts from the answer's own `Date`, because the two clocks can differ, and else from `now_ms`, in milliseconds since 1970.
pub fn retry_after(headers: &HeaderMap, now_ms: i64) -> Option<Duration> {
    let text = |name| Some(headers.get(name)?.to_str().ok()?.trim());
    let date = |name| httpdate::parse_http_date(text(name)?).ok()?.duration_since(UNIX_EPOCH).ok();
    let pause = match text(RETRY_AFTER)?.parse::<f64>() {
        Ok(seconds) => Duration::try_from_secs_f64(seconds.clamp(0.0, PAUSE_MAX.as_secs_f64())).ok()?,
        Err(_) => {
            let now = date(DATE).unwrap_or(Duration::from_millis(now_ms.try_into().ok()?));
            date(RETRY_AFTER)?.saturating_sub(now).min(PAUSE_MAX)
        }
    };
    (!pause.is_zero()).then_some(pause)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: i64 = 784_111_770_000;

    fn asking(pause: &str) -> HeaderMap {
        HeaderMap::from_iter([(RETRY_AFTER, pause.parse().unwrap())])
    }

    #[test]
    fn a_pause_is_seconds_or_any_date_of_http() {
        for (text, wanted_ms) in [
            ("7", Some(7000)),
            ("0.5", Some(500)),
            ("99999999999999999999999", Some(3_600_000)),
            ("Sun, 06 Nov 1994 08:49:37 GMT", Some(7000)),
            ("Sunday, 06-Nov-94 08:49:37 GMT", Some(7000)),
            ("Sun Nov  6 08:49:37 1994", Some(7000)),
            ("Mon, 07 Nov 1994 08:49:37 GMT", Some(3_600_000)),
            ("Sun, 06 Nov 1994 08:00:00 GMT", None),
            ("0", None),
            ("-3", None),
            ("NaN", None),
            ("soon", None),
        ] {
            assert_eq!(retry_after(&asking(text), NOW_MS), wanted_ms.map(Duration::from_millis), "{text}");
        }
    }

    #[test]
    fn a_date_counts_from_the_clock_of_the_service() {
        let mut headers = asking("Sun, 06 Nov 1994 08:00:30 GMT");
        headers.insert(DATE, "Sun, 06 Nov 1994 08:00:00 GMT".parse().unwrap());
        assert_eq!(retry_after(&headers, NOW_MS), Some(Duration::from_secs(30)));
    }

    #[test]
    fn only_a_refusal_becomes_temporary_with_a_pause() {
        use Verdict::*;
        for (status, plain, with_pause) in [
            (202, Done, Done),
            (301, BadSettings, BadSettings),
            (403, Denied, Again),
            (404, Absent, Again),
            (409, BadItem, Again),
            (413, BadItem, Again),
            (429, Again, Again),
            (501, BadSettings, Again),
            (503, Again, Again),
        ] {
            let status = StatusCode::from_u16(status).unwrap();
            assert_eq!(Verdict::of(status, &HeaderMap::new()), plain, "{status}");
            assert_eq!(Verdict::of(status, &asking("1")), with_pause, "{status}");
        }
    }
}
