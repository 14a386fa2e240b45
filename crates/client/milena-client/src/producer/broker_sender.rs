//! The task that sends the Produce requests for one broker, in the order in which the sender created them.
//! Several may wait for their responses.

use io::TaskSet;
use tokio::sync::mpsc;
use tokio::task::JoinError;
use types::NodeId;

use crate::error::ClientError;
use crate::network_client::NetworkClient;
use crate::producer::in_flight::SealedBatch;
use crate::producer::produce_call::{self, Answers, Terms};

/// A Produce request to write.
pub(super) struct ProduceOrder {
    pub(super) id: u64,
    pub(super) batches: Vec<SealedBatch>,
    pub(super) terms: Terms,
}

/// The result of a Produce request. The response is `None` with `acks=0`.
pub(super) struct Produced {
    pub(super) node: NodeId,
    pub(super) id: u64,
    pub(super) answer: Result<Option<Answers>, ClientError>,
}

/// Runs until the channel of `orders` is closed. The sender limits the requests in flight to
/// `max.in.flight.requests.per.connection`.
///
/// # Panics
/// If a task that waits for a response has panicked, because its batches would never get a result.
pub(super) async fn run(
    client: NetworkClient,
    node: NodeId,
    mut orders: mpsc::UnboundedReceiver<ProduceOrder>,
    answered: mpsc::UnboundedSender<Produced>,
) {
    let mut waiting = TaskSet::new();
    loop {
        let order = tokio::select! {
            biased;
            Some(waited) = waiting.join_next() => {
                resume_panic(waited);
                continue;
            }
            order = orders.recv() => order,
        };
        let Some(ProduceOrder { id, batches, terms }) = order else { return };
        let begun = produce_call::begin(&client, node, &terms, batches).await;
        let answered = answered.clone();
        // If the producer has ended, nobody receives the result, and the error of `send` is ignored.
        match begun {
            Ok(Some(answer)) => drop(waiting.spawn(async move {
                let answer = answer.await.map(Some);
                let _ = answered.send(Produced { node, id, answer });
            })),
            Ok(None) => drop(answered.send(Produced { node, id, answer: Ok(None) })),
            Err(error) => drop(answered.send(Produced { node, id, answer: Err(error) })),
        }
    }
}

/// Returns the result of a task, or continues its panic in its parent task. Returns `None` if the task was
/// aborted, which only the end of the runtime does.
pub(super) fn resume_panic<T>(ended: Result<T, JoinError>) -> Option<T> {
    match ended.map_err(JoinError::try_into_panic) {
        Ok(result) => Some(result),
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        Err(Err(_)) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    #[should_panic(expected = "as the test wants it")]
    async fn a_panic_goes_on_in_whoever_waits() {
        let mut tasks: TaskSet<()> = TaskSet::new();
        tasks.spawn(async { panic!("as the test wants it") });
        resume_panic(tasks.join_next().await.expect("one was spawned"));
    }
}
