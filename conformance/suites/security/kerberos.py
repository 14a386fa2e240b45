"""Logins by GSSAPI with MIT's KDC: Java's client, librdkafka and Milena's commands, at a node of Milena and at one of Kafka.

With `--target oracle`, no program of Milena takes part.
"""

from typing import Any

from harness import results
from harness.checks import case, titled
from harness.nodes import brokers
from harness.scenes import is_named, title
from suites.security.gssapi import causes, logins, refusals
from suites.security.gssapi.page import page
from suites.security.gssapi.programs import JAVA, KCAT, MILENA, MILENA_KCAT
from suites.security.gssapi.restart import restart
from suites.security.gssapi.stage import staged

INCLUDES_KAFKA = "the same clients log in to Milena and to Kafka"


def run(world: Any) -> None:
    results.note_selection("kerberos", "MILENA_SCENES")
    programs = [JAVA, KCAT, *([MILENA, MILENA_KCAT] if world.target == "milena" else [])]
    for kind in dict.fromkeys((world.target, "oracle")):
        known = [*logins.SCENES, *refusals.SCENES, *causes.SCENES, *([restart] if kind == "milena" else [])]
        scenes = [it for it in known if is_named(it.__name__)]
        with titled(kind):
            if scenes:
                with case("the node starts, and all was tried"), staged(brokers.KINDS[kind], programs) as stage:
                    for scene in scenes:
                        with case(title(scene)):
                            scene(stage)
            if is_named("page"):
                with case(title(page)):
                    page(brokers.KINDS[kind], programs)
