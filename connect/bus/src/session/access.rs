//! Who may do what. The brokers are asked with the login of the user.

use std::collections::BTreeSet;
use std::sync::Arc;

use client::admin::acls::AclOperation;

use super::Session;
use crate::error::{Error, Outcome};
use crate::names::{self, BUS_BYTES_MAX, DEFAULT_BUS};
use crate::rights::{Author, Need, Rights};
use crate::store::BusState;

/// Whose rules, sources and replays in a bus a user may change.
pub(super) struct Ownership<'a> {
    user: Option<&'a str>,
    pub has_all: bool,
}

impl Ownership<'_> {
    pub fn has(&self, author: &Option<String>) -> bool {
        self.has_all || self.user.is_some() && self.user == author.as_deref()
    }

    pub fn require(&self, author: &Option<String>, name: &str) -> Outcome {
        let reason = || {
            format!(
                "{name} belongs to another user, so this needs the Alter permission on the topic of the bus"
            )
        };
        self.has(author).then_some(()).ok_or_else(|| Error::Forbidden(reason()))
    }
}

impl Session {
    /// Whether the user has the right Alter on the cluster.
    #[io::boxed]
    pub async fn is_operator(&self) -> Outcome<bool> {
        let Some(login) = &self.login else { return Ok(true) };
        Ok(AclOperation::Alter.is_in(login.admin().authorized_cluster_operations().await?.unwrap_or(0)))
    }

    pub(super) async fn require_operator(&self) -> Outcome {
        let refusal = Error::Forbidden("this request needs the Alter permission on the cluster".into());
        self.is_operator().await?.then_some(()).ok_or(refusal)
    }

    /// For each need, whether the user has it.
    pub(super) async fn allows(&self, needs: &[Need<'_>]) -> Outcome<Vec<bool>> {
        let Some(login) = &self.login else { return Ok(vec![true; needs.len()]) };
        let names = Vec::from_iter(BTreeSet::from_iter(needs.iter().map(|(_, topic)| topic.to_string())));
        let rights = login.admin().authorized_operations_on_names(&names).await?;
        Ok(needs.iter().map(|(it, topic)| rights.get(*topic).is_some_and(|bits| it.is_in(*bits))).collect())
    }

    pub(super) async fn require(&self, needs: &[Need<'_>]) -> Outcome {
        match needs.iter().zip(self.allows(needs).await?).find(|(_, is_allowed)| !is_allowed) {
            Some(((it, topic), _)) => Err(Error::Forbidden(format!(
                "this request needs the {it:?} permission on the topic {topic}"
            ))),
            None => Ok(()),
        }
    }

    pub(super) async fn ownership(&self, bus: &str) -> Outcome<Ownership<'_>> {
        Ok(Ownership { user: self.user(), has_all: self.allows(&[(AclOperation::Alter, bus)]).await?[0] })
    }

    /// The user, as the author of something that goes on needing these rights.
    pub(super) async fn author(&self, needs: &[Need<'_>]) -> Outcome<Author> {
        let Some(login) = &self.login else { return Ok(Author::default()) };
        self.require(needs).await?;
        let unreadable = |error| {
            Error::Unavailable(format!("the worker has to read the ACLs and the users, and cannot: {error}"))
        };
        let rights = Rights::read(&self.buses.admin).await.map_err(unreadable)?;
        let reason = "the worker could not check your permissions later: authenticate as a user who has ACLs for all hosts, \
             on topics that are denied to no group";
        match (login.token(), self.is_operator().await?) {
            (Some(token), true) => Ok(rights.author_with_token(token.reveal(), needs)),
            (_, is_operator) => {
                rights.author(self.user(), is_operator, needs).ok_or(Error::Forbidden(reason.into()))
            }
        }
    }

    /// The newest state of a bus, on which the user needs a right. Until its first use, the default bus is empty and has no id.
    pub(super) async fn state(&self, name: &str, right: AclOperation) -> Outcome<Arc<BusState>> {
        names::check("bus", name, BUS_BYTES_MAX)?;
        self.require(&[(right, name)]).await?;
        self.store.refresh().await?;
        let unused =
            || (name == DEFAULT_BUS).then(|| Arc::new(BusState { name: name.into(), ..BusState::default() }));
        self.store.bus(name).or_else(unused).ok_or_else(|| Error::NotFound(format!("the bus {name}")))
    }

    pub(super) fn check_topic(&self, name: &str) -> Outcome {
        match names::is_internal(name) || self.buses.worker_topics.iter().any(|own| own == name) {
            true => {
                Err(Error::Invalid(format!("{name} is a topic of the brokers, the workers or the buses")))
            }
            false => Ok(()),
        }
    }
}
