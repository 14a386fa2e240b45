//! The requests of `object_store` to a bucket, over the HTTP and TLS that the program has. A refusal becomes an error here, where its
//! status and its content are known. The kind of the error tells the library whether to repeat the request.
//!
//! *Invariant:* these requests go only to the bucket, and never to a link-local address. No redirect is followed.

use std::sync::Arc;

use async_trait::async_trait;
use http_body_util::BodyExt;
use net::tls::ClientTls;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpResponseBody,
    HttpService,
};
use object_store::{BackoffConfig, ClientOptions, RetryConfig};
use remote_storage::settings::{BucketSettings, Cloud};
use remote_storage::{Cause, SettingError, StoreError};
use tokio::time::{Instant, sleep, sleep_until};
use types::Mutex;
use web::client::HttpAddress;

use super::corrections::{correct_answer, correct_request};
use super::failures::{Failures, RETRIES_MAX};
use super::listing::{self, Listing};
use super::pause::Pause;
use super::refusal::{self, elements, header, is_transient, to_repeat, to_report, unanswered};
use super::rewrites::Rewrites;
use super::route::{Route, Routes};
use super::signer::Signer;
use super::tokens::Tokens;

#[derive(Clone, Debug)]
pub(super) struct Transport {
    routes: Arc<Routes>,
    /// As in the settings. The route decides the host.
    pub(super) address: HttpAddress,
    /// See [`BucketSettings::root`].
    pub(super) root: &'static str,
    /// Only for S3.
    pub(super) signer: Option<Arc<Signer>>,
    /// Only for GCS and Azure.
    pub(super) tokens: Option<Arc<dyn Tokens>>,
    /// Only for GCS.
    rewrites: Option<Arc<Mutex<Rewrites>>>,
    /// With these rules, the library also continues a download that has broken off.
    pub(super) retry: RetryConfig,
    failures: Arc<Mutex<Failures>>,
    /// `None` unless the caller waits as long as the store asks.
    pause: Option<Pause>,
}

/// In the extensions of a refusal: the region in which S3 says that the bucket is.
#[derive(Clone)]
struct NamedRegion(String);

impl Transport {
    pub(super) fn new(
        settings: &BucketSettings,
        tls: Option<ClientTls>,
        pause: Option<Pause>,
    ) -> Result<Self, SettingError> {
        let BucketSettings { cloud, root, retry_backoff, .. } = settings;
        let (address, routes) = (cloud.address(), Arc::new(Routes::new(settings, tls)?));
        // Each pause is random, between the first one and `base` times the one before.
        let backoff =
            BackoffConfig { init_backoff: *retry_backoff, max_backoff: 10 * *retry_backoff, base: 4.0 };
        let retry = RetryConfig { backoff, max_retries: RETRIES_MAX, retry_timeout: cloud.retry_timeout() };
        let (rewrites, failures) = (matches!(cloud, Cloud::Gcs(_)).then(Arc::default), Arc::default());
        Ok(Self { routes, address, root, signer: None, tokens: None, rewrites, retry, failures, pause })
    }

    /// Sends a request that the library lacks, within the limits that it has for its own retries.
    pub(super) async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (retry, began) = (&self.retry, Instant::now());
        for retries in 0..retry.max_retries {
            match self.call(request.clone()).await {
                Err(error)
                    if error.kind() == HttpErrorKind::Request && began.elapsed() < retry.retry_timeout => {}
                outcome => return outcome,
            }
            sleep(retry.backoff.init_backoff * (1 << retries)).await;
        }
        self.call(request).await
    }

    /// Returns the answer, whatever its status, with the refusal that this status means.
    async fn exchange(
        &self,
        route: &Route,
        request: HttpRequest,
    ) -> Result<(HttpResponse, Option<StoreError>), StoreError> {
        let is_post = request.method() == "POST";
        let is_listing = request.extensions().get::<Listing>().is_some();
        let (mut head, content) = route.pool.send(request).await.map_err(unanswered)?.into_parts();
        let status = head.status.as_u16();
        // Only ranges are large.
        if status == 206 {
            let content = HttpResponseBody::new(content.map_err(|error| to_report(unanswered(error))));
            return Ok((HttpResponse::from_parts(head, content), None));
        }
        let mut content = content.whole().await.map_err(unanswered)?;
        let mut refusal = None;
        if !head.status.is_success() {
            let text = String::from_utf8_lossy(&content);
            let region =
                header(&head.headers, "x-amz-bucket-region").or_else(|| elements(&text, "Region").next());
            refusal = Some(refusal::of_answer(status, &head.headers, &content, region));
            if let Some(region) = region {
                head.extensions.insert(NamedRegion(region.to_owned()));
            }
        } else if is_post {
            content = correct_answer(status, &content)?;
        } else if is_listing {
            let (sifted, frozen) = listing::sift(&String::from_utf8_lossy(&content), self.root);
            head.extensions.insert(frozen);
            content = sifted.into();
        }
        Ok((HttpResponse::from_parts(head, content.into()), refusal))
    }

    fn note_failure(&self, path: &str, error: StoreError) -> HttpError {
        let repeats = is_transient(&error) && self.failures.lock().note(path);
        if repeats { to_repeat(error) } else { to_report(error) }
    }
}

#[async_trait]
impl HttpService for Transport {
    /// Makes one attempt.
    async fn call(&self, mut request: HttpRequest) -> Result<HttpResponse, HttpError> {
        correct_request(&mut request, &self.address.path, self.root);
        let uri = request.uri().clone();
        // The parts of an upload have a query, and no limit.
        let rewrites = self.rewrites.as_ref().filter(|_| request.method() == "PUT" && uri.query().is_none());
        if let Some(due) = rewrites.and_then(|it| it.lock().due(uri.path())) {
            sleep_until(due).await;
        }
        let route = self.routes.current();
        let signed = match &self.signer {
            Some(signer) => Some((signer, signer.sign(&mut request, &route).await.map_err(to_report)?)),
            None => None,
        };
        let token = match &self.tokens {
            Some(tokens) => tokens.authorize(&mut request).await.map_err(to_report)?,
            None => None,
        };
        let (answer, refusal) =
            self.exchange(&route, request).await.map_err(|error| self.note_failure(uri.path(), error))?;
        if let Some(rewrites) = rewrites
            && refusal.as_ref().is_none_or(|it| it.cause == Cause::SlowDown)
        {
            rewrites.lock().note(uri.path(), Instant::now());
        }
        let Some(refusal) = refusal else {
            *self.failures.lock() = Failures::default();
            return Ok(answer);
        };
        if refusal.cause == Cause::WrongRegion
            && let Some(NamedRegion(region)) = answer.extensions().get()
            && *region != route.region
            && self.routes.follow(region)
        {
            return Err(to_repeat(refusal));
        }
        if let Some((signer, signed)) = signed
            && signer
                .adapt(&signed, refusal.cause, header(answer.headers(), "date"))
                .await
                .map_err(to_report)?
        {
            return Err(to_repeat(refusal));
        }
        if refusal.cause == Cause::Credentials
            && let Some((tokens, token)) = self.tokens.as_ref().zip(token)
            && tokens.replace(&token).await.map_err(to_report)?
        {
            return Err(to_repeat(refusal));
        }
        if self.pause.as_ref().is_some_and(|pause| pause.note(answer.headers())) {
            return Err(to_report(refusal));
        }
        Err(self.note_failure(uri.path(), refusal))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}
