//! The rules: which request, and which failure.

use std::sync::{Arc, MutexGuard};

use protocol::frame::RequestHeader;
use tokio::sync::watch;
use types::{ErrorCode, Mutex};

use super::Api;
use super::fences::Fences;

/// The rules of a node, in the order of their creation; clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rules {
    rules: Arc<Mutex<Vec<Rule>>>,
    pub(crate) fences: Fences,
}

#[derive(Debug)]
struct Rule {
    api: Api,
    client_id: Option<String>,
    /// The number of requests that it ignores first.
    passes: u64,
    /// How often it applies.
    times: u64,
    act: Action,
    struck: watch::Sender<u64>,
}

/// The action for a request.
#[derive(Clone, Debug)]
pub(super) enum Action {
    /// It is lost: no effect, and the connection ends.
    LoseRequest,
    /// It takes effect, and the connection ends without a response.
    LoseAnswer,
    /// It has no effect, and is answered with this error.
    Answer(ErrorCode),
    /// It takes effect; the response is sent when this is true, or its sender is dropped.
    Hold(watch::Receiver<bool>),
}

/// A rule under construction; its last method, such as [`Script::lose_answer`], activates it.
///
/// If several rules match a request, only the oldest applies. Requests count from the activation of the rule.
#[derive(Debug)]
#[must_use = "a rule without an end is none"]
pub struct Script {
    rules: Rules,
    api: Api,
    client_id: Option<String>,
    nth: u64,
    times: u64,
}

impl Script {
    pub(crate) fn new(rules: Rules, api: Api) -> Self {
        Self { rules, api, client_id: None, nth: 1, times: 1 }
    }

    /// Only for requests of clients with this `client.id`.
    pub fn of_client(mut self, client_id: impl Into<String>) -> Self {
        self.client_id = Some(client_id.into());
        self
    }

    /// Applies to the `nth` request for the first time; 1, the default, is the next.
    pub fn nth(mut self, nth: u64) -> Self {
        self.nth = nth.max(1);
        self
    }

    /// Applies to so many consecutive requests; one by default.
    pub fn times(mut self, times: u64) -> Self {
        self.times = times;
        self
    }

    /// Applies until it is removed ([`Scripted::lift`]).
    pub fn always(self) -> Self {
        self.times(u64::MAX)
    }

    /// Closes the connection as if the request had never arrived: it has no effect.
    pub fn lose_request(self) -> Scripted {
        self.enforce(Action::LoseRequest)
    }

    /// Lets the request take effect, then closes the connection without a response.
    pub fn lose_answer(self) -> Scripted {
        self.enforce(Action::LoseAnswer)
    }

    /// Answers every part of the request with this error, without any effect.
    pub fn answer_with(self, error: ErrorCode) -> Scripted {
        self.enforce(Action::Answer(error))
    }

    /// Lets the request take effect, and delays its response until the result is released or dropped. Responses to
    /// later requests of the connection wait for it.
    #[must_use = "what is dropped is released"]
    pub fn hold_answer(self) -> Held {
        let (release, released) = watch::channel(false);
        Held { scripted: self.enforce(Action::Hold(released)), release }
    }

    fn enforce(self, act: Action) -> Scripted {
        let Self { rules, api, client_id, nth, times } = self;
        let (struck, strikes) = watch::channel(0);
        rules.lock().push(Rule { api, client_id, passes: nth - 1, times, act, struck });
        Scripted { rules, strikes }
    }
}

/// An active rule. It stays active if this is dropped.
#[derive(Clone, Debug)]
pub struct Scripted {
    rules: Rules,
    strikes: watch::Receiver<u64>,
}

impl Scripted {
    /// How often it has applied.
    pub fn strikes(&self) -> u64 {
        *self.strikes.borrow()
    }

    /// Waits until it has applied to a request.
    pub async fn struck(&self) {
        // A rule that has applied for the last time is removed, but its count stays.
        let _ = self.strikes.clone().wait_for(|strikes| *strikes > 0).await;
    }

    /// Ends the rule.
    pub fn lift(&self) {
        self.rules.lock().retain(|rule| !rule.struck.subscribe().same_channel(&self.strikes));
    }
}

/// Delayed responses.
#[derive(Debug)]
pub struct Held {
    scripted: Scripted,
    release: watch::Sender<bool>,
}

impl Held {
    /// The rule that delays the responses.
    pub fn rule(&self) -> &Scripted {
        &self.scripted
    }

    /// Waits until there is a delayed response.
    pub async fn struck(&self) {
        self.scripted.struck().await;
    }

    /// The number of responses that it has delayed.
    pub fn strikes(&self) -> u64 {
        self.scripted.strikes()
    }

    /// Releases the responses, and ends the rule.
    pub fn release(self) {
        drop(self);
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.scripted.lift();
        self.release.send_replace(true);
    }
}

impl Rules {
    /// The action for this request.
    pub(super) fn strike(&self, header: &RequestHeader) -> Option<Action> {
        let mut rules = self.lock();
        let mut struck = None;
        for (place, rule) in rules.iter_mut().enumerate() {
            if rule.api.key() != header.api_key
                || rule.client_id.is_some() && rule.client_id != header.client_id
            {
                continue;
            }
            if rule.passes > 0 {
                rule.passes -= 1;
            } else if struck.is_none() {
                struck = Some(place);
            }
        }
        let rule = &mut rules[struck?];
        let act = rule.act.clone();
        rule.struck.send_modify(|strikes| *strikes += 1);
        rule.times = rule.times.saturating_sub(1);
        if rule.times == 0 {
            rules.retain(|rule| rule.times > 0);
        }
        Some(act)
    }

    /// Removes all rules, because the node stops. Responses that are delayed by rules that have already been removed
    /// are released by their owner, or by the end of the connection.
    pub(crate) fn lift_all(&self) {
        self.lock().clear();
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Rule>> {
        self.rules.lock()
    }
}
