//! Rate limits on failed logins.

use std::collections::VecDeque;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::time::Duration;

use tokio::time::Instant;
use types::Mutex;

/// How long a failed attempt counts against the limits.
const WINDOW: Duration = Duration::from_secs(60);

/// The limit on failed attempts for one user from one address.
const OF_USER_THERE_MAX: usize = 5;

/// The limit on failed attempts for one user from all addresses together. The limit is higher than `OF_USER_THERE_MAX`, the limit for one
/// user from one address, so that one address alone cannot lock a user out.
const OF_USER_MAX: usize = 20;

/// The limit on failed attempts from one address, for all users together. Behind a proxy that is not trusted, all users have the same
/// address, and therefore share this limit.
const OF_ADDRESS_MAX: usize = 30;

/// The limit on all failed attempts together. This limit bounds the memory of the server, and the work of the brokers.
const OF_ALL_MAX: usize = 600;

/// The login attempts of the last minute that were refused or are still running.
#[derive(Debug, Default)]
pub struct Throttle {
    attempts: Mutex<VecDeque<Attempt>>,
    names: RandomState,
}

/// A login attempt that counts against the limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    at: Instant,
    address: IpAddr,
    /// The hash of the user's name, because a name may be long.
    user: u64,
}

impl Throttle {
    /// Registers a login attempt; `None` if a limit is reached. The caller registers the attempt before contacting the cluster, so that
    /// concurrent attempts count against the limits, too.
    pub fn admit(&self, address: IpAddr, user: &str, now: Instant) -> Option<Attempt> {
        let attempt = Attempt { at: now, address, user: self.names.hash_one(user) };
        let mut attempts = self.attempts.lock();
        attempts.retain(|earlier| now.duration_since(earlier.at) < WINDOW);
        let count = |is_alike: &dyn Fn(&Attempt) -> bool| attempts.iter().filter(|it| is_alike(it)).count();
        let is_admitted = count(&|it| it.user == attempt.user && it.address == address) < OF_USER_THERE_MAX
            && count(&|it| it.user == attempt.user) < OF_USER_MAX
            && count(&|it| it.address == address) < OF_ADDRESS_MAX
            && attempts.len() < OF_ALL_MAX;
        is_admitted.then(|| attempts.push_back(attempt)).map(|()| attempt)
    }

    /// Removes an attempt that the cluster has not refused, because only refused attempts count against the limits.
    pub fn forgive(&self, attempt: Attempt) {
        self.attempts.lock().retain(|other| *other != attempt);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_count_for_a_minute_by_user_and_by_address() {
        let throttle = Throttle::default();
        let now = Instant::now();
        let address = |last: u8| IpAddr::from([192, 0, 2, last]);
        assert_eq!((0..9).filter_map(|_| throttle.admit(address(0), "ann", now)).count(), 5);
        assert_eq!((1..99).filter_map(|last| throttle.admit(address(last), "ann", now)).count(), 15);
        let of_one = (0..99).filter_map(|user| throttle.admit(address(99), &user.to_string(), now));
        assert_eq!(of_one.count(), 30);
        for _ in 0..9 {
            throttle.forgive(throttle.admit(address(1), "bob", now).expect("it is admitted"));
        }
        assert!(throttle.admit(address(99), "ann", now + WINDOW).is_some());
    }
}
