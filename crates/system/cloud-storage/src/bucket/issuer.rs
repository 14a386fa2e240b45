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
use super::route::CONNECT_TIMEOUT;

const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: usize = 1 << 20;
/// The ends of the two paths at which EC2 answers with plain text. The library puts this text into its next request unchecked.
const PLAIN_ANSWERS: [&str; 2] = ["/api/token", "/security-credentials/"];

#[derive(Clone, Debug)]
pub(super) struct IssuerTransport {
    pub(super) tls: Option<ClientTls>,
    pub(super) proxy: ProxySettings,
    /// The file with the token of an EKS pod, which is sent as the header `Authorization`.
    pub(super) pod_token_file: Option<String>,
}

impl IssuerTransport {
    /// Gives the request its token without the line end that the token's file may have.
    fn correct_token(&self, request: &mut HttpRequest) -> Result<(), StoreError> {
        if let Some(path) = &self.pod_token_file {
            let token = std::fs::read_to_string(path)
                .map_err(|error| Cause::Credentials.because(format!("{path}: {error}")))?;
            request.headers_mut().insert("authorization", token.trim().parse().map_err(|_| no_header())?);
        }
        if request.uri().query().is_some_and(|query| query.contains("WebIdentityToken=")) {
            let url = request.uri().to_string().replace("%0A", "").replace("%0D", "");
            *request.uri_mut() = url.parse().map_err(|_| no_header())?;
        }
        Ok(())
    }

    async fn exchange(
        &self,
        address: &HttpAddress,
        mut request: HttpRequest,
    ) -> Result<HttpResponse, StoreError> {
        self.correct_token(&mut request)?;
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
            return Err(refusal::of_answer(head.status.as_u16(), &head.headers, &content, None));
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
