//! Delegation tokens (KIP-48, KIP-373): passwords that expire, with which a job logs in as the token's owner.

use std::time::Duration;

use bytes::Bytes;
use protocol::Request;
use protocol::messages::create_delegation_token_request::{CreatableRenewers, CreateDelegationTokenRequest};
use protocol::messages::describe_delegation_token_request::{
    DescribeDelegationTokenOwner, DescribeDelegationTokenRequest,
};
use protocol::messages::describe_delegation_token_response::DescribedDelegationToken;
use protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;
use security::Secret;
use types::{ErrorCode, NodeId, base64};

use super::ask::{RESTART_TIME, Target};
use super::{Admin, Outcomes, whole};
use crate::error::ClientError;

/// A token to create. Principals have the form `User:ann`; a name without a colon is that of a user.
///
/// Example: [`Admin::create_delegation_token`].
#[derive(Clone, Debug, Default)]
pub struct NewDelegationToken {
    /// As whom the token logs in; `None` is the user of this client.
    pub owner: Option<String>,
    /// Who may renew and expire it, besides its owner.
    pub renewers: Vec<String>,
    /// How long it can be renewed. The cluster's `delegation.token.max.lifetime.ms` is the limit, and applies for `None` and zero.
    pub lifetime: Option<Duration>,
}

/// A token. Its times are in milliseconds since 1970.
///
/// Example: [`Admin::create_delegation_token`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DelegationToken {
    /// The user name for a login with SCRAM and `tokenauth=true`.
    pub id: String,
    /// The password for that login: the HMAC in Base64.
    pub hmac: Secret,
    /// As whom it logs in, such as `User:ann`.
    pub owner: String,
    /// Who has created it.
    pub requester: String,
    /// Who else may renew and expire it.
    pub renewers: Vec<String>,
    /// When it was created.
    pub issue_timestamp_ms: i64,
    /// When it expires, unless it is renewed.
    pub expiry_timestamp_ms: i64,
    /// When it expires at the latest.
    pub max_timestamp_ms: i64,
}

impl Admin {
    /// Creates a token. Brokers accept it as soon as they have the new metadata.
    ///
    /// ```
    /// use milena_client::ClientError;
    /// use milena_client::admin::{Admin, NewDelegationToken};
    ///
    /// async fn life_of_a_token(admin: &Admin) -> Result<(), ClientError> {
    ///     let token = admin.create_delegation_token(&NewDelegationToken::default()).await?;
    ///     println!("{:?}", admin.describe_delegation_tokens(None).await?);
    ///     admin.renew_delegation_token(&token.hmac, None).await?;
    ///     admin.expire_delegation_token(&token.hmac, None).await?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Those of [`Admin::describe_delegation_tokens`]; DELEGATION_TOKEN_AUTHORIZATION_FAILED without the right CREATE_TOKENS on
    /// another owner; INVALID_PRINCIPAL_TYPE for a renewer that is no user; POLICY_VIOLATION if this user has requested too many.
    #[io::boxed]
    pub async fn create_delegation_token(
        &self,
        token: &NewDelegationToken,
    ) -> Result<DelegationToken, ClientError> {
        let mut request =
            CreateDelegationTokenRequest { max_lifetime_ms: period_ms(token.lifetime), ..Default::default() };
        // Versions before 3 can be written only if these fields keep their defaults.
        if let Some((kind, name)) = token.owner.as_deref().map(split) {
            (request.owner_principal_type, request.owner_principal_name) = (Some(kind), Some(name));
        }
        for renewer in &token.renewers {
            let (principal_type, principal_name) = split(renewer);
            request.renewers.push(CreatableRenewers { principal_type, principal_name, ..Default::default() });
        }
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(CreateDelegationTokenRequest::API, answer.error_code)?;
        let owner = joined(&answer.principal_type, &answer.principal_name);
        Ok(DelegationToken {
            id: answer.token_id,
            hmac: base64::encode(&answer.hmac).into(),
            requester: requester(
                &answer.token_requester_principal_type,
                &answer.token_requester_principal_name,
                &owner,
            ),
            owner,
            renewers: request
                .renewers
                .iter()
                .map(|it| joined(&it.principal_type, &it.principal_name))
                .collect(),
            issue_timestamp_ms: answer.issue_timestamp_ms,
            expiry_timestamp_ms: answer.expiry_timestamp_ms,
            max_timestamp_ms: answer.max_timestamp_ms,
        })
    }

    /// Makes a token valid for `period` from now, within its lifetime. The cluster's `delegation.token.expiry.time.ms` is the limit,
    /// and applies for `None` and zero. Returns when the token expires, in milliseconds since 1970.
    ///
    /// Example: [`Admin::create_delegation_token`].
    ///
    /// # Errors
    /// Those of [`Admin::describe_delegation_tokens`]; DELEGATION_TOKEN_NOT_FOUND, DELEGATION_TOKEN_EXPIRED or
    /// DELEGATION_TOKEN_OWNER_MISMATCH.
    #[io::boxed]
    pub async fn renew_delegation_token(
        &self,
        hmac: &Secret,
        period: Option<Duration>,
    ) -> Result<i64, ClientError> {
        let request = RenewDelegationTokenRequest {
            hmac: decoded(hmac)?,
            renew_period_ms: period_ms(period),
            ..Default::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(RenewDelegationTokenRequest::API, answer.error_code).map(|()| answer.expiry_timestamp_ms)
    }

    /// Lets a token expire after `period` from now, within its lifetime; `None` removes it at once. Returns when it expires, in
    /// milliseconds since 1970.
    ///
    /// Example: [`Admin::create_delegation_token`].
    ///
    /// # Errors
    /// Those of [`Admin::renew_delegation_token`].
    #[io::boxed]
    pub async fn expire_delegation_token(
        &self,
        hmac: &Secret,
        period: Option<Duration>,
    ) -> Result<i64, ClientError> {
        let request = ExpireDelegationTokenRequest {
            hmac: decoded(hmac)?,
            expiry_time_period_ms: period_ms(period),
            ..Default::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(ExpireDelegationTokenRequest::API, answer.error_code).map(|()| answer.expiry_timestamp_ms)
    }

    /// Returns the tokens that this user may see. With `owners`, only those that one of them owns, has requested or may renew.
    ///
    /// Example: [`Admin::create_delegation_token`].
    ///
    /// # Errors
    /// If no broker answers; DELEGATION_TOKEN_AUTH_DISABLED if it has no secret key; DELEGATION_TOKEN_REQUEST_NOT_ALLOWED if this
    /// client is anonymous, or has logged in with a token.
    #[io::boxed]
    pub async fn describe_delegation_tokens(
        &self,
        owners: Option<&[String]>,
    ) -> Result<Vec<DelegationToken>, ClientError> {
        let answer = self.ask(Target::Any, &describing(owners), |answer| answer.error_code).await?;
        whole(DescribeDelegationTokenRequest::API, answer.error_code)?;
        Ok(answer.tokens.into_iter().map(described).collect())
    }

    /// Same as [`Admin::describe_delegation_tokens`], at each broker. Brokers with different secret keys return different HMACs.
    ///
    /// # Errors
    /// If no broker answers.
    #[io::boxed]
    pub async fn describe_delegation_tokens_by_broker(
        &self,
        owners: Option<&[String]>,
    ) -> Result<Outcomes<NodeId, Vec<DelegationToken>>, ClientError> {
        let answers =
            self.ask_every_broker(&describing(owners), RESTART_TIME, |answer| answer.error_code).await?;
        let tokens = answers.into_iter().map(|(node, answer)| {
            (node, answer.map(|it| it.tokens.into_iter().map(described).collect::<Vec<_>>()))
        });
        Ok(tokens.collect())
    }
}

fn describing(owners: Option<&[String]>) -> DescribeDelegationTokenRequest {
    let owner = |owner: &String| {
        let (principal_type, principal_name) = split(owner);
        DescribeDelegationTokenOwner { principal_type, principal_name, ..Default::default() }
    };
    DescribeDelegationTokenRequest {
        owners: owners.map(|all| all.iter().map(owner).collect()),
        ..Default::default()
    }
}

fn described(token: DescribedDelegationToken) -> DelegationToken {
    let owner = joined(&token.principal_type, &token.principal_name);
    DelegationToken {
        id: token.token_id,
        hmac: base64::encode(&token.hmac).into(),
        requester: requester(
            &token.token_requester_principal_type,
            &token.token_requester_principal_name,
            &owner,
        ),
        owner,
        renewers: token.renewers.iter().map(|it| joined(&it.principal_type, &it.principal_name)).collect(),
        issue_timestamp_ms: token.issue_timestamp,
        expiry_timestamp_ms: token.expiry_timestamp,
        max_timestamp_ms: token.max_timestamp,
    }
}

/// Versions before 3 name no requester: there, users create tokens only for themselves.
fn requester(kind: &str, name: &str, owner: &str) -> String {
    if kind.is_empty() { owner.to_owned() } else { joined(kind, name) }
}

fn joined(kind: &str, name: &str) -> String {
    format!("{kind}:{name}")
}

fn split(principal: &str) -> (String, String) {
    let (kind, name) = principal.split_once(':').unwrap_or(("User", principal));
    (kind.to_owned(), name.to_owned())
}

fn period_ms(period: Option<Duration>) -> i64 {
    period.map_or(-1, |period| i64::try_from(period.as_millis()).unwrap_or(i64::MAX))
}

fn decoded(hmac: &Secret) -> Result<Bytes, ClientError> {
    base64::decode_optional_padding(hmac.reveal()).map(Bytes::from).ok_or_else(|| {
        ClientError::topic(
            "delegation token".to_owned(),
            ErrorCode::DelegationTokenNotFound,
            Some("the HMAC is not in Base64".to_owned()),
        )
    })
}
