//! The unfinished uploads of S3, which `object_store` cannot list.

use std::sync::Arc;

use object_store::aws::{AmazonS3, AwsAuthorizer};
use object_store::client::{HttpRequest, HttpRequestBody};
use object_store::multipart::MultipartStore;
use object_store::path::Path;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use remote_storage::settings::S3Settings;

use super::refusal::elements;
use super::transport::Transport;

/// What a signature of S3 escapes.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

pub(super) struct Uploads {
    pub(super) s3: AmazonS3,
    pub(super) transport: Transport,
    pub(super) settings: S3Settings,
}

impl Uploads {
    /// Aborts those of an object. No other key begins with its whole key.
    pub(super) async fn abort(self: Arc<Self>, path: Path) -> object_store::Result<()> {
        let prefix = utf8_percent_encode(path.as_ref(), ESCAPED);
        let mut request = HttpRequest::new(HttpRequestBody::empty());
        *request.uri_mut() =
            format!("{}/?prefix={prefix}&uploads=", self.settings.address).parse().map_err(generic)?;
        let credential = self.s3.credentials().get_credential().await?;
        AwsAuthorizer::new(&credential, "s3", &self.settings.region).try_authorize(&mut request, None)?;
        let listing =
            self.transport.ask(request).await.map_err(generic)?.into_body().bytes().await.map_err(generic)?;
        let ids: Vec<String> =
            elements(&String::from_utf8_lossy(&listing), "UploadId").map(str::to_owned).collect();
        for id in ids {
            self.s3.abort_multipart(&path, &id).await?;
        }
        Ok(())
    }
}

fn generic(error: impl std::error::Error + Send + Sync + 'static) -> object_store::Error {
    object_store::Error::Generic { store: "S3", source: Box::new(error) }
}
