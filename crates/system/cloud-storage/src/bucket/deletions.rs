//! Deletes objects. Only S3 gets many keys in one request, and a store that merely resembles S3 gets them one by one.
//!
//! The batches of the other clouds are not used. Azure's needs the permission to write containers. That of GCS belongs to its JSON API, and
//! has the keys in its content, where the transport does not add the root.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::ObjectStore;
use object_store::azure::{AzureAuthorizer, MicrosoftAzure};
use object_store::client::{HttpRequest, HttpRequestBody};
use object_store::path::Path;
use percent_encoding::{AsciiSet, utf8_percent_encode};
use remote_storage::Cause;

use super::refusal::{failed, for_library};
use super::signer::ESCAPED;
use super::transport::Transport;

/// As many as the library sends for the other clouds.
const CONCURRENT_REQUESTS: usize = 10;
const ESCAPED_IN_PATH: &AsciiSet = &ESCAPED.remove(b'/');

pub(super) enum Deletions {
    /// A client that sends a request for each object.
    OneByOne(Arc<dyn ObjectStore>),
    /// Two clients of one bucket of S3.
    Together {
        together: Arc<dyn ObjectStore>,
        one_by_one: Arc<dyn ObjectStore>,
        /// Whether `one_by_one` has succeeded where `together` had failed.
        needs_one_by_one: AtomicBool,
    },
    Blobs(Box<Blobs>),
}

/// A container of Azure, for which the library has only batches.
pub(super) struct Blobs {
    pub(super) client: MicrosoftAzure,
    pub(super) account: String,
    pub(super) transport: Transport,
}

impl Deletions {
    /// Objects that do not exist are no error.
    pub(super) async fn delete(self: Arc<Self>, paths: Vec<Path>) -> object_store::Result<()> {
        match &*self {
            Self::OneByOne(client) => delete(&**client, paths).await,
            Self::Together { together, one_by_one, needs_one_by_one } => {
                if !needs_one_by_one.load(Ordering::Relaxed) {
                    let outcomes = together.delete_stream(stream::iter(paths.clone()).map(Ok).boxed());
                    match outcomes.try_for_each(|_| std::future::ready(Ok(()))).await {
                        // Stores refuse DeleteObjects with many codes. `NoSuchKey` for the whole request says nothing about its objects.
                        Err(error) if matches!(failed(&error).cause, Cause::Other | Cause::NotFound) => {}
                        outcome => return outcome,
                    }
                }
                delete(&**one_by_one, paths).await?;
                needs_one_by_one.store(true, Ordering::Relaxed);
                Ok(())
            }
            Self::Blobs(blobs) => {
                let paths = stream::iter(paths).map(Ok);
                paths.try_for_each_concurrent(CONCURRENT_REQUESTS, |path| blobs.delete(path)).await
            }
        }
    }
}

impl Blobs {
    async fn delete(&self, path: Path) -> object_store::Result<()> {
        let name = utf8_percent_encode(path.as_ref(), ESCAPED_IN_PATH).to_string();
        let mut request = HttpRequest::new(HttpRequestBody::empty());
        *request.method_mut() = web::client::Method::DELETE;
        *request.uri_mut() = format!("{}/{name}", self.transport.address).parse().map_err(for_library)?;
        let credential = self.client.credentials().get_credential().await?;
        AzureAuthorizer::new(&credential, &self.account).try_authorize(&mut request)?;
        unless_missing(self.transport.send(request).await.map_err(for_library))
    }
}

async fn delete(client: &dyn ObjectStore, paths: Vec<Path>) -> object_store::Result<()> {
    let mut outcomes = client.delete_stream(stream::iter(paths).map(Ok).boxed());
    while let Some(outcome) = outcomes.next().await {
        unless_missing(outcome)?;
    }
    Ok(())
}

fn unless_missing<T>(outcome: object_store::Result<T>) -> object_store::Result<()> {
    match outcome {
        Err(error) if failed(&error).cause != Cause::NotFound => Err(error),
        _ => Ok(()),
    }
}
