//! APIs of delegation tokens. The client is ann, and bob has a token.

use std::ops::RangeInclusive;

use bytes::Bytes;
use protocol::api;
use protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use protocol::messages::create_delegation_token_response::CreateDelegationTokenResponse;
use protocol::messages::describe_delegation_token_request::DescribeDelegationTokenRequest;
use protocol::messages::describe_delegation_token_response::DescribeDelegationTokenResponse;
use protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use protocol::messages::expire_delegation_token_response::ExpireDelegationTokenResponse;
use protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;
use protocol::messages::renew_delegation_token_response::RenewDelegationTokenResponse;
use security::TokenSecret;

use crate::authorization::node::TestNode;
use crate::authorization::row::{Row, name};

pub const APIS: RangeInclusive<i16> = api::CREATE_DELEGATION_TOKEN..=api::DESCRIBE_DELEGATION_TOKEN;

pub fn rows() -> Vec<Row> {
    let create = Row::new(
        api::CREATE_DELEGATION_TOKEN,
        3,
        "for bob",
        |_| for_bob(),
        |_, answer: CreateDelegationTokenResponse| vec![name(answer.error_code).to_owned()],
    );
    let renew = Row::new(
        api::RENEW_DELEGATION_TOKEN,
        2,
        "of bob",
        |node| RenewDelegationTokenRequest { hmac: hmac(node), ..Default::default() },
        |_, answer: RenewDelegationTokenResponse| vec![name(answer.error_code).to_owned()],
    );
    let expire = Row::new(
        api::EXPIRE_DELEGATION_TOKEN,
        2,
        "of bob",
        |node| ExpireDelegationTokenRequest { hmac: hmac(node), ..Default::default() },
        |_, answer: ExpireDelegationTokenResponse| vec![name(answer.error_code).to_owned()],
    );
    let describe = Row::new(
        api::DESCRIBE_DELEGATION_TOKEN,
        3,
        "of all",
        |_| DescribeDelegationTokenRequest { owners: None, ..Default::default() },
        |_, answer: DescribeDelegationTokenResponse| {
            let owners = answer.tokens.into_iter().map(|token| token.principal_name);
            owners.chain([name(answer.error_code).to_owned()]).collect()
        },
    );
    vec![
        create
            .allowed(&["CreateTokens User:bob"], "NONE")
            .denied(&["CreateTokens User:bob"], "DELEGATION_TOKEN_AUTHORIZATION_FAILED"),
        renew.allowed(&[], "DELEGATION_TOKEN_OWNER_MISMATCH"),
        expire.allowed(&[], "DELEGATION_TOKEN_OWNER_MISMATCH"),
        describe
            .allowed(&["Describe token"], "NONE, bob")
            .denied(&["Describe token"], "NONE, bob")
            .denied(&["Describe token", "DescribeTokens User:bob"], "NONE"),
    ]
}

pub fn for_bob() -> CreateDelegationTokenRequest {
    CreateDelegationTokenRequest {
        owner_principal_type: Some("User".to_owned()),
        owner_principal_name: Some("bob".to_owned()),
        ..Default::default()
    }
}

fn hmac(node: &TestNode) -> Bytes {
    let image = node.broker().metadata().image();
    let token = image.delegation_tokens.iter().next().expect("bob has one");
    TokenSecret::new("k").hmac(&token.token_id).into()
}
