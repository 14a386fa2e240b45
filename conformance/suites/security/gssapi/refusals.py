"""Tokens that break RFC 4121 or RFC 4752, and steps out of order."""

import contextlib
from collections.abc import Callable

from harness import processes
from harness.checks import equal, true
from harness.security.gss import METADATA, NO_LAYER, GssClient, Refused
from harness.security.kdc import full
from suites.security.gssapi.programs import TOPIC
from suites.security.gssapi.stage import Stage

FAILED, CLOSED, ACCEPTED = "error 58", "closed without an answer", "accepted"
ALL_TOPICS = b"\xff" * 4
KERBEROS_OID = bytes.fromhex("06092a864886f712010202")


def outcome(step: Callable[[], object]) -> str:
    try:
        step()
    except Refused as refusal:
        return f"error {refusal.args[0]}"
    except ConnectionError:
        return CLOSED
    return ACCEPTED


def refused(client: GssClient, step: Callable[[], object], what: str, ways: tuple[str, ...] = (FAILED,)) -> None:
    """The step fails, by default with SASL_AUTHENTICATION_FAILED, and the node closes the connection."""
    found = outcome(step)
    true(found in ways, f"{what}: {found}, instead of {' or '.join(ways)}")
    with contextlib.suppress(ConnectionError):
        equal(client.socket.recv(1), b"", f"{what}: what follows the refusal")


def flipped(token: bytes, at: int) -> bytes:
    changed = bytearray(token)
    changed[at] ^= 1
    return bytes(changed)


def replay(stage: Stage) -> None:
    """a recorded login is refused at every listener, and its ticket stays good"""
    ticket = stage.kdc.ticket("ann")
    with stage.raw(ticket) as client:
        recorded = client.authenticate()
    with stage.logged("replay"):
        for listener in ("CLEAR", "BRIEF"):
            with stage.raw(ticket, listener) as client:
                client.begin()
                # Kafka closes, so that clients retry, only if its JVM exports sun.security.krb5.
                refused(client, lambda: client.send(recorded), f"a replay at {listener}", (FAILED, CLOSED))
    with stage.raw(ticket) as client:
        client.log_in()


def damaged_request(stage: Stage) -> None:
    """a first token that is damaged or truncated is refused"""
    kind = lambda token: token.index(KERBEROS_OID) + len(KERBEROS_OID)
    damages: dict[str, Callable[[bytes], bytes]] = {
        "no bytes": lambda token: b"",
        "one byte": lambda token: token[:1],
        "a half": lambda token: token[: len(token) // 2],
        "no last byte": lambda token: token[:-1],
        "another tag": lambda token: flipped(token, 0),
        "another mechanism": lambda token: flipped(token, kind(token) - 1),
        "another TOK_ID": lambda token: flipped(token, kind(token)),
        "no framing": lambda token: token[kind(token) + 2 :],
        "a changed ticket": lambda token: flipped(token, token.index(b"localhost") + 60),
        "a changed authenticator": lambda token: flipped(token, -20),
    }
    for what, damage in damages.items():
        with stage.raw() as client:
            token = damage(client.begin())
            refused(client, lambda: client.send(token), what)


def damaged_choice(stage: Stage) -> None:
    """a last token that is damaged, truncated, not wrapped, or from another login is refused"""
    with stage.raw() as other:
        other.log_in()
        foreign = other.wrap(NO_LAYER)
    damages: dict[str, Callable[[bytes], bytes]] = {
        "no bytes": lambda token: b"",
        "only a header": lambda token: token[:16],
        "no last byte": lambda token: token[:-1],
        "another TOK_ID": lambda token: flipped(token, 0),
        "the acceptor's flag": lambda token: flipped(token, 2),
        "another filler": lambda token: flipped(token, 3),
        "another sequence number": lambda token: flipped(token, 15),
        "a changed message": lambda token: flipped(token, 19),
        "a changed checksum": lambda token: flipped(token, -1),
        "not wrapped": lambda token: NO_LAYER,
        "from another login": lambda token: foreign,
    }
    for what, damage in damages.items():
        with stage.raw() as client:
            client.establish(client.begin())
            refused(client, lambda: client.send(damage(client.wrap(NO_LAYER))), what)


def reflection(stage: Stage) -> None:
    """the node's own offer is refused as the client's choice"""
    with stage.raw() as client:
        offer = client.establish(client.begin())
        refused(client, lambda: client.send(offer), "the offer")


def layer(stage: Stage) -> None:
    """a security layer that was not offered is refused, and so is a choice that is too short"""
    for choice in (b"\0\0\0\0", b"\x02\0\x10\0", b"\x04\0\x10\0"):
        with stage.raw() as client:
            refused(client, lambda: client.log_in(choice), f"the layer {choice[0]}")
    with stage.raw() as client:
        refused(client, lambda: client.log_in(NO_LAYER[:2]), "two bytes", (FAILED, CLOSED))


def authzid(stage: Stage) -> None:
    """a client cannot act as another principal"""
    sees_topic = lambda client: TOPIC.encode() in client.ask(METADATA, 1, ALL_TOPICS)
    with stage.raw() as client:
        client.log_in()
        true(sees_topic(client), "ann does not see her topic")
    ticket = stage.kdc.ticket(stage.kdc.add("stranger"))
    for name in (full("ann"), "ann", "ANONYMOUS"):
        with stage.raw(ticket) as client:
            # Kafka ignores the authzid, where RFC 4752 has the server check it.
            found = outcome(lambda: client.log_in(NO_LAYER + name.encode()))
            true(found == FAILED or (found == ACCEPTED and not sees_topic(client)), f"the authzid {name}: {found}")


def out_of_order(stage: Stage) -> None:
    """a token before the handshake is refused, and so is a request before the last token"""
    with stage.raw(version=0) as client:
        refused(client, lambda: client.send(client.step()), "a token without a handshake", (CLOSED,))
    with stage.raw() as client:
        client.establish(client.begin())
        with contextlib.suppress(ConnectionError):
            true(b"localhost" not in client.metadata(), "the node names its brokers before the end of the login")
        equal(outcome(client.metadata), CLOSED, "the next request")


def session_end(stage: Stage) -> None:
    """a session ends without a new login, and cannot pass to another user"""
    other = stage.kdc.ticket(stage.kdc.add("successor"))
    with stage.raw(listener="BRIEF") as client:
        client.authenticate()
        processes.wait_until(lambda: outcome(client.metadata) == CLOSED, 60, "the end of the session", pause=0.2)
    with stage.raw(listener="BRIEF") as client:
        client.authenticate()
        client.cache = other
        refused(client, client.log_in, "a second login as another user")


SCENES = [replay, damaged_request, damaged_choice, reflection, layer, authzid, out_of_order, session_end]
