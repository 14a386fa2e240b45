//! What a running job shares with the supervisor: what it has to do, what it reports, and what it counts.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use connect_model::Text;
use connect_model::assignment::Job;
use connect_model::topics::State;
use connector::{Fault, Notices};
use tokio::sync::{Notify, watch};
use tokio::time::sleep;
use types::{Backoff, Mutex};

use crate::definition::Definition;
use crate::settings::Secrets;

const RETRY_DELAY_MIN: Duration = Duration::from_millis(200);
/// Longer times of a connector could overflow the clock.
pub(crate) const DELAY_MAX: Duration = Duration::from_secs(86_400);
const NOTICES_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Each change of the shown notices is a record in the status topic.
const NOTICES_CHANGE_INTERVAL: Duration = Duration::from_secs(10);
const NOTICES_SHOWN_MAX: usize = 20;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wish {
    Run,
    Pause,
    /// Final.
    Stop,
}

#[derive(Clone, Copy)]
pub(crate) enum Counter {
    /// Records from the source, or from Kafka.
    Read,
    /// Records for Kafka, or taken by the sink.
    Written,
    Bad,
    DeadLetters,
    Retries,
    Commits,
}

pub(crate) struct Handle {
    pub(crate) job: Job,
    pub(crate) notices: Notices,
    /// The notices for the status, without secrets.
    shown_notices: Mutex<Vec<Text>>,
    wish: watch::Sender<Wish>,
    /// The state and the trace; `None` while the job starts.
    report: Mutex<Option<(State, Option<Text>)>>,
    reported: Arc<Notify>,
    /// The secrets of the connector, and its first and its longest pause after a fault.
    settings: Mutex<(Secrets, [Duration; 2])>,
    counters: [AtomicU64; 6],
}

impl Handle {
    pub(crate) fn new(job: Job, wish: Wish, reported: Arc<Notify>) -> Self {
        let (wish, settings) = (
            watch::Sender::new(wish),
            Mutex::new((Secrets::default(), [RETRY_DELAY_MIN, Duration::from_secs(10)])),
        );
        Self {
            notices: Notices::of(&job),
            shown_notices: Mutex::default(),
            job,
            wish,
            report: Mutex::default(),
            reported,
            settings,
            counters: Default::default(),
        }
    }

    /// Takes the settings of an attempt, and gives it the notices of the earlier ones.
    pub(crate) fn adopt(&self, definition: &mut Definition) {
        definition.context.notices = self.notices.clone();
        let (own, max) = (definition.connector.first_retry_delay(), definition.errors.retry_delay_max);
        let delays = own.map_or([RETRY_DELAY_MIN, max], |first| [first, first.max(max)]);
        *self.settings.lock() = (definition.secrets.clone(), delays);
    }

    pub(crate) fn ask(&self, wish: Wish) {
        self.wish
            .send_if_modified(|present| *present != Wish::Stop && std::mem::replace(present, wish) != wish);
    }

    pub(crate) fn wish(&self) -> Wish {
        *self.wish.borrow()
    }

    pub(crate) async fn wish_other_than(&self, known: Wish) {
        drop(self.wish.subscribe().wait_for(|wish| *wish != known).await);
    }

    /// The result of `work`; `None` if the job has to stop before.
    pub(crate) async fn unless_stopped<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut wishes = self.wish.subscribe();
        tokio::select! {
            biased;
            _ = wishes.wait_for(|wish| *wish == Wish::Stop) => None,
            result = work => Some(result),
        }
    }

    /// Returns at once unless the connector is paused.
    pub(crate) async fn rest_while_paused(&self) {
        if self.wish() == Wish::Pause {
            self.set_state(State::Paused);
            self.wish_other_than(Wish::Pause).await;
        }
    }

    /// A running job is FAILED while a part of its work has stopped.
    pub(crate) fn report(&self) -> Option<(State, Option<Text>)> {
        let report = self.report.lock().clone();
        match (report, self.notices.failure()) {
            (Some((State::Running, _)), Some(fault)) => {
                Some((State::Failed, Some(self.settings.lock().0.hide_in(&fault.to_string()).into())))
            }
            (report, _) => report,
        }
    }

    pub(crate) fn shown_notices(&self) -> Vec<Text> {
        self.shown_notices.lock().clone()
    }

    /// Passes the notices to the supervisor, at a limited rate. Never returns.
    pub(crate) async fn show_notices(&self) {
        loop {
            let lines = self.notices_for_status();
            if lines == self.shown_notices() {
                sleep(NOTICES_CHECK_INTERVAL).await;
            } else {
                *self.shown_notices.lock() = lines;
                self.reported.notify_one();
                sleep(NOTICES_CHANGE_INTERVAL).await;
            }
        }
    }

    fn notices_for_status(&self) -> Vec<Text> {
        let mut lines = self.notices.lines();
        if lines.len() > NOTICES_SHOWN_MAX {
            let further = lines.split_off(NOTICES_SHOWN_MAX).len();
            lines.push(format!("and {further} more in the log of the worker"));
        }
        let settings = self.settings.lock();
        lines.iter().map(|line| format!("{:.1000}", settings.0.hide_in(line)).into()).collect()
    }

    pub(crate) fn set_state(&self, state: State) {
        if self.set_report(state, None) {
            tracing::info!(job = %self.job, state = state.name(), "the state has changed");
        }
    }

    /// A temporary fault leaves the state RUNNING, and shows as its trace.
    pub(crate) fn set_fault(&self, fault: &Fault) {
        let hidden = |text: &str| self.settings.lock().0.hide_in(text);
        let fault = Fault::new(hidden(&fault.cause), fault.remedy.as_deref().map(hidden));
        let state = if fault.is_temporary() { State::Running } else { State::Failed };
        match (self.set_report(state, Some(fault.to_string().into())), fault) {
            (false, _) => {}
            (true, Fault { cause, remedy: None, .. }) => {
                tracing::warn!(job = %self.job, cause, "trying again")
            }
            (true, Fault { cause, remedy: Some(help), .. }) => {
                tracing::error!(code = "connector-failed", job = %self.job, cause, help, "failed")
            }
        }
    }

    /// Shows and counts a temporary fault. Returns the pause before the next attempt, which doubles with each failure in a row.
    pub(crate) fn retry_delay(&self, fault: &Fault, failures: &mut u32) -> Duration {
        self.add(Counter::Retries, 1);
        let [first, max] = self.settings.lock().1;
        let asked = fault.pause.unwrap_or_default().min(DELAY_MAX);
        let mut shown = fault.clone();
        if asked > max {
            shown.cause = format!("{} (it asks for a pause of {} s)", fault.cause, asked.as_secs());
        }
        self.set_fault(&shown);
        let delay = Backoff { first, max }.delay(*failures);
        *failures = failures.saturating_add(1);
        delay.max(asked)
    }

    pub(crate) fn add(&self, counter: Counter, count: usize) {
        self.counters[counter as usize].fetch_add(count as u64, Ordering::Relaxed);
    }

    pub(crate) fn count(&self, counter: Counter) -> u64 {
        self.counters[counter as usize].load(Ordering::Relaxed)
    }

    fn set_report(&self, state: State, trace: Option<Text>) -> bool {
        let is_new = self.report.lock().replace((state, trace.clone())) != Some((state, trace));
        if is_new {
            self.reported.notify_one();
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_from_the_first_to_the_longest() {
        let handle = Handle::new(Job { connector: "c".into(), task: None }, Wish::Run, Arc::default());
        handle.settings.lock().1 = [3, 10].map(Duration::from_secs);
        let mut failures = 0;
        let pauses = [(); 3].map(|()| handle.retry_delay(&Fault::temporary("away"), &mut failures).as_secs());
        assert_eq!(pauses, [3, 6, 10]);
        for (asked, pause) in [(1, 10), (90, 90), (u64::MAX, 86_400)] {
            let fault = Fault::temporary("busy").after(Some(Duration::from_secs(asked))).about("shop");
            assert_eq!(handle.retry_delay(&fault, &mut failures).as_secs(), pause);
            let trace = handle.report().unwrap().1.unwrap();
            assert_eq!(trace.contains(&format!("a pause of {pause} s")), asked > 10, "{trace}");
        }
    }

    #[test]
    fn the_notices_in_a_status_have_a_bounded_size() {
        let handle = Handle::new(Job::new("shop", None), Wish::Run, Arc::default());
        (0..25).for_each(|table| handle.notices.warn(&table.to_string(), "x".repeat(2000)));
        let lines = handle.notices_for_status();
        assert_eq!(lines[0].len(), 1000);
        assert_eq!(lines[20..], ["and 5 more in the log of the worker"]);
    }
}
