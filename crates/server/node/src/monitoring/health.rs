//! Whether a node lives, and whether clients can use it.

use std::pin::Pin;
use std::time::Duration;

use tokio::runtime::Handle;
use types::Mutex;
use web::server::{Answer, Status};

use crate::assembly::Progress;

/// How long the threads that serve clients may take for a task that does nothing.
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(10);

/// How far a node is between its start and its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It reads its metadata and registers.
    Starting,
    /// It opens its logs, and checks them after a crash.
    OpeningLogs {
        /// How many are open.
        opened: usize,
        /// How many there are.
        total: usize,
    },
    /// Clients are served.
    Serving,
    /// A signal has asked it to stop.
    Stopping,
}

/// The stage of a node, for `/readyz`.
#[derive(Debug)]
pub(crate) struct Health {
    stage: Mutex<Stage>,
}

impl Default for Health {
    fn default() -> Self {
        Self { stage: Mutex::new(Stage::Starting) }
    }
}

impl Health {
    pub(crate) fn enter(&self, stage: Stage) {
        *self.stage.lock() = stage;
    }

    fn stage(&self) -> Stage {
        *self.stage.lock()
    }

    /// The page `/readyz`. `is_fenced`: the controller gives this broker no leaderships.
    pub(super) fn answer(&self, is_fenced: bool) -> Answer {
        let reason = match self.stage() {
            Stage::Serving if !is_fenced => return Answer::text(Status::Ok, "ready\n"),
            Stage::Serving => {
                "the controller has fenced this broker, because it has received no heartbeats from it"
                    .to_owned()
            }
            Stage::Starting => "the node reads its metadata and registers".to_owned(),
            Stage::OpeningLogs { opened, total } => format!("opening logs: {opened} of {total} are open"),
            Stage::Stopping => "the node is stopping".to_owned(),
        };
        Answer::text(Status::Unavailable, format!("not ready: {reason}\n"))
    }
}

/// The page `/livez`: asks the threads that serve clients for a sign of life. A node that checks its logs lives.
pub(super) fn liveness(
    threads: Handle,
) -> impl Fn() -> Pin<Box<dyn Future<Output = Answer> + Send>> + Send + Sync {
    move || {
        let answered = tokio::time::timeout(RESPONSE_TIME_MAX, threads.spawn(async {}));
        Box::pin(async move {
            match answered.await {
                Ok(_) => Answer::text(Status::Ok, "alive\n"),
                Err(_) => Answer::text(
                    Status::Unavailable,
                    format!(
                        "the threads that serve clients have been stuck for {} s\n",
                        RESPONSE_TIME_MAX.as_secs()
                    ),
                ),
            }
        })
    }
}

/// Shows the progress of a start on `/readyz`, and passes it on.
pub(crate) struct Shown<P> {
    pub(crate) health: std::sync::Arc<Health>,
    pub(crate) progress: P,
}

impl<P: Progress> Progress for Shown<P> {
    fn logs_opened(&self, opened: usize, total: usize) {
        self.health.enter(Stage::OpeningLogs { opened, total });
        self.progress.logs_opened(opened, total);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_ready_when_it_serves_clients_and_leads() {
        let health = Health::default();
        let told = |stage, is_fenced| {
            health.enter(stage);
            let answer = health.answer(is_fenced);
            (answer.status, String::from_utf8(answer.body.concat()).expect("text"))
        };
        assert_eq!(told(Stage::Serving, false), (Status::Ok, "ready\n".to_owned()));
        let (status, reason) = told(Stage::OpeningLogs { opened: 3, total: 10 }, false);
        assert_eq!(
            (status, reason.as_str()),
            (Status::Unavailable, "not ready: opening logs: 3 of 10 are open\n")
        );
        assert!(told(Stage::Serving, true).1.contains("fenced"));
        assert_eq!(told(Stage::Stopping, false).0, Status::Unavailable);
    }
}
