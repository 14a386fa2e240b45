//! AlterTeams: teams change together with their ACLs.
//!
//! | file | what |
//! |---|---|
//! | this one | changes of teams, by users, links and restores |
//! | `limits` | the limits on partitions, replication and retention |
//! | `leases` | rates and storage, which brokers enforce |
//!
//! *Invariant:* every ACL that follows from a team exists. It is removed by changing the team, and in no other way.

mod leases;
mod limits;
#[cfg(test)]
mod teams_test;

use std::collections::BTreeSet;

use metadata::{MetadataRecord, TEAMS, team_of_record, team_records};
use protocol::link_codes::LinkState;
use protocol::records::config_record::ConfigRecord;
use protocol::records::remove_access_control_entry_record::RemoveAccessControlEntryRecord;
use security::acl::Acl;
use teams::{Action, Change, Key, Limit, Teams};

pub(crate) use self::limits::TeamBudget;
use crate::batch_records::BatchRecords;
use crate::{Controller, ControllerError, Decision, Random};

impl Controller {
    /// Makes all of these changes or none. The response names existing topics that are outside their new limits; they stay as they are.
    ///
    /// # Errors
    /// If a change is not valid, a link copies the team, or a node would ignore it.
    pub fn decide_alter_teams(
        &self,
        changes: &[Change],
        validate_only: bool,
        random: Random<'_>,
    ) -> Result<Decision<Vec<String>>, ControllerError> {
        let before = &self.image().teams;
        for change in changes {
            let link = before.get(&change.team).and_then(|team| team.get(Key::Link)?.parse().ok());
            let link = link.and_then(|id| self.image().links.by_id(id));
            if let Some(link) = link.filter(|it| LinkState::of(it.state) != LinkState::Stopped) {
                let reason = format!(
                    "the link {} copies team {}: change it in the source cluster",
                    link.name, change.team
                );
                return Err(ControllerError::InvalidRequest { reason });
            }
        }
        let after = before.changed(changes)?;
        let records = self.records_for_teams(&after, random)?;
        let violations = self.violations(&after);
        Ok(Decision::atomic(if validate_only { Vec::new() } else { records }, violations))
    }

    /// The records that replace the teams with `after`, and their ACLs.
    pub(crate) fn records_for_teams(
        &self,
        after: &Teams,
        random: Random<'_>,
    ) -> Result<Vec<MetadataRecord>, ControllerError> {
        let (image, before) = (self.image(), &self.image().teams);
        let (mut wanted, mut unwanted) = (BTreeSet::<Acl>::new(), BTreeSet::<Acl>::new());
        for name in after.changed_since(before) {
            wanted.extend(after.acls_of(name));
            unwanted.extend(before.acls_of(name).into_iter().filter(|acl| after.granting(acl).is_none()));
        }
        let is_new = |name: &str| before.get(name).is_none();
        let has_new_limits = |name: &str| {
            let is_stricter =
                |it: &Limit| it.is_stricter(after.limits(name).get(*it), before.limits(name).get(*it));
            after.get(name).is_some() && Limit::ALL.iter().any(is_stricter)
        };
        if after.changed_since(before).any(|name| is_new(name) || has_new_limits(name)) {
            self.check_nodes_know_teams()?;
        }
        let mut records = BatchRecords::default();
        records.add(team_records(before, after))?;
        let removed = unwanted.iter().flat_map(|acl| image.acls.ids_of(acl));
        records.add(removed.map(|id| RemoveAccessControlEntryRecord { id, ..Default::default() }.into()))?;
        let created = self.decide_create_acls(&Vec::from_iter(wanted), random)?;
        created.response.into_iter().collect::<Result<(), _>>()?;
        records.add(created.records)?;
        Ok(records.into_vec())
    }

    /// Adds the settings of teams from a backup, one by one. Each that this cluster does not accept is added to `refusals`.
    pub(crate) fn restore_teams(
        &self,
        settings: &[&ConfigRecord],
        refusals: &mut Vec<String>,
        random: Random<'_>,
    ) -> Vec<MetadataRecord> {
        let mut after = self.image().teams.clone();
        for record in settings {
            let team = team_of_record(record).unwrap_or_default();
            let is_new = after.get(team).is_none() && Key::parse(&record.name) == Some(Key::Prefix);
            let action = if is_new { Action::Create } else { Action::Update };
            let settings = vec![(record.name.clone(), record.value.clone())];
            match after.changed(&[Change { settings, ..Change::new(team, action) }]) {
                Ok(changed) => after = changed,
                Err(error) => refusals.push(format!("the setting {} of a team: {error}", record.name)),
            }
        }
        self.records_for_teams(&after, random).unwrap_or_else(|error| {
            refusals.push(format!("teams: {error}"));
            Vec::new()
        })
    }

    /// Rejects the removal of an ACL that follows from a team.
    pub(crate) fn check_not_of_team(&self, acl: &Acl) -> Result<(), ControllerError> {
        self.image().teams.granting(acl).map_or(Ok(()), |team| {
            Err(ControllerError::AclOfTeam { team: team.name().to_owned(), principal: acl.principal.clone() })
        })
    }

    fn check_nodes_know_teams(&self) -> Result<(), ControllerError> {
        if !self.metadata_version().has_controller_registration() {
            return Err(ControllerError::Unsupported {
                reason: "teams and limits need metadata.version 3.7-IV0 or later",
            });
        }
        self.image().cluster.nodes_without(TEAMS).map_or(Ok(()), |nodes| {
            let reason =
                format!("{nodes} would ignore teams and limits: upgrade or unregister such nodes first");
            Err(ControllerError::InvalidRequest { reason })
        })
    }
}
