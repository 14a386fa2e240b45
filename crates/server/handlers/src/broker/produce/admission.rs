//! Which partitions of a Produce request are tried.

use broker::TopicKey;
use broker::produce::{InTransaction, ProduceEntry, RecordsError};
use bytes::Bytes;
use types::{ErrorCode, LeaderEpoch, NodeId, PartitionIndex};

use super::Call;
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::errors;
use crate::common::internal_topics;

/// An entry that may be tried.
pub(super) struct Admitted {
    pub(super) entry: ProduceEntry,
    pub(super) transaction: Option<InTransaction>,
}

/// Why an entry is not even tried.
pub(crate) struct Refusal {
    pub(crate) error: ErrorCode,
    pub(crate) message: Option<String>,
    pub(super) leader: Option<(NodeId, LeaderEpoch)>,
}

impl From<ErrorCode> for Refusal {
    fn from(error: ErrorCode) -> Self {
        Self { error, message: None, leader: None }
    }
}

impl Call<'_> {
    /// The checks that all partitions of a topic share.
    pub(super) fn admit_topic(&self, authorizer: &Authorizer, topic: &TopicKey) -> Result<(), ErrorCode> {
        let (partitions, request) = (self.partitions, self.request);
        // Clients learn whether a topic exists only if they are authorized.
        let name = match topic {
            TopicKey::Name(name) => name.clone(),
            TopicKey::Id(_) => partitions.metadata().topic_name(topic).ok_or(errors::unknown_topic(topic))?,
        };
        if !authorizer.allows(request, Operation::Write, Resource::Topic(&name)) {
            return Err(ErrorCode::TopicAuthorizationFailed);
        }
        let is_allowed_client = request.header.client_id.as_deref() == Some(internal_topics::ADMIN_CLIENT_ID);
        if internal_topics::is_internal(&name) && !is_allowed_client {
            return Err(ErrorCode::InvalidTopicException);
        }
        Ok(())
    }

    /// The checks of one partition, after [`Self::admit_topic`].
    pub(super) fn admit(
        &self,
        topic: &TopicKey,
        index: PartitionIndex,
        records: Option<&Bytes>,
    ) -> Result<Admitted, Refusal> {
        let (partitions, request) = (self.partitions, self.request);
        let partition = partitions.find(topic, index).map_err(|error| Refusal {
            error: errors::lookup_error(&error),
            message: None,
            leader: errors::looked_up_leader(&error),
        })?;
        if !(-1..=1).contains(&self.acks) {
            return Err(ErrorCode::InvalidRequiredAcks.into());
        }
        let records = records.cloned().unwrap_or_default();
        let checked = broker::produce::check_records(&records, request.header.api_version);
        let transaction = checked.map_err(|error| match error {
            RecordsError::Invalid(_) => ErrorCode::InvalidRecord.into(),
            RecordsError::Corrupt => Refusal {
                error: ErrorCode::CorruptMessage,
                message: Some("these bytes are not a record batch".to_owned()),
                leader: None,
            },
            RecordsError::UnsupportedCompression => ErrorCode::UnsupportedCompressionType.into(),
        })?;
        // After a switch, a batch must not overtake those that are still buffered.
        let is_buffered = self.has_buffer
            && (partition.is_diskless() || partition.buffered_batches() > 0)
            && (partition.led_epoch().is_some()
                || self.zone.as_ref().is_some_and(|zone| zone.stands_in(&partition)));
        Ok(Admitted { entry: ProduceEntry { partition, records, guard: None, is_buffered }, transaction })
    }
}
