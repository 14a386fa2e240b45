//! Fences the producer of a transactional id with InitProducerId (KIP-618).

use protocol::messages::init_producer_id_request::InitProducerIdRequest;
use types::ErrorCode;

use crate::admin::coordinator::CoordinatorKey;
use crate::admin::{Admin, outcome};
use crate::error::{ClientError, error_code};

impl Admin {
    /// Aborts the open transaction of this id, if there is one. Its producer can send nothing any more.
    ///
    /// # Errors
    /// If the coordinator does not answer; TRANSACTIONAL_ID_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn fence_producer(&self, transactional_id: &str) -> Result<(), ClientError> {
        let request = InitProducerIdRequest {
            transactional_id: Some(transactional_id.to_owned()),
            transaction_timeout_ms: self.timeout_ms(),
            ..InitProducerIdRequest::default()
        };
        let of = CoordinatorKey::TransactionalId(transactional_id);
        let mut retries = self.retry_timer();
        loop {
            let newest = InitProducerIdRequest::MAX_VERSION;
            let code =
                self.ask_coordinator_of(of, &request, newest, |answer| answer.error_code).await?.error_code;
            // The coordinator answers this until the markers of the abort are written.
            if error_code(code) != ErrorCode::ConcurrentTransactions || !retries.back_off().await {
                return outcome(&of.to_string(), code, None, "WRITE");
            }
        }
    }
}
