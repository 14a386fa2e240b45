//! A cluster with logins and ACLs. `root` is a super user, and the registry has only the rights that the manual names.

use client::ClientConfig;
use client::admin::acls::AclOperation::{
    AlterConfigs, Create, Delete, Describe, DescribeConfigs, Read, Write,
};
use client::admin::acls::ResourceType::{Group, Topic};
use client::admin::acls::{Acl, PatternType, PermissionType};
use connection::logins::{LoginLimits, Logins};

use super::*;

const MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const TOKEN_MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";

struct Secured {
    broker: Milena,
    password: String,
}

impl Secured {
    async fn start() -> Self {
        let password = connection::secret().unwrap();
        let users = ["password", "user_root", "user_registry", "user_ann"]
            .map(|key| format!(r#"{key}="{password}""#));
        let broker = Milena::builder()
            .set("offsets.topic.num.partitions", 1)
            .set("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
            .set("inter.broker.listener.name", "PLAINTEXT")
            .set("sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER")
            .set("listener.name.plaintext.oauthbearer.sasl.jaas.config", TOKEN_MODULE)
.set("listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class", "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler")
            .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
            .set(
                "listener.name.plaintext.plain.sasl.jaas.config",
                format!(r#"{MODULE} username="root" {};"#, users.join(" ")),
            )
            .set("connection.failed.authentication.delay.ms", 0)
            .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
            .set("super.users", "User:root;User:ANONYMOUS");
        let secured = Self { broker: broker.start().unwrap(), password };
        let own = [Read, Write, Create, DescribeConfigs]
            .map(|operation| ("registry", operation, Topic, "_schemas"));
        let of_ann = [Write, Delete, AlterConfigs].map(|operation| ("ann", operation, Topic, "own"));
        let more = [
            ("registry", Read, Group, "schema-registry"),
            ("ann", Write, Topic, "written"),
            ("ann", Describe, Topic, "seen"),
        ];
        let acls =
            own.into_iter().chain(of_ann).chain(more).map(|(user, operation, resource_type, name)| Acl {
                resource_type,
                pattern_type: PatternType::Literal,
                resource_name: name.to_owned(),
                principal: format!("User:{user}"),
                host: "*".to_owned(),
                operation,
                permission_type: PermissionType::Allow,
            });
        let [root, ann] = ["root", "ann"].map(|user| Admin::new(NetworkClient::new(secured.client(user))));
        assert!(root.create_acls(&Vec::from_iter(acls)).await.unwrap().values().all(Result::is_ok));
        until(async || ann.authorized_operations_on_names(&["seen".to_owned()]).await.unwrap()["seen"] != 0)
            .await;
        secured
    }

    fn settings(&self, user: &str) -> [(String, String); 4] {
        let login = format!(r#"{MODULE} username="{user}" password="{}";"#, self.password);
        [
            ("bootstrap.servers", self.broker.bootstrap()),
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", &login),
        ]
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
    }

    fn client(&self, user: &str) -> ClientConfig {
        ClientConfig::from_settings(
            self.settings(user).iter().map(|(key, value)| (key.as_str(), value.as_str())),
        )
        .unwrap()
    }

    fn secure(&self, setup: &mut Setup, user: &str) {
        setup.client = self.client(user);
        setup.logins = Logins::from_settings(&self.settings(user), LoginLimits::default()).unwrap();
        setup.http.has_logins = true;
    }

    async fn play(&self, node: &Node, user: &str, script: &str) {
        let login =
            format!("Basic {}", types::base64::encode(format!("{user}:{}", self.password).as_bytes()));
        node.play_with(&[("authorization", &login), (crate::call::ALL_FIELDS, "true")], script).await;
    }
}

#[tokio::test]
async fn a_user_sees_and_changes_only_the_subjects_of_their_topics() {
    let secured = Secured::start().await;
    let leader = Node::with(secured.broker.bootstrap(), |setup| secured.secure(setup, "registry"));
    let of_root = r#"
        POST /subjects/hidden-value/versions {"schema":`{"type":"fixed","name":"H","size":1}`} => {…"id":1,…}
        POST /subjects/own-key/versions {"schema":`{"type":"fixed","name":"O","size":1}`} => {…"id":2,…}
        POST /subjects/hidden-key/versions {"schema":`{"type":"fixed","name":"O","size":1}`} => {…"id":2,…}
        POST /subjects/hidden/versions {"schema":`["O"]`,"references":[{"name":"O","subject":"own-key","version":1}]} => {…"id":3,…}
        POST /subjects/seen/versions {"schema":`["H"]`,"references":[{"name":"H","subject":"hidden-value","version":1}]} => {…"id":4,…}
        POST /subjects/:.dark:hidden/versions {"schema":`"int"`} => {…"id":1,…}
        PUT /mode/:.lab: {"mode":"READWRITE"} => {…}
        PUT /config/secret {"alias":"own-key"} => {…}
        "#;
    secured.play(&leader, "root", of_root).await;
    let node = Node::with(secured.broker.bootstrap(), |setup| {
        secured.secure(setup, "registry");
        setup.settings.is_eligible = false;
    });
    node.play("GET / => {}\nGET /subjects => 401 …").await;
    secured.play(&node, "nobody", "GET /subjects => 401 …").await;
    let of_ann = r#"
        GET /subjects => ["own-key","seen"]
        GET /schemas?limit=1&aliases=true => [{"subject":"own-key",…"aliases":[]}]
        GET /contexts => ["."]
        GET /subjects/hidden/versions => 40301 …Describe on the topic 'hidden'…
        GET /subjects/missing/versions => 40301 …
        GET /subjects/secret/versions => 40301 …'secret'…
        GET /contexts/.dark/subjects/hidden/versions/1 => 40301 …
        GET /schemas/ids/1?subject=own-key => 40403 …
        GET /schemas/ids/2?subject=hidden-key => {"subject":"own-key",…}
        GET /schemas/ids/2/subjects => ["own-key"]
        GET /schemas/ids/4/schema => ["H"]
        GET /schemas/ids/4/schema?format=resolved => 40301 …
        GET /subjects/own-key/versions/1/referencedby => []
        DELETE /subjects/own-key => 42206 …because another schema has…
        POST /subjects/own/versions {"schema":`"int"`,"references":[{"name":"S","subject":"seen","version":1}]} => 40301 …'hidden'…
        POST /subjects/seen-value/versions {"schema":`"int"`} => 40301 …Write…
        POST /subjects/written/versions?force=true {"schema":`"int"`} => 40301 …AlterConfigs…
        POST /subjects/:.lab:written-value/versions {"schema":`"int"`} => {…"id":1,…}
        DELETE /subjects/:.lab:written-value => 40301 …Delete…
        GET /contexts => [".",".lab"]
        PUT /config/own {"alias":"hidden"} => {"alias":"hidden"}
        GET /subjects/own/versions/1 => 40301 …
        DELETE /subjects/own => 40301 …
        GET /config => {…}
        GET /config/hidden => 40301 …
        PUT /config {} => 40301 …on the cluster…
        PUT /mode/:.lab: {"mode":"READONLY"} => 40301 …on the cluster…
        PUT /mode/own-value {"mode":"IMPORT"} => 40301 …on the cluster…
        DELETE /contexts/.dark => 40301 …
        DELETE /milena/conflicts/own/1 => 40301 …
        "#;
    secured.play(&node, "ann", of_ann).await;
    let guid = |text: &str| registry::Content { text: text.into(), ..Default::default() }.guid();
    let (hidden, shared) = (guid(r#"{"type":"fixed","name":"H","size":1}"#), guid(r#""int""#));
    secured
        .play(&node, "root", &format!("GET /schemas/guids/{hidden} => {{…}}\nPUT /config {{}} => {{}}"))
        .await;
    secured.play(&node, "ann", &format!("GET /schemas/guids/{hidden} => 40403 …")).await;
    secured
        .play(&node, "ann", &format!(r#"GET /schemas/guids/{shared}/ids => [{{"context":".lab","id":1}}]"#))
        .await;
}

#[tokio::test]
async fn only_an_administrator_begins_a_context() {
    let secured = Secured::start().await;
    let node = Node::with(secured.broker.bootstrap(), |setup| secured.secure(setup, "registry"));
    let of_ann = r#"
        PUT /config/:.new:own {"compatibility":"NONE"} => {…}
        POST /subjects/:.new:own/versions {"schema":`"int"`} => 40301 …a new context…
        POST /contexts/.new/subjects/own/versions {"schema":`"int"`} => 40301 …a new context…
        PUT /config/own-key {"alias":":.new:own"} => {…}
        POST /subjects/own-key/versions {"schema":`"int"`} => 40301 …a new context…
        "#;
    secured.play(&node, "ann", of_ann).await;
    secured.play(&node, "root", r#"POST /subjects/:.new:a/versions {"schema":`"long"`} => {…}"#).await;
    secured.play(&node, "ann", r#"POST /subjects/:.new:own/versions {"schema":`"int"`} => {…}"#).await;
}

#[tokio::test]
async fn a_bearer_token_has_the_rights_of_its_user_also_at_the_leader() {
    let secured = Secured::start().await;
    let leader = Node::with(secured.broker.bootstrap(), |setup| secured.secure(setup, "registry"));
    secured.play(&leader, "root", r#"POST /subjects/hidden/versions {"schema":`"long"`} => {…}"#).await;
    let follower = Node::with(secured.broker.bootstrap(), |setup| {
        secured.secure(setup, "registry");
        setup.settings.is_eligible = false;
    });
    let bearer = |expiry: u64| {
        let parts = [r#"{"alg":"none"}"#.to_owned(), format!(r#"{{"sub":"ann","exp":{expiry}}}"#)];
        format!("Bearer {}.", parts.map(|part| types::base64::encode_url(part.as_bytes())).join("."))
    };
    let script = r#"
        POST /subjects/own/versions {"schema":`"int"`} => {"id":2}
        POST /subjects/seen/versions {"schema":`"int"`} => 40301 …Write…
        GET /subjects => ["own"]
        "#;
    follower.play_with(&[("authorization", &bearer(99_999_999_999))], script).await;
    for refused in [&bearer(1), "Bearer a.b."] {
        follower.play_with(&[("authorization", refused)], "GET /subjects => 401 …").await;
    }
}

#[tokio::test]
async fn a_registry_without_rights_on_its_topic_says_so() {
    let secured = Secured::start().await;
    let node = Node::with(secured.broker.bootstrap(), |setup| secured.secure(setup, "ann"));
    node.play("GET / => 50001 …_schemas…AUTHORIZATION…").await;
}
