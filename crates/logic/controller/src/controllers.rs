//! ControllerRegistration (KIP-919): a controller sends its endpoints and supported features. UnregisterController (KIP-1312):
//! one that will not come back is forgotten, so that its supported features no longer limit the cluster's.

use std::collections::BTreeMap;

use metadata::{Endpoint, VersionRange};
use protocol::records::register_controller_record::{
    ControllerEndpoint, ControllerFeature, RegisterControllerRecord,
};
use protocol::records::unregister_controller_record::UnregisterControllerRecord;
use types::{NodeId, Uuid};

use crate::{Controller, ControllerError, Decision};

/// The registration of a controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewController {
    /// Its `node.id`.
    pub id: NodeId,
    /// Drawn at random at each start.
    pub incarnation_id: Uuid,
    /// Endpoints by the names of their listeners.
    pub listeners: BTreeMap<String, Endpoint>,
    /// Levels that it supports.
    pub features: BTreeMap<String, VersionRange>,
}

impl Controller {
    /// Registers a controller, or replaces its registration.
    ///
    /// # Errors
    /// If the metadata version does not support controller registrations.
    pub fn decide_register_controller(&self, new: &NewController) -> Result<Decision<()>, ControllerError> {
        if !self.metadata_version().has_controller_registration() {
            return Err(ControllerError::Unsupported {
                reason: "controllers do not register at this metadata version",
            });
        }
        let end_points = new.listeners.iter().map(|(name, it)| ControllerEndpoint {
            name: name.clone(),
            host: it.host.clone(),
            port: it.port,
            security_protocol: it.security_protocol.id(),
            ..Default::default()
        });
        let features = new.features.iter().map(|(name, range)| ControllerFeature {
            name: name.clone(),
            min_supported_version: range.min,
            max_supported_version: range.max,
            ..Default::default()
        });
        let record = RegisterControllerRecord {
            controller_id: new.id.0,
            incarnation_id: new.incarnation_id,
            zk_migration_ready: false,
            end_points: end_points.collect(),
            features: features.collect(),
            ..Default::default()
        };
        Ok(Decision::atomic(vec![record.into()], ()))
    }

    /// Removes the registration of a controller. It stays a voter if it is one, and registers again if it runs.
    ///
    /// # Errors
    /// For this controller itself, at a metadata version before 4.4-IV2, and if no controller has this id.
    pub fn decide_unregister_controller(&self, id: NodeId) -> Result<Decision<()>, ControllerError> {
        if id == self.settings.node_id {
            return Err(ControllerError::InvalidRequest {
                reason: format!("controller {id} is the active one"),
            });
        }
        if !self.metadata_version().has_controller_unregistration() {
            return Err(ControllerError::Unsupported {
                reason: "controllers can be unregistered from metadata.version 4.4-IV2 on",
            });
        }
        if self.image().cluster.controller(id).is_none() {
            return Err(ControllerError::UnknownController { id });
        }
        let record = UnregisterControllerRecord { controller_id: id.0, ..Default::default() };
        Ok(Decision::atomic(vec![record.into()], ()))
    }
}

#[cfg(test)]
mod tests {
    use types::ErrorCode;

    use super::*;
    use crate::fixture::Cluster;

    fn with_second_controller(version: &str) -> Cluster {
        let mut cluster = Cluster::at(version);
        let (listeners, features) = Default::default();
        let new =
            NewController { id: NodeId(2), incarnation_id: Uuid::from_halves(2, 2), listeners, features };
        let registered = cluster.controller.decide_register_controller(&new).expect("controllers register");
        cluster.append(&registered.records);
        cluster
    }

    fn unregister(cluster: &mut Cluster, id: i32) -> Result<(), ErrorCode> {
        let decided =
            cluster.controller.decide_unregister_controller(NodeId(id)).map_err(|error| error.code())?;
        cluster.append(&decided.records);
        Ok(())
    }

    #[test]
    fn another_controller_is_unregistered_once() {
        let mut cluster = with_second_controller("4.4-IV2");
        assert_eq!(unregister(&mut cluster, 1), Err(ErrorCode::InvalidRequest), "it is the active one");
        assert_eq!(unregister(&mut cluster, 2), Ok(()));
        assert!(cluster.controller.image().cluster.controller(NodeId(2)).is_none());
        assert_eq!(unregister(&mut cluster, 2), Err(ErrorCode::ControllerIdNotRegistered));
    }

    #[test]
    fn older_nodes_get_no_record_that_they_cannot_read() {
        assert_eq!(unregister(&mut with_second_controller("4.4-IV1"), 2), Err(ErrorCode::UnsupportedVersion));
    }
}
