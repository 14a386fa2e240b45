"""OAUTHBEARER with a service that issues tokens: clients of Kafka and Milena log in to the node under test and the oracle.

The service is part of the suite. It is asked with TLS and without.
"""

import base64
import pathlib
import tempfile

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers, kafka
from harness.security import protection
from harness.services.token_service import SECRET, TokenService

INCLUDES_KAFKA = "clients log in to Milena and to Kafka"
MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
HANDLERS = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
OAUTH = "sasl.oauthbearer"
OWN_LOGIN = 'unsecuredLoginStringClaim_sub="node"'


def run(world):
    with tempfile.TemporaryDirectory(prefix="milena-tokens-") as scratch:
        for has_tls in (True, False):
            with TokenService(pathlib.Path(scratch), has_tls) as service:
                kinds = {"node": world.Node, "oracle": world.Oracle}
                for name, kind in kinds.items():
                    with secured(kind, service) as node:
                        logins(f"{name}, {service.url.partition(':')[0]}", node, service)


def secured(kind, service):
    """A node with a second listener, SECURE, whose clients have tokens."""
    node = kind()
    node.secure_port = processes.free_port()
    listeners = [f"PLAINTEXT://127.0.0.1:{node.port}", f"SECURE://127.0.0.1:{node.secure_port}"]
    if hasattr(node, "controller_port"):
        listeners.append(f"CONTROLLER://127.0.0.1:{node.controller_port}")
        node.jvm = [*kafka.TOOL_JVM, "-Xmx1G", allowed(service), brokers.archived_classes()]
    node.overrides |= {
        "listeners": ",".join(listeners),
        "advertised.listeners": ",".join(listeners[:2]),
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SECURE:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "PLAINTEXT",
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS;User:ann",
        # Kafka's brokers log in to a listener of clients, too.
        "listener.name.secure.oauthbearer.sasl.jaas.config": f"{MODULE} required{trust(service)} {OWN_LOGIN};",
        "listener.name.secure.oauthbearer.sasl.server.callback.handler.class": f"{HANDLERS}ValidatorCallbackHandler",
        f"{OAUTH}.jwks.endpoint.url": f"{service.url}/keys",
        **protection.ANY_PARTIES,
    }
    return node


def allowed(service):
    """Kafka asks no address that this property does not name."""
    return f"-Dorg.apache.kafka.{OAUTH}.allowed.urls={service.url}/keys,{service.url}/token"


def trust(service):
    """The options of a login module for the certificate of the service."""
    if service.certificate is None:
        return ""
    return f' ssl.truststore.type="PEM" ssl.truststore.location="{service.certificate}"'


def logins(circumstances, node, service):
    with case(f"{circumstances}: Java's clients log in with a token, and have its user"):
        settings = client_settings(node, service, "ann", SECRET)
        written = ask(node, service, settings, "kafka-console-producer", "--topic", "t", stdin=b"one\n")
        equal(written.returncode, 0, written.stderr.decode())
        options = ("--topic", "t", "--from-beginning", "--max-messages", "1", "--timeout-ms", "60000")
        read = ask(node, service, settings, "kafka-console-consumer", *options)
        equal(read.stdout.decode().strip(), "one", read.stderr.decode())
        eve = client_settings(node, service, "eve", SECRET)
        refused = ask(node, service, eve, "kafka-console-consumer", "--topic", "t", "--timeout-ms", "60000")
        true(b"AuthorizationException" in refused.stderr, refused.stderr.decode())
    with case(f"{circumstances}: Milena's client logs in with the same settings"):
        listed = milena(node, client_settings(node, service, "ann", SECRET), "topic", "list", "-o", "template={name}")
        equal(listed.stdout.decode().strip(), "t", listed.stderr.decode())
        wrong = milena(node, client_settings(node, service, "ann", "tiger"), "topic", "list")
        true(b"status 401 (invalid_client: wrong secret)" in wrong.stderr, wrong.stderr.decode())
    with case(f"{circumstances}: both clients ask the service the same"):
        own = [request for request in service.requests if request[1]["Authorization"] == basic("ann", SECRET)]
        paths, heads, bodies = zip(own[0], own[-1], strict=True)
        true("milena" in heads[1]["user-agent"] and "Java" in heads[0]["User-Agent"], f"{heads}")
        equal(paths[1], paths[0], "the path")
        equal(bodies[1], bodies[0], "the form")
        for name in ("Authorization", "Content-Type", "Accept"):
            equal(heads[1][name], heads[0][name], name)
        service.requests.clear()


def basic(user, secret):
    return f"Basic {base64.b64encode(f'{user}:{secret}'.encode()).decode()}"


def client_settings(node, service, user, secret):
    """A file with the settings of a client."""
    path = node.scratch / f"{user}-{len(secret)}.properties"
    settings = {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "OAUTHBEARER",
        "sasl.login.callback.handler.class": f"{HANDLERS}LoginCallbackHandler",
        "sasl.jaas.config": f"{MODULE} required{trust(service)};",
        f"{OAUTH}.token.endpoint.url": f"{service.url}/token",
        f"{OAUTH}.client.credentials.client.id": user,
        f"{OAUTH}.client.credentials.client.secret": secret,
        f"{OAUTH}.scope": "kafka",
    }
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path


def ask(node, service, settings, tool, *arguments, stdin=None):
    jvm = [*kafka.TOOL_JVM, allowed(service)]
    server = f"127.0.0.1:{node.secure_port}"
    command = kafka.java(kafka.TOOLS[tool], "--bootstrap-server", server, *arguments, "--command-config", settings, jvm=jvm)
    return processes.finish(command, stdin=stdin, seconds=120)


def milena(node, settings, *verb):
    server = f"127.0.0.1:{node.secure_port}"
    command = [brokers.Milena.binary(), *verb, "--bootstrap-server", server, "--command-config", settings]
    return processes.finish(list(map(str, command)), seconds=60)
