//! CreateAcls and DeleteAcls: who may do what (KIP-140).

use std::collections::BTreeSet;

use metadata::acl_record;
use protocol::records::remove_access_control_entry_record::RemoveAccessControlEntryRecord;
use security::acl::{Acl, AclFilter, InvalidAcl};
use types::Uuid;

use crate::batch_records::BatchRecords;
use crate::{Controller, ControllerError, Decision, Random};

/// What became of each ACL, in their order.
pub type AclsCreated = Vec<Result<(), ControllerError>>;

/// The ACLs that each filter removed, in the order of the filters.
pub type AclsDeleted = Vec<Result<Vec<Acl>, ControllerError>>;

impl Controller {
    /// Creates ACLs. One that exists already is not written again.
    ///
    /// # Errors
    /// [`ControllerError::TooManyRecords`] refuses the request as a whole.
    pub fn decide_create_acls(
        &self,
        acls: &[Acl],
        random: Random<'_>,
    ) -> Result<Decision<AclsCreated>, ControllerError> {
        let mut created = BTreeSet::new();
        let mut records = BatchRecords::default();
        let mut outcomes = AclsCreated::with_capacity(acls.len());
        for acl in acls {
            if let Err(error) = self.check_new_acl(acl) {
                outcomes.push(Err(error));
                continue;
            }
            if !self.image().acls.has(acl) && created.insert(acl) {
                let id = self.fresh_acl_id(random);
                records.add([acl_record(id, acl).into()])?;
            }
            outcomes.push(Ok(()));
        }
        Ok(Decision::atomic(records.into_vec(), outcomes))
    }

    /// Removes the ACLs that the filters take. Each filter names all that it takes, also those that another one removes, too.
    /// A filter that takes an ACL of a team removes nothing.
    ///
    /// # Errors
    /// [`ControllerError::TooManyRecords`] refuses the request as a whole.
    pub fn decide_delete_acls(
        &self,
        filters: &[AclFilter],
    ) -> Result<Decision<AclsDeleted>, ControllerError> {
        let mut removed = BTreeSet::new();
        let mut records = BatchRecords::default();
        let mut outcomes = AclsDeleted::with_capacity(filters.len());
        for filter in filters {
            if filter.is_unknown() {
                let reason = "the filter contains a word that this controller does not know".to_owned();
                outcomes.push(Err(ControllerError::InvalidRequest { reason }));
                continue;
            }
            let (matching, mut taken) = (self.image().acls.matching(filter), Vec::new());
            if let Err(error) = matching.iter().try_for_each(|(_, acl)| self.check_not_of_team(acl)) {
                outcomes.push(Err(error));
                continue;
            }
            for (id, acl) in matching {
                if removed.insert(id) {
                    records.add([RemoveAccessControlEntryRecord { id, ..Default::default() }.into()])?;
                }
                taken.push(acl);
            }
            outcomes.push(Ok(taken));
        }
        Ok(Decision::atomic(records.into_vec(), outcomes))
    }

    fn check_new_acl(&self, acl: &Acl) -> Result<(), ControllerError> {
        match acl.validate_new() {
            // Older brokers would apply it to nobody, also if it denies something.
            Ok(()) | Err(InvalidAcl::Host(_))
                if acl.is_for_range() && !self.metadata_version().has_acl_address_ranges() =>
            {
                let reason =
                    "the host of an ACL can be a range of addresses from metadata.version 4.4-IV1 on";
                Err(ControllerError::Unsupported { reason })
            }
            Ok(()) if acl.is_for_group() => match self.image().cluster.group_acl_refusal() {
                Some(reason) => Err(ControllerError::InvalidRequest { reason }),
                None => Ok(()),
            },
            valid => valid.map_err(|reason| ControllerError::InvalidRequest { reason: reason.to_string() }),
        }
    }

    fn fresh_acl_id(&self, random: Random<'_>) -> Uuid {
        loop {
            let bytes = [random().to_be_bytes(), random().to_be_bytes()].concat();
            let id = <[u8; 16]>::try_from(bytes).ok().and_then(Uuid::from_random);
            if let Some(id) = id.filter(|id| !self.image().acls.contains(*id)) {
                return id;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use security::acl::{AclOperation, PatternType, PermissionType, ResourceType};
    use types::{ErrorCode, NodeId};

    use super::*;
    use crate::fixture::{Cluster, new_broker};

    fn acl(name: &str) -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            pattern_type: PatternType::Literal,
            resource_name: name.to_owned(),
            principal: "User:ann".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: PermissionType::Allow,
        }
    }

    fn create(cluster: &mut Cluster, acls: &[Acl]) -> Vec<ErrorCode> {
        let mut random = cluster.random();
        let decision = cluster.controller.decide_create_acls(acls, &mut random).expect("decided");
        drop(random);
        cluster.append(&decision.records);
        let code = |outcome: &Result<(), ControllerError>| match outcome {
            Ok(()) => ErrorCode::None,
            Err(error) => error.code(),
        };
        decision.response.iter().map(code).collect()
    }

    fn delete(cluster: &mut Cluster, filters: &[AclFilter]) -> AclsDeleted {
        let decision = cluster.controller.decide_delete_acls(filters).expect("decided");
        cluster.append(&decision.records);
        decision.response
    }

    fn count(cluster: &Cluster) -> usize {
        cluster.controller.image().acls.iter().count()
    }

    #[test]
    fn acls_for_groups_and_brokers_that_ignore_them_exclude_each_other() {
        let of_group = || Acl { principal: "Group:ops".to_owned(), ..acl("t") };
        assert_eq!(
            create(&mut Cluster::of(1), &[of_group(), acl("t")]),
            [ErrorCode::InvalidRequest, ErrorCode::None]
        );
        for settings in [Vec::new(), vec![config::GROUPS_CLAIM]] {
            let mut cluster = Cluster::of(0);
            cluster.register_with(NodeId(1), |new| new.features.extend(metadata::group_features(&settings)));
            let admits = |it: &Cluster| {
                it.controller.decide_register_broker(&new_broker(2), it.next_offset, it.now).is_ok()
            };
            assert!(admits(&cluster));
            assert_eq!(create(&mut cluster, &[of_group()]), [ErrorCode::None]);
            assert_eq!(admits(&cluster), settings.is_empty());
        }
    }

    #[test]
    fn an_acl_is_there_once_however_often_it_is_created() {
        let mut cluster = Cluster::of(1);
        let nameless = Acl { resource_name: String::new(), ..acl("a") };
        let codes = create(&mut cluster, &[acl("a"), nameless, acl("a"), acl("b")]);
        assert_eq!(codes, [ErrorCode::None, ErrorCode::InvalidRequest, ErrorCode::None, ErrorCode::None]);
        assert_eq!(create(&mut cluster, &[acl("b")]), [ErrorCode::None]);
        assert_eq!(count(&cluster), 2);
    }

    #[test]
    fn ranges_of_addresses_need_a_metadata_version_whose_brokers_know_them() {
        let acls = ["10.0.0.0/8", "10.0.0.0/33", "", "10.0.0.1"]
            .map(|host| Acl { host: host.to_owned(), ..acl("a") });
        let (fine, invalid, early) =
            (ErrorCode::None, ErrorCode::InvalidRequest, ErrorCode::UnsupportedVersion);
        assert_eq!(create(&mut Cluster::at("4.4-IV0"), &acls), [early, early, invalid, fine]);
        assert_eq!(create(&mut Cluster::at("4.4-IV1"), &acls), [fine, invalid, invalid, fine]);
    }

    #[test]
    fn each_filter_names_what_it_takes() {
        let mut cluster = Cluster::of(1);
        create(&mut cluster, &[acl("a"), acl("b")]);
        let only_a = AclFilter { resource_name: Some("a".to_owned()), ..AclFilter::EVERY };
        let unknown = AclFilter { operation: AclOperation::Unknown, ..AclFilter::EVERY };
        let deleted = delete(&mut cluster, &[only_a, unknown, AclFilter::EVERY]);
        assert_eq!(deleted[0], Ok(vec![acl("a")]));
        assert_eq!(deleted[1].as_ref().map_err(ControllerError::code), Err(ErrorCode::InvalidRequest));
        let mut all = deleted[2].clone().expect("taken");
        all.sort();
        assert_eq!(all, [acl("a"), acl("b")]);
        assert_eq!(count(&cluster), 0);
    }
}
