//! DescribeAcls, CreateAcls and DeleteAcls (KIP-140): access control lists.
//!
//! Examples: [`Admin::create_acls`], [`Admin::describe_acls`].

use protocol::Request;
use protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use protocol::messages::delete_acls_response::DeleteAclsMatchingAcl;
use protocol::messages::describe_acls_request::DescribeAclsRequest;
use protocol::messages::describe_acls_response::DescribeAclsResource;
pub use security::acl::{
    Acl, AclFilter, AclOperation, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD,
};

use super::ask::Target;
use super::{Admin, Outcomes, outcome, whole};
use crate::error::ClientError;

/// Builds a request or filter message from an [`AclFilter`]. The messages have the same field names.
macro_rules! with_filter {
    ($message:ident, $filter:expr) => {
        $message {
            resource_type_filter: $filter.resource_type.code(),
            resource_name_filter: $filter.resource_name.clone(),
            pattern_type_filter: $filter.pattern_type.code(),
            principal_filter: $filter.principal.clone(),
            host_filter: $filter.host.clone(),
            operation: $filter.operation.code(),
            permission_type: $filter.permission_type.code(),
            ..Default::default()
        }
    };
}

impl Admin {
    /// Returns the ACLs that match the filter.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    /// use milena_client::admin::acls::AclFilter;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    ///     # let node = embedded::Milena::builder().set("authorizer.class.name", authorizer);
    ///     # let node = node.set("super.users", "User:ANONYMOUS").start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let of_alice = AclFilter { principal: Some("User:alice".to_owned()), ..AclFilter::EVERY };
    ///     for acl in admin.describe_acls(&of_alice).await? {
    ///         println!("{} {} {}", acl.permission_type, acl.operation, acl.resource_name);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers; SECURITY_DISABLED if the cluster has no authorizer;
    /// CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn describe_acls(&self, filter: &AclFilter) -> Result<Vec<Acl>, ClientError> {
        let request = with_filter!(DescribeAclsRequest, filter);
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(DescribeAclsRequest::API, answer.error_code)?;
        Ok(answer.resources.into_iter().flat_map(acls_of).collect())
    }

    /// Adds ACLs. ACLs that exist already are not changed.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    /// use milena_client::admin::acls::{Acl, AclOperation, PatternType, PermissionType, ResourceType, WILDCARD};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    ///     # let node = embedded::Milena::builder().set("authorizer.class.name", authorizer);
    ///     # let node = node.set("super.users", "User:ANONYMOUS").start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let alice_reads_orders = Acl {
    ///         resource_type: ResourceType::Topic,
    ///         pattern_type: PatternType::Literal,
    ///         resource_name: "orders".to_owned(),
    ///         principal: "User:alice".to_owned(),
    ///         host: WILDCARD.to_owned(),
    ///         operation: AclOperation::Read,
    ///         permission_type: PermissionType::Allow,
    ///     };
    ///     for created in admin.create_acls(&[alice_reads_orders]).await?.into_values() {
    ///         created?;
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For an ACL: INVALID_REQUEST, and the errors of [`Admin::describe_acls`].
    #[io::boxed]
    pub async fn create_acls(&self, acls: &[Acl]) -> Result<Outcomes<Acl, ()>, ClientError> {
        let creations = acls.iter().map(|acl| AclCreation {
            resource_type: acl.resource_type.code(),
            resource_name: acl.resource_name.clone(),
            resource_pattern_type: acl.pattern_type.code(),
            principal: acl.principal.clone(),
            host: acl.host.clone(),
            operation: acl.operation.code(),
            permission_type: acl.permission_type.code(),
            ..Default::default()
        });
        let request = CreateAclsRequest { creations: creations.collect(), ..Default::default() };
        let answer = self
            .ask(Target::Any, &request, |answer| answer.results.first().map_or(0, |it| it.error_code))
            .await?;
        let outcomes = acls.iter().zip(answer.results).map(|(acl, result)| {
            let subject = format!("an ACL of {}", acl.principal);
            (acl.clone(), outcome(&subject, result.error_code, result.error_message, "ALTER"))
        });
        Ok(outcomes.collect())
    }

    /// Removes the ACLs that match the filter, and returns them.
    ///
    /// # Errors
    /// If no broker answers; INVALID_REQUEST if the filter has an unknown resource type, pattern type,
    /// operation or permission type; the errors of [`Admin::describe_acls`].
    #[io::boxed]
    pub async fn delete_acls(&self, filter: &AclFilter) -> Result<Vec<Acl>, ClientError> {
        let filter = with_filter!(DeleteAclsFilter, filter);
        let request = DeleteAclsRequest { filters: vec![filter], ..Default::default() };
        let answer = self
            .ask(Target::Any, &request, |answer| answer.filter_results.first().map_or(0, |it| it.error_code))
            .await?;
        let mut removed = Vec::new();
        for result in answer.filter_results {
            outcome("the ACLs", result.error_code, result.error_message, "ALTER")?;
            for acl in result.matching_acls {
                outcome("the ACLs", acl.error_code, acl.error_message.clone(), "ALTER")?;
                removed.push(removed_acl(acl));
            }
        }
        Ok(removed)
    }
}

fn acls_of(resource: DescribeAclsResource) -> Vec<Acl> {
    let DescribeAclsResource { resource_type, resource_name, pattern_type, acls, .. } = resource;
    let acl = |acl: protocol::messages::describe_acls_response::AclDescription| Acl {
        resource_type: ResourceType::from_code(resource_type),
        pattern_type: PatternType::from_code(pattern_type),
        resource_name: resource_name.clone(),
        principal: acl.principal,
        host: acl.host,
        operation: AclOperation::from_code(acl.operation),
        permission_type: PermissionType::from_code(acl.permission_type),
    };
    acls.into_iter().map(acl).collect()
}

fn removed_acl(acl: DeleteAclsMatchingAcl) -> Acl {
    Acl {
        resource_type: ResourceType::from_code(acl.resource_type),
        pattern_type: PatternType::from_code(acl.pattern_type),
        resource_name: acl.resource_name,
        principal: acl.principal,
        host: acl.host,
        operation: AclOperation::from_code(acl.operation),
        permission_type: PermissionType::from_code(acl.permission_type),
    }
}
