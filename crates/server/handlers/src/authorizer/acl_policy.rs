//! Access control by the ACLs in the metadata, as Kafka's StandardAuthorizer has it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use metadata::{AclsImage, ClusterImage, MetadataImage};
use net::ConnectionContext;
use security::acl::{
    AclOperation, CLUSTER_NAME, Client, Decision, IfNoAcl, PatternType, ResourceType, StandardAuthorizer,
};
use security::{GroupSource, Identity, Principal};
use tokio::time::Instant;
use types::Mutex;

use crate::authorizer::{AccessPolicy, Operation, Resource, audit_details};

/// The same refusal is logged no more often.
const LOG_PAUSE: Duration = Duration::from_secs(1);

/// Different refusals that are logged within [`LOG_PAUSE`].
const LOGGED_MAX: usize = 100;

/// The rules of a node. They follow its metadata by [`AclPolicy::apply`].
#[derive(Debug)]
pub struct AclPolicy {
    /// Without ACLs: whom the settings let do everything.
    settings: StandardAuthorizer,
    current: ArcSwap<StandardAuthorizer>,
    /// `None` before the first image.
    applied: Mutex<Option<Applied>>,
    /// The nodes of the last image, and those of them that the log has named for not reading each source of groups.
    nodes: Mutex<(ClusterImage, [Option<String>; 2])>,
    /// Whether there are ACLs for groups, and some node has a source of groups.
    uses_groups: AtomicBool,
    logged: Mutex<(Instant, BTreeSet<String>)>,
}

/// Requests read the current authorizer without a lock, so it cannot change. Two take turns instead: a copy for each change would cost
/// time in proportion to the number of ACLs.
#[derive(Debug)]
struct Applied {
    /// The ACLs of the current authorizer.
    acls: AclsImage,
    /// The authorizer before it, with its ACLs.
    previous: Option<(Arc<StandardAuthorizer>, AclsImage)>,
}

impl AclPolicy {
    /// Rules that let nobody do anything but the super users, until the first image is applied.
    pub fn new(super_users: Vec<Principal>, if_no_acl: IfNoAcl) -> Self {
        let empty = StandardAuthorizer::new(super_users.clone(), IfNoAcl::Deny);
        Self {
            settings: StandardAuthorizer::new(super_users, if_no_acl),
            current: ArcSwap::from_pointee(empty),
            applied: Mutex::default(),
            nodes: Mutex::default(),
            uses_groups: AtomicBool::new(false),
            logged: Mutex::new((Instant::now(), BTreeSet::new())),
        }
    }

    /// Decides by the ACLs of this image from now on.
    pub fn apply(&self, image: &MetadataImage) {
        let mut applied = self.applied.lock();
        // Most changes of the metadata are about something else.
        let has_same_acls = applied.as_ref().is_some_and(|it| it.acls == image.acls);
        self.follow_nodes(image, has_same_acls);
        if has_same_acls {
            return;
        }
        let (mut authorizer, acls) = match applied.take() {
            None => (Arc::new(self.settings.clone()), None),
            Some(Applied { acls, previous: None }) => (self.current.load_full(), Some(acls)),
            // It takes the same steps as the current one, so that both name the same ACL for a decision.
            Some(Applied { acls, previous: Some((mut previous, older)) }) => {
                acls.update(&older, Arc::make_mut(&mut previous));
                (previous, Some(acls))
            }
        };
        image.acls.update(&acls.clone().unwrap_or_default(), Arc::make_mut(&mut authorizer));
        let replaced = self.current.swap(authorizer);
        *applied = Some(Applied { acls: image.acls.clone(), previous: acls.map(|acls| (replaced, acls)) });
    }

    /// Notes whether the cluster uses groups, and names the nodes that lack a setting for them.
    fn follow_nodes(&self, image: &MetadataImage, has_same_acls: bool) {
        let mut known = self.nodes.lock();
        if has_same_acls && known.0.is_same(&image.cluster) {
            return;
        }
        let uses_groups = image.cluster.uses_groups() && image.acls.has_groups();
        self.uses_groups.store(uses_groups, Ordering::Relaxed);
        for source in GroupSource::ALL {
            let (setting, is_read) = (source.setting(), image.cluster.reads_groups_from(source));
            let lacking = image.cluster.nodes_without(setting).filter(|_| is_read && uses_groups);
            if let Some(nodes) = lacking.as_deref().filter(|_| lacking != known.1[source as usize]) {
                tracing::warn!(
                    nodes,
                    setting,
                    "nodes lack this setting: users that need it get no group's permissions there, and every group's denials"
                );
            }
            known.1[source as usize] = lacking;
        }
        known.0 = image.cluster.clone();
    }

    fn who<'a>(&self, client: &ConnectionContext, identity: &'a Identity) -> Client<'a> {
        let user = Client::new(&identity.principal, client.peer_ip());
        match &identity.groups {
            Some(groups) => user.with_groups(groups.principals()),
            None => self.without_groups(user),
        }
    }

    /// A client whose credentials say nothing about groups may be in any of them.
    fn without_groups<'a>(&self, user: Client<'a>) -> Client<'a> {
        match self.uses_groups.load(Ordering::Relaxed) && !self.is_node(user) {
            true => user.with_unknown_groups(),
            false => user,
        }
    }

    /// Whether an ACL with the user's name lets it act as a node. The denial of a group must not cut nodes off from each other.
    fn is_node(&self, user: Client<'_>) -> bool {
        let authorizer = self.current.load();
        let decision =
            authorizer.authorize(user, AclOperation::ClusterAction, ResourceType::Cluster, CLUSTER_NAME);
        matches!(decision, Decision::AllowedBy(acl) if !acl.is_for_everybody())
    }

    /// Whether the client may do it, and what decides so.
    pub(super) fn rule(
        &self,
        client: &ConnectionContext,
        operation: Operation,
        resource: Resource<'_>,
    ) -> (bool, String) {
        let operation = AclOperation::from_code(operation as i8);
        let Some((kind, name)) = pattern(resource) else {
            return (self.decide(client, operation, resource), "the right on some topic".to_owned());
        };
        let (authorizer, identity) = (self.current.load(), client.identity());
        let decision = authorizer.authorize(self.who(client, &identity), operation, kind, name);
        let rule = match decision {
            Decision::SuperUser => "super user".to_owned(),
            Decision::AllowedBy(acl) | Decision::DeniedBy(acl) => audit_details::of_acl(acl),
            Decision::NoAclApplies | Decision::NoAclFound(IfNoAcl::Deny) => "no ACL".to_owned(),
            Decision::NoAclFound(IfNoAcl::Allow) => "no ACL (allow.everyone.if.no.acl.found)".to_owned(),
        };
        (decision.is_allowed(), rule)
    }

    /// Whether an ACL with the literal name of the resource allows it, and none denies it.
    pub(super) fn allows_by_name(
        &self,
        client: &ConnectionContext,
        operation: Operation,
        resource: Resource<'_>,
    ) -> bool {
        let Some((kind, name)) = pattern(resource) else { return false };
        let (authorizer, identity) = (self.current.load(), client.identity());
        let operation = AclOperation::from_code(operation as i8);
        let decision = authorizer.authorize(self.who(client, &identity), operation, kind, name);
        matches!(decision, Decision::AllowedBy(acl) if acl.pattern_type == PatternType::Literal && acl.resource_name == name)
    }

    fn decide(&self, client: &ConnectionContext, operation: AclOperation, resource: Resource<'_>) -> bool {
        let authorizer = self.current.load();
        let identity;
        let who = match client.plain_user() {
            Some(user) => self.without_groups(Client::new(user, client.peer_ip())),
            None => {
                identity = client.identity();
                self.who(client, &identity)
            }
        };
        match pattern(resource) {
            Some((kind, name)) => authorizer.authorize(who, operation, kind, name).is_allowed(),
            None => authorizer.authorize_by_resource_type(who, operation, ResourceType::Topic),
        }
    }

    fn log_refusal(&self, client: &ConnectionContext, operation: AclOperation, resource: Resource<'_>) {
        let Some((kind, name)) = pattern(resource) else { return };
        let (principal, host) = (client.principal(), client.peer_ip());
        let line = format!("{principal} {host:?} {operation} {kind} {name}");
        let mut logged = self.logged.lock();
        if logged.0.elapsed() >= LOG_PAUSE {
            *logged = (Instant::now(), BTreeSet::new());
        }
        if logged.1.len() < LOGGED_MAX && logged.1.insert(line) {
            let host = host.map(tracing::field::display);
            tracing::info!(%principal, host, %operation, resource_type = %kind, resource = name, "access denied");
        }
    }
}

/// The type and the name of a resource; `None` for any topic.
pub(super) fn pattern(resource: Resource<'_>) -> Option<(ResourceType, &str)> {
    Some(match resource {
        Resource::AnyTopic => return None,
        Resource::Cluster => (ResourceType::Cluster, CLUSTER_NAME),
        Resource::Topic(name) => (ResourceType::Topic, name),
        Resource::Group(name) => (ResourceType::Group, name),
        Resource::TransactionalId(name) => (ResourceType::TransactionalId, name),
        Resource::DelegationToken(id) => (ResourceType::DelegationToken, id),
        Resource::User(name) => (ResourceType::User, name),
    })
}

impl AccessPolicy for AclPolicy {
    fn allows(&self, client: &ConnectionContext, operation: Operation, resource: Resource<'_>) -> bool {
        let operation = AclOperation::from_code(operation as i8);
        let is_allowed = self.decide(client, operation, resource);
        if !is_allowed {
            self.log_refusal(client, operation, resource);
        }
        is_allowed
    }

    fn would_allow(&self, client: &ConnectionContext, operation: Operation, resource: Resource<'_>) -> bool {
        self.decide(client, AclOperation::from_code(operation as i8), resource)
    }

    fn keeps_acls(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Authorizer;

    #[test]
    fn two_authorizers_take_turns_and_a_reader_keeps_its_acls() {
        let (policy, mut image) = (AclPolicy::new(Vec::new(), IfNoAcl::Deny), MetadataImage::default());
        let mut add = |id| {
            let acl = metadata::acl_of_record(&Default::default());
            image.replay(&metadata::acl_record(types::Uuid::from_bytes([id; 16]), &acl).into()).unwrap();
            policy.apply(&image);
            assert_eq!(policy.current.load().len(), usize::from(id));
            Arc::as_ptr(&policy.current.load())
        };
        let used = Vec::from_iter((1..=20).map(&mut add));
        assert!(used.windows(3).all(|it| it[0] == it[2]), "no authorizer is copied");
        let reader = policy.current.load_full();
        (21..25).for_each(|id| _ = add(id));
        assert_eq!(reader.len(), 20);
    }

    #[test]
    fn an_acl_for_everybody_makes_nobody_a_node() {
        let mut authorizer = StandardAuthorizer::new([], IfNoAcl::Deny);
        for (id, principal) in [(1, "User:*"), (2, "User:broker")] {
            let acl = security::acl::Acl {
                resource_type: ResourceType::Cluster,
                pattern_type: PatternType::Literal,
                resource_name: CLUSTER_NAME.to_owned(),
                principal: principal.to_owned(),
                host: "*".to_owned(),
                operation: AclOperation::All,
                permission_type: security::acl::PermissionType::Allow,
            };
            authorizer.insert(types::Uuid::from_bytes([id; 16]), acl);
        }
        let policy = AclPolicy::new(Vec::new(), IfNoAcl::Deny);
        policy.current.store(Arc::new(authorizer));
        assert!(policy.is_node(Client::new(&Principal::user("broker"), None)));
        assert!(!policy.is_node(Client::new(&Principal::user("guest"), None)));
    }

    #[tokio::test(start_paused = true)]
    async fn what_is_refused_is_logged_and_what_is_only_not_seen_is_not() {
        let policy = Arc::new(AclPolicy::new(Vec::new(), IfNoAcl::Deny));
        let client = ConnectionContext::new(0, "SECURE".into(), None, None);
        let logged = || policy.logged.lock().1.len();
        assert!(!policy.would_allow(&client, Operation::Create, Resource::Cluster));
        assert!(!policy.allows(&client, Operation::Write, Resource::AnyTopic));
        assert_eq!(Authorizer::Policy(policy.clone()).allowed_operations(&client, Resource::Topic("t")), 0);
        assert_eq!(logged(), 0);
        // The first refusal of most clients: they look for the topic or their coordinator.
        assert!(!policy.allows(&client, Operation::Describe, Resource::Topic("t")));
        assert!(!policy.allows(&client, Operation::Describe, Resource::Group("g")));
        assert!(!policy.allows(&client, Operation::Describe, Resource::Group("g")));
        assert_eq!(logged(), 2);
    }
}
