//! Tells what has become of each record, while later ones are sent.

use client::producer::Delivery;
use client::{ClientError, NetworkClient};
use io::Task;
use tokio::sync::mpsc;

use crate::messages::{self, Outcome, fatal, tell};
use crate::settings::Settings;
use crate::{cluster, error_texts};

/// librdkafka's offset for a record that is not acknowledged with one.
const NO_OFFSET: i64 = -1001;

/// The bound of the queue, whatever `queue.buffering.max.messages` says.
const WAITING_MAX: usize = 10_000_000;

type Sent = Result<Delivery, ClientError>;

pub(super) struct Reports {
    waiting: mpsc::Sender<Sent>,
    task: Task<u64>,
}

impl Reports {
    pub(super) fn start(client: &NetworkClient, settings: &Settings) -> Self {
        let bound = Some(settings.size("queue.buffering.max.messages"))
            .filter(|bound| (1..WAITING_MAX).contains(bound));
        let (waiting, sent) = mpsc::channel(bound.unwrap_or(WAITING_MAX));
        let tells_success = messages::is_told(3) && !settings.is_on("delivery.report.only.error");
        Self { waiting, task: io::spawn(report(sent, tells_success.then(|| client.clone()))) }
    }

    /// Waits while too many records have no result.
    pub(super) async fn add(&self, sent: Sent) {
        // The task ends only after this sender.
        drop(self.waiting.send(sent).await);
    }

    /// Waits for all results, and returns the number of records that have failed.
    pub(super) async fn failures(self) -> Outcome<u64> {
        drop(self.waiting);
        self.task.await.map_err(fatal)
    }
}

/// With `leaders`, it also tells of the records that were written.
async fn report(mut sent: mpsc::Receiver<Sent>, leaders: Option<NetworkClient>) -> u64 {
    let (mut failures, mut has_advised) = (0, false);
    while let Some(sent) = sent.recv().await {
        match (async { sent?.wait().await }.await, &leaders) {
            (Ok(_), None) => {}
            (Ok(written), Some(client)) => {
                let offset = written.offset.map_or(NO_OFFSET, |offset| offset.0);
                let (index, broker) =
                    (written.partition.partition.0, cluster::leader(client, &written.partition));
                tell!(3, "Message delivered to partition {index} (offset {offset}) on broker {broker}");
                if offset == 0 && !std::mem::replace(&mut has_advised, true) {
                    tell!(3, "Enable message offset reporting with '-X topic.produce.offset.report=true'");
                }
            }
            (Err(error), _) => {
                failures += 1;
                tell!(1, "Delivery failed for message: {}", error_texts::of_client(&error));
            }
        }
    }
    failures
}
