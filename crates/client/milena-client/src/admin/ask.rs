//! Sends requests of the admin client to the right broker, and retries them.

use std::time::Duration;

use protocol::{AnyResponse, RequestType};
use tokio::time::{Instant, timeout_at};
use types::{ErrorCode, NodeId};

use super::concurrently::{concurrently, each};
use super::{Admin, Outcomes, whole};
use crate::call::{AnyCall, Call};
use crate::error::{ClientError, error_code};
use crate::network_client::AutoCreate;

/// How long to retry a broker that accepts no connection, if the results of the other brokers are returned in
/// any case. A broker that restarts should open its port within this time.
pub(crate) const RESTART_TIME: Duration = Duration::from_secs(1);

/// The result of one broker, when all are asked.
struct MemberAnswer {
    node: NodeId,
    answer: Result<AnyResponse, ClientError>,
    /// The metadata no longer named the broker. Later metadata may name it again, from a broker that is behind.
    has_left: bool,
}

/// The broker that a request is sent to.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target {
    /// Any broker. This includes changes: brokers forward them to the controller (KIP-590). With
    /// `bootstrap.controllers`, the active controller.
    Any,
    /// This broker, because no other one can answer the request.
    Node(NodeId),
}

/// Returns the error code of a response that decides whether the request is retried.
pub(super) type Verdict<'a> = &'a (dyn Fn(&AnyResponse) -> i16 + Sync);

impl Admin {
    /// Sends a request and retries it after transient errors. `verdict` returns the error code of the
    /// response that decides whether to retry. An error of the whole request, such as NOT_CONTROLLER, is in each
    /// of its results.
    pub(crate) async fn ask<R: Call>(
        &self,
        whom: Target,
        request: &R,
        verdict: impl Fn(&R::Response) -> i16 + Sync,
    ) -> Result<R::Response, ClientError> {
        let answer = self.exchange(whom, request, &|answer| verdict(answer.as_response_to::<R>())).await;
        answer.map(AnyResponse::into_response_to::<R>)
    }

    #[io::boxed]
    async fn exchange(
        &self,
        whom: Target,
        request: &dyn AnyCall,
        verdict: Verdict<'_>,
    ) -> Result<AnyResponse, ClientError> {
        let RequestType { api, max_version, .. } = *request.request_type();
        let mut retries = self.retry_timer();
        loop {
            let answer = self.exchange_once(whom, request, max_version).await;
            if self.is_final(&answer, verdict) || !retries.back_off().await {
                return answer;
            }
            tracing::debug!(api, error = ?answer.err(), "the request is retried");
            if let Target::Node(_) = whom {
                self.refresh_nodes().await;
            }
        }
    }

    fn is_final(&self, answer: &Result<AnyResponse, ClientError>, verdict: Verdict<'_>) -> bool {
        match answer {
            Ok(answer) => !passes(error_code(verdict(answer))),
            Err(ClientError::Unreachable { .. }) => self.client.snapshot().nodes.is_empty(),
            Err(error) => !error.is_retriable(),
        }
    }

    /// Refreshes the list of brokers. An error is only logged, because the next attempt will fail with it.
    async fn refresh_nodes(&self) {
        if let Err(error) = self.client.refresh(&[], AutoCreate::Forbidden).await {
            tracing::debug!(%error, "metadata not refreshed");
        }
    }

    /// Sends a request to all brokers that are not excluded, at the same time. A broker that accepts no
    /// connection is retried for `time_limit`. If such a broker leaves the cluster meanwhile, the remaining
    /// brokers are asked again, because they have taken over its groups and transactional ids.
    ///
    /// # Errors
    /// If no broker answers. The result of a single broker is an error if its response has an error code, or
    /// if it did not answer.
    pub(crate) async fn ask_every_broker<R: Call>(
        &self,
        request: &R,
        time_limit: Duration,
        verdict: impl Fn(&R::Response) -> i16 + Sync,
    ) -> Result<Outcomes<NodeId, R::Response>, ClientError> {
        let verdict = |answer: &AnyResponse| verdict(answer.as_response_to::<R>());
        let mut outcomes = Outcomes::new();
        for (node, answer) in self.exchange_with_every_broker(request, time_limit, &verdict).await? {
            outcomes.insert(node, answer.map(AnyResponse::into_response_to::<R>));
        }
        Ok(outcomes)
    }

    #[io::boxed]
    async fn exchange_with_every_broker(
        &self,
        request: &dyn AnyCall,
        time_limit: Duration,
        verdict: Verdict<'_>,
    ) -> Result<Outcomes<NodeId, AnyResponse>, ClientError> {
        let api = request.request_type().api;
        // Starts when a broker has left, because waiting for that broker may have taken the time of all retries.
        let mut retries = None;
        loop {
            self.client.refresh(&[], AutoCreate::Forbidden).await?;
            let known = self.client.snapshot();
            let nodes: Vec<NodeId> =
                known.nodes.keys().filter(|node| !self.excluded.contains(*node)).copied().collect();
            let asking = self.one_of(nodes.len());
            let answers =
                concurrently(nodes.iter().map(|node| asking.ask_member(*node, request, time_limit, verdict)))
                    .await;
            if !answers.iter().any(|it| it.has_left)
                || !retries.get_or_insert_with(|| self.retry_timer()).back_off().await
            {
                let answers = answers.into_iter().map(|MemberAnswer { node, answer, .. }| {
                    let told = answer.map(|answer| whole(api, verdict(&answer)).map(|()| answer));
                    (node, told)
                });
                return each(answers.collect());
            }
        }
    }

    /// Sends a request to one broker, and retries it while the broker is in the cluster.
    async fn ask_member(
        &self,
        node: NodeId,
        request: &dyn AnyCall,
        unreached_for: Duration,
        verdict: Verdict<'_>,
    ) -> MemberAnswer {
        let mut retries = self.retry_timer();
        let began = Instant::now();
        loop {
            let answer =
                self.exchange_once(Target::Node(node), request, request.request_type().max_version).await;
            let is_late =
                matches!(answer, Err(ClientError::Unreachable { .. })) && began.elapsed() >= unreached_for;
            let is_last = is_late || self.is_final(&answer, verdict) || !retries.back_off().await;
            if is_last && !answer.as_ref().is_err_and(ClientError::is_about_connection) {
                return MemberAnswer { node, answer, has_left: false };
            }
            self.refresh_nodes().await;
            let has_left = answer.is_err() && !self.client.snapshot().nodes.contains_key(&node);
            if is_last || has_left {
                return MemberAnswer { node, answer, has_left };
            }
        }
    }

    /// Sends a request once, with API version `newest` at most; [`Target::Any`] ignores this limit.
    pub(crate) async fn ask_once<R: Call>(
        &self,
        whom: Target,
        request: &R,
        newest: i16,
    ) -> Result<R::Response, ClientError> {
        self.exchange_once(whom, request, newest).await.map(AnyResponse::into_response_to::<R>)
    }

    /// Same as [`Self::ask_once`], for a request of any type.
    #[io::boxed]
    pub(super) async fn exchange_once(
        &self,
        whom: Target,
        request: &dyn AnyCall,
        newest: i16,
    ) -> Result<AnyResponse, ClientError> {
        let RequestType { api, max_version, .. } = *request.request_type();
        let asking = async {
            match whom {
                Target::Any if self.client.config().asks_controllers => {
                    match self.client.refresh_controllers().await? {
                        Some(active) => self.client.node(active).await?.exchange(request, max_version).await,
                        None => self.client.exchange_with_any_broker(request).await,
                    }
                }
                Target::Any => self.client.exchange_with_any_broker(request).await,
                Target::Node(node) => {
                    if !self.client.snapshot().nodes.contains_key(&node) {
                        self.client.refresh(&[], AutoCreate::Forbidden).await?;
                    }
                    self.client.node(node).await?.exchange(request, newest).await
                }
            }
        };
        let Some(until) = self.until else { return asking.await };
        let late = |_| ClientError::Timeout {
            address: self.address_of(whom),
            api,
            after: self.client.config().request_timeout,
        };
        timeout_at(until, asking).await.map_err(late).flatten()
    }

    fn address_of(&self, whom: Target) -> String {
        match whom {
            Target::Any => "of any id".to_owned(),
            Target::Node(node) => {
                let known = self.client.snapshot().nodes.get(&node).cloned();
                known.unwrap_or_else(|| format!("id {node}"))
            }
        }
    }
}

/// Whether the error is probably transient. UNKNOWN_TOPIC_OR_PARTITION is not in this list, because a
/// misspelt name is the more likely cause.
pub(crate) fn passes(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::NotController
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator
            | ErrorCode::LeaderNotAvailable
            | ErrorCode::NotLeaderOrFollower
            | ErrorCode::NetworkException
    )
}
