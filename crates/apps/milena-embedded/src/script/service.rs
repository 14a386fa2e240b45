//! Applies the rules, around the handlers.

use handlers::{Handlers, exchange};
use net::{Answer, CloseReason, Request, Response, Service};
use protocol::frame::RequestHeader;
use tokio::sync::watch;
use types::ErrorCode;

use super::error_answer::error_answer;
use super::rule::{Action, Rules};
use super::short_fetch;

/// Passes requests to the handlers, unless a rule applies.
pub(crate) struct ScriptedService {
    handlers: Handlers,
    rules: Rules,
    cluster_rules: Rules,
    has_short_fetches: bool,
}

impl ScriptedService {
    pub(crate) fn new(
        handlers: Handlers,
        rules: Rules,
        cluster_rules: Rules,
        has_short_fetches: bool,
    ) -> Self {
        Self { handlers, rules, cluster_rules, has_short_fetches }
    }

    fn is_fenced(&self, request: &Request) -> bool {
        request.header.api_key == protocol::api::PRODUCE
            && [&self.rules, &self.cluster_rules].into_iter().any(|Rules { fences, .. }| {
                !fences.are_none() && exchange::decode(request).is_ok_and(|produce| fences.refuse(&produce))
            })
    }
}

impl Service for ScriptedService {
    fn tls_ended(
        &self,
        connection: &net::ConnectionContext,
        outcome: Result<(), &net::tls::TlsHandshakeError>,
    ) {
        self.handlers.tls_ended(connection, outcome);
    }

    fn tells_state(&self, api_key: i16) -> bool {
        self.handlers.tells_state(api_key)
    }

    #[io::boxed]
    async fn call(&self, mut request: Request) -> Answer {
        if self.has_short_fetches {
            request = match short_fetch::without_wait(request).await {
                Ok(request) => request,
                Err(reason) => return Answer::Close(reason),
            };
        }
        let header = &request.header;
        let of_cluster = || self.cluster_rules.strike(header);
        let act = match self.rules.strike(header).or_else(|| (!is_internal(header)).then(of_cluster)?) {
            None if self.is_fenced(&request) => Some(Action::Answer(ErrorCode::InvalidProducerEpoch)),
            act => act,
        };
        match act {
            None => self.handlers.call(request).await,
            Some(Action::LoseRequest) => Answer::Close(lost()),
            Some(Action::LoseAnswer) => {
                drop(self.handlers.call(request).await);
                Answer::Close(lost())
            }
            Some(Action::Answer(error)) => error_answer(&request, error).unwrap_or_else(Answer::Close),
            Some(Action::Hold(released)) => match self.handlers.call(request).await {
                Answer::Now(response) => Answer::Later(Box::pin(hold(response, released))),
                Answer::Later(waiting) => {
                    Answer::Later(Box::pin(async move { hold(waiting.await, released).await }))
                }
                other => other,
            },
        }
    }
}

/// Whether a request comes from another node, or from a service that runs with the cluster. They use the listener of the test's clients.
fn is_internal(header: &RequestHeader) -> bool {
    let id = header.client_id.as_deref().unwrap_or_default();
    let is_of_node = id.strip_prefix("broker-").is_some_and(|node_id| node_id.parse::<u32>().is_ok());
    is_of_node || matches!(id, "milena-control" | "milena-registry")
}

fn lost() -> CloseReason {
    CloseReason::refused("the script of a test")
}

async fn hold(response: Response, mut released: watch::Receiver<bool>) -> Response {
    // Its owner was dropped, which releases it as well.
    let _ = released.wait_for(|is_released| *is_released).await;
    response
}
