"""A cluster whose nodes each have a network and a disk of their own, apart from their clients, and what befalls them there.

Each fault returns when it is over: every replica is in sync again.
"""

import contextlib
import os
import shutil
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from harness import processes
from harness.checks import Mismatch
from harness.faults.cluster_faults import SECONDS, Progress
from harness.faults.networks import PLAIN, Disk, Network, obstacle
from harness.nodes import kafka, metadata
from harness.nodes.clusters import Cluster, Member

CLIENTS = "clients"


class Apart(Cluster):
    """Whoever is inside `with` is where the clients are, and so is what it starts there."""

    def __init__(
        self,
        kinds: Sequence[str],
        controllers: Sequence[str],
        overrides: Mapping[str, object] | None = None,
        mkfs: str = PLAIN,
        combined: int = 1,
    ):
        found = obstacle()
        if found is not None:
            raise Mismatch(f"nodes cannot be kept apart on this machine: {found}")
        super().__init__(kinds, controllers, overrides=overrides, combined=combined)
        ports = {place(node): sorted({node.port, node.controller_port}) for node in self.nodes}
        self.network = Network({CLIENTS: [], **ports})
        self.disks: dict[int, Disk] = {}
        for node in self.nodes:
            own = self.network.places[place(node)]
            node.within = own.within
            self.disks[node.node_id] = Disk(own, node.data, mkfs)
            node.data = self.disks[node.node_id].seen
        self.inside = contextlib.ExitStack()

    def __enter__(self) -> Apart:
        # Kafka's commands run in a process that stays where it was started.
        kafka.shared_tools().close()
        self.inside.enter_context(self.network.entered(CLIENTS))
        self.inside.callback(kafka.shared_tools().close)
        super().__enter__()
        return self

    def close(self) -> None:
        """Ends every process and all places; their disks are copied where they are to be kept."""
        if os.environ.get("MILENA_KEEP"):
            for node in self.nodes:
                with contextlib.suppress(shutil.Error, OSError):
                    shutil.copytree(node.data, node.scratch / "kept")
        super().close()
        self.inside.close()
        self.network.close()

    def cut_power(self) -> None:
        """The power fails for all nodes at once: their disks have what was synced, and perhaps more. No node runs after this."""
        # While ext4 shuts down, fdatasync can report success for data that is lost. No node may live to see that answer.
        for node in self.nodes:
            node.process.kill()
        for disk in self.disks.values():
            disk.fail()
        for node in self.nodes:
            node.kill()
        for disk in self.disks.values():
            disk.start_again()

    def others(self, node: Member) -> list[Member]:
        """All nodes but one."""
        return [other for other in self.nodes if other is not node]

    @contextlib.contextmanager
    def cut(self, pairs: Iterable[tuple[str, str]]) -> Iterator[None]:
        """What the first of each pair sends to the second is dropped; then all is healed."""
        for sender, receiver in pairs:
            self.network.cut(sender, receiver)
        try:
            yield
        finally:
            self.network.heal()


def place(node: Member) -> str:
    """The name of a node's place."""
    return f"node {node.node_id}"


def given_up(cluster: Apart, node: Member) -> Callable[[], bool]:
    """Whether a node that cannot speak to the others is fenced; where it is the only controller, whether they are."""
    if cluster.is_led_without(node):
        asked = next(other for other in cluster.brokers if other is not node)
        return lambda: node.node_id not in metadata.described(asked.port).brokers
    return lambda: metadata.described(node.port).brokers == [node.node_id]


def cut_off(cluster: Apart, node: Member, progress: Progress, pairs: Sequence[tuple[str, str]]) -> None:
    """Cuts until one side has given the other up, and clients got on."""
    with cluster.cut(pairs):
        processes.wait_until(given_up(cluster, node), SECONDS, f"{node.name} and the others give each other up", pause=0.1)
        if cluster.is_led_without(node):
            progress()
    cluster.await_replicas(SECONDS)


def alone(cluster: Apart, node: Member, progress: Progress) -> None:
    """A node and the others do not reach each other; clients reach all."""
    others = [place(other) for other in cluster.others(node)]
    cut_off(cluster, node, progress, [(place(node), other) for other in others] + [(other, place(node)) for other in others])


def unheard(cluster: Apart, node: Member, progress: Progress) -> None:
    """A node hears the others, and they do not hear it."""
    cut_off(cluster, node, progress, [(place(node), place(other)) for other in cluster.others(node)])


def deaf(cluster: Apart, node: Member, progress: Progress) -> None:
    """A node does not hear the others, and they hear it."""
    cut_off(cluster, node, progress, [(place(other), place(node)) for other in cluster.others(node)])


def without_clients(cluster: Apart, node: Member, progress: Progress) -> None:
    """Clients and a node do not reach each other; it leads what it led."""
    node.is_reached = False
    try:
        with cluster.cut([(CLIENTS, place(node)), (place(node), CLIENTS)]):
            progress()
    finally:
        node.is_reached = True
    cluster.await_replicas(SECONDS)


def unacknowledged(cluster: Apart, node: Member, progress: Progress) -> None:
    """A node takes records, its answers are lost, and it is killed: producers send again what is there already."""
    node.is_reached = False
    try:
        with cluster.cut([(place(node), CLIENTS)]):
            size = lambda: sum(file.stat().st_size for file in node.data.glob("*/*.log"))
            before = size()
            processes.wait_until(lambda: size() > before, SECONDS, f"{node.name} takes records", node.process, pause=0.1)
            node.kill()
    finally:
        node.is_reached = True
    if cluster.is_led_without(node):
        progress()
    node.start()
    cluster.await_replicas(SECONDS)


def lossy(cluster: Apart, node: Member, progress: Progress) -> None:
    """Packets to and from a node are lost, so that all it does with others takes long."""
    for other in (CLIENTS, *map(place, cluster.others(node))):
        cluster.network.lose(place(node), other)
        cluster.network.lose(other, place(node))
    try:
        progress()
    finally:
        cluster.network.heal()
    cluster.await_replicas(SECONDS)


def slow(cluster: Apart, node: Member, progress: Progress) -> None:
    """A node's link carries less than the load needs: whatever goes to and from the node waits, and producers wait for it."""
    with cluster.network.slow(place(node)):
        for _ in range(3):
            progress()
    cluster.await_replicas(SECONDS)


def full(cluster: Apart, node: Member, progress: Progress) -> None:
    """A node's disk becomes full, and has room again. Apache Kafka ends, and so does a controller whose own log has no room."""
    disk, told = cluster.disks[node.node_id], len(node.said("No space left"))
    disk.fill()
    try:
        noticed = lambda: not node.runs or len(node.said("No space left")) > told
        processes.wait_until(noticed, SECONDS, f"{node.name} notices that its disk is full", pause=0.1)
        if cluster.is_led_without(node):
            progress()
    finally:
        disk.make_room()

    def is_whole() -> bool:
        """Whether all replicas are in sync. Starts the node if it has ended, as a service manager does: that may be only now."""
        if not node.runs:
            node.start()
        return all(partition.is_whole for partition in cluster.partitions()) and node.is_ready()

    processes.wait_until(is_whole, SECONDS, "every replica is in sync after a full disk", pause=0.1)


def broken(cluster: Apart, node: Member, progress: Progress) -> None:
    """A node's disk fails, which ends it; it comes back with an empty one."""
    disk = cluster.disks[node.node_id]
    disk.fail()
    processes.wait_until(lambda: not node.runs, SECONDS, f"{node.name} ends with its disk", pause=0.1)
    progress()
    disk.replace()
    node.start()
    cluster.await_replicas(SECONDS)


def two_in_turn(cluster: Apart, node: Member, progress: Progress) -> None:
    """One node is paused and another killed meanwhile; the first wakes while the second is away."""
    other = next(each for each in cluster.brokers if each is not node and cluster.is_led_without(each))
    node.pause()
    try:
        fenced = lambda: node.node_id not in cluster.described().brokers
        processes.wait_until(fenced, SECONDS, f"{node.name} is fenced while it is paused", pause=0.1)
        progress()
        other.kill()
    finally:
        node.resume()
    processes.wait_until(node.is_ready, SECONDS, f"{node.name} is back after a pause", node.process, pause=0.1)
    other.start()
    cluster.await_replicas(SECONDS)


def everybody(cluster: Apart, node: Member, progress: Progress) -> None:
    """All nodes are killed at the same time."""
    for each in cluster.nodes:
        each.kill()
    cluster.start()
    cluster.await_replicas(SECONDS)
