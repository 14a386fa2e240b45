//! Turns a test that would hang into one that fails.

use std::time::Duration;

/// Hundreds of times as long as any step takes, so that a slow machine fails no test.
pub const PATIENCE: Duration = Duration::from_secs(180);

/// Waits for `event`, and panics with its name if it never comes.
pub async fn awaited<T>(name: &str, event: impl Future<Output = T>) -> T {
    tokio::time::timeout(PATIENCE, event).await.unwrap_or_else(|_| panic!("waited in vain for {name}"))
}
