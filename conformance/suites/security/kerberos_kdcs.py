"""Milena's nodes and clients, and librdkafka, with Samba's domain controller for Active Directory and with Heimdal's KDC."""

import contextlib
from collections.abc import Iterator
from typing import Any

from harness import processes, results
from harness.checks import case, titled
from harness.nodes import listeners
from harness.nodes.brokers import Milena
from harness.scenes import is_named, title
from harness.security import protection
from harness.security.certificates import Authority
from harness.security.kdc import SERVICE, Kdc
from harness.security.other_kdcs import Heimdal, Samba
from suites.security.gssapi import active_directory, heimdal
from suites.security.gssapi.programs import KCAT, MILENA, TOPIC, Driver, module
from suites.security.gssapi.stage import Stage

MILENA_ONLY = "checks Milena's own implementation of Kerberos, and its errors"


def run(_world: Any) -> None:
    results.note_selection("kerberos_kdcs", "MILENA_SCENES")
    kinds: dict[Any, Any] = {Samba: active_directory.SCENES, Heimdal: heimdal.SCENES}
    for kind, known in kinds.items():
        if scenes := [it for it in known if is_named(it.__name__)]:
            with titled(kind.__name__), case("the KDC starts, and all was tried"), kind() as kdc, staged(kdc) as stage:
                for scene in scenes:
                    with case(title(scene)):
                        scene(stage, kdc)


@contextlib.contextmanager
def staged(kdc: Kdc) -> Iterator[Stage]:
    """A node at which ann has all rights. Names that begin with `ann-`, in any case, are mapped to hers."""
    node = listeners.add(Milena(), CLEAR="SASL_PLAINTEXT")
    node.overrides |= {
        "advertised.listeners": node.overrides["advertised.listeners"].replace("127.0.0.1", "localhost"),
        "sasl.kerberos.service.name": "kafka",
        "sasl.kerberos.principal.to.local.rules": "RULE:[1:$1](...-.*)s/-.*///L,DEFAULT",
        "listener.name.clear.gssapi.sasl.jaas.config": module(kdc, SERVICE),
        "super.users": "User:ANONYMOUS;User:ann",
        **protection.AUTHORIZER,
    }
    with node:
        processes.run([Milena.binary(), "topic", "create", TOPIC, "--partitions", "1", "-b", node.bootstrap])
        yield Stage(kdc, node, Authority(kdc.scratch / "certificates"), Driver(), [MILENA, KCAT])
