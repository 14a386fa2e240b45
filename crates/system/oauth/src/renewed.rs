//! Something that is fetched again from time to time.

use std::sync::{Arc, MutexGuard};

use io::{Clock, TaskSet};
use types::Mutex;

/// After a failure, nobody asks again for so long.
const PAUSE_MS: i64 = 1000;

/// A value that is fetched when it is needed and missing or due, once at a time. A caller that has an earlier value does not wait: the
/// service may be away.
#[derive(Debug)]
pub(crate) struct Renewed<T> {
    shared: Arc<Shared<T>>,
    /// The renewal that nobody waits for. It ends with this value.
    background: Mutex<TaskSet<()>>,
}

#[derive(Debug)]
struct Shared<T> {
    clock: Clock,
    state: Mutex<State<T>>,
    /// Held by the one who fetches.
    renewal: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Debug)]
struct State<T> {
    held: Option<Fetched<T>>,
    /// The value was found to be outdated: the next user waits for another.
    is_outdated: bool,
    /// When the last attempt failed, and why; `None` after a success.
    failure: Option<(i64, String)>,
}

/// A value with its dates, in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fetched<T> {
    pub(crate) value: T,
    pub(crate) renew_at_ms: i64,
    /// From then on, it is of no use.
    pub(crate) expires_at_ms: i64,
}

impl<T: Clone + Send + 'static> Renewed<T> {
    pub(crate) fn new(clock: Clock) -> Self {
        let state = State { held: None, is_outdated: false, failure: None };
        let shared = Shared { clock, state: Mutex::new(state), renewal: Arc::default() };
        Self { shared: Arc::new(shared), background: Mutex::default() }
    }

    /// The value, which is fetched if it is missing or due. A failure matters only if there is no earlier value.
    pub(crate) async fn get<F>(&self, fetch: impl FnOnce() -> F) -> Result<T, String>
    where
        F: Future<Output = Result<Fetched<T>, String>> + Send + 'static,
    {
        let shared = &self.shared;
        if let Some(known) = shared.known() {
            return known;
        }
        let (earlier, alone) = (shared.usable(), shared.renewal.clone().try_lock_owned());
        let _alone = match (earlier, alone) {
            (Some(earlier), Ok(alone)) if !shared.lock().is_outdated => {
                let (shared, fetched) = (shared.clone(), fetch());
                let mut background = self.background.lock();
                while background.try_join_next().is_some() {}
                background.spawn(async move {
                    let fetched = fetched.await;
                    shared.take(fetched);
                    drop(alone);
                });
                return Ok(earlier);
            }
            (Some(earlier), Err(_)) => return Ok(earlier),
            (_, Ok(alone)) => alone,
            (None, Err(_)) => shared.renewal.clone().lock_owned().await,
        };
        // Somebody else may have fetched it in the meantime.
        if let Some(known) = shared.known() {
            return known;
        }
        let fetched = fetch().await;
        let failure = fetched.as_ref().err().cloned();
        shared.take(fetched);
        shared.usable().ok_or_else(|| failure.unwrap_or_else(|| "it has already expired".to_owned()))
    }

    /// The next user waits for another value.
    pub(crate) fn outdate(&self) {
        self.shared.lock().is_outdated = true;
    }
}

impl<T: Clone> Shared<T> {
    fn take(&self, fetched: Result<Fetched<T>, String>) {
        let now_ms = self.clock.now_ms();
        let mut state = self.lock();
        state.is_outdated = false;
        match fetched {
            Ok(fetched) => (state.held, state.failure) = (Some(fetched), None),
            Err(reason) => state.failure = Some((now_ms, reason)),
        }
    }

    /// The result that needs no request.
    fn known(&self) -> Option<Result<T, String>> {
        let now_ms = self.clock.now_ms();
        let state = self.lock();
        let held = state.held.as_ref().filter(|held| now_ms < held.expires_at_ms);
        if let Some(held) = held.filter(|held| now_ms < held.renew_at_ms && !state.is_outdated) {
            return Some(Ok(held.value.clone()));
        }
        let (_, reason) = state.failure.as_ref().filter(|(at, _)| (0..PAUSE_MS).contains(&(now_ms - at)))?;
        Some(held.map(|held| held.value.clone()).ok_or_else(|| reason.clone()))
    }

    fn usable(&self) -> Option<T> {
        let now_ms = self.clock.now_ms();
        self.lock().held.as_ref().filter(|held| now_ms < held.expires_at_ms).map(|held| held.value.clone())
    }

    fn lock(&self) -> MutexGuard<'_, State<T>> {
        self.state.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn get(renewed: &Renewed<u8>, found: Result<u8, &'static str>) -> Result<u8, String> {
        let fetched = found.map(|value| Fetched { value, renew_at_ms: 10_000, expires_at_ms: 20_000 });
        renewed.get(|| std::future::ready(fetched.map_err(str::to_owned))).await
    }

    #[tokio::test]
    async fn a_failure_matters_only_without_an_earlier_value() {
        let clock = Clock::simulated(0);
        let renewed = Renewed::new(clock.clone());
        assert_eq!(get(&renewed, Err("down")).await, Err("down".to_owned()));
        assert_eq!(get(&renewed, Ok(1)).await, Err("down".to_owned()), "nobody is asked again so soon");
        clock.set_ms(PAUSE_MS);
        assert_eq!(get(&renewed, Ok(1)).await, Ok(1));
        assert_eq!(get(&renewed, Ok(2)).await, Ok(1), "it is not due");
        clock.set_ms(10_000);
        assert_eq!(get(&renewed, Err("down")).await, Ok(1));
        clock.set_ms(20_000);
        assert_eq!(get(&renewed, Err("down")).await, Err("down".to_owned()), "it has expired");
    }

    #[tokio::test]
    async fn nobody_waits_for_a_renewal_who_has_an_earlier_value() {
        let clock = Clock::simulated(0);
        let renewed = Renewed::new(clock.clone());
        assert_eq!(get(&renewed, Ok(1)).await, Ok(1));
        clock.set_ms(10_000);
        let (answer, answered) = tokio::sync::oneshot::channel::<u8>();
        let fetched = async move {
            let value = answered.await.map_err(|_| "gone".to_owned())?;
            Ok(Fetched { value, renew_at_ms: 15_000, expires_at_ms: 20_000 })
        };
        assert_eq!(renewed.get(|| fetched).await, Ok(1));
        assert_eq!(get(&renewed, Ok(9)).await, Ok(1), "it is under way");
        answer.send(2).expect("somebody waits");
        while get(&renewed, Ok(9)).await != Ok(2) {
            tokio::task::yield_now().await;
        }
        renewed.outdate();
        assert_eq!(get(&renewed, Ok(3)).await, Ok(3), "it was of no use");
    }
}
