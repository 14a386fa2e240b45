"""Settings of Kafka for protected listeners, of nodes and of clients: TLS, and logins by every mechanism of SASL."""

import pathlib
from collections.abc import Mapping, Sequence

from harness.security.certificates import Authority

MODULES = {
    "PLAIN": "plain.PlainLoginModule",
    "SCRAM-SHA-256": "scram.ScramLoginModule",
    "SCRAM-SHA-512": "scram.ScramLoginModule",
    "OAUTHBEARER": "oauthbearer.OAuthBearerLoginModule",
}
SCRAM = [mechanism for mechanism in MODULES if mechanism.startswith("SCRAM")]
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
UNSIGNED_TOKENS = "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"
# The tokens of the suites name no audience and no issuer.
ANY_PARTIES = {f"sasl.oauthbearer.allow.unverified.{party}": "true" for party in ("audience", "issuer")}


def module(mechanism: str, **options: str) -> str:
    """A line of JAAS with the login module of a mechanism."""
    written = "".join(f' {name}="{value}"' for name, value in options.items())
    return f"org.apache.kafka.common.security.{MODULES[mechanism]} required{written};"


def tls(authority: Authority, identity: pathlib.Path | None = None) -> dict[str, object]:
    """The keys of TLS, which nodes and clients have in common."""
    own = {} if identity is None else {"ssl.keystore.type": "PEM", "ssl.keystore.location": identity}
    return {**own, "ssl.truststore.type": "PEM", "ssl.truststore.location": authority.certificate}


def logins(listener: str, mechanisms: Sequence[str], users: Mapping[str, str], own: str | None = None) -> dict[str, object]:
    """The keys of a listener where clients log in.

    `users` are those of PLAIN, with their passwords; `own` is the one as whom this node logs in at others.
    """
    prefix = f"listener.name.{listener.lower()}"
    keys: dict[str, object] = {f"{prefix}.sasl.enabled.mechanisms": ",".join(mechanisms)}
    as_whom = {} if own is None else {"username": own, "password": users[own]}
    for mechanism in mechanisms:
        known = {f"user_{user}": password for user, password in users.items()} if mechanism == "PLAIN" else {}
        options = {} if mechanism == "OAUTHBEARER" else {**as_whom, **known}
        keys[f"{prefix}.{mechanism.lower()}.sasl.jaas.config"] = module(mechanism, **options)
    if "OAUTHBEARER" in mechanisms:
        # Kafka's default, which Milena uses only if it is named. `signed_tokens` replaces it.
        keys[f"{prefix}.oauthbearer.sasl.server.callback.handler.class"] = UNSIGNED_TOKENS
    return keys


def signed_tokens(listener: str, keys: pathlib.Path) -> dict[str, object]:
    """The keys of a listener where tokens for OAUTHBEARER need the signature of one of the keys in a file."""
    prefix = f"listener.name.{listener.lower()}"
    handler = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"
    return {
        f"{prefix}.oauthbearer.sasl.server.callback.handler.class": handler,
        f"{prefix}.sasl.oauthbearer.jwks.endpoint.url": f"file://{keys}",
        **ANY_PARTIES,
    }


def client(authority: Authority, mechanism: str, user: str, password: str) -> dict[str, object]:
    """The settings of a client of Java's that logs in over TLS."""
    login = module(mechanism, username=user, password=password)
    return {"security.protocol": "SASL_SSL", "sasl.mechanism": mechanism, "sasl.jaas.config": login, **tls(authority)}


def write(file: pathlib.Path, settings: Mapping[str, object]) -> pathlib.Path:
    """A properties file."""
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return file
