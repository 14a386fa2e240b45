//! The requests of `object_store` over the HTTP and TLS that the program has.
//!
//! *Invariant:* with keys, requests go only to the bucket, and never to a link-local address. Other credentials are also asked for at their
//! service.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use http_body_util::BodyExt;
use io::Clock;
use net::tls::ClientTls;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpRequestBody, HttpResponse,
    HttpResponseBody, HttpService,
};
use remote_storage::settings::{BucketSettings, Issuer};
use remote_storage::{Cause, READ_BYTES_MAX, SettingError, StoreError};
use web::client::{Client, HttpAddress, Pool, ProxySettings, Reach, RequestError};

use super::refusal;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Of a service that issues credentials.
const ISSUER_TIMEOUT: Duration = Duration::from_secs(10);
const ISSUER_BYTES_MAX: usize = 1 << 20;

#[derive(Clone, Debug)]
pub(super) struct Transport {
    bucket: Arc<Pool<HttpRequestBody>>,
    /// The way to the service that issues credentials; `None` with keys.
    to_issuer: Option<(Option<ClientTls>, ProxySettings)>,
}

impl Transport {
    pub(super) fn new(settings: &BucketSettings, clock: &Clock) -> Result<Self, SettingError> {
        let BucketSettings { cloud, proxy, .. } = settings;
        let (address, issuer) = (&cloud.address(), cloud.issuer());
        let needs_tls = address.has_tls || issuer == Issuer::Remote;
        let tls = needs_tls.then(|| ClientTls::new(settings.tls.clone(), clock.clone())).transpose();
        let tls = tls.map_err(|error| SettingError::new("the trusted certificates", error))?;
        let client = Client {
            tls: tls.clone().filter(|_| address.has_tls),
            proxy: proxy.on_the_way_to(address).map_err(|reason| SettingError::new("https_proxy", reason))?,
            reach: Reach::Services,
            connect_timeout: CONNECT_TIMEOUT.min(cloud.timeout()),
            answer_timeout: cloud.timeout(),
        };
        let to_issuer = (issuer != Issuer::Nobody).then(|| (tls, proxy.clone()));
        Ok(Self { bucket: Arc::new(Pool::new(client, address.clone(), READ_BYTES_MAX as usize)), to_issuer })
    }

    pub(super) async fn ask(&self, mut request: HttpRequest) -> Result<HttpResponse, StoreError> {
        // Without credentials, the library still sends the header with writes to GCS.
        if request.headers().get("authorization").is_some_and(|value| value == "Bearer ") {
            request.headers_mut().remove("authorization");
        }
        let address =
            HttpAddress::parse(&request.uri().to_string()).map_err(|error| Cause::Other.because(error))?;
        if self.bucket.serves(&address) {
            return answer(&self.bucket, request).await;
        }
        let issued = async { answer(&self.issuer(&address)?, request).await };
        issued.await.map_err(|error| {
            Cause::Credentials.because(format!("{address} has not issued any: {}", error.detail))
        })
    }

    fn issuer(&self, address: &HttpAddress) -> Result<Pool<HttpRequestBody>, StoreError> {
        let (tls, proxy) =
            self.to_issuer.as_ref().ok_or_else(|| Cause::Other.because("it is not the store"))?;
        let tls = address
            .has_tls
            .then(|| tls.clone().ok_or_else(|| Cause::Other.because("it is not expected to use TLS")));
        let client = Client {
            tls: tls.transpose()?,
            proxy: proxy.on_the_way_to(address).map_err(|reason| Cause::Other.because(reason))?,
            reach: Reach::Everywhere,
            connect_timeout: CONNECT_TIMEOUT,
            answer_timeout: ISSUER_TIMEOUT,
        };
        Ok(Pool::new(client, address.clone(), ISSUER_BYTES_MAX))
    }
}

/// A refusal becomes an error here, where its status and its body are known. The library passes it on, and follows no redirect.
async fn answer(pool: &Pool<HttpRequestBody>, request: HttpRequest) -> Result<HttpResponse, StoreError> {
    let (head, content) = pool.send(request).await.map_err(unanswered)?.into_parts();
    // Only ranges are large.
    if head.status == 206 {
        let content = content.map_err(|error| HttpError::new(HttpErrorKind::Unknown, unanswered(error)));
        return Ok(HttpResponse::from_parts(head, HttpResponseBody::new(content)));
    }
    let content = content.whole().await.map_err(unanswered)?;
    if head.status.is_success() {
        return Ok(HttpResponse::from_parts(head, content.into()));
    }
    let region = head.headers.get("x-amz-bucket-region").and_then(|it| it.to_str().ok());
    Err(refusal::of_answer(head.status.as_u16(), &content, region))
}

fn unanswered(error: RequestError) -> StoreError {
    match error {
        RequestError::Forbidden(_) | RequestError::TooLong(_) => Cause::Other.because(error),
        _ => Cause::Away.because(error),
    }
}

#[async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        self.ask(request).await.map_err(|error| HttpError::new(HttpErrorKind::Unknown, error))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}
