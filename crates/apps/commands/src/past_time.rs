//! A time in the past on a command line.

use io::Clock;
use record_formats::{datetime, duration};

/// Milliseconds since 1970, from a time or from how long ago it was.
pub(crate) fn parse(text: &str) -> Result<i64, String> {
    datetime::parse_ms(text).or_else(|reason| {
        let ago = duration::parse(text).map_err(|_| reason)?.as_millis();
        Ok((Clock::System.now_ms() - i64::try_from(ago).unwrap_or(i64::MAX)).max(0))
    })
}
