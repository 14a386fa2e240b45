//! The access tokens for GCS and Azure. The library puts one token into all attempts of a request, and keeps it until it expires. Here each
//! attempt gets the current token, and one that the store has rejected is replaced.

use std::fmt;

use async_trait::async_trait;
use object_store::client::HttpRequest;
use remote_storage::StoreError;

use super::credentials::{Credential, Kept, no_header};

#[async_trait]
pub(super) trait Tokens: fmt::Debug + Send + Sync {
    /// Gives the request the current token, and returns it; `None` if the credentials are not a token.
    async fn authorize(&self, request: &mut HttpRequest) -> Result<Option<String>, StoreError>;

    /// Returns whether there is another token now. Fails if none is issued.
    async fn replace(&self, rejected: &str) -> Result<bool, StoreError>;
}

#[async_trait]
impl<T: Credential> Tokens for Kept<T> {
    async fn authorize(&self, request: &mut HttpRequest) -> Result<Option<String>, StoreError> {
        let held = self.get().await?;
        let Some(token) = held.token() else { return Ok(None) };
        let header = format!("Bearer {token}").parse().map_err(|_| no_header())?;
        request.headers_mut().insert("authorization", header);
        Ok(Some(token.to_owned()))
    }

    async fn replace(&self, rejected: &str) -> Result<bool, StoreError> {
        let held = self.get().await?;
        if held.token() == Some(rejected) {
            self.forget(&held).await;
        }
        Ok(self.get().await?.token() != Some(rejected))
    }
}
