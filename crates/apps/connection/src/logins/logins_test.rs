//! Logins at a real node with all mechanisms, and an authorizer.

use std::time::Duration;

use client::admin::acls::{Acl, AclOperation, PatternType, PermissionType, ResourceType};
use client::admin::{ScramAlteration, ScramMechanism, ScramPassword};
use embedded::Milena;
use types::base64::encode_url;

use super::*;

const HERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);

/// `root`, who is a super user, and `ann` log in with PLAIN. All users have the same password.
struct Cluster {
    node: Milena,
    password: String,
}

impl Cluster {
    fn start() -> Self {
        Self::with_mechanisms("PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER")
    }

    fn with_mechanisms(mechanisms: &str) -> Self {
        let password = crate::secret().unwrap();
        let users =
            format!(r#"username="root" password="{password}" user_root="{password}" user_ann="{password}""#);
        let mut node = Milena::builder()
            .set("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
            .set("inter.broker.listener.name", "PLAINTEXT")
            .set("sasl.enabled.mechanisms", mechanisms)
.set("listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class", "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler")
            .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
            .set("connection.failed.authentication.delay.ms", 0)
            .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
            .set("super.users", "User:root;User:ANONYMOUS");
        for (mechanism, module, options) in [
            ("plain", "plain.Plain", users.as_str()),
            ("scram-sha-256", "scram.Scram", ""),
            ("scram-sha-512", "scram.Scram", ""),
            ("oauthbearer", "oauthbearer.OAuthBearer", ""),
        ] {
            let module = format!("org.apache.kafka.common.security.{module}LoginModule required {options};");
            node = node.set(format!("listener.name.plaintext.{mechanism}.sasl.jaas.config"), module);
        }
        Self { node: node.start().unwrap(), password }
    }

    fn logins(&self, mechanism: &str, limits: LoginLimits) -> Logins {
        let settings = [
            ("bootstrap.servers", self.node.bootstrap()),
            ("security.protocol", "sasl_plaintext"),
            ("sasl.mechanism", mechanism),
        ];
        Logins::from_settings(&settings.map(|(key, value)| (key.to_owned(), value.to_owned())), limits)
            .unwrap()
    }

    fn user(&self, user: &str) -> Credentials {
        Credentials::Password { user: user.to_owned(), password: self.password.as_str().into() }
    }
}

fn token(user: &str) -> Credentials {
    let claims = format!(r#"{{"sub":"{user}","exp":99999999999}}"#);
    Credentials::Token(
        format!("{}.{}.", encode_url(br#"{"alg":"none"}"#), encode_url(claims.as_bytes())).into(),
    )
}

#[tokio::test]
async fn a_login_has_the_rights_of_its_user_also_on_names_without_a_topic() {
    let cluster = Cluster::start();
    let logins = cluster.logins("PLAIN", LoginLimits::default());
    assert!(logins.everybody().is_none());
    let root = logins.log_in(cluster.user("root"), HERE).await.unwrap();
    let acl = Acl {
        resource_type: ResourceType::Topic,
        pattern_type: PatternType::Prefixed,
        resource_name: "orders".to_owned(),
        principal: "User:ann".to_owned(),
        host: "*".to_owned(),
        operation: AclOperation::Write,
        permission_type: PermissionType::Allow,
    };
    assert!(root.admin().create_acls(&[acl]).await.unwrap().values().all(Result::is_ok));
    let may = async |login: &Login, operation: AclOperation| {
        let names = ["orders", "orders/no topic", "wages"].map(str::to_owned);
        let rights = login.admin().authorized_operations_on_names(&names).await.unwrap();
        names.map(|name| operation.is_in(rights[&name]))
    };
    assert_eq!(may(&root, AclOperation::Delete).await, [true; 3]);
    for credentials in [cluster.user("ann"), token("ann")] {
        let ann = logins.log_in(credentials, HERE).await.unwrap();
        while !may(&ann, AclOperation::Describe).await[0] {}
        assert_eq!(may(&ann, AclOperation::Write).await, [true, true, false]);
        assert_eq!(may(&ann, AclOperation::Delete).await, [false; 3]);
    }
    assert_eq!(logins.log_in(Credentials::Token("a.b.".into()), HERE).await.err(), Some(LoginError::Refused));
}

#[tokio::test]
async fn without_tls_only_a_cluster_without_scram_gets_the_password_itself() {
    for (mechanisms, error) in [("PLAIN", None), ("PLAIN,SCRAM-SHA-512", Some(LoginError::Refused))] {
        let cluster = Cluster::with_mechanisms(mechanisms);
        let logins = cluster.logins("SCRAM-SHA-256", LoginLimits::default());
        assert_eq!(logins.log_in(cluster.user("ann"), HERE).await.err(), error, "{mechanisms}");
    }
}

#[tokio::test]
async fn a_login_with_scram_ends_when_its_user_is_deleted() {
    let cluster = Cluster::start();
    let limits = LoginLimits { verification_interval: Duration::from_millis(50), ..LoginLimits::default() };
    let logins = cluster.logins("SCRAM-SHA-256", limits);
    // These logins end because the broker closes their connections.
    let patient = cluster.logins(
        "SCRAM-SHA-256",
        LoginLimits { verification_interval: Duration::from_secs(86_400), ..limits },
    );
    let without_plain = logins.log_in(cluster.user("ann"), HERE).await;
    assert_eq!(without_plain.err(), Some(LoginError::Refused));
    let root = logins.log_in(token("root"), HERE).await.unwrap();
    for (user, mechanism) in [("bob", ScramMechanism::Sha256), ("eve", ScramMechanism::Sha512)] {
        let alter = async |password| {
            let changes = [(user.to_owned(), vec![ScramAlteration { mechanism, password }])].into();
            assert_eq!(root.admin().alter_scram_credentials(&changes).await.unwrap()[user], Ok(()));
        };
        alter(Some(ScramPassword { text: cluster.password.as_str().into(), iterations: 4096 })).await;
        while cluster.logins("", limits).log_in(cluster.user(user), HERE).await.is_err() {}
        let login = logins.log_in(cluster.user(user), HERE).await.unwrap();
        let unverified = patient.log_in(cluster.user(user), HERE).await.unwrap();
        alter(None).await;
        login.ended().await;
        unverified.ended().await;
        assert_eq!(logins.log_in(cluster.user(user), HERE).await.err(), Some(LoginError::Refused));
    }
    assert!(!root.has_ended());
    cluster.node.stop().await.unwrap();
    root.ended().await;
    assert_eq!(logins.log_in(token("root"), HERE).await.err(), Some(LoginError::Unavailable));
}

#[tokio::test]
async fn wrong_passwords_lock_out_only_their_own_address() {
    let cluster = Cluster::start();
    let logins = cluster.logins("PLAIN", LoginLimits::default());
    let elsewhere = IpAddr::from([127, 0, 0, 2]);
    let right = |address| logins.log_in(cluster.user("ann"), address);
    let wrong = |number: u8| {
        let password = number.to_string().into();
        logins.log_in(Credentials::Password { user: "ann".to_owned(), password }, HERE)
    };
    let (first, second) = tokio::join!(right(HERE), right(elsewhere));
    assert!(Arc::ptr_eq(&first.unwrap(), &second.unwrap()));
    for number in [1, 1, 1, 2, 3, 4, 5] {
        assert_eq!(wrong(number).await.err(), Some(LoginError::Refused), "a repetition does not count");
    }
    assert_eq!(wrong(6).await.err(), Some(LoginError::Throttled));
    assert_eq!(
        right(HERE).await.err(),
        Some(LoginError::Throttled),
        "the answer does not reveal the password"
    );
    assert!(right(elsewhere).await.is_ok());
}

#[tokio::test]
async fn only_unused_logins_are_displaced_or_closed() {
    let cluster = Cluster::start();
    let logins = cluster.logins("", LoginLimits { logins_max: 1, ..LoginLimits::default() });
    let ann = logins.log_in(token("ann"), HERE).await.unwrap();
    assert_eq!(logins.log_in(token("bob"), HERE).await.err(), Some(LoginError::Full));
    drop(ann);
    assert!(logins.log_in(token("bob"), HERE).await.is_ok());

    let logins =
        cluster.logins("", LoginLimits { idle_time: Duration::from_millis(5), ..LoginLimits::default() });
    let held = logins.log_in(token("ann"), HERE).await.unwrap();
    let (attached, dropped) = tokio::sync::oneshot::channel::<()>();
    logins.log_in(token("bob"), HERE).await.unwrap().attachment(|| attached);
    assert!(dropped.await.is_err() && !held.has_ended());
    drop(logins);
    held.ended().await;
}

#[tokio::test(start_paused = true)]
async fn an_outage_counts_only_against_those_who_guess_the_password_of_an_open_login() {
    // The node needs real time.
    tokio::time::resume();
    let cluster = Cluster::start();
    let logins = cluster.logins("PLAIN", LoginLimits::default());
    let _open = logins.log_in(cluster.user("ann"), HERE).await.unwrap();
    cluster.node.stop().await.unwrap();
    let attempt = async |user: String, password: u8| {
        logins.log_in(Credentials::Password { user, password: password.to_string().into() }, HERE).await.err()
    };
    for round in 0..5 {
        for user in (0..8).map(|number| format!("{round}-{number}")).chain(["ann".to_owned()]) {
            assert_eq!(attempt(user, round).await, Some(LoginError::Unavailable));
        }
        tokio::time::pause();
        tokio::time::sleep(Duration::from_secs(2)).await;
        tokio::time::resume();
    }
    assert_eq!(attempt("ann".to_owned(), 5).await, Some(LoginError::Throttled));
}
