//! APIs of ACLs. They are refused after authorization, because there is no authorizer that stores ACLs.

use protocol::api;
use protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use protocol::messages::create_acls_response::CreateAclsResponse;
use protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use protocol::messages::delete_acls_response::DeleteAclsResponse;
use protocol::messages::describe_acls_request::DescribeAclsRequest;
use protocol::messages::describe_acls_response::DescribeAclsResponse;

use crate::authorization::row::{Row, name};

const ANY: i8 = 1;
const TOPIC: i8 = 2;
const LITERAL: i8 = 3;
const READ: i8 = 3;
const ALLOW: i8 = 3;

/// Every version: clients that guess a broker's version send old ones.
pub fn rows() -> Vec<Row> {
    let refused = |row: Row, question: &'static [&'static str], disabled, denied| {
        row.allowed(question, disabled).denied(question, denied)
    };
    let of_version = |version| {
        [
            refused(
                describe_acls(version),
                &["Describe cluster"],
                "SECURITY_DISABLED",
                "CLUSTER_AUTHORIZATION_FAILED",
            ),
            refused(
                create_acls(version),
                &["Alter cluster"],
                "SECURITY_DISABLED, SECURITY_DISABLED",
                "CLUSTER_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED",
            ),
            refused(
                delete_acls(version),
                &["Alter cluster"],
                "SECURITY_DISABLED, SECURITY_DISABLED",
                "CLUSTER_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED",
            ),
        ]
    };
    (1..=3).flat_map(of_version).collect()
}

fn describe_acls(version: i16) -> Row {
    let request = |_: &_| DescribeAclsRequest {
        resource_type_filter: ANY,
        pattern_type_filter: ANY,
        operation: ANY,
        permission_type: ANY,
        ..Default::default()
    };
    let told = |_: &_, answer: DescribeAclsResponse| vec![name(answer.error_code).to_owned()];
    Row::new(api::DESCRIBE_ACLS, version, "", request, told)
}

fn create_acls(version: i16) -> Row {
    let request = |_: &_| {
        let creation = |topic: &str| AclCreation {
            resource_type: TOPIC,
            resource_name: topic.to_owned(),
            resource_pattern_type: LITERAL,
            principal: "User:ann".to_owned(),
            host: "*".to_owned(),
            operation: READ,
            permission_type: ALLOW,
            ..Default::default()
        };
        CreateAclsRequest { creations: vec![creation("t"), creation("u")], ..Default::default() }
    };
    let told = |_: &_, answer: CreateAclsResponse| {
        answer.results.iter().map(|result| name(result.error_code).to_owned()).collect()
    };
    Row::new(api::CREATE_ACLS, version, "", request, told)
}

fn delete_acls(version: i16) -> Row {
    let request = |_: &_| {
        let filter = |topic: &str| DeleteAclsFilter {
            resource_type_filter: TOPIC,
            resource_name_filter: Some(topic.to_owned()),
            pattern_type_filter: LITERAL,
            operation: ANY,
            permission_type: ANY,
            ..Default::default()
        };
        DeleteAclsRequest { filters: vec![filter("t"), filter("u")], ..Default::default() }
    };
    let told = |_: &_, answer: DeleteAclsResponse| {
        answer.filter_results.iter().map(|result| name(result.error_code).to_owned()).collect()
    };
    Row::new(api::DELETE_ACLS, version, "", request, told)
}
