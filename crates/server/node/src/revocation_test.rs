//! Connections end when their password is changed or deleted, also on a broker whose controller is on another node.

use std::time::Duration;

use io::Entropy;
use net::client::{ApiConnection, ApiConnectionSettings, CallError, ConnectionSettings, SaslLogin};
use protocol::messages::alter_user_scram_credentials_request::{
    AlterUserScramCredentialsRequest, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use protocol::messages::metadata_request::MetadataRequest;
use security::sasl::ScramMechanism::{self, Sha256, Sha512};
use tokio::time::timeout;

use crate::ServedNode;
use crate::security_test::{Certificate, TIMEOUT, open, start_two};

const USERS: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required \
                     username=node password=lion user_node=lion user_admin=first;";

struct Cluster {
    nodes: [ServedNode; 2],
    certificate: Certificate,
}

impl Cluster {
    async fn start() -> Self {
        let certificate = Certificate::new();
        let settings = [
            ("listener.name.inside.sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"),
            ("listener.name.inside.plain.sasl.jaas.config", USERS),
            ("connection.failed.authentication.delay.ms", "0"),
            ("super.users", "User:node;User:admin"),
        ];
        Self { nodes: start_two(&certificate, &settings).await, certificate }
    }

    async fn plain(&self, user: &str, password: &str) -> Result<ApiConnection, CallError> {
        open(&self.nodes[1].bootstrap(), &self.certificate, user, password).await
    }

    /// Waits until the node accepts the password of bob.
    async fn bob(&self, node: usize, mechanism: ScramMechanism, password: &str) -> ApiConnection {
        let (user, password, entropy) = ("bob".to_owned(), password.into(), Entropy::from_seed(9));
        let settings = ApiConnectionSettings {
            client_id: "test".to_owned(),
            connection: ConnectionSettings::default(),
            connector: self.certificate.client(),
            login: Some(SaslLogin::Scram { mechanism, user, password, entropy }),
        };
        let accepted = async {
            loop {
                if let Ok(connection) = ApiConnection::open(&self.nodes[node].bootstrap(), &settings).await {
                    return connection;
                }
            }
        };
        timeout(TIMEOUT, accepted).await.expect("in time")
    }

    async fn stop(self) {
        for node in self.nodes.into_iter().rev() {
            node.stop(Duration::ZERO).await.expect("it stops cleanly");
        }
    }
}

/// Sets a password, or deletes it.
async fn alter(client: &ApiConnection, user: &str, mechanism: ScramMechanism, password: Option<&str>) {
    let (name, mut request) = (user.to_owned(), AlterUserScramCredentialsRequest::default());
    match password {
        Some(password) => request.upsertions.push(ScramCredentialUpsertion {
            name,
            mechanism: mechanism.id(),
            iterations: 4096,
            salt: b"salt".to_vec().into(),
            salted_password: mechanism.salted_password(password, b"salt", 4096).into(),
            ..Default::default()
        }),
        None => request.deletions.push(ScramCredentialDeletion {
            name,
            mechanism: mechanism.id(),
            ..Default::default()
        }),
    }
    assert_eq!(client.call(&request).await.expect("it has a response").results[0].error_code, 0);
}

async fn is_served(client: &ApiConnection) -> bool {
    client.call(&MetadataRequest::default()).await.is_ok()
}

async fn expect_end(client: &ApiConnection) {
    timeout(TIMEOUT, async { while is_served(client).await {} }).await.expect("the connection ends");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_ends_with_its_own_password_on_every_broker() {
    let cluster = Cluster::start().await;
    let admin = cluster.plain("admin", "first").await.expect("the initial password");
    alter(&admin, "bob", Sha256, Some("old")).await;
    alter(&admin, "bob", Sha512, Some("other")).await;
    for (node, password) in [(0, "old"), (1, "new")] {
        let (changed, kept) =
            (cluster.bob(node, Sha256, password).await, cluster.bob(node, Sha512, "other").await);
        alter(&admin, "bob", Sha256, (password == "old").then_some("new")).await;
        expect_end(&changed).await;
        assert!(is_served(&kept).await && is_served(&admin).await);
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_initial_password_ends_with_the_first_change_and_never_returns() {
    let cluster = Cluster::start().await;
    let first = cluster.plain("admin", "first").await.expect("the initial password");
    alter(&first, "admin", Sha512, Some("second")).await;
    expect_end(&first).await;
    assert!(matches!(cluster.plain("admin", "first").await, Err(CallError::NotAuthenticated { .. })));
    let second = cluster.plain("admin", "second").await.expect("PLAIN takes the stored password");
    alter(&second, "admin", Sha512, None).await;
    expect_end(&second).await;
    for password in ["first", "second"] {
        assert!(matches!(cluster.plain("admin", password).await, Err(CallError::NotAuthenticated { .. })));
    }
    cluster.stop().await;
}
