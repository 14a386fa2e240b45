//! TLS, SASL, principals, authorizers, delegation tokens.

use crate::node_key::KeyType::*;
use crate::node_key::Mark::*;
use crate::node_key::Valid::*;
use crate::node_key::{NodeKey, implemented, no_effect, not_yet, only, refused};

const PLUG_IN: &str = "a plugin class";
const NO_KINIT: &str = "tickets are renewed without kinit";

/// Classes of Kafka and Java whose work is done here, also by older names.
mod classes {
    pub(super) const AUTHORIZER: &[&str] = &["org.apache.kafka.metadata.authorizer.StandardAuthorizer"];
    pub(super) const PRINCIPAL_BUILDER: &[&str] =
        &["org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"];
    pub(super) const CLIENT_CALLBACKS: &[&str] = &[
        "org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslClientCallbackHandler",
    ];
    pub(super) const LOGIN_CALLBACKS: &[&str] = &[
        "org.apache.kafka.common.security.authenticator.AbstractLogin$DefaultLoginCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler",
    ];
    pub(super) const LOGINS: &[&str] = &[
        "org.apache.kafka.common.security.authenticator.DefaultLogin",
        "org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerRefreshingLogin",
    ];
    pub(super) const TOKEN_RETRIEVERS: &[&str] = &[
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
        "org.apache.kafka.common.security.oauthbearer.ClientCredentialsJwtRetriever",
        "org.apache.kafka.common.security.oauthbearer.FileJwtRetriever",
        "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever",
    ];
    pub(super) const TOKEN_VALIDATORS: &[&str] = &[
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator",
        "org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator",
    ];
    pub(super) const SERVER_CALLBACKS: &[&str] = &[
        "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
        "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
    ];
    pub(super) const ENGINES: &[&str] = &[
        "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
        "org.apache.kafka.common.security.ssl.CommonNameLoggingSslEngineFactory",
    ];
    pub(super) const PROVIDERS: &[&str] = &["SunJSSE"];
}

#[rustfmt::skip]
pub(super) const KEYS: &[NodeKey] = &[
    only("authorizer.class.name", Text, Some(""), Any, classes::AUTHORIZER),
    implemented("connection.failed.authentication.delay.ms", Int, Some("100"), AtLeast(0)),
    implemented("connections.max.reauth.ms", Long, Some("0"), Any).with(&[PerMechanism]),
    implemented("delegation.token.expiry.check.interval.ms", Long, Some("3600000"), AtLeast(1)),
    implemented("delegation.token.expiry.time.ms", Long, Some("86400000"), AtLeast(1)),
    implemented("delegation.token.max.lifetime.ms", Long, Some("604800000"), AtLeast(1)),
    implemented("delegation.token.secret.key", Password, None, Any),
    not_yet("early.start.listeners", List, None, Distinct, "authorizers"),
    only("principal.builder.class", Class, Some("org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"), Any, classes::PRINCIPAL_BUILDER).with(&[PerBroker]),
    only("sasl.client.callback.handler.class", Class, None, Any, classes::CLIENT_CALLBACKS),
    implemented("sasl.enabled.mechanisms", List, Some("GSSAPI"), Distinct).with(&[PerBroker]),
    no_effect("sasl.jaas.config", Password, None, Any, "each listener and mechanism has its own: listener.name.NAME.MECHANISM.sasl.jaas.config").with(&[PerBroker, PerMechanism]),
    no_effect("sasl.kerberos.kinit.cmd", Text, Some("/usr/bin/kinit"), Any, NO_KINIT).with(&[PerBroker]),
    implemented("sasl.kerberos.min.time.before.relogin", Long, Some("60000"), Any).with(&[PerBroker]),
    implemented("sasl.kerberos.principal.to.local.rules", List, Some("DEFAULT"), Distinct).with(&[PerBroker]),
    implemented("sasl.kerberos.service.name", Text, None, Any).with(&[PerBroker]),
    implemented("sasl.kerberos.ticket.renew.jitter", Double, Some("0.05"), Any).with(&[PerBroker]),
    implemented("sasl.kerberos.ticket.renew.window.factor", Double, Some("0.8"), Any).with(&[PerBroker]),
    only("sasl.login.callback.handler.class", Class, None, Any, classes::LOGIN_CALLBACKS).with(&[PerMechanism]),
    only("sasl.login.class", Class, None, Any, classes::LOGINS).with(&[PerMechanism]),
    implemented("sasl.login.connect.timeout.ms", Int, None, Any),
    implemented("sasl.login.read.timeout.ms", Int, None, Any),
    implemented("sasl.login.refresh.buffer.seconds", Short, Some("300"), Any).with(&[PerBroker]),
    implemented("sasl.login.refresh.min.period.seconds", Short, Some("60"), Any).with(&[PerBroker]),
    implemented("sasl.login.refresh.window.factor", Double, Some("0.8"), Any).with(&[PerBroker]),
    implemented("sasl.login.refresh.window.jitter", Double, Some("0.05"), Any).with(&[PerBroker]),
    implemented("sasl.login.retry.backoff.max.ms", Long, Some("10000"), Any),
    implemented("sasl.login.retry.backoff.ms", Long, Some("100"), Any),
    implemented("sasl.mechanism.controller.protocol", Text, Some("GSSAPI"), Any),
    implemented("sasl.mechanism.inter.broker.protocol", Text, Some("GSSAPI"), Any).with(&[PerBroker]),
    implemented("sasl.oauthbearer.allow.unverified.audience", Boolean, Some("false"), Any),
    implemented("sasl.oauthbearer.allow.unverified.issuer", Boolean, Some("false"), Any),
    implemented("sasl.oauthbearer.assertion.algorithm", Text, Some("RS256"), OneOfAnyCase(&["ES256", "RS256"])),
    implemented("sasl.oauthbearer.assertion.claim.aud", Text, None, Any),
    implemented("sasl.oauthbearer.assertion.claim.exp.seconds", Int, Some("300"), Between(0, 86_400)),
    implemented("sasl.oauthbearer.assertion.claim.iss", Text, None, Any),
    implemented("sasl.oauthbearer.assertion.claim.jti.include", Boolean, Some("false"), Any),
    implemented("sasl.oauthbearer.assertion.claim.nbf.seconds", Int, Some("60"), Between(0, 3600)),
    implemented("sasl.oauthbearer.assertion.claim.sub", Text, None, Any),
    implemented("sasl.oauthbearer.assertion.file", Text, None, Any),
    implemented("sasl.oauthbearer.assertion.private.key.file", Text, None, Any),
    implemented("sasl.oauthbearer.assertion.private.key.passphrase", Password, None, Any),
    implemented("sasl.oauthbearer.assertion.template.file", Text, None, Any),
    implemented("sasl.oauthbearer.client.credentials.client.id", Text, None, Any),
    implemented("sasl.oauthbearer.client.credentials.client.secret", Password, None, Any),
    implemented("sasl.oauthbearer.clock.skew.seconds", Int, Some("30"), Any),
    implemented("sasl.oauthbearer.expected.audience", List, Some(""), Distinct),
    implemented("sasl.oauthbearer.expected.issuer", Text, None, Any),
    implemented("sasl.oauthbearer.jwks.endpoint.refresh.ms", Long, Some("3600000"), Any),
    implemented("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", Long, Some("10000"), Any),
    implemented("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", Long, Some("100"), Any),
    implemented("sasl.oauthbearer.jwks.endpoint.url", Text, None, Any),
    only("sasl.oauthbearer.jwt.retriever.class", Class, Some("org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever"), Any, classes::TOKEN_RETRIEVERS),
    only("sasl.oauthbearer.jwt.validator.class", Class, Some("org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator"), Any, classes::TOKEN_VALIDATORS),
    implemented("sasl.oauthbearer.scope", Text, None, Any),
    implemented("sasl.oauthbearer.scope.claim.name", Text, Some("scope"), Any),
    implemented("sasl.oauthbearer.sub.claim.name", Text, Some("sub"), Any),
    implemented("sasl.oauthbearer.token.endpoint.url", Text, None, Any),
    only("sasl.server.callback.handler.class", Class, None, Any, classes::SERVER_CALLBACKS).with(&[PerMechanism]),
    implemented("sasl.server.max.receive.size", Int, Some("524288"), Any),
    refused("security.providers", Text, None, Any, PLUG_IN),
    implemented("ssl.allow.dn.changes", Boolean, Some("false"), Any),
    implemented("ssl.allow.san.changes", Boolean, Some("false"), Any),
    implemented("ssl.cipher.suites", List, Some(""), Distinct).with(&[PerBroker]),
    implemented("ssl.client.auth", Text, Some("none"), OneOf(&["required", "requested", "none"])).with(&[PerBroker]),
    implemented("ssl.enabled.protocols", List, Some("TLSv1.2,TLSv1.3"), Distinct).with(&[PerBroker]),
    implemented("ssl.endpoint.identification.algorithm", Text, Some("https"), Any).with(&[PerBroker]),
    only("ssl.engine.factory.class", Class, None, Any, classes::ENGINES).with(&[PerBroker]),
    implemented("ssl.key.password", Password, None, Any).with(&[PerBroker, Renewed]),
    no_effect("ssl.keymanager.algorithm", Text, Some("SunX509"), Any, "it chooses between Java implementations").with(&[PerBroker]),
    implemented("ssl.keystore.certificate.chain", Password, None, Any).with(&[PerBroker, Renewed]),
    implemented("ssl.keystore.key", Password, None, Any).with(&[PerBroker, Renewed]),
    implemented("ssl.keystore.location", Text, None, Any).with(&[PerBroker, Renewed]),
    implemented("ssl.keystore.password", Password, None, Any).with(&[PerBroker, Renewed]),
    implemented("ssl.keystore.type", Text, Some("JKS"), Any).with(&[PerBroker, Renewed]),
    implemented("ssl.principal.mapping.rules", Text, Some("DEFAULT"), Any),
    implemented("ssl.protocol", Text, Some("TLSv1.3"), Any).with(&[PerBroker]),
    only("ssl.provider", Text, None, Any, classes::PROVIDERS).with(&[PerBroker]),
    no_effect("ssl.secure.random.implementation", Text, None, Any, "it chooses between Java implementations").with(&[PerBroker]),
    no_effect("ssl.trustmanager.algorithm", Text, Some("PKIX"), Any, "it chooses between Java implementations").with(&[PerBroker]),
    implemented("ssl.truststore.certificates", Password, None, Any).with(&[PerBroker, Renewed]),
    implemented("ssl.truststore.location", Text, None, Any).with(&[PerBroker, Renewed]),
    implemented("ssl.truststore.password", Password, None, Any).with(&[PerBroker, Renewed]),
    implemented("ssl.truststore.type", Text, Some("JKS"), Any).with(&[PerBroker, Renewed]),
];
