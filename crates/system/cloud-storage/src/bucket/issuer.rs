//! The requests of `object_store` to the services that issue credentials. These may have link-local addresses.

use std::time::Duration;

use async_trait::async_trait;
use net::tls::ClientTls;
use object_store::ClientOptions;
use object_store::client::{HttpClient, HttpConnector, HttpError, HttpRequest, HttpResponse, HttpService};
use remote_storage::{Cause, StoreError};
use web::client::{Client, HttpAddress, Pool, ProxySettings, Reach};

use super::credentials::{for_header, no_header};
use super::refusal::{self, is_transient, to_repeat, to_report, unanswered};
use super::transport::CONNECT_TIMEOUT;

const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: usize = 1 << 20;
/// The ends of the two paths at which EC2 answers with plain text. The library puts this text into its next request unchecked.
const PLAIN_ANSWERS: [&str; 2] = ["/api/token", "/security-credentials/"];

#[derive(Clone, Debug)]
pub(super) struct IssuerTransport {
    pub(super) tls: Option<ClientTls>,
    pub(super) proxy: ProxySettings,
}

impl IssuerTransport {
    async fn exchange(
        &self,
        address: &HttpAddress,
        request: HttpRequest,
    ) -> Result<HttpResponse, StoreError> {
        let tls = address
            .has_tls
            .then(|| self.tls.clone().ok_or_else(|| Cause::Other.because("it is not expected to use TLS")));
        let client = Client {
            tls: tls.transpose()?,
            proxy: self.proxy.on_the_way_to(address).map_err(|reason| Cause::Other.because(reason))?,
            reach: Reach::Everywhere,
            connect_timeout: CONNECT_TIMEOUT,
            answer_timeout: ANSWER_TIMEOUT,
        };
        let pool = Pool::new(client, address.clone(), ANSWER_BYTES_MAX);
        let (head, content) = pool.send(request).await.map_err(unanswered)?.into_parts();
        let mut content = content.whole().await.map_err(unanswered)?;
        if !head.status.is_success() {
            return Err(refusal::of_answer(head.status.as_u16(), &content, None));
        }
        if address.path.contains("/latest/") && PLAIN_ANSWERS.iter().any(|end| address.path.ends_with(end)) {
            content = for_header(&String::from_utf8_lossy(&content)).ok_or_else(no_header)?.into();
        }
        Ok(HttpResponse::from_parts(head, content.into()))
    }
}

#[async_trait]
impl HttpService for IssuerTransport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let address = HttpAddress::parse(&request.uri().to_string())
            .map_err(|error| to_report(Cause::Credentials.because(error)))?;
        self.exchange(&address, request).await.map_err(|error| {
            let named = Cause::Credentials.because(format!("{address} has not issued any: {}", error.detail));
            if is_transient(&error) { to_repeat(named) } else { to_report(named) }
        })
    }
}

impl HttpConnector for IssuerTransport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}
