"""The sections of docs/security.md on groups, the audit trail and delegation tokens, in the cluster of the page's first block."""

import contextlib
import json
import secrets
import shlex
from typing import Any

from harness import processes, results
from harness.checks import case, equal, search, true
from harness.nodes import brokers
from harness.nodes.token_clusters import wait
from harness.scenes import play
from harness.security import protection
from harness.security.users import SECONDS
from harness.services.token_service import Signer
from suites.security.parts.sections import blocks

MILENA_ONLY = "the page has Milena's commands and settings"
GROUPS, AUDIT, TOKENS = "Groups of users", "The audit trail", "Delegation tokens"
OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"


class Reader:
    """Enters the lines of the page in an empty directory, with free ports and a random secret."""

    def __init__(self, ending: contextlib.ExitStack):
        *self.nodes, self.spare = (ending.enter_context(contextlib.closing(brokers.Node())) for _ in range(4))
        self.home, self.secret = self.nodes[0].scratch, secrets.token_hex(32)
        self.local = {port: node.port for port, node in zip(("9092", "9192", "9292"), self.nodes)}
        self.local["replace-this-with-a-random-text"] = self.secret
        self.signer = Signer(self.home)

    def command(self, line: str) -> list[str]:
        program = f'milena() {{ exec {shlex.quote(brokers.Milena.binary())} "$@"; }}'
        place = ["env", "-i", "-C", str(self.home), f"HOME={self.home}", "PATH=/usr/bin:/bin"]
        return [*place, "bash", "-ec", f"{program}; {line}"]

    def enter(self, line: str) -> str:
        return processes.run(self.command(line), seconds=SECONDS).decode()

    def refusal(self, line: str) -> str:
        """Empty if the line succeeds."""
        done = processes.finish(self.command(line), seconds=SECONDS)
        return f"{done.returncode}: {done.stderr.decode()}" if done.returncode else ""

    def lines(self, heading: str) -> list[str]:
        return blocks(heading, self.local)[1].splitlines()

    def start(self, node: brokers.Node, line: str) -> None:
        node.spawn(self.command(line if "--port" in line else f"{line} --port {node.port}"))
        listing = f"milena topic list -b localhost:{node.port} --command-config security/admin.properties"
        is_ready = lambda: processes.answers(node.port) and not self.refusal(listing)
        processes.wait_until(is_ready, node.start_seconds, line, node.process, 0.1)

    def await_brokers(self) -> None:
        """Waits until each broker has all changes so far: it then knows a user who is created after them."""
        user = f"user-{secrets.token_hex(4)}"
        self.enter(f"milena user set {user} --client-config {user}")
        for node in self.nodes:
            wait(lambda: not self.refusal(f"milena topic list -b localhost:{node.port} --command-config {user}"), "a login")

    def make_cluster(self) -> None:
        create, *lines = blocks("A secured cluster", self.local)[0].splitlines()
        self.enter(create)
        (keys := self.home / "keys.json").write_text(self.signer.keys())
        # The groups need a login that has some.
        oauth = protection.signed_tokens("SASL_SSL", keys)
        oauth["listener.name.sasl_ssl.sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER"
        oauth["listener.name.sasl_ssl.oauthbearer.sasl.jaas.config"] = OAUTH
        added = [f"{key}={value}" for key, value in oauth.items()] + [blocks(it, self.local)[0] for it in (GROUPS, AUDIT, TOKENS)]
        file = self.home / "security/localhost.properties"
        (self.home / "bare.properties").write_text(file.read_text())
        file.write_text("\n".join([file.read_text(), *added]))
        nodes = iter(self.nodes)
        for line in lines:
            if line.endswith("&"):
                self.start(next(nodes), line.removesuffix("&"))
            else:
                self.enter(line)
        self.await_brokers()

    def as_carol(self, *groups: str) -> str:
        """The option for a login with these groups."""
        (token := self.home / "carol.jwt").write_text(self.signer.token("carol", groups=groups))
        login = f"sasl.mechanism=OAUTHBEARER\nsasl.jaas.config={OAUTH}\nsasl.oauthbearer.token.endpoint.url=file://{token}\n"
        (self.home / "carol.properties").write_text((self.home / "ann.properties").read_text() + login)
        return "--command-config carol.properties"


def run(world: Any) -> None:
    results.note_selection("security_page", "MILENA_SCENES")
    with case("the cluster of the first block starts with the settings of the sections"), contextlib.ExitStack() as ending:
        reader = Reader(ending)
        reader.make_cluster()
        play([groups, audit, tokens, bare_join], reader)


def groups(reader: Reader) -> None:
    """analysts may read, unless they are also guests"""
    *rules, why = reader.lines(GROUPS)
    for line in (*rules, "milena produce orders <<< bicycle"):
        reader.enter(line)
    reader.await_brokers()
    search("User:carol may READ .*Group:analysts", reader.enter(why))
    consume = "milena consume orders --from-beginning --count 1"
    equal(reader.enter(f"{consume} --group reports {reader.as_carol('analysts')}"), "bicycle\n", "what an analyst reads")
    for names in ([], ["analysts", "guests"]):
        search("TOPIC_AUTHORIZATION_FAILED", reader.refusal(f"{consume} {reader.as_carol(*names)}"))


def audit(reader: Reader) -> None:
    """the trail has changes, logins and refusals, and the command shows only the refusals"""
    (refused,) = reader.lines(AUDIT)
    events = lambda line: {(it["principal"], it["kind"], it["outcome"]) for it in json.loads(reader.enter(f"{line} -o json"))}
    search("TOPIC_AUTHORIZATION_FAILED", reader.refusal("milena produce orders --command-config bob.properties <<< x"))
    wait(lambda: not reader.refusal(refused), "the topic of the trail")
    expected = {("User:admin", "admin", "allowed"), ("User:bob", "login", "allowed")}
    wait(lambda: expected <= events("milena audit --last 100000"), "a change and a login")
    wait(lambda: ("User:bob", "produce", "refused") in events(refused), "the refusal")
    equal({outcome for *_, outcome in events(refused)}, {"refused"}, "the outcomes")


def tokens(reader: Reader) -> None:
    """a job writes with ann's token, which she renews and ends; no node shows the secret"""
    create, produce, renew, expire = reader.lines(TOKENS)
    listed = lambda: json.loads(reader.enter("milena token list -o json"))
    reader.enter(create)
    reader.await_brokers()
    (token,) = listed()
    equal((token["owner"], token["max_timestamp_ms"] - token["issue_timestamp_ms"]), ("User:ann", 3 * 86_400_000), "the token")
    reader.enter(produce)
    search("a tandem", reader.enter("milena consume orders --exit-at-end"))
    reader.enter(renew)
    wait(lambda: listed()[0]["expiry_timestamp_ms"] > token["expiry_timestamp_ms"], "a later expiry")
    reader.enter(expire)
    reader.await_brokers()
    equal(listed(), [], "the tokens")
    search("invalid credentials", reader.refusal(produce))
    as_admin = f"--bootstrap-server localhost:{reader.nodes[0].port} --command-config security/admin.properties"
    settings = reader.enter(f"milena kafka configs --describe --all --broker 2 {as_admin}")
    search("delegation.token.secret.key", settings)
    for text in (settings, reader.enter("milena audit --last 100000 -o json"), *(it.log.read_text() for it in reader.nodes)):
        true(reader.secret not in text, "the secret is hidden")


def bare_join(reader: Reader) -> None:
    """a broker that joins without the settings for groups and tokens names them"""
    reader.start(reader.spare, f"milena start --config bare.properties --join localhost:{reader.nodes[0].port} --data-dir four")
    for key in ("delegation.token.secret.key", "milena.user.groups.claim", "milena.user.groups.certificate.field"):
        wait(lambda: f"{key}, which --join does not copy" in reader.spare.log.read_text(), f"the warning about {key}")
    equal([line for node in reader.nodes for line in node.said("does not copy")], [], "the warnings of the others")
