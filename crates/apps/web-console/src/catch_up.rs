//! The page that follows a change. The controller answers a change before each broker has learned of it, so a broker may still deny that
//! a new topic or user exists.

use std::time::Duration;

use terminal::failure::{Failure, FailureClass};

const PAUSE: Duration = Duration::from_millis(100);
const RETRIES: usize = 20;

/// Repeats `show` while its subject is not found, with pauses of two seconds in all.
pub(crate) fn until_found<T>(
    show: impl Fn() -> Result<T, Failure>,
    pause: impl Fn(Duration),
) -> Result<T, Failure> {
    for _ in 0..RETRIES {
        match show() {
            Err(failure) if failure.class() == FailureClass::NotFound => pause(PAUSE),
            shown => return shown,
        }
    }
    show()
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    /// Simulates a page that has `failure` for the first `failing_ms`. Returns whether it is shown, and the milliseconds waited.
    fn outcome(failure: &Failure, failing_ms: u128) -> (bool, u128) {
        let now = Cell::new(0);
        let show = || if now.get() < failing_ms { Err(failure.clone()) } else { Ok(()) };
        (until_found(show, |pause| now.set(now.get() + pause.as_millis())).is_ok(), now.get())
    }

    #[test]
    fn only_a_missing_subject_is_waited_for() {
        let missing = Failure::not_found("topic", "there is no topic t");
        assert_eq!([0, 250, 9000].map(|ms| outcome(&missing, ms)), [(true, 0), (true, 300), (false, 2000)]);
        assert_eq!(outcome(&Failure::unparsed("no number"), 250), (false, 0));
    }
}
