"""packaging/kubernetes.yaml, and the upgrade from that of dd95feba. It needs root, runc, and `cargo xtask dist`."""

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.kubernetes import images, load
from harness.kubernetes.releases import IMAGE, kubernetes, namespace
from harness.nodes import brokers, earlier

MILENA_ONLY = "tests Milena's manifests"
# The upgrade notes refer to this Job, and to these steps in the manual of its release.
JOB = "b47cef9f:packaging/kubernetes-upgrade.yaml"
PREPARATION = """kubectl label statefulset kafka kafka-broker app=kafka --overwrite
kubectl patch statefulset kafka kafka-broker --patch '{"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": null}}}'
"""
RELEASE, BOOTSTRAP = "dd95feba", "kafka:9092"


def run(world):
    with kubernetes() as plane:
        scenes.play([of_today, released], plane)


def create_topics(plane):
    plane.run(f"milena topic create {' '.join(load.TOPICS)} -p {load.PARTITIONS} -r 3 -c min.insync.replicas=2 -b {BOOTSTRAP}")


def running(plane):
    return [pod["spec"]["containers"][0]["image"] for pod in plane.get("pods --selector app=kafka")["items"]]


def of_today(plane):
    """three nodes under restricted: a new image replaces one at a time"""
    with namespace(plane, "today"):
        plane.run(
            "kubectl apply --warnings-as-errors --filename packaging/kubernetes.yaml; kubectl rollout status statefulset kafka"
        )
        create_topics(plane)
        with load.load(plane, BOOTSTRAP):
            plane.run("kubectl set image statefulset kafka milena=milena:next; kubectl rollout status statefulset kafka")
        equal(running(plane), ["milena:next"] * 3, "the images")
        guaranteed(load.fewest_in_sync(plane.volume("kafka-0")) >= 2, True, "never below min.insync.replicas")


def released(plane):
    """the manifest and the program of dd95feba: the documented steps upgrade its nodes in turn, and take them back"""
    old = f"milena:{RELEASE}"
    images.unpack(plane.scratch, old, earlier.binary(RELEASE))
    manifest = processes.run(["git", "-C", brokers.ROOT, "show", f"{RELEASE}:packaging/kubernetes.yaml"])
    with namespace(plane, "released"):
        plane.run("kubectl label namespace released pod-security.kubernetes.io/enforce=baseline --overwrite")
        plane.run("kubectl apply --filename -", manifest.replace(b"milena:0.1.0", old.encode()))
        plane.run("kubectl rollout status statefulset kafka kafka-broker")
        create_topics(plane)
        # Its pause is for two caches of names. Here, only Java has one.
        job = processes.run(["git", "-C", brokers.ROOT, "show", JOB]).replace(b"=60s", b"=35s")
        claims = [claim["metadata"]["uid"] for claim in plane.get("pvc")["items"]]
        with load.load(plane, BOOTSTRAP):
            true(
                b"Forbidden" in plane.finish("kubectl apply --filename packaging/kubernetes.yaml").stderr,
                "today's file is refused",
            )
            equal(running(plane), [old] * 3, "the images")
            for command in PREPARATION.splitlines():
                plane.run(command)
            for image in (IMAGE, old):
                plane.run(f"kubectl set image statefulset kafka kafka-broker milena={image}")
                plane.run("kubectl replace --force --filename -", job.replace(b"milena:0.1.1", IMAGE.encode()))
                plane.run("kubectl wait job/kafka-upgrade --for condition=Complete --timeout 30m")
                equal(running(plane), [image] * 3, "the images")
        equal([claim["metadata"]["uid"] for claim in plane.get("pvc")["items"]], claims, "the claims")
        guaranteed(load.fewest_in_sync(plane.volume("kafka-0")) >= 2, True, "never below min.insync.replicas")
