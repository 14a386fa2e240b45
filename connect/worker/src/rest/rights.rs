//! Who may send a request. The brokers tell the rights of a user.
//!
//! | request | needs |
//! |---|---|
//! | `/metrics` | a login |
//! | any other GET | Describe on the cluster |
//! | any other method, and the secrets in responses | Alter on the cluster |
//! | for the connectors of a team, and for plug-ins | or Alter on the topics of the team |
//!
//! Without authentication, everybody may do everything, but sees no secrets unless the worker has `milena.logins=never`.

use client::admin::Admin;
use client::admin::acls::AclOperation;

use crate::error::Error;
use crate::settings::Teams;

/// The connectors that a request may be about.
pub(super) enum Reach {
    All,
    /// All, but without their secrets, because the caller is unknown.
    Anonymous,
    /// All, but with their secrets only those of the teams with these prefixes.
    Described(Vec<String>),
    /// Those of the teams with these prefixes.
    Teams(Vec<String>),
}

impl Reach {
    /// Fails if the user may not send requests to this path at all.
    pub(super) async fn of(user: &Admin, teams: &Teams, path: &str, only_reads: bool) -> Result<Self, Error> {
        if path.trim_end_matches('/') == "/metrics" {
            return Ok(Self::Described(Vec::new()));
        }
        let granted = user.authorized_cluster_operations().await?.unwrap_or(0);
        if AclOperation::Alter.is_in(granted) {
            return Ok(Self::All);
        }
        let mut own = Vec::new();
        if !teams.is_empty() && !path.starts_with("/admin") {
            let allowed = user.authorized_operations_on_names(&teams.guards()).await?;
            own.extend(
                allowed
                    .into_iter()
                    .filter(|(_, it)| AclOperation::Alter.is_in(*it))
                    .map(|(prefix, _)| prefix),
            );
        }
        let needed = if only_reads { AclOperation::Describe } else { AclOperation::Alter };
        match own.is_empty() {
            _ if needed.is_in(granted) => Ok(Self::Described(own)),
            true => Err(Error::Status(
                403,
                format!("this request needs the {needed:?} permission on the cluster"),
            )),
            false => Ok(Self::Teams(own)),
        }
    }

    /// Whether the user may change this connector.
    pub(super) fn manages(&self, teams: &Teams, connector: &str) -> bool {
        match self {
            Self::All | Self::Anonymous => true,
            Self::Teams(own) | Self::Described(own) => {
                !bus::is_router_name(connector)
                    && teams.of(connector).is_some_and(|team| own.contains(&team.guard()))
            }
        }
    }

    pub(super) fn check(&self, teams: &Teams, connector: &str) -> Result<(), Error> {
        match self {
            Self::Teams(own) if !self.manages(teams, connector) => Err(Error::Status(
                403,
                format!("the names of your connectors begin with {}", own.join(" or ")),
            )),
            _ => Ok(()),
        }
    }
}
