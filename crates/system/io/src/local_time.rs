//! The time on the clocks of this machine's zone.

use std::mem::MaybeUninit;

/// How far the zone of `TZ` or of `/etc/localtime` is ahead of UTC, at a time in milliseconds since the Unix epoch. It is 0 if the C
/// library cannot convert the time.
#[allow(unsafe_code, reason = "only the C library knows the zone")]
pub fn zone_minutes_east(time_ms: i64) -> i32 {
    let (seconds, mut parts) = (time_ms.div_euclid(1000), MaybeUninit::<libc::tm>::uninit());
    // SAFETY: both pointers are valid for the call. The result is null, or points to `parts`, which it has filled.
    let filled = unsafe { libc::localtime_r(&raw const seconds, parts.as_mut_ptr()).as_ref() };
    filled.map_or(0, |parts| (parts.tm_gmtoff / 60) as i32)
}
