//! Logins and ACLs.

use std::time::Duration;

use client::admin::{Admin, ScramAlteration, ScramMechanism, ScramPassword};
use connection::logins::{LoginLimits, Logins};
use embedded::Milena;
use types::base64;
use web_api::Credentials;

use super::described::table;
use super::fixture::{Server, node};
use super::schemas::registry;

/// `root` is a super user. `ann` may read and write `t`, and describe `seen`. All users have the returned password.
async fn start() -> (Milena, Server, String) {
    let password = connection::secret().unwrap();
    let users =
        format!(r#"username="root" password="{password}" user_root="{password}" user_ann="{password}""#);
    let mut node = node()
        .set("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "PLAINTEXT")
        .set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER")
.set("listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class", "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("connection.failed.authentication.delay.ms", 0)
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:root;User:bob;User:ANONYMOUS");
    for (mechanism, module, options) in [
        ("plain", "plain.Plain", users.as_str()),
        ("scram-sha-256", "scram.Scram", ""),
        ("oauthbearer", "oauthbearer.OAuthBearer", ""),
    ] {
        let module = format!("org.apache.kafka.common.security.{module}LoginModule required {options};");
        node = node.set(format!("listener.name.plaintext.{mechanism}.sasl.jaas.config"), module);
    }
    let node = node.start().unwrap();
    let admin =
        logins(&node).log_in(user("root", &password), [127, 0, 0, 1].into()).await.unwrap().admin().clone();
    let url = registry_with_logins(&node, &admin);
    let mut server = Server::start(
        &node,
        logins(&node),
        admin,
        &[
            ("schema.registry.url", &url),
            ("basic.auth.credentials.source", "SASL_INHERIT"),
            ("milena.consumers.max", "8"),
        ],
    );
    for word in [" $ROOT", " $ANN", " $BOB", " $NOBODY"] {
        server.define(word, &basic(&word[2..].to_lowercase(), &password));
    }
    let [head, claims] = [r#"{"alg":"none"}"#, r#"{"sub":"ann","exp":99999999999}"#]
        .map(|it| base64::encode_url(it.as_bytes()));
    server.define(" $TOKEN", &format!("\nauthorization: Bearer {head}.{claims}."));
    server.define("$ACL", r#""resource_type":"TOPIC","pattern_type":"LITERAL","principal":"User:ann","host":"*","permission":"ALLOW""#);
    for (topic, operation) in [("t", "READ"), ("t", "WRITE"), ("seen", "DESCRIBE")] {
        server
            .play(&format!(
                r#"POST $V3/acls $ROOT < {{$ACL,"resource_name":"{topic}","operation":"{operation}"}} => 201"#
            ))
            .await;
    }
    for topic in ["t", "seen", "hidden"] {
        server.create(topic, 1).await;
    }
    (node, server, password)
}

fn registry_with_logins(node: &Milena, admin: &Admin) -> String {
    registry(node, |setup| {
        (setup.client, setup.logins, setup.http.has_logins) =
            (admin.client().config().clone(), logins(node), true);
    })
}

fn basic(user: &str, password: &str) -> String {
    format!("\nauthorization: Basic {}", base64::encode(format!("{user}:{password}").as_bytes()))
}

fn logins(node: &Milena) -> Logins {
    let settings = [
        ("bootstrap.servers", node.bootstrap()),
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
    ];
    let limits = LoginLimits { verification_interval: Duration::from_millis(500), ..LoginLimits::default() };
    Logins::from_settings(&settings.map(|(key, value)| (key.to_owned(), value.to_owned())), limits).unwrap()
}

fn user(name: &str, password: &str) -> Credentials {
    Credentials::Password { user: name.to_owned(), password: password.into() }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_request_has_the_rights_of_its_user() {
    let (_node, server, _) = start().await;
    for (_, route) in table() {
        server.play(&format!("{} {} => 401", route.method(), route.path().replace(['{', '}'], ""))).await;
    }
    server
        .play(
            r#"
        GET /topics $NOBODY => 401
        until GET /topics $ANN => 200 ["seen","t"]
        POST /topics/t/messages $TOKEN < a => 200
        GET /topics/t/messages $ANN => 200 {"value":"a"} {}
        GET /topics/seen/messages $ANN $EVENTS => 403 {"error_code":40301}
        GET /topics/hidden/messages $TOKEN => 403
        GET /topics/t/messages?group=q $ANN => 403
        POST /topics/seen/messages $ANN < a => 403
        POST /topics/hidden/messages $ANN $NDJSON < {} => 403
        POST /topics/seen $ANN < {"records":[{}]} => 403 {"offsets":[{"error_code":40301}]}
        POST $V3/topics/hidden/records $ANN < {} => 200 {"error_code":40301}
        POST /topics/t/messages $ANN < b => 200
        DELETE $V3/topics/t $ANN => 403
        GET $V3/acls $ANN => 403
        POST /consumers/g $ROOT < {"name":"i"} => 200
        GET $INSTANCE/records $ANN => 404
        DELETE $INSTANCE $ANN => 404
        POST /consumers/g $ANN < {"name":"i"} => 200
        POST $INSTANCE/subscription $ANN < {"topics":["t"]} => 204
        until GET $INSTANCE/records $ANN => 403
        GET $INSTANCE/subscription $ROOT => 200 {"topics":[]}
        POST /consumers/g $ANN => 200
        POST /consumers/g $ANN => 429
        POST /consumers/g $ROOT => 200
        until POST /topics/hidden $ROOT $AVRO < {"value_schema":"\"int\"","records":[{"value":1}]} => 200
        POST /topics/t/messages?subject=hidden-value $ROOT < 5 => 200
        POST /topics/t/messages?subject=hidden-value $ANN < 5 => 403
        GET /topics/t/messages?from=-1&schema=decode $ROOT => 200 {"value":5} {}
        GET /topics/t/messages?from=-1&schema=decode $ANN => 200 {"value_schema_id":null,"value_error":"…"} {}
        POST /topics/seen $ANN $AVRO < {"value_schema":"\"int\"","records":[{}]} => 403 {"error_code":40301}
    "#,
        )
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn streams_end_with_their_login_or_their_right() {
    let (node, server, password) = start().await;
    let alter = async |password| {
        let changes =
            [("bob".to_owned(), vec![ScramAlteration { mechanism: ScramMechanism::Sha256, password }])]
                .into();
        server.admin.alter_scram_credentials(&changes).await.unwrap()
    };
    alter(Some(ScramPassword { text: password.as_str().into(), iterations: 4096 })).await;
    while logins(&node).log_in(user("bob", &password), [127, 0, 0, 1].into()).await.is_err() {}
    let mut events = server.open("GET /topics/t/messages $BOB $EVENTS", Some(b"")).await;
    let mut upload = server.open("POST /topics/t/messages $BOB $NDJSON", None).await;
    alter(None).await;
    events.expect(r#"{} {"event":"failure","error_code":40101} "broken""#).await;
    upload.expect(r#"{"error_code":40101} "broken""#).await;

    let mut events = server.open("GET /topics/t/messages $ANN $EVENTS", Some(b"")).await;
    server
        .play("DELETE $V3/acls?resource_type=ANY&pattern_type=ANY&permission=ANY&operation=READ $ROOT => 200")
        .await;
    events.expect(r#"{} {"event":"failure","error_code":40301} "broken""#).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_foreign_registry_gets_the_login_of_the_file_or_none() {
    let (node, server, password) = start().await;
    let (url, key) = (registry_with_logins(&node, &server.admin), format!("root:{password}"));
    for (key, user, status) in [(&*key, "ann", 200), ("", "root", 403)] {
        let file = [
            ("schema.registry.url", &*url),
            ("basic.auth.user.info", key),
            ("value.subject.name.strategy", "RecordNameStrategy"),
        ];
        let mut other = Server::start(&node, logins(&node), server.admin.clone(), &file);
        other.define(" $USER", &basic(user, &password));
        other.define(
            "$BODY",
            r#"{"value_schema":"{\"type\":\"record\",\"name\":\"R\",\"fields\":[]}","records":[{}]}"#,
        );
        other.play(&format!("until POST /topics/t $USER $AVRO < $BODY => {status}")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_login_cannot_take_all_streams() {
    let (node, server, password) = start().await;
    let mut server =
        Server::start(&node, logins(&node), server.admin.clone(), &[("milena.streams.max", "4")]);
    server.define(" $ROOT", &basic("root", &password));
    server.define(" $ANN", &basic("ann", &password));
    let _events = server.open("GET /topics/t/messages $ROOT $EVENTS", Some(b"")).await;
    server
        .play(
            r#"
        GET /topics/t/messages $ROOT => 429
        GET /topics/t/messages $ROOT $EVENTS => 200 {"event":"failure","error_code":429} "broken"
        GET /topics/t/messages $EVENTS => 401
        GET /topics/t/messages $ANN => 200
    "#,
        )
        .await;
}
