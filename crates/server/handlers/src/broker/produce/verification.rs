//! Asks the coordinator of transactions whether partitions are in the transaction of their records.

use broker::transaction_verification::{Joining, ToVerify, TransactionVerifier, VerificationError};
use transaction_coordinator::Producer;
use types::ErrorCode;

use super::Call;
use super::admission::Refusal;
use crate::broker::common::errors;

/// First version that knows TRANSACTION_ABORTABLE.
const ABORTABLE_SINCE: i16 = 11;
/// First version that makes partitions join the transaction.
const JOINS_SINCE: i16 = 12;

impl Call<'_> {
    /// Asks the coordinator of transactions about the entries; those that it does not confirm are refused.
    pub(super) async fn verify(
        &mut self,
        verifier: &TransactionVerifier,
        transactional_id: &str,
        producer: Producer,
    ) {
        let version = self.request.header.api_version;

        let asked: Vec<usize> = (0..self.entries.len())
            .filter(|at| self.transactions[*at].is_some() && !self.entries[*at].is_buffered)
            .collect();
        if asked.is_empty() {
            return;
        }
        let to_verify = |at: &usize| ToVerify {
            partition: self.entries[*at].partition.clone(),
            sequence: self.transactions[*at].map_or(-1, |transaction| transaction.sequence),
        };
        let to_verify: Vec<ToVerify> = asked.iter().map(to_verify).collect();
        let verified = verifier.verify(transactional_id, producer, &to_verify, joining(version)).await;
        let mut refusals = Vec::from_iter(self.entries.iter().map(|_| None));
        for (at, verified) in asked.into_iter().zip(verified) {
            match verified {
                Ok(guard) => self.entries[at].guard = guard,
                Err(error) => refusals[at] = Some(unverified(&error, version)),
            }
        }
        self.refuse_entries(refusals);
    }
}

/// What a Produce request of this version does to its transaction.
pub(crate) fn joining(version: i16) -> Joining {
    if version >= JOINS_SINCE { Joining::ByWriting } else { Joining::Never }
}

/// The response for a partition that is not known to be in the transaction of its records.
pub(crate) fn unverified(error: &VerificationError, version: i16) -> Refusal {
    let code = errors::verification_error(error, version >= ABORTABLE_SINCE);
    let is_to_be_tried_again = match code {
        ErrorCode::CoordinatorLoadInProgress
        | ErrorCode::CoordinatorNotAvailable
        | ErrorCode::NotCoordinator => true,
        ErrorCode::ConcurrentTransactions => version < JOINS_SINCE,
        _ => false,
    };
    if is_to_be_tried_again {
        let message = Some(format!("whether the partition is in the transaction is not known: {error}"));
        return Refusal { error: ErrorCode::NotEnoughReplicas, message, leader: None };
    }
    let leader = match error {
        VerificationError::Leadership(error) => errors::known_leader(error),
        _ => None,
    };
    let message = (code == ErrorCode::InvalidTxnState).then(|| error.to_string());
    Refusal { error: code, message, leader }
}
