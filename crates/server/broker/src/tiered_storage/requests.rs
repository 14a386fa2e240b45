//! Requests to a store for work that reads many objects: several at once, and each a few times.

use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt, stream};
use io::BoxFuture;
use remote_storage::{Cause, StoreError};
use tokio::time::sleep;

/// How many small reads are under way for one partition or topic.
pub const READS_AT_ONCE: usize = 16;
const PAUSE: Duration = Duration::from_millis(200);

/// The results in the order of `work`, of which `at_once` run at a time; or the first error.
pub fn all<'a, T: Send + 'a, E: Send + 'a>(
    work: Vec<BoxFuture<'a, Result<T, E>>>,
    at_once: usize,
) -> BoxFuture<'a, Result<Vec<T>, E>> {
    Box::pin(stream::iter(work).buffered(at_once).try_collect())
}

/// Repeats a request to a store a few times, unless the object is missing.
pub fn retried<'a, T: Send + 'a>(
    request: impl Fn() -> BoxFuture<'a, Result<T, StoreError>> + Send + 'a,
) -> BoxFuture<'a, Result<T, StoreError>> {
    Box::pin(async move {
        for attempt in 0..4 {
            match request().await {
                Err(error) if error.cause != Cause::NotFound => {
                    // Damage on the way is gone at once, and a whole bucket of unreadable objects must not take hours.
                    sleep(if error.cause == Cause::Damaged { Duration::ZERO } else { attempt * PAUSE }).await
                }
                outcome => return outcome,
            }
        }
        request().await
    })
}

/// Whether the object is missing or damaged.
pub fn is_lost(error: &StoreError) -> bool {
    matches!(error.cause, Cause::NotFound | Cause::Damaged)
}

/// `None` for an object that is missing or damaged.
pub fn unless_lost<T>(read: Result<T, StoreError>) -> Result<Option<T>, StoreError> {
    read.map(Some).or_else(|error| if is_lost(&error) { Ok(None) } else { Err(error) })
}
