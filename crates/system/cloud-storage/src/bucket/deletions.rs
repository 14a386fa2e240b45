//! Deletes objects: many with one request, or one by one in a store that only resembles S3.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::{StreamExt, stream};
use object_store::ObjectStore;
use object_store::path::Path;
use remote_storage::Cause;

use super::refusal::failed;

pub(super) struct Deletions {
    usual: Arc<dyn ObjectStore>,
    /// A client of the same bucket that does not use DeleteObjects; only for S3.
    one_by_one: Option<Arc<dyn ObjectStore>>,
    /// Whether `one_by_one` has succeeded where `usual` had failed.
    needs_one_by_one: AtomicBool,
}

impl Deletions {
    pub(super) fn new(usual: Arc<dyn ObjectStore>, one_by_one: Option<Arc<dyn ObjectStore>>) -> Arc<Self> {
        Arc::new(Self { usual, one_by_one, needs_one_by_one: AtomicBool::new(false) })
    }

    /// Objects that do not exist are no error.
    pub(super) async fn delete(self: Arc<Self>, paths: Vec<Path>) -> object_store::Result<()> {
        let Some(one_by_one) = &self.one_by_one else { return delete(&*self.usual, paths).await };
        if !self.needs_one_by_one.load(Ordering::Relaxed) {
            let mut outcomes = self.usual.delete_stream(stream::iter(paths.clone()).map(Ok).boxed());
            loop {
                match outcomes.next().await {
                    None => return Ok(()),
                    Some(Ok(_)) => {}
                    // Stores refuse DeleteObjects with many codes. `NoSuchKey` for the whole request says nothing about its objects.
                    Some(Err(error)) if matches!(failed(&error).cause, Cause::Other | Cause::NotFound) => {
                        break;
                    }
                    Some(Err(error)) => return Err(error),
                }
            }
        }
        delete(&**one_by_one, paths).await?;
        self.needs_one_by_one.store(true, Ordering::Relaxed);
        Ok(())
    }
}

async fn delete(client: &dyn ObjectStore, paths: Vec<Path>) -> object_store::Result<()> {
    let mut outcomes = client.delete_stream(stream::iter(paths).map(Ok).boxed());
    while let Some(outcome) = outcomes.next().await {
        match outcome {
            Err(error) if failed(&error).cause != Cause::NotFound => return Err(error),
            _ => {}
        }
    }
    Ok(())
}
