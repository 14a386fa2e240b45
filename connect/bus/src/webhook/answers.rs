//! What the status of an answer means for an event.

use client::Clock;
use web::client::header::{HeaderMap, RETRY_AFTER};
use web::client::{StatusCode, Verdict, retry_after};

use super::window::Answer;
use crate::event::Failure;

/// What the URL of a webhook names.
#[derive(Clone, Copy)]
pub(super) enum Receiver {
    /// One endpoint for all events, as in Standard Webhooks.
    Endpoint,
    /// A resource for each event.
    Resources,
    /// An API destination, which gives an event up where EventBridge does.
    Destination,
}

impl Receiver {
    pub fn judge(self, status: StatusCode, headers: &HeaderMap) -> Answer {
        let failure = || {
            let advice = if status.is_redirection() { "; redirects are not followed" } else { "" };
            Failure { error: format!("the target answers {status}{advice}"), status: Some(status.as_u16()) }
        };
        match (Verdict::of(status, headers), status.as_u16(), self) {
            (Verdict::Done, ..) => Answer::Delivered,
            (.., Self::Destination) if forbids_retry(headers) => Answer::Refused(failure()),
            // A token can be renewed, and a conflict can be one with another event that is under way.
            (Verdict::Again, ..) | (_, 401 | 407 | 409 | 500.., _) => {
                Answer::Failed(failure(), pause_ms(headers))
            }
            (Verdict::BadItem, ..) | (Verdict::Absent, _, Self::Resources) | (.., Self::Destination) => {
                Answer::Refused(failure())
            }
            (_, 410, _) => Answer::Gone(failure()),
            (Verdict::Absent | Verdict::Denied | Verdict::BadSettings, ..) => Answer::Failed(failure(), None),
        }
    }
}

pub(super) fn pause_ms(headers: &HeaderMap) -> Option<i64> {
    retry_after(headers, Clock::System.now_ms()).map(|pause| pause.as_millis() as i64)
}

/// In EventBridge, a negative pause ends the attempts for an event.
fn forbids_retry(headers: &HeaderMap) -> bool {
    let seconds = headers.get(RETRY_AFTER).and_then(|it| it.to_str().ok()?.parse::<i64>().ok());
    seconds.is_some_and(i64::is_negative)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn effects(status: u16, headers: &HeaderMap) -> [&'static str; 3] {
        [Receiver::Endpoint, Receiver::Resources, Receiver::Destination].map(|receiver| {
            match receiver.judge(status.try_into().unwrap(), headers) {
                Answer::Delivered => "done",
                Answer::Refused(_) => "letter",
                Answer::Gone(_) => "pause",
                Answer::Failed(_, None) => "again",
                Answer::Failed(_, Some(_)) => "wait",
            }
        })
    }

    #[test]
    fn an_answer_about_one_event_holds_up_no_other() {
        for (statuses, expected) in [
            (&[200, 299][..], ["done"; 3]),
            (&[400, 412, 413, 414, 415, 422, 431], ["letter"; 3]),
            (&[401, 407, 408, 409, 429, 500, 501], ["again"; 3]),
            (&[301, 403, 405], ["again", "again", "letter"]),
            (&[404], ["again", "letter", "letter"]),
            (&[410], ["pause", "letter", "letter"]),
        ] {
            statuses.iter().for_each(|it| assert_eq!(effects(*it, &HeaderMap::new()), expected, "{it}"));
        }
    }

    #[test]
    fn a_negative_pause_ends_the_attempts_only_of_a_destination() {
        let headers = HeaderMap::from_iter([(RETRY_AFTER, "-1".parse().unwrap())]);
        assert_eq!(effects(503, &headers), ["again", "again", "letter"]);
        assert_eq!(effects(200, &headers), ["done"; 3]);
    }

    #[test]
    fn any_refusal_can_ask_for_a_pause() {
        let headers = HeaderMap::from_iter([(RETRY_AFTER, "2".parse().unwrap())]);
        assert_eq!([403, 413, 429].map(|status| effects(status, &headers)), [["wait"; 3]; 3]);
    }
}
