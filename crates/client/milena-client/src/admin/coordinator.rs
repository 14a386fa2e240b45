//! Finds the coordinator of a group or transactional id (FindCoordinator) and sends requests to it. If the
//! coordinator has moved, the new one is found and asked.

use protocol::AnyResponse;
use types::NodeId;

use crate::admin::Admin;
use crate::admin::ask::{Target, Verdict, passes};
use crate::call::{AnyCall, Call};
use crate::error::{ClientError, error_code};
use crate::find_coordinator;

pub(crate) use crate::find_coordinator::CoordinatorKey;

impl Admin {
    /// The broker that coordinates this group or transactional id.
    pub(super) async fn coordinator(&self, of: CoordinatorKey<'_>) -> Result<NodeId, ClientError> {
        let answer = self.ask(Target::Any, &find_coordinator::request(of), find_coordinator::verdict).await?;
        Ok(find_coordinator::found(of, answer)?.node)
    }

    /// Sends a request to the coordinator, with API version `newest` at most. If that broker is no longer the
    /// coordinator, finds the new one and retries.
    pub(super) async fn ask_coordinator_of<R: Call>(
        &self,
        of: CoordinatorKey<'_>,
        request: &R,
        newest: i16,
        verdict: impl Fn(&R::Response) -> i16 + Sync,
    ) -> Result<R::Response, ClientError> {
        let verdict = |answer: &AnyResponse| verdict(answer.as_response_to::<R>());
        let answer = self.exchange_with_coordinator(of, request, newest, &verdict).await;
        answer.map(AnyResponse::into_response_to::<R>)
    }

    #[io::boxed]
    async fn exchange_with_coordinator(
        &self,
        of: CoordinatorKey<'_>,
        request: &dyn AnyCall,
        newest: i16,
        verdict: Verdict<'_>,
    ) -> Result<AnyResponse, ClientError> {
        let mut retries = self.retry_timer();
        loop {
            let coordinator = self.coordinator(of).await?;
            let answer = self.exchange_once(Target::Node(coordinator), request, newest).await;
            let is_final = match &answer {
                Ok(answer) => !passes(error_code(verdict(answer))),
                Err(error) => !error.is_retriable(),
            };
            if is_final || !retries.back_off().await {
                return answer;
            }
        }
    }
}
