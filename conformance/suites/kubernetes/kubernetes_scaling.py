"""More and fewer brokers, lost and larger volumes, under load. It needs root, runc, and `cargo xtask dist`."""

import collections

from harness import processes, scenes
from harness.checks import equal, true
from harness.kubernetes.releases import NAME, WITHOUT_SERVICES, Release, is_ready, kubernetes, namespace
from suites.kubernetes.kubernetes_upgrades import loaded

MILENA_ONLY = "tests Milena's chart"


def run(world):
    with kubernetes() as plane:
        scenes.play([scaled, filled_later, not_drained, interrupted, volumes], plane)


def brokers(count):
    return {"pools": {"brokers": {"replicaCount": count}}}


def replicas(release):
    """The number of replicas of each broker that has some."""
    return collections.Counter(node for partition in release.json("partition list") for node in partition["replicas"])


def registered(release):
    return sorted(map(int, release.milena("node list -o name").split()))


def scaled(plane):
    """3, 5, 3 and 5 brokers: new ones are filled, leaving ones drained and unregistered, and returning ones filled again"""
    with loaded(plane, "scaled") as release:
        for count, expected in ((2, [0, 1, 2, 100, 101]), (0, [0, 1, 2]), (2, [0, 1, 2, 100, 101])):
            before = release.uids()
            release.upgrade(**brokers(count))
            equal((sorted(replicas(release)), registered(release)), (expected, expected), "the brokers with replicas, and all")
            now = release.uids()
            true(
                all(now.get(name) == uid for name, uid in before.items() if not name.startswith(f"{NAME}-brokers")),
                "the rest stays",
            )


def filled_later(plane):
    """a broker that came with upgrade.balance=false stays empty, until an upgrade balances"""
    with namespace(plane, "filled-later"):
        release = Release(plane, WITHOUT_SERVICES | {"topics": [{"name": "usual", "partitions": 8}]})
        release.upgrade()
        for balance, expected in ((False, [0, 1, 2]), (True, [0, 1, 2, 100])):
            release.upgrade(**brokers(1), upgrade={"balance": balance})
            equal(sorted(replicas(release)), expected, "the brokers with replicas")


def not_drained(plane):
    """a drain that cannot succeed removes no pod; brokers that left without the Jobs are drained by the next upgrade"""
    with namespace(plane, "not-drained"):
        release = Release(plane, WITHOUT_SERVICES | brokers(2) | {"topics": [{"name": "usual", "partitions": 5}]})
        release.upgrade()
        release.milena("topic create wide --replication-factor 5")
        before = release.uids()
        release.refused("wide: 5 replicas need 5 other brokers", **brokers(0))
        equal(release.uids(), before, "pods and claims")
        release.milena("topic delete wide")
        release.upgrade("--no-hooks", **brokers(1))
        release.upgrade(image={"tag": "next"})
        equal((sorted(replicas(release)), registered(release)), ([0, 1, 2, 100],) * 2, "the brokers with replicas, and all")


def interrupted(plane):
    """a drain takes longer than Helm waits: the same command continues it, and earlier values take it back"""
    with loaded(plane, "interrupted", **brokers(1)) as release:
        release.milena("topic create large --partitions 4")
        release.milena("produce large", stdin=b"".join(b"%d %s\n" % (at, b"x" * 1000) for at in range(30_000)))
        slow = {"upgrade": {"throttle": "100KiB"}}
        release.refused("", "--timeout 15s", **brokers(0), **slow)
        true(f"{NAME}-brokers-100" in release.pods() and replicas(release)[100] > 0, "the broker stays while it has replicas")
        log = release.upgrade(image={"tag": "next"})
        true(0 <= log.find("node drain --stop 100") < log.find("replacing pod"), f"its cordon is removed before restarts: {log}")
        release.refused("", "--timeout 15s", **brokers(0), **slow)
        release.upgrade(**brokers(0))
        equal((sorted(replicas(release)), registered(release)), ([0, 1, 2],) * 2, "the brokers with replicas, and all")


def volumes(plane):
    """a controller loses its claim, and copies everything; claims grow without a restart, and a rollback keeps them"""
    with loaded(plane, "volumes") as release:
        lost = release.uids()[f"{NAME}-1"]
        plane.run(f"kubectl delete pvc data-{NAME}-1 --wait=false; kubectl delete pod {NAME}-1")
        is_back = lambda pod: pod is not None and pod["metadata"]["uid"] != lost and is_ready(pod)
        processes.wait_until(lambda: is_back(release.pods().get(f"{NAME}-1")), 120, "the pod is ready again", pause=0.5)
        equal(release.json("partition list --troubled"), [], "the partitions that lack a replica")
        before = release.uids()
        sizes = lambda: {claim["spec"]["resources"]["requests"]["storage"] for claim in plane.get("pvc")["items"]}
        release.upgrade(nodes={"persistence": {"size": "20Gi"}})
        equal((sizes(), release.uids()), ({"20Gi"}, before), "sizes, pods and claims")
        plane.run("helm rollback events")
        equal((sizes(), release.uids()), ({"20Gi"}, before), "the same after a rollback")
        plane.run("""kubectl patch storageclass growing --patch '{"allowVolumeExpansion": false}'""")
        release.refused("cannot grow from 20Gi to 30Gi", nodes={"persistence": {"size": "30Gi"}})
        equal(release.uids(), before, "pods and claims")
