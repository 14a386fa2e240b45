//! Delegation tokens and groups of users, on a broker whose controller is on another node.

use std::sync::Arc;
use std::time::Duration;

use io::Entropy;
use net::client::{
    ApiConnection, ApiConnectionSettings, CallError, ConnectionSettings, SaslLogin, TokenSource,
};
use protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use protocol::messages::create_delegation_token_response::CreateDelegationTokenResponse;
use protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use protocol::messages::list_partition_reassignments_request::ListPartitionReassignmentsRequest;
use security::sasl::{Extensions, ScramMechanism};
use security::{Secret, base64};
use tokio::time::timeout;
use types::ErrorCode;

use crate::ServedNode;
use crate::security_test::{Certificate, TIMEOUT, UNSIGNED_TOKENS, open, start_unequal};

const MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";
const DENY: i8 = 2;
const ALLOW: i8 = 3;
const DESCRIBE: i8 = 8;
const CLUSTER_ACTION: i8 = 9;

struct Cluster {
    nodes: [ServedNode; 2],
    certificate: Certificate,
    admin: ApiConnection,
}

/// OAuth tokens of joe, as a member of these groups.
struct Joe(&'static [&'static str]);

impl TokenSource for Joe {
    fn token(&self) -> io::BoxFuture<'_, Result<Secret, String>> {
        let claims = format!(r#"{{"sub":"joe","exp":9000000000,"groups":{:?}}}"#, self.0);
        let [header, claims] =
            [r#"{"alg":"none"}"#, claims.as_str()].map(|it| base64::encode_url(it.as_bytes()));
        Box::pin(std::future::ready(Ok(Secret::from(format!("{header}.{claims}.")))))
    }
}

impl Cluster {
    async fn start(groups_claim: &str, of_broker: &[(&str, &str)]) -> Self {
        let certificate = Certificate::new();
        let settings = [
            ("delegation.token.secret.key", certificate.key.as_str()),
            ("delegation.token.expiry.check.interval.ms", "50"),
            ("milena.user.groups.claim", groups_claim),
            ("listener.name.inside.sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER"),
            ("listener.name.inside.oauthbearer.sasl.jaas.config", MODULE),
            UNSIGNED_TOKENS,
        ];
        let nodes = start_unequal(&certificate, &settings, of_broker).await;
        let admin = open(&nodes[1].bootstrap(), &certificate, "node", "lion").await.expect("it is known");
        Self { nodes, certificate, admin }
    }

    async fn open(&self, login: SaslLogin) -> Result<ApiConnection, CallError> {
        let settings = ApiConnectionSettings {
            client_id: "test".to_owned(),
            connection: ConnectionSettings::default(),
            connector: self.certificate.client(),
            login: Some(login),
        };
        ApiConnection::open(&self.nodes[1].bootstrap(), &settings).await
    }

    async fn joe(&self, groups: &'static [&'static str]) -> ApiConnection {
        let login =
            SaslLogin::OauthBearer { tokens: Arc::new(Joe(groups)), extensions: Extensions::default() };
        self.open(login).await.expect("the token is valid")
    }

    /// Adds an ACL on the cluster, through each node: it answers when the ACL holds there.
    async fn add_acl(&self, principal: &str, permission_type: i8, operation: i8) {
        let creation = AclCreation {
            resource_type: 4,
            resource_name: "kafka-cluster".to_owned(),
            resource_pattern_type: 3,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation,
            permission_type,
            ..Default::default()
        };
        let request = CreateAclsRequest { creations: vec![creation], ..Default::default() };
        for node in &self.nodes {
            let admin =
                open(&node.bootstrap(), &self.certificate, "node", "lion").await.expect("it is known");
            assert_eq!(admin.call(&request).await.expect("answered").results[0].error_code, 0);
        }
    }

    async fn stop(self) {
        for node in self.nodes.into_iter().rev() {
            node.stop(Duration::ZERO).await.expect("it stops cleanly");
        }
    }
}

async fn token_for_joe(client: &ApiConnection) -> CreateDelegationTokenResponse {
    let request = CreateDelegationTokenRequest {
        owner_principal_type: Some("User".to_owned()),
        owner_principal_name: Some("joe".to_owned()),
        ..Default::default()
    };
    client.call(&request).await.expect("answered")
}

fn login(token: &CreateDelegationTokenResponse) -> SaslLogin {
    SaslLogin::DelegationToken {
        mechanism: ScramMechanism::Sha256,
        id: token.token_id.clone(),
        hmac: base64::encode(&token.hmac).into(),
        entropy: Entropy::from_seed(9),
    }
}

/// Asks for something that the controller authorizes; `None` if the connection ends.
async fn may_describe(client: &ApiConnection) -> Option<bool> {
    Some(client.call(&ListPartitionReassignmentsRequest::default()).await.ok()?.error_code == 0)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_session_has_the_rights_of_the_owner_and_ends_with_its_token() {
    let cluster = Cluster::start("", &[]).await;
    cluster.add_acl("User:joe", ALLOW, DESCRIBE).await;
    // It has no effect without a source of groups.
    cluster.add_acl("Group:guests", DENY, DESCRIBE).await;
    let joe = cluster.joe(&["guests"]).await;
    assert_eq!(may_describe(&joe).await, Some(true));
    for expiry_time_period_ms in [-1, 0] {
        let token = token_for_joe(&joe).await;
        let session = cluster.open(login(&token)).await.expect("the token is valid");
        assert_eq!(may_describe(&session).await, Some(true));
        assert_eq!(
            token_for_joe(&session).await.error_code,
            ErrorCode::DelegationTokenRequestNotAllowed.code()
        );
        let expire = ExpireDelegationTokenRequest {
            hmac: token.hmac.clone(),
            expiry_time_period_ms,
            ..Default::default()
        };
        assert_eq!(joe.call(&expire).await.expect("answered").error_code, 0);
        assert_eq!(may_describe(&session).await, None);
        assert!(matches!(cluster.open(login(&token)).await, Err(CallError::NotAuthenticated { .. })));
    }
    let mut images = cluster.nodes[0].node().and_then(crate::Node::controller).expect("it is here").images();
    let swept = images.wait_for(|image| image.delegation_tokens.iter().next().is_none());
    assert!(timeout(TIMEOUT, swept).await.expect("in time").is_ok());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_hold_for_forwarded_requests_and_for_tokens() {
    let cluster = Cluster::start("groups", &[]).await;
    cluster.add_acl("Group:ops", ALLOW, DESCRIBE).await;
    cluster.add_acl("Group:guests", DENY, DESCRIBE).await;
    let cases: [(&[&str], bool); 3] = [(&[], false), (&["ops"], true), (&["ops", "guests"], false)];
    for (groups, may) in cases {
        let joe = cluster.joe(groups).await;
        let session = cluster.open(login(&token_for_joe(&joe).await)).await.expect("the token is valid");
        assert_eq!([may_describe(&joe).await, may_describe(&session).await], [Some(may); 2], "{groups:?}");
    }
    cluster.add_acl("User:joe", ALLOW, DESCRIBE).await;
    // Only joe can show that he is no guest.
    for (requester, may) in [(&cluster.joe(&[]).await, true), (&cluster.admin, false)] {
        let session = cluster.open(login(&token_for_joe(requester).await)).await.expect("the token is valid");
        assert_eq!(may_describe(&session).await, Some(may));
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn denials_of_groups_apply_to_all_with_unknown_groups_except_nodes() {
    let cluster = Cluster::start("groups", &[("milena.user.groups.claim", "")]).await;
    cluster.add_acl("User:*", ALLOW, DESCRIBE).await;
    let joe = cluster.joe(&["guests"]).await;
    assert_eq!(may_describe(&joe).await, Some(true));
    cluster.add_acl("Group:guests", DENY, DESCRIBE).await;
    let ann = SaslLogin::Plain { user: "ann".to_owned(), password: Secret::from("tiger") };
    let ann = cluster.open(ann).await.expect("she is known");
    assert_eq!([may_describe(&joe).await, may_describe(&ann).await], [Some(false); 2]);
    cluster.add_acl("User:joe", ALLOW, CLUSTER_ACTION).await;
    assert_eq!(may_describe(&joe).await, Some(true));
    cluster.stop().await;
}
