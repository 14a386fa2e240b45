//! Interceptors, which are called for all records that a consumer returns and all offsets that it commits
//! (KIP-42).

use crate::consumer::{Offsets, PartitionRecords};

/// An interceptor of a consumer. Its methods must not block: the first one runs in `poll`, the second one in
/// the consumer's task.
///
/// ```
/// use milena_client::consumer::{Consumer, ConsumerInterceptor, Offsets};
///
/// /// Prints the offsets that are committed.
/// #[derive(Debug)]
/// struct PrintCommits;
///
/// impl ConsumerInterceptor for PrintCommits {
///     fn on_commit(&self, offsets: &Offsets) {
///         println!("{offsets:?}");
///     }
/// }
///
/// let builder = Consumer::builder("localhost:9092").interceptor(PrintCommits);
/// ```
pub trait ConsumerInterceptor: std::fmt::Debug + Send + Sync {
    /// Called before `poll` returns these records.
    fn on_consume(&self, records: &PartitionRecords) {
        let _ = records;
    }

    /// Called after these offsets were committed, automatically or by the application.
    fn on_commit(&self, offsets: &Offsets) {
        let _ = offsets;
    }
}
