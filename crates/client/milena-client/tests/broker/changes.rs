//! Answers to changes that have an error code only for each item.

use bytes::Bytes;
use protocol::api;
use protocol::messages::alter_client_quotas_response::AlterClientQuotasResponse;
use protocol::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResponse;
use protocol::messages::create_acls_response::CreateAclsResponse;
use protocol::messages::create_partitions_response::CreatePartitionsResponse;
use protocol::messages::create_topics_response::CreateTopicsResponse;
use protocol::messages::delete_acls_response::DeleteAclsResponse;
use protocol::messages::delete_topics_response::DeleteTopicsResponse;
use protocol::messages::incremental_alter_configs_response::IncrementalAlterConfigsResponse;
use types::ErrorCode;

pub const APIS: [i16; 8] = [
    api::ALTER_CLIENT_QUOTAS,
    api::ALTER_USER_SCRAM_CREDENTIALS,
    api::CREATE_ACLS,
    api::CREATE_PARTITIONS,
    api::CREATE_TOPICS,
    api::DELETE_ACLS,
    api::DELETE_TOPICS,
    api::INCREMENTAL_ALTER_CONFIGS,
];

/// A response with one item.
pub fn answer(api: i16, version: i16, code: ErrorCode) -> Bytes {
    macro_rules! one_item {
        ($response:ident . $items:ident) => {{
            let mut response = $response { $items: vec![Default::default()], ..Default::default() };
            response.$items[0].error_code = code.code();
            super::encode(&response, version)
        }};
    }
    match api {
        api::ALTER_CLIENT_QUOTAS => one_item!(AlterClientQuotasResponse.entries),
        api::ALTER_USER_SCRAM_CREDENTIALS => one_item!(AlterUserScramCredentialsResponse.results),
        api::CREATE_ACLS => one_item!(CreateAclsResponse.results),
        api::CREATE_PARTITIONS => one_item!(CreatePartitionsResponse.results),
        api::CREATE_TOPICS => one_item!(CreateTopicsResponse.topics),
        api::DELETE_ACLS => one_item!(DeleteAclsResponse.filter_results),
        api::DELETE_TOPICS => one_item!(DeleteTopicsResponse.responses),
        api::INCREMENTAL_ALTER_CONFIGS => one_item!(IncrementalAlterConfigsResponse.responses),
        other => panic!("API {other} is no such change"),
    }
}
