//! The resources of ACLs, on the command line.

use clap::Args;
use client::admin::acls::{AclFilter, CLUSTER_NAME, PatternType, ResourceType};
use operations::acls::principal;
use operations::completion;

/// What an ACL protects.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Resources", group(clap::ArgGroup::new("resource").multiple(true)))]
pub struct ResourceArguments {
    /// Topics; "*" is every topic.
    #[arg(long = "topic", value_name = "TOPIC", group = "resource", add = completion::topics())]
    pub topics: Vec<String>,

    /// Groups; "*" is every group.
    #[arg(long = "group", value_name = "GROUP", group = "resource", add = completion::groups())]
    pub groups: Vec<String>,

    /// Transactional ids; "*" is every one.
    #[arg(long = "transactional-id", value_name = "ID", group = "resource", add = completion::transactional_ids())]
    pub transactional_ids: Vec<String>,

    /// Users as the owners of delegation tokens, for create-tokens and describe-tokens; "*" is every user.
    #[arg(long = "user", value_name = "OWNER", group = "resource", value_parser = principal::as_resource, add = completion::scram_users())]
    pub users: Vec<String>,

    /// Delegation tokens, for describe, which reveals their HMACs; "*" is every token.
    #[arg(long = "token", value_name = "ID", group = "resource", allow_hyphen_values = true)]
    pub tokens: Vec<String>,

    /// The cluster as a whole.
    #[arg(id = "of_cluster", long = "cluster", group = "resource")]
    pub cluster: bool,

    /// The names are prefixes: the ACL is for every name that starts with one of them.
    #[arg(long, requires = "resource")]
    pub prefix: bool,
}

impl ResourceArguments {
    /// The named resources.
    pub(super) fn named(&self) -> Vec<(ResourceType, &str)> {
        let all = [
            (ResourceType::Topic, &self.topics),
            (ResourceType::Group, &self.groups),
            (ResourceType::TransactionalId, &self.transactional_ids),
            (ResourceType::User, &self.users),
            (ResourceType::DelegationToken, &self.tokens),
        ];
        let named = all.into_iter().flat_map(|(kind, names)| names.iter().map(move |name| (kind, &**name)));
        named.chain(self.cluster.then_some((ResourceType::Cluster, CLUSTER_NAME))).collect()
    }

    /// The same resources without whitespace around their names.
    pub(super) fn trimmed(&self) -> Self {
        let trimmed = |names: &[String]| names.iter().map(|name| name.trim().to_owned()).collect();
        Self {
            topics: trimmed(&self.topics),
            groups: trimmed(&self.groups),
            transactional_ids: trimmed(&self.transactional_ids),
            users: self.users.iter().map(|user| principal::trimmed(user)).collect(),
            tokens: trimmed(&self.tokens),
            ..*self
        }
    }

    /// How the names of new ACLs are compared. The cluster has only one name.
    pub(super) fn pattern_type(&self, kind: ResourceType) -> PatternType {
        match self.prefix && kind != ResourceType::Cluster {
            true => PatternType::Prefixed,
            false => PatternType::Literal,
        }
    }

    /// A filter for each named resource; one for everything if none is named. `names` is how the names are compared.
    pub(super) fn filters(&self, names: impl Fn(ResourceType) -> PatternType) -> Vec<AclFilter> {
        let filter = |(kind, name): (ResourceType, &str)| AclFilter {
            resource_type: kind,
            resource_name: Some(name.to_owned()),
            pattern_type: names(kind),
            ..AclFilter::EVERY
        };
        match self.named() {
            named if named.is_empty() => vec![AclFilter::EVERY],
            named => named.into_iter().map(filter).collect(),
        }
    }
}
