"""Logins that fail because of principals, keys or clocks. Milena's log and Milena's clients name the cause."""

import os
import pathlib
import struct
import time

from harness import processes
from harness.checks import equal, search
from harness.security.kdc import PARTNER, SERVICE, Kdc, clock_at
from suites.security.gssapi.programs import JAVA, MILENA, MILENA_KCAT, Login
from suites.security.gssapi.refusals import CLOSED, FAILED, refused
from suites.security.gssapi.stage import Stage

HOUR = 3600
# A ticket cache of version 4 begins so; the difference between the KDC's clock and the client's follows.
CACHE_HEADER = struct.pack(">4H", 0x504, 12, 1, 8)


def ticket_of(kdc: Kdc, moment: int) -> pathlib.Path:
    """A ticket for the hour after a moment. Its cache says that it is valid now, or MIT's library would not send it."""
    # A ticket from the second of the login has no starttime, and Java then does not check its start.
    login, cache = moment - 60, kdc.new_file("cache")
    with kdc.at(login):
        granting = kdc.kinit("ann", "-l", "61m", clock=clock_at(login))
    with kdc.at(moment):
        processes.run(["kvno", "-c", granting, "--out-cache", cache, SERVICE], environment={**os.environ, **clock_at(moment)})
    content, now = bytearray(cache.read_bytes()), int(time.time())
    # The times of the login, of the start and of the end follow each other.
    struct.pack_into(">3I", content, content.index(struct.pack(">2I", login, moment)), now, now, now + HOUR)
    cache.write_bytes(content)
    return cache


def skewed(kdc: Kdc, seconds: int) -> pathlib.Path:
    """A valid ticket, whose holder's clock is wrong by so much."""
    with kdc.at(moment := int(time.time()) - HOUR):
        cache = kdc.kinit("ann", "-S", SERVICE, clock=clock_at(moment))
    content = cache.read_bytes()
    equal(content[:8], CACHE_HEADER, "the header of the cache")
    cache.write_bytes(CACHE_HEADER + struct.pack(">i", seconds) + content[12:])
    return cache


def clients_say(stage: Stage, login: Login, of_java: str, of_milena: str) -> None:
    for program in stage.among(JAVA, MILENA, MILENA_KCAT):
        search(f"(?i){of_java if program == JAVA else of_milena}", stage.complaint(program, login))


def other_service(stage: Stage) -> None:
    """a ticket for another service or host is refused"""
    with stage.logged("unknown principal"):
        for service in ("web/localhost", "kafka/elsewhere"):
            with stage.raw(stage.kdc.ticket("ann", stage.kdc.add(service)), service=service) as client:
                refused(client, client.log_in, service)


def no_rule(stage: Stage) -> None:
    """a principal that no rule matches is refused, though a local user has its name"""
    with stage.raw(stage.kdc.ticket(stage.kdc.add(f"ann@{PARTNER}"))) as client, stage.logged("rule"):
        refused(client, client.log_in, "ann of the other realm", (FAILED, CLOSED))


def expired(stage: Stage) -> None:
    """an expired ticket is refused, and clients report an expired cache"""
    moment = int(time.time()) - 2 * HOUR
    with stage.raw(ticket_of(stage.kdc, moment)) as client, stage.logged("expired"):
        refused(client, client.log_in, "a ticket that ended an hour ago")
    with stage.kdc.at(moment):
        cache = stage.kdc.kinit("ann", "-l", "1h", clock=clock_at(moment))
    clients_say(stage, stage.login(cache=cache), "LoginException", "expired")


def early(stage: Stage) -> None:
    """a ticket that is not valid yet is refused"""
    with stage.raw(ticket_of(stage.kdc, int(time.time()) + HOUR)) as client:
        refused(client, client.log_in, "a ticket that begins in an hour", (FAILED, CLOSED))


def skew(stage: Stage) -> None:
    """a client's clock may be wrong by two minutes, but not by ten"""
    with stage.logged("clock skew"):
        for sign in (-1, 1):
            with stage.raw(skewed(stage.kdc, sign * 120)) as client:
                client.log_in()
            with stage.raw(skewed(stage.kdc, sign * 600)) as client:
                refused(client, client.log_in, f"{sign * 600} seconds")


def kdc_skew(stage: Stage) -> None:
    """clients report a KDC whose clock is an hour ahead"""
    with stage.kdc.at(int(time.time()) + HOUR):
        clients_say(stage, stage.login(), "clock skew", "clock skew")


def key_version(stage: Stage) -> None:
    """a ticket for a key that has left the keytab is refused"""
    earlier = stage.kdc.ticket("ann")
    stage.kdc.rotate(SERVICE)
    stage.kdc.admin("ktremove", "-k", stage.kdc.keytab(SERVICE), SERVICE, "old")
    with stage.raw() as client:
        client.log_in()
    with stage.raw(earlier) as client, stage.logged("key version"):
        refused(client, client.log_in, "the old key")


def unknown_principal(stage: Stage) -> None:
    """clients report a user or a service that the KDC does not know"""
    stage.kdc.admin("delprinc", stage.kdc.add("ann/gone"))
    clients_say(stage, stage.login("ann/gone"), "Client not found", "unknown principal")
    clients_say(stage, stage.login(service="nothing"), "SaslAuthenticationException.*Server not found", "unknown principal")


SCENES = [other_service, no_rule, expired, early, skew, kdc_skew, key_version, unknown_principal]
