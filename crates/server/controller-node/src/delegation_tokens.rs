//! Requests about delegation tokens, and the removal of expired ones.

use bytes::Bytes;
use controller::Decision;
use controller::delegation_tokens::NewToken;
use protocol::records::delegation_token_record::DelegationTokenRecord;
use security::Identity;

use crate::controller_driver::ControllerContext;
use crate::{CallError, ControllerHandle, UnwritableDecision};

impl ControllerHandle {
    /// Creates a delegation token.
    ///
    /// # Errors
    /// If the controller refuses it, or is not the active one.
    #[io::boxed]
    pub async fn create_token(&self, new: NewToken) -> Result<DelegationTokenRecord, CallError> {
        self.decide(move |context| {
            let (id, now_ms) = (context.entropy().new_id(), context.now_ms());
            context.controller().decide_create_token(&new, id, now_ms)
        })
        .await
    }

    /// The delegation token with this HMAC.
    ///
    /// # Errors
    /// If there is none, or the controller is not the active one.
    #[io::boxed]
    pub async fn find_token(&self, hmac: Bytes) -> Result<DelegationTokenRecord, CallError> {
        self.decide(move |context| context.controller().token_with(&hmac).cloned().map(Decision::unchanged))
            .await
    }

    /// Renews a delegation token; answers with its new expiry.
    ///
    /// # Errors
    /// If the controller refuses it, or is not the active one.
    #[io::boxed]
    pub async fn renew_token(&self, client: Identity, hmac: Bytes, period_ms: i64) -> Result<i64, CallError> {
        self.decide(move |context| {
            let now_ms = context.now_ms();
            context.controller().decide_renew_token(&client, &hmac, period_ms, now_ms)
        })
        .await
    }

    /// Lets a delegation token expire; answers with its new expiry.
    ///
    /// # Errors
    /// If the controller refuses it, or is not the active one.
    #[io::boxed]
    pub async fn expire_token(
        &self,
        client: Identity,
        hmac: Bytes,
        period_ms: i64,
    ) -> Result<i64, CallError> {
        self.decide(move |context| {
            let now_ms = context.now_ms();
            context.controller().decide_expire_token(&client, &hmac, period_ms, now_ms)
        })
        .await
    }
}

/// Removes expired tokens. Returns whether some are left.
pub(crate) fn sweep(context: &mut ControllerContext) -> Result<bool, UnwritableDecision> {
    let now_ms = context.now_ms();
    let decision = context.controller().decide_sweep_tokens(now_ms);
    if !decision.records.is_empty() {
        tracing::info!(tokens = decision.records.len(), "removing expired delegation tokens");
        context.append(&decision.records, decision.atomic)?;
    }
    Ok(decision.response)
}
