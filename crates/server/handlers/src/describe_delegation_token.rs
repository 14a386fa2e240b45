//! DescribeDelegationToken (key 41), versions 1–3: tokens with their HMACs (KIP-48).
//!
//! v2 flexible; v3 (KIP-373) the requester. Broker and controller listeners. A token is shown to its owner, requester and renewers, with
//! DESCRIBE on the token, and with DESCRIBE_TOKENS on its owner. Errors: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
//! DELEGATION_TOKEN_AUTH_DISABLED.

use std::collections::BTreeSet;

use config::Properties;
use metadata::MetadataImage;
use net::Request;
use protocol::messages::describe_delegation_token_request::DescribeDelegationTokenRequest;
use protocol::messages::describe_delegation_token_response::{
    DescribeDelegationTokenResponse, DescribedDelegationToken, DescribedDelegationTokenRenewer,
};
use protocol::records::delegation_token_record::DelegationTokenRecord;
use security::TokenSecret;
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::common::token_requests::{self, REQUESTER_SINCE};
use crate::exchange::{self, Handled};
use crate::routes::Side;

/// Answers from the node's image.
pub(crate) fn handle(
    image: &MetadataImage,
    properties: &Properties,
    side: Side,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: DescribeDelegationTokenRequest = exchange::decode(request)?;
    let client = &request.connection;
    let secret = properties.token_secret().ok_or(ErrorCode::DelegationTokenAuthDisabled);
    let secret = match token_requests::check(authorizer, request, side).and(secret) {
        Ok(secret) => TokenSecret::new(secret),
        Err(error) => {
            let response = DescribeDelegationTokenResponse { error_code: error.code(), ..Default::default() };
            return exchange::answer(&request.header, &response);
        }
    };
    let asked: Option<BTreeSet<String>> = body.owners.map(|owners| {
        owners.iter().map(|it| format!("{}:{}", it.principal_type, it.principal_name)).collect()
    });
    authorizer.note_list(request);
    let principal = client.principal().to_string();
    let shown = image.delegation_tokens.iter().filter(|token| {
        let (id, owner) = (Resource::DelegationToken(&token.token_id), Resource::User(&token.owner));
        asked.as_ref().is_none_or(|asked| parties(token).any(|party| asked.contains(party)))
            && (parties(token).any(|party| *party == principal)
                || authorizer.would_allow(client, Operation::Describe, id)
                || authorizer.would_allow(client, Operation::DescribeTokens, owner))
    });
    let tokens = shown.map(|token| described(token, &secret, request.header.api_version)).collect();
    exchange::answer(&request.header, &DescribeDelegationTokenResponse { tokens, ..Default::default() })
}

fn parties(token: &DelegationTokenRecord) -> impl Iterator<Item = &String> {
    [&token.owner, &token.requester].into_iter().chain(&token.renewers)
}

fn described(token: &DelegationTokenRecord, secret: &TokenSecret, version: i16) -> DescribedDelegationToken {
    let (principal_type, principal_name) = type_and_name(&token.owner);
    let (token_requester_principal_type, token_requester_principal_name) =
        type_and_name(if version >= REQUESTER_SINCE { token.requester.as_str() } else { "" });
    let renewers = token.renewers.iter().map(|renewer| {
        let (principal_type, principal_name) = type_and_name(renewer);
        DescribedDelegationTokenRenewer { principal_type, principal_name, ..Default::default() }
    });
    DescribedDelegationToken {
        principal_type,
        principal_name,
        token_requester_principal_type,
        token_requester_principal_name,
        issue_timestamp: token.issue_timestamp,
        expiry_timestamp: token.expiration_timestamp,
        max_timestamp: token.max_timestamp,
        token_id: token.token_id.clone(),
        hmac: secret.hmac(&token.token_id).into(),
        renewers: renewers.collect(),
        ..Default::default()
    }
}

fn type_and_name(principal: &str) -> (String, String) {
    let (kind, name) = principal.split_once(':').unwrap_or(("", principal));
    (kind.to_owned(), name.to_owned())
}
