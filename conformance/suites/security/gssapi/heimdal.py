"""Heimdal's KDC, its files, and its library as a client."""

from harness.checks import search
from harness.security.kdc import ENCTYPES, SERVICE
from harness.security.other_kdcs import Heimdal
from suites.security.gssapi.active_directory import nodes
from suites.security.gssapi.programs import KCAT, MILENA, TOPIC
from suites.security.gssapi.stage import Stage


def enctypes(stage: Stage, kdc: Heimdal) -> None:
    """clients log in with Heimdal's keytabs, with each AES type as the key of user and service"""
    for enctype in reversed(ENCTYPES):
        kdc.rotate(SERVICE, enctype)
        stage.admits(stage.login(kdc.add(f"ann-{enctype}", enctype)))


def library(stage: Stage, kdc: Heimdal) -> None:
    """clients log in with the cache of Heimdal's kinit, and kcat also with Heimdal's GSSAPI"""
    cache = kdc.new_file("cache")
    kdc.run("kinit.heimdal", "--forwardable", f"--keytab={kdc.keytab('ann')}", f"--cache=FILE:{cache}", "ann")
    login = stage.login(cache=cache)
    # In the KDC's place, Heimdal's module for SASL hides MIT's.
    search(TOPIC, kdc.run(*login.command(KCAT, "-L", "-m", "60")))
    stage.admits(login)


def closed_principals(stage: Stage, kdc: Heimdal) -> None:
    """the client names an outdated key, a disabled, expired or unknown principal, and an unknown service"""
    search("does not have the service", stage.complaint(MILENA, stage.login(service="nothing")))
    for name, change, words in (
        ("ann-outdated", ["cpw", "--random-key"], "wrong key version"),
        ("ann-ended", ["modify", "--expiration-time=2020-01-01"], "expired"),
        ("ann-gone", ["delete"], "does not have the client"),
        ("ann-off", ["modify", "--attributes=+disallow-all-tix"], "disabled"),
    ):
        kdc.admin(*change, kdc.add(name))
        search(words, stage.complaint(MILENA, stage.login(name)))


SCENES = [enctypes, library, closed_principals, nodes]
