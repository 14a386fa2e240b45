"""A worker of either kind with a broker of its own, and the warming of a JVM."""

import contextlib
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from harness import processes
from harness.connect import plug_ins, workers
from harness.costs import rounds
from harness.costs.registry_costs import COMPILER_SHARE_MAX
from harness.nodes import brokers
from harness.services.apicurio import compiler_seconds

JSON = "org.apache.kafka.connect.json.JsonConverter"
# The bound of a wait for a large amount.
SECONDS = 1800
OVERRIDES = {"group.initial.rebalance.delay.ms": 0}


class Ours(workers.MilenaWorker):
    ready_pause_seconds = 0.002


class Java(workers.JavaWorker):
    """With the heap and the collector of `connect-distributed`, and both compilers, whose threads stay for `compiler_seconds`."""

    jvm = (
        *("-Xms256M", "-Xmx2G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35"),
        "-XX:-UseDynamicNumberOfCompilerThreads",
    )


# The value of --only, the heading of the column, and the worker.
KINDS = (("milena", "milena", Ours), ("oracle", "java", Java))


class Cost(NamedTuple):
    seconds: float
    # Without the time of a JVM's compilers.
    cpu_seconds: float
    compiler_share: float


class Stage(NamedTuple):
    node: brokers.Node
    worker: workers.Worker

    def cost(self, work: Callable[[], object]) -> Cost:
        """What the worker spends while `work` runs."""
        clocks = lambda: (time.monotonic(), processes.cpu_seconds(self.worker.pid), compiler_seconds(self.worker.pid))
        before = clocks()
        work()
        seconds, spent, compiling = (end - start for start, end in zip(before, clocks()))
        return Cost(seconds, spent - compiling, compiling / spent)

    def warm(self, title: str, work: Callable[[], Cost], rounds_max: int) -> None:
        """Repeats work until the compilers are nearly idle in two rounds in a row."""
        shares: list[float] = []
        while len(shares) < 2 or (len(shares) < rounds_max and max(shares[-2:]) >= COMPILER_SHARE_MAX):
            shares.append(work().compiler_share)
            print(f"{self.worker.name}: {title}: warming: compilers {shares[-1]:.0%}", file=sys.stderr, flush=True)

    def note_if_cold(self, title: str, share: float) -> None:
        """Adds a line after the table if the compilers had a large share of the measured work."""
        if share >= COMPILER_SHARE_MAX:
            rounds.unsteady.append(f"{self.worker.name}: {title}: not warm, its compilers still take {share:.0%}")

    def wait_until(self, name: str, condition: Callable[[], object]) -> None:
        """Waits for the work of a connector, or for its failure. Requests cost the worker CPU time, so they are rare."""
        for _ in range(SECONDS // 10):
            with contextlib.suppress(processes.Overdue):
                processes.wait_until(condition, 10, name, pause=0.02)
                return
            self.worker.rest.await_state(name, "RUNNING")
        raise processes.Overdue(f"{name}: not done within {SECONDS} s")


@contextlib.contextmanager
def started(kind: type[workers.Worker], project: str = "") -> Iterator[Stage]:
    """A healthy worker at a new node.

    With `project`, Java's worker has only the plug-in of that project in `kafka/`.
    """
    with brokers.Milena(overrides=OVERRIDES) as node:
        more = []
        if kind is Java:
            # The default also scans all classes, which makes the start slower.
            more = [f"plugin.path={plug_ins.of_project(project) if project else 'plugins'}", "plugin.discovery=service_load"]
        with worker_at(node, kind, more) as worker:
            yield Stage(node, worker)


def worker_at(node: brokers.Node, kind: type[workers.Worker], more: Sequence[str]) -> workers.Worker:
    """A worker that writes JSON without schemas, at least once. Its clients have their defaults. `more` has lines of its file."""
    lines = [f"bootstrap.servers={node.bootstrap}", "group.id=measured"]
    for side in ("key", "value"):
        lines += [f"{side}.converter={JSON}", f"{side}.converter.schemas.enable=false"]
    for topic in ("config", "offset", "status"):
        lines += [f"{topic}.storage.topic={topic}", f"{topic}.storage.replication.factor=1"]
    return kind("\n".join([*lines, *more]), node.scratch)
