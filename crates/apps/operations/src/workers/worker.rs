//! Requests to one worker. A request that is refused during a rebalance is repeated; a change without an answer never is.

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connection::secrets::Secrets;
use connection::worker_refusals::{is_temporary, means_timeout};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use record_formats::registry;
use registry_client::{Credentials, Login, RegistryError};
use schemas::json::{Comments, Json};
use terminal::failure::{Failure, FailureClass};
use tokio::time::{Instant, sleep};
use web::client::{Full, Method, Pool, Request, RequestError, StatusCode, header};

use super::text;
use crate::registry::Registry;
use crate::services::ServiceKind;

/// The time between two requests for the same thing.
pub const PAUSE: Duration = Duration::from_millis(200);

/// The content type of JSON requests.
pub const MEDIA_TYPE: &str = "application/json";
const OF_SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// A client of one Connect cluster. Clones share their connections.
#[derive(Clone)]
pub struct Worker {
    url: String,
    kind: &'static ServiceKind,
    pool: Arc<Pool<Full<Bytes>>>,
    /// The credentials that it sends.
    pub login: Option<Login>,
    takes_cluster_login: bool,
    /// Whether it is known to check the rights of its users itself.
    pub checks_rights: bool,
    /// Limits an answer, the retries of a request, and a wait for a state.
    pub timeout: Duration,
    /// What is hidden in the worker's texts.
    pub secrets: Arc<Secrets>,
}

impl Worker {
    pub(super) fn new(
        found: Registry,
        kind: &'static ServiceKind,
        timeout: Duration,
    ) -> Result<Self, Failure> {
        let Ok([worker]) = <[_; 1]>::try_from(Self::of_each_url(found, kind, timeout)?) else {
            return Err(Failure::usage("setting", "expected the URL of one worker"));
        };
        Ok(worker)
    }

    /// A client for each node of a schema registry, for the requests that its own client lacks.
    ///
    /// # Errors
    /// If the certificates or the proxy cannot be used.
    pub fn of_registry(found: Registry, timeout: Duration) -> Result<Vec<Self>, Failure> {
        Self::of_each_url(found, &crate::registry::KIND, timeout)
    }

    fn of_each_url(
        found: Registry,
        kind: &'static ServiceKind,
        timeout: Duration,
    ) -> Result<Vec<Self>, Failure> {
        let Registry { mut settings, has_cluster_login, checks_rights, .. } = found;
        settings.answer_timeout = timeout;
        settings.connect_timeout = settings.connect_timeout.min(timeout / 2);
        let pools = settings.pools().map_err(registry::failure)?;
        let each = settings.urls().into_iter().zip(pools).map(|(url, pool)| Self {
            url,
            kind,
            pool: Arc::new(pool),
            login: settings.login.clone(),
            takes_cluster_login: has_cluster_login,
            checks_rights,
            timeout,
            secrets: Arc::default(),
        });
        Ok(each.collect())
    }

    /// The URL, without a login.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The client for a user of the Kafka cluster. The password is sent only if the cluster's logins may go to this worker.
    pub fn for_user(&self, credentials: &Credentials) -> Self {
        Self { login: self.takes_cluster_login.then(|| credentials.clone().into()), ..self.clone() }
    }

    /// The id of the Kafka cluster that the worker uses.
    pub async fn kafka_cluster_id(&self) -> Result<String, Failure> {
        match text(&self.get("/").await?, "kafka_cluster_id") {
            "" => Err(self.unexpected()),
            id => Ok(id.to_owned()),
        }
    }

    /// [`Self::call`] with GET.
    pub async fn get(&self, path: &str) -> Result<Json, Failure> {
        self.call(Method::GET, path, None).await
    }

    /// The body of a successful answer; null if it is empty.
    #[io::boxed]
    pub async fn call(&self, method: Method, path: &str, body: Option<Json>) -> Result<Json, Failure> {
        let (status, json) =
            self.insist(&method, path, body.map(|it| it.to_string()).unwrap_or_default()).await?;
        match status.is_success() {
            true => json.ok_or_else(|| self.unexpected()),
            false => Err(self.refusal(status, json.as_ref().map_or("", |json| text(json, "message")))),
        }
    }

    /// The first answer that is no temporary refusal.
    #[io::boxed]
    pub async fn insist(
        &self,
        method: &Method,
        path: &str,
        body: String,
    ) -> Result<(StatusCode, Option<Json>), Failure> {
        let (began, body) = (Instant::now(), Bytes::from(body));
        loop {
            let (status, json) = self.exchange(method, path, MEDIA_TYPE, body.clone()).await?;
            let message = json.as_ref().map_or("", |json| text(json, "message"));
            if !is_temporary(status.as_u16(), message) {
                return Ok((status, json));
            }
            if began.elapsed() + PAUSE >= self.timeout {
                return Err(self.refusal(status, message).with("a longer --timeout keeps trying"));
            }
            tracing::debug!(url = self.url, path, "a request to a worker is repeated");
            sleep(PAUSE).await;
        }
    }

    /// One request. The body of the answer is `None` unless it is JSON or empty.
    #[io::boxed]
    pub async fn exchange(
        &self,
        method: &Method,
        path: &str,
        media_type: &str,
        body: Bytes,
    ) -> Result<(StatusCode, Option<Json>), Failure> {
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.url))
            .header(header::ACCEPT, MEDIA_TYPE)
            .header(header::CONTENT_TYPE, media_type);
        if let Some(login) = &self.login {
            let value = login.header().await.map_err(|error| match error {
                RegistryError::Login(reason) => self.failure(FailureClass::Denied, &reason),
                error => registry::failure(error),
            })?;
            request = request.header(header::AUTHORIZATION, value);
        }
        let request =
            request.body(Full::new(body)).map_err(|_| Failure::usage("connector", "the name is too long"))?;
        let is_reading = method == Method::GET;
        let failed = |error: RequestError| match error.is_unsent() {
            true => self.failure(FailureClass::Unreachable, &error).with(format!(
                "{} URL names {}",
                self.kind.option,
                self.noun()
            )),
            false if is_reading => self.failure(FailureClass::Unanswered, &error),
            false => self.failure(FailureClass::Unanswered, &error).with("the request may still take effect"),
        };
        let response =
            if is_reading { self.pool.send(request).await } else { self.pool.send_once(request).await };
        let (head, body) = response.map_err(failed)?.into_parts();
        let json = match str::from_utf8(&body.whole().await.map_err(failed)?) {
            Ok("") => Some(Json::Null),
            body => body.ok().and_then(|body| Json::parse(body, Comments::Refused).ok()),
        };
        Ok((head.status, json))
    }

    /// The error for an unsuccessful response. Secrets in `message` are hidden.
    pub fn refusal(&self, status: StatusCode, message: &str) -> Failure {
        let said = match message {
            "" => format!("it responds with {status}"),
            message => self.secrets.in_line(message),
        };
        let failure = |class| self.failure(class, &said);
        match status.as_u16() {
            401 => failure(FailureClass::Denied).with(format!(
                "name {} with {}, and set connect.basic.auth.user.info in the file of --command-config",
                self.noun().replace("a ", "the "),
                self.kind.option
            )),
            403 => failure(FailureClass::Denied),
            404 if message.is_empty() => failure(FailureClass::Failed)
                .with(format!("it is still starting, or is {}", self.noun().replace("a ", "no "))),
            // Java's web framework words the answer for an unknown route in this way.
            404 if !message.starts_with("HTTP 404") => failure(FailureClass::NotFound),
            404 | 405 | 501 => {
                failure(FailureClass::Unsupported).with("the worker may be too old for this request")
            }
            500 if means_timeout(message) => failure(FailureClass::Unanswered),
            502.. => failure(FailureClass::Unanswered),
            _ => failure(FailureClass::Refused),
        }
    }

    /// The error for an answer without the expected members.
    pub fn unexpected(&self) -> Failure {
        self.failure(FailureClass::Failed, &format!("its response is not from {}", self.noun()))
    }

    /// An error that names this worker.
    pub fn failure(&self, class: FailureClass, reason: &dyn Display) -> Failure {
        Failure::new(class, self.kind.code, format!("{} at {}: {reason}", self.kind.title, self.url))
    }

    fn noun(&self) -> &'static str {
        match self.kind.name {
            connection::services::CONNECT => "a worker",
            connection::services::REGISTRY => "a registry",
            _ => "a server for JMS",
        }
    }
}

/// A name as a part of a path.
pub fn segment(name: &str) -> impl Display {
    utf8_percent_encode(name, OF_SEGMENT)
}

/// `None` for what the worker does not have.
pub fn if_found(answer: Result<Json, Failure>) -> Result<Option<Json>, Failure> {
    match answer {
        Err(failure) if failure.is_not_found() => Ok(None),
        answer => answer.map(Some),
    }
}
