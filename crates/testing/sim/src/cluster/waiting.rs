//! Waits for what has to happen when no fault is left.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use super::Cluster;
use crate::invariants::Violation;

/// How long the cluster may take to recover from the last fault, in simulated time.
pub(super) const RECOVERY_MAX: Duration = Duration::from_secs(30);
/// The interval of the checks in the meantime.
const LOOK: Duration = Duration::from_millis(20);
/// The same, if they are requests.
const ASK: Duration = Duration::from_millis(100);

/// Waits until nothing is missing, for as long as a recovery may take.
pub(super) async fn until(cluster: &Cluster, invariant: &'static str, missing: impl Fn() -> Option<String>) {
    let waiting = async {
        while missing().is_some() {
            sleep(LOOK).await;
        }
    };
    if timeout(RECOVERY_MAX, waiting).await.is_err() {
        give_up(cluster, invariant, &missing().unwrap_or_default()).await
    }
}

/// Repeats an attempt until it succeeds, for as long as a recovery may take.
pub(super) async fn insist<T>(
    cluster: &Cluster,
    invariant: &'static str,
    mut attempt: impl AsyncFnMut() -> Result<T, String>,
) -> T {
    let deadline = Instant::now() + RECOVERY_MAX;
    loop {
        match attempt().await {
            Ok(result) => return result,
            Err(detail) if Instant::now() >= deadline => return give_up(cluster, invariant, &detail).await,
            Err(_) => sleep(ASK).await,
        }
    }
}

/// Ends the run.
async fn give_up<T>(cluster: &Cluster, invariant: &'static str, detail: &str) -> T {
    cluster.fail(Violation::new(invariant, format!("{detail}, within {RECOVERY_MAX:?}")));
    std::future::pending().await
}
