//! Rules for manually assigned replicas.

use types::NodeId;

use crate::Controller;
use crate::error::AssignmentError;

impl Controller {
    /// Checks one partition's replicas. `count` is the required number, if there is one.
    pub(crate) fn check_manual_assignment(
        &self,
        replicas: &[NodeId],
        count: Option<usize>,
    ) -> Result<(), AssignmentError> {
        if replicas.is_empty() {
            return Err(AssignmentError::NoReplicas);
        }
        let mut sorted = replicas.to_vec();
        sorted.sort();
        for (index, id) in sorted.iter().enumerate() {
            let broker =
                self.image().cluster.broker(*id).ok_or(AssignmentError::UnknownBroker { id: *id })?;
            if !broker.has_uncordoned_directories() {
                return Err(AssignmentError::CordonedBroker { id: *id });
            }
            if index > 0 && sorted[index - 1] == *id {
                return Err(AssignmentError::RepeatedBroker { id: *id });
            }
        }
        match count {
            Some(expected) if expected != replicas.len() => {
                Err(AssignmentError::ReplicaCount { found: replicas.len(), expected })
            }
            _ => Ok(()),
        }
    }
}
