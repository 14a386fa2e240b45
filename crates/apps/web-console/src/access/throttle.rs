//! How often a login may fail.

use std::collections::VecDeque;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use crate::lock;

/// How long an attempt counts.
const WINDOW: Duration = Duration::from_secs(60);

const OF_USER_MAX: usize = 5;

/// Behind a proxy, everybody has one address.
const OF_ADDRESS_MAX: usize = 30;

/// It bounds the memory, and the work of the brokers.
const OF_ALL_MAX: usize = 600;

/// The attempts of the last minute that have not succeeded.
#[derive(Debug, Default)]
pub(crate) struct Throttle {
    attempts: Mutex<VecDeque<Attempt>>,
    names: RandomState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Attempt {
    at: Instant,
    address: IpAddr,
    /// A hash, because a name may be long; `None` for the token, which nobody can guess, and so nobody may lock.
    user: Option<u64>,
}

impl Throttle {
    /// Counts an attempt before it is made, so that those at the same time count, too. `None`: there were too many.
    pub(crate) fn admit(&self, address: IpAddr, user: Option<&str>, now: Instant) -> Option<Attempt> {
        let attempt = Attempt { at: now, address, user: user.map(|user| self.names.hash_one(user)) };
        let mut attempts = lock(&self.attempts);
        attempts.retain(|earlier| now.duration_since(earlier.at) < WINDOW);
        let of_user =
            attempts.iter().filter(|earlier| user.is_some() && earlier.user == attempt.user).count();
        let of_address = attempts.iter().filter(|earlier| earlier.address == address).count();
        let is_admitted = of_user < OF_USER_MAX && of_address < OF_ADDRESS_MAX && attempts.len() < OF_ALL_MAX;
        is_admitted.then(|| attempts.push_back(attempt)).map(|()| attempt)
    }

    /// A login that succeeds does not count.
    pub(crate) fn forgive(&self, attempt: Attempt) {
        lock(&self.attempts).retain(|other| *other != attempt);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_count_for_a_minute_by_user_and_by_address() {
        let (throttle, now) = (Throttle::default(), Instant::now());
        let address = |last: u8| IpAddr::from([192, 0, 2, last]);
        assert_eq!((0..9).filter_map(|last| throttle.admit(address(last), Some("ann"), now)).count(), 5);
        let of_one = (0..99).filter_map(|user| throttle.admit(address(99), Some(&user.to_string()), now));
        assert_eq!(of_one.count(), 30);
        for _ in 0..9 {
            throttle.forgive(throttle.admit(address(1), Some("bob"), now).expect("it is admitted"));
        }
        assert!(throttle.admit(address(99), Some("ann"), now + WINDOW).is_some());
    }
}
