//! The time on the clocks of this machine's zone.

use std::mem::MaybeUninit;

/// A time in the zone of `TZ` or of `/etc/localtime`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LocalTime {
    /// With its century.
    pub year: i32,
    /// From 1.
    pub month: i32,
    /// Of the month, from 1.
    pub day: i32,
    /// From 1.
    pub day_of_year: i32,
    /// From 0 to 6.
    pub days_since_sunday: i32,
    /// From 0 to 23.
    pub hour: i32,
    /// From 0 to 59.
    pub minute: i32,
    /// From 0 to 60.
    pub second: i32,
    /// From 0 to 999.
    pub millisecond: i32,
    /// How far the zone is ahead of UTC.
    pub minutes_east: i32,
}

impl LocalTime {
    /// Of a time in milliseconds since the Unix epoch. All fields are 0 if the C library cannot convert it.
    #[allow(unsafe_code, reason = "only the C library knows the zone")]
    pub fn at(time_ms: i64) -> Self {
        let (seconds, mut parts) = (time_ms.div_euclid(1000), MaybeUninit::<libc::tm>::uninit());
        // SAFETY: both pointers are valid for the call. The result is null, or points to `parts`, which it has filled.
        let Some(parts) = (unsafe { libc::localtime_r(&raw const seconds, parts.as_mut_ptr()).as_ref() })
        else {
            return Self::default();
        };
        Self {
            year: parts.tm_year + 1900,
            month: parts.tm_mon + 1,
            day: parts.tm_mday,
            day_of_year: parts.tm_yday + 1,
            days_since_sunday: parts.tm_wday,
            hour: parts.tm_hour,
            minute: parts.tm_min,
            second: parts.tm_sec,
            millisecond: time_ms.rem_euclid(1000) as i32,
            minutes_east: (parts.tm_gmtoff / 60) as i32,
        }
    }
}
