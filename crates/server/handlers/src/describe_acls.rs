//! DescribeAcls (key 29), versions 1–3: the access rules that a filter matches (KIP-140).
//!
//! v1 (KIP-290) types of patterns; v2 flexible; v3 (KIP-373) the resource type User. Broker and controller listeners.
//! Needs DESCRIBE on the cluster. Errors: CLUSTER_AUTHORIZATION_FAILED; SECURITY_DISABLED without an authorizer, which
//! MirrorMaker 2 and clients that guess a broker's version by the APIs it serves wait for.

use std::collections::BTreeMap;

use metadata::MetadataImage;
use net::Request;
use protocol::messages::describe_acls_request::DescribeAclsRequest;
use protocol::messages::describe_acls_response::{
    AclDescription, DescribeAclsResource, DescribeAclsResponse,
};
use security::acl::{Acl, AclFilter, AclOperation, PatternType, PermissionType, ResourceType};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled;
use crate::exchange::{self, Handled};

/// Answers from the node's image.
pub(crate) fn handle(image: &MetadataImage, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: DescribeAclsRequest = exchange::decode(request)?;
    let mut response = DescribeAclsResponse::default();
    match controlled::check_acls(authorizer, request, Operation::Describe) {
        Ok(()) => response.resources = resources(image, &filter(body)),
        Err((error, message)) => {
            response.error_code = error.code();
            response.error_message = Some(message);
        }
    }
    exchange::answer(&request.header, &response)
}

fn filter(body: DescribeAclsRequest) -> AclFilter {
    AclFilter {
        resource_type: ResourceType::from_code(body.resource_type_filter),
        resource_name: body.resource_name_filter,
        pattern_type: PatternType::from_code(body.pattern_type_filter),
        principal: body.principal_filter,
        host: body.host_filter,
        operation: AclOperation::from_code(body.operation),
        permission_type: PermissionType::from_code(body.permission_type),
    }
}

/// What the filter takes, by resource.
fn resources(image: &MetadataImage, filter: &AclFilter) -> Vec<DescribeAclsResource> {
    let mut resources: BTreeMap<_, Vec<AclDescription>> = BTreeMap::new();
    for (_, acl) in image.acls.matching(filter) {
        let Acl { resource_type, resource_name, pattern_type, principal, host, operation, permission_type } =
            acl;
        resources.entry((resource_type, resource_name, pattern_type)).or_default().push(AclDescription {
            principal,
            host,
            operation: operation.code(),
            permission_type: permission_type.code(),
            ..Default::default()
        });
    }
    let resource =
        |((resource_type, resource_name, pattern_type), acls): ((ResourceType, _, PatternType), _)| {
            DescribeAclsResource {
                resource_type: resource_type.code(),
                resource_name,
                pattern_type: pattern_type.code(),
                acls,
                ..Default::default()
            }
        };
    resources.into_iter().map(resource).collect()
}
