//! The unfinished uploads of S3, which `object_store` cannot list.

use std::sync::Arc;

use object_store::aws::AmazonS3;
use object_store::client::{HttpRequest, HttpRequestBody};
use object_store::multipart::MultipartStore;
use object_store::path::Path;
use percent_encoding::utf8_percent_encode;

use super::refusal::{elements, for_library};
use super::signer::ESCAPED;
use super::transport::Transport;

pub(super) struct Uploads {
    pub(super) s3: AmazonS3,
    pub(super) transport: Transport,
}

impl Uploads {
    /// Aborts those of an object. No other key begins with its whole key.
    pub(super) async fn abort(self: Arc<Self>, path: Path) -> object_store::Result<()> {
        let prefix = utf8_percent_encode(&format!("{}{path}", self.transport.root), ESCAPED).to_string();
        let mut request = HttpRequest::new(HttpRequestBody::empty());
        *request.uri_mut() =
            format!("{}/?prefix={prefix}&uploads=", self.transport.address).parse().map_err(for_library)?;
        let listing = self
            .transport
            .send(request)
            .await
            .map_err(for_library)?
            .into_body()
            .bytes()
            .await
            .map_err(for_library)?;
        let ids: Vec<String> =
            elements(&String::from_utf8_lossy(&listing), "UploadId").map(str::to_owned).collect();
        for id in ids {
            self.s3.abort_multipart(&path, &id).await?;
        }
        Ok(())
    }
}
