"""What the default installation of the chart costs: its memory, and the pause of a producer during an upgrade."""

import itertools
import subprocess
import time
from collections.abc import Iterator

from harness import processes
from harness.checks import true
from harness.costs.throughput import Figure
from harness.kubernetes import load
from harness.kubernetes.releases import Release, kubernetes, namespace
from harness.nodes import kafka

UPGRADES, IDLE_SECONDS = 4, 30


def measured() -> Iterator[Figure]:
    with kubernetes() as plane, namespace(plane, "measured"):
        release = Release(plane, dict(load.VALUES))
        release.upgrade("--wait")
        time.sleep(IDLE_SECONDS)
        pods = plane.get("pods --field-selector status.phase=Running")["items"]
        pids = [int((plane.scratch / "pods" / pod["metadata"]["uid"] / "milena/pid").read_text()) for pod in pods]
        yield f"resident memory of {len(pids)} idle pods", sum(map(processes.resident_megabytes, pids)), "MB"
        yield "the same without the pages of programs", sum(processes.resident_megabytes(pid, "RssAnon") for pid in pids), "MB"
        file = plane.scratch / "times"
        file.touch()
        command = kafka.java(
            "SteadyProducer", release.bootstrap, "java", file, release.login("shop"), classes=kafka.compiled("SteadyProducer")
        )
        producer = processes.start([*plane.place.within, *command], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        processes.wait_until(lambda: file.read_text().count("\n") > 2000, 120, "the producer is warm", producer, 0.5)
        spans = []
        for number in range(UPGRADES):
            began = time.monotonic_ns()
            release.upgrade("--wait", image={"tag": "" if number % 2 else "next"})
            spans.append((began, time.monotonic_ns()))
        producer.communicate(timeout=120)
        true("failed" not in file.read_text(), "every record is acknowledged")
        pauses = list(itertools.pairwise(sorted(map(int, file.read_text().split()))))
        for number, (began, ended) in enumerate(spans, 1):
            longest = max(after - before for before, after in pauses if after > began and before < ended)
            yield f"upgrade {number}: the longest pause of a producer", longest / 1e6, "ms"
            yield f"upgrade {number}: its duration", (ended - began) / 1e9, "s"
