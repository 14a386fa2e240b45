//! Reads a remote segment from an offset to its end, for work that needs all of its batches.

use std::ops::Range;
use std::sync::Arc;

use storage::cleaner::CleanError;
use storage::{AbortedTransaction, Window};
use tiering::Span;
use types::Offset;

use super::ColdReads;
use super::cache::LoadedWindow;
use crate::partition::{Partition, TierError};

/// Works on the next offsets, on a thread that may block. Returns whether it wants more.
type Visitor<T> = fn(&mut T, &Window, Range<Offset>) -> Result<bool, CleanError>;

impl ColdReads {
    /// Downloads a span from the offset `from` on, and passes each window to `visit`. Returns `state`, and whether `visit` has seen all.
    pub(in crate::tiered_storage) async fn each_window<T: Send + 'static>(
        &self,
        partition: &Arc<Partition>,
        (from, span): &(Offset, Span),
        mut state: T,
        visit: Visitor<T>,
    ) -> Result<(T, bool), TierError> {
        let (mut offset, mut after, mut wants_more) = (*from, None, true);
        while wants_more && offset < span.end {
            let loaded = self.next_window(partition, span, offset, after).await?;
            let offsets = offset..loaded.offsets.end.min(span.end);
            (offset, after) = (offsets.end, Some(loaded.clone()));
            let work =
                move || visit(&mut state, &loaded.window, offsets).map(|wants_more| (state, wants_more));
            (state, wants_more) = self.tier.ports.blocking.run(work).await?;
        }
        Ok((state, wants_more))
    }

    /// The aborted transactions with records in a span below the last stable offset.
    pub(in crate::tiered_storage) async fn aborted_in(
        &self,
        partition: &Arc<Partition>,
        span: &Span,
    ) -> Result<Vec<AbortedTransaction>, TierError> {
        self.read_with_backoff(partition, self.load_aborted(partition, span)).await?;
        Ok(self.cache().aborted(span).ok_or(CleanError::Overtaken)?.to_vec())
    }

    #[io::boxed]
    async fn next_window(
        &self,
        partition: &Arc<Partition>,
        span: &Span,
        offset: Offset,
        after: Option<Arc<LoadedWindow>>,
    ) -> Result<Arc<LoadedWindow>, TierError> {
        let cached = self.cache().peek(&span.segment, offset);
        let window_bytes = self.window_bytes_after(span.segment.bytes);
        match cached {
            Some(loaded) => Ok(loaded),
            None => {
                self.read_with_backoff(
                    partition,
                    self.download(partition, &span.segment, offset, after, window_bytes),
                )
                .await
            }
        }
    }
}
