//! The settings of Apicurio's converter, in its releases 2 and 3.

use connect_model::settings::{Config, Key, Problems, Rounding, Settings};

use super::framing::{Framing, Space};
use super::registry::Api;

pub(super) const URL: &str = "apicurio.registry.url";

pub(super) const KEYS: &[Key] = &[
    Key::string(URL, "The registry. If it ends with `/apis/registry/v2`, the defaults are those of Apicurio 2, and otherwise of Apicurio 3.").required(),
    Key::string("apicurio.registry.url.version", "The version of the API, if the URL does not end with it.").one_of(&["2", "3", "v2", "v3"]),
    Key::boolean("apicurio.registry.headers.enabled", "Whether the schema ID is written to a header, and not before the data. Default: `true` for Apicurio 2, `false` for Apicurio 3."),
    Key::string("apicurio.registry.use-id", "Which ID is written. Default: `globalId` for Apicurio 2, `contentId` for Apicurio 3.").one_of(&["globalId", "contentId"]),
    Key::class("apicurio.registry.id-handler", "The size of an ID before the data. Default: 8 bytes for Apicurio 2, 4 for Apicurio 3. A class of Apicurio 3 also selects that release's other defaults.")
        .one_of(&[
            "io.apicurio.registry.serde.DefaultIdHandler",
            "io.apicurio.registry.serde.Legacy4ByteIdHandler",
            "io.apicurio.registry.serde.Default4ByteIdHandler",
            "io.apicurio.registry.serde.Legacy8ByteIdHandler",
            "io.apicurio.registry.serde.OptimisticFallbackIdHandler",
        ]),
    Key::boolean("apicurio.registry.as-confluent", "For Apicurio 2: whether an ID before the data has 4 bytes.").default("false"),
    Key::boolean("apicurio.registry.auto-register", "Whether a source registers a schema that its artifact does not have.").default("false"),
    Key::string("apicurio.registry.auto-register.if-exists", "An equal version is reused.").refused_unless(&["RETURN_OR_UPDATE", "FIND_OR_CREATE_VERSION"]),
    Key::boolean("apicurio.registry.find-latest", "Without registration: write with the version that is the latest at the first record.").default("false"),
    Key::class("apicurio.registry.artifact-resolver-strategy", "The artifact for a schema.")
        .one_of(&[
            "io.apicurio.registry.serde.strategy.TopicIdStrategy",
            "io.apicurio.registry.serde.strategy.SimpleTopicIdStrategy",
            "io.apicurio.registry.serde.avro.strategy.RecordIdStrategy",
            "io.apicurio.registry.serde.avro.strategy.TopicRecordIdStrategy",
            "io.apicurio.registry.serde.avro.strategy.QualifiedRecordIdStrategy",
        ])
        .default("io.apicurio.registry.serde.strategy.TopicIdStrategy"),
    Key::string("apicurio.registry.artifact.group-id", "The group, in place of the strategy's."),
    Key::string("apicurio.registry.artifact.artifact-id", "The artifact, in place of the strategy's."),
    Key::string("apicurio.registry.artifact.version", "The version to register, or to write with."),
    Key::string("apicurio.registry.auth.username", "The user for basic authentication."),
    Key::password("apicurio.registry.auth.password", "Its password."),
    Key::string("apicurio.registry.auth.service.token.endpoint", "The service that issues OAuth tokens."),
    Key::string("apicurio.registry.auth.service.url", "With `apicurio.registry.auth.realm`: Keycloak as that service."),
    Key::string("apicurio.registry.auth.realm", "The realm in Keycloak."),
    Key::string("apicurio.registry.auth.client.id", "The credentials for that service."),
    Key::password("apicurio.registry.auth.client.secret", "Its secret."),
    Key::string("apicurio.registry.auth.client.scope", "The scope of the tokens."),
    Key::string("apicurio.registry.request.ssl.", "Kafka's settings `ssl.*`, for the registry."),
    Key::string("apicurio.registry.tls.truststore.location", "The truststore, as Apicurio 3 names it."),
    Key::password("apicurio.registry.tls.truststore.password", "Its password."),
    Key::string("apicurio.registry.tls.truststore.type", "Its type."),
    Key::string("apicurio.registry.tls.keystore.location", "The keystore, as Apicurio 3 names it."),
    Key::password("apicurio.registry.tls.keystore.password", "Its password."),
    Key::string("apicurio.registry.tls.keystore.type", "Its type."),
    Key::string("apicurio.registry.proxy.host", "A proxy for the registry."),
    Key::int("apicurio.registry.proxy.port", "Its port."),
    Key::boolean("connect.meta.data", "Whether schemas get properties such as `connect.name`.").default("true"),
    Key::boolean("ignore.default.for.nullables", "Whether null is written as null, and not as the default.").default("true"),
    Key::boolean("ignore.unknown.fields", "Whether a field that is not in the registered schema is dropped. Otherwise the record is bad.").default("false"),
    Rounding::key("The values that the type in a registered schema may round: `approximate` are floats. Others are bad records."),
    Key::original(include_str!("apicurio.keys")),
];

/// The settings below `apicurio.registry.` that have a value.
pub(super) fn own(settings: &Settings) -> Config {
    let mut own = settings.family("apicurio.registry.");
    own.retain(|_, value| !value.is_empty());
    own
}

/// The version of the API, and its URL.
pub(super) fn api(own: &Config) -> Result<(Api, String), Problems> {
    let url = own.get("url").map_or("", |url| url.trim_end_matches('/'));
    let has_path = url.split_once("://").is_some_and(|(_, rest)| rest.contains('/'));
    let given = own.get("url.version").map(|it| if it.ends_with('2') { Api::V2 } else { Api::V3 });
    match (url.rsplit_once("/apis/registry/v").map(|it| it.1), given) {
        _ if url.contains(',') => Err(Problems::of(URL, "must be a single URL")),
        (Some("2"), None | Some(Api::V2)) => Ok((Api::V2, url.into())),
        (Some("3"), None | Some(Api::V3)) => Ok((Api::V3, url.into())),
        (None, Some(Api::V2)) if !has_path => Ok((Api::V2, format!("{url}/apis/registry/v2"))),
        (None, _) if !has_path => Ok((Api::V3, format!("{url}/apis/registry/v3"))),
        (None, Some(api)) => Ok((api, url.into())),
        _ => Err(Problems::of(
            URL,
            "must end with /apis/registry/v2 or /apis/registry/v3, and match url.version",
        )),
    }
}

pub(super) fn framing(own: &Config, api: Api) -> Framing {
    let handler = own.get("id-handler").and_then(|class| class.rsplit('.').next());
    let is_confluent = own.get("as-confluent").is_some_and(|it| it == "true");
    // Release 3 can use the API of release 2.
    let (is_second, id_bytes) = match handler {
        Some("DefaultIdHandler") => (true, Some(if is_confluent { 4 } else { 8 })),
        Some("Legacy4ByteIdHandler") => (true, Some(4)),
        Some("Default4ByteIdHandler") => (false, Some(4)),
        Some("Legacy8ByteIdHandler") => (false, Some(8)),
        Some(_) => (false, None),
        None => (api == Api::V2, is_confluent.then_some(4)),
    };
    let usual = if is_second { Space::Global } else { Space::Content };
    let given = own.get("use-id").map(|it| if it == "globalId" { Space::Global } else { Space::Content });
    let has_headers = own.get("headers.enabled").map(|it| it == "true");
    Framing {
        writes_header: has_headers.unwrap_or(is_second),
        reads_header: has_headers != Some(false),
        written: (given.unwrap_or(usual), id_bytes.unwrap_or(if is_second { 8 } else { 4 })),
        read: (given.or((handler.is_some() || is_confluent).then_some(usual)), id_bytes),
    }
}

/// The same connection in the keys of Confluent's clients.
pub(super) fn connection(own: &Config, url: &str) -> Result<registry_client::Settings, Problems> {
    let get = |key: &str| own.get(key).cloned();
    let keycloak = get("auth.service.url").zip(get("auth.realm")).map(|(service, realm)| {
        format!("{}/realms/{realm}/protocol/openid-connect/token", service.trim_end_matches('/'))
    });
    let issuer = get("auth.service.token.endpoint").or(keycloak);
    let user =
        get("auth.username").map(|user| format!("{user}:{}", get("auth.password").unwrap_or_default()));
    if let Some(key) =
        own.keys().find(|key| key.starts_with("auth.")).filter(|_| issuer.is_none() && user.is_none())
    {
        let reason = "needs apicurio.registry.auth.username or apicurio.registry.auth.service.token.endpoint";
        return Err(Problems::of(key, reason).prefixed("apicurio.registry."));
    }
    let mut keys = Vec::from_iter(
        [
            ("schema.registry.url", Some(url.to_owned())),
            ("basic.auth.user.info", user.filter(|_| issuer.is_none())),
            ("bearer.auth.credentials.source", issuer.as_ref().map(|_| "OAUTHBEARER".to_owned())),
            ("bearer.auth.issuer.endpoint.url", issuer),
            ("bearer.auth.client.id", get("auth.client.id")),
            ("bearer.auth.client.secret", get("auth.client.secret")),
            ("bearer.auth.scope", get("auth.client.scope")),
            ("proxy.host", get("proxy.host")),
            ("proxy.port", get("proxy.port")),
        ]
        .into_iter()
        .filter_map(|(key, value)| Some((key.to_owned(), value?))),
    );
    keys.extend(own.iter().filter_map(|(key, value)| {
        let name = key.strip_prefix("request.ssl.").or_else(|| key.strip_prefix("tls."))?;
        Some((format!("schema.registry.ssl.{name}"), value.clone()))
    }));
    let pairs = Vec::from_iter(keys.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    registry_client::Settings::read(&pairs).map_err(|error| Problems::of(URL, error))
}
