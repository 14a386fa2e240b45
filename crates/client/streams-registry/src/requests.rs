//! Requests for callers that cannot await. Equal questions share one request.
//!
//! The first attempt blocks its caller, because queries and the test driver do not call again. After a failure, callers get the
//! reason at once, so that the other tasks of a worker continue.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use io::BoxFuture;
use registry_client::RegistryError;
use tokio::runtime::Handle;
use types::Mutex;

use crate::backend::Failure;

/// Half of the default `transaction.timeout.ms`.
const BLOCKING_MAX: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// A question stays if its callers do not return for the answer. Forgetting one costs a request.
const QUESTIONS_MAX: usize = 1000;

type Ask<'a, T> = &'a dyn Fn() -> BoxFuture<'static, Result<T, RegistryError>>;

pub(crate) struct Requests<T> {
    runtime: Handle,
    /// The outer lock is never held together with an inner one.
    open: Mutex<BTreeMap<String, Arc<Mutex<Question<T>>>>>,
}

struct Question<T> {
    attempt: Option<Receiver<Result<T, RegistryError>>>,
    problem: Option<String>,
    /// The wait before the next attempt.
    pause: Duration,
}

impl<T: Send + 'static> Requests<T> {
    pub fn on(runtime: &Handle) -> Self {
        Self { runtime: runtime.clone(), open: Mutex::default() }
    }

    /// The answer to the question with this name. `ask` makes one attempt.
    pub fn answer(&self, name: String, ask: Ask<'_, T>) -> Result<T, Failure> {
        let answer = self.question(&name).lock().answer(&self.runtime, ask);
        if !matches!(answer, Err(Failure::Passing(_))) {
            self.open.lock().remove(&name);
        }
        answer
    }

    fn question(&self, name: &str) -> Arc<Mutex<Question<T>>> {
        let mut open = self.open.lock();
        if open.len() >= QUESTIONS_MAX && !open.contains_key(name) {
            open.pop_first();
        }
        let new = || Arc::new(Mutex::new(Question { attempt: None, problem: None, pause: Duration::ZERO }));
        open.entry(name.to_owned()).or_insert_with(new).clone()
    }
}

impl<T: Send + 'static> Question<T> {
    fn answer(&mut self, runtime: &Handle, ask: Ask<'_, T>) -> Result<T, Failure> {
        let known = self.problem.take();
        let patience = if known.is_some() { Duration::ZERO } else { BLOCKING_MAX };
        let pause = self.pause;
        let attempt = self.attempt.take().unwrap_or_else(|| {
            let ((sender, receiver), request) = (mpsc::channel(), ask());
            let _task = io::spawn_on(runtime, async move {
                tokio::time::sleep(pause).await;
                drop(sender.send(request.await));
            });
            receiver
        });
        let answer = attempt.recv_timeout(patience);
        let asked_for = answer.as_ref().ok().and_then(|answer| answer.as_ref().err()?.retry_after());
        self.pause = asked_for.unwrap_or_default().max(RETRY_PAUSE);
        let problem = match answer.map(|answer| answer.map_err(Failure::from)) {
            Ok(Err(Failure::Passing(problem))) => problem,
            Ok(answer) => return answer,
            Err(RecvTimeoutError::Disconnected) => "the request to the schema registry has panicked".into(),
            Err(RecvTimeoutError::Timeout) => {
                self.attempt = Some(attempt);
                known.clone().unwrap_or_else(|| "the schema registry has not responded yet".into())
            }
        };
        if known.as_ref() != Some(&problem) {
            tracing::warn!(problem, "a codec waits for the schema registry");
        }
        Err(Failure::Passing(self.problem.insert(problem).clone()))
    }
}
