"""Upgrades and rollbacks of the chart, under Java's producer and librdkafka's. It needs root, runc, and `cargo xtask dist`."""

import contextlib
import json
import re

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.kubernetes import load
from harness.kubernetes.api import ADDRESS
from harness.kubernetes.pods import DEAD
from harness.kubernetes.releases import NAME, WITHOUT_SERVICES, Release, is_ready, kubernetes, namespace

MILENA_ONLY = "tests Milena's chart"


def run(world):
    with kubernetes() as plane:
        scenes.play([upgraded, bad_image, disturbed, refused, untidy, dead_machine, synced, copying], plane)


@contextlib.contextmanager
def loaded(plane, name, **values):
    with namespace(plane, name):
        release = Release(plane, load.VALUES | WITHOUT_SERVICES | values)
        release.upgrade()
        with load.load(plane, release.bootstrap, release.secret("user-shop")):
            yield release
        guaranteed(load.fewest_in_sync(plane.volume(f"{NAME}-0")) >= 2, True, "never below min.insync.replicas")


def images(release):
    return sorted(pod["spec"]["containers"][0]["image"] for pod in release.pods().values())


def call_unready(plane, pod):
    unready = json.dumps({"status": {"conditions": [{"type": "Ready", "status": "False"}]}})
    plane.run(f"kubectl patch pod {pod} --subresource status --patch '{unready}'")


def upgraded(plane):
    """an upgrade and a rollback replace the pods of two pools in turn, the active controller last; topics restart nothing"""
    with loaded(plane, "upgraded", pools={"brokers": {"replicaCount": 1}}) as release:
        first, leader = images(release), re.search(r"(?m)^leader +(\d+)", release.milena("cluster quorum"))[1]
        order = re.findall(r"node (\d+): replacing", release.upgrade("--wait", image={"tag": "next"}))
        equal((sorted(order), order[-1]), (["0", "1", "100", "2"], leader), "the restarts")
        equal(images(release), ["milena:next"] * 4, "the images")
        plane.run("helm rollback events")
        equal(images(release), first, "the images after the rollback")
        before = release.uids()
        release.upgrade(image={}, topics=[*load.VALUES["topics"], {"name": "more"}])
        equal(release.uids(), before, "pods and claims")
        release.upgrade(config={"log.retention.bytes": 1_000_000_000})
        true("1000000000" in release.milena("config describe broker 1 -o json"), "a large number arrives as it was written")


def bad_image(plane):
    """an image whose node does not start reaches one pod, also in a second run; the Job says why, and a rollback repairs it"""
    with loaded(plane, "bad-image", upgrade={"patience": "15s"}) as release:
        first, claims = images(release), release.uids("pvc")
        for _ in range(2):
            release.refused("KAFKA_NUM_PARTITIONS", image={"tag": "bad"})
            equal(images(release).count("milena:bad"), 1, "the pods with the bad image")
        plane.run("helm rollback events 1")
        equal((images(release), release.uids("pvc")), (first, claims), "images and claims")
        true(all(map(is_ready, release.pods().values())), "all pods are ready")


def disturbed(plane):
    """the Job is killed, Helm gives up, and somebody evicts pods all the time: the upgrade ends, with one pod away at a time"""
    with loaded(plane, "disturbed") as release:
        helm = release.begin("--timeout 20s", image={"tag": "next"})
        processes.wait_until(lambda: "milena:next" in images(release), 120, "the first pod is replaced", helm, 0.1)
        plane.run(f"kubectl delete pod --selector job-name={NAME}-apply --wait=false")
        answers = set()

        def evicts():
            for pod in release.pods():
                eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}).encode()
                done = plane.finish(f"kubectl create --raw /api/v1/namespaces/disturbed/pods/{pod}/eviction -f -", eviction)
                answers.add("evicted" if done.returncode == 0 else "budget" if b"budget" in done.stderr else "other")
            return helm.poll() is not None

        processes.wait_until(evicts, 120, "Helm ends", pause=1)
        true({"evicted", "budget"} <= answers, f"some evictions are refused: {answers}")
        release.upgrade(config={"log.retention.hours": 100})
        equal(images(release), ["milena:next"] * 3, "the images")


def refused(plane):
    """what cannot succeed is refused with its reason, and removes no pod and no volume"""
    with namespace(plane, "refused"):
        release = Release(plane, WITHOUT_SERVICES | {"topics": [{"name": "lonely", "replicationFactor": 1}]})
        release.upgrade()
        before = release.uids()
        release.refused("Keep nodes.replicaCount=3", nodes={"replicaCount": 5})
        release.refused("Keep nodes.replicaCount=3", development=True)
        release.refused("security.enabled has to stay true", security={"enabled": False})
        release.refused("did you mean log.retention.hours", config={"log.retention.hour": 1})
        release.refused("num.partitions", config={"num.partitions": "many"})
        release.refused("there is no Secret nowhere", security={"existingSecret": "nowhere"})
        release.refused("patience", upgrade={"patience": "soon"})
        release.refused("clusterId cannot change", clusterId="4L6g3nShT-eMCtK--X86sw")
        release.refused("would interrupt lonely-0", image={"tag": "next"})
        release.refused("an empty cluster would replace its nodes", fullnameOverride="kafka")
        release.refused("Is --values missing?", topics=[])
        release.refused("num.partitions", users=[{"name": "early"}], config={"num.partitions": "many"})
        true(plane.finish(f"kubectl get secret {NAME}-user-early").returncode != 0, "a refused upgrade has made no Secret")
        other = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -keyout tls.key -out tls.crt; cp tls.crt ca.crt"
        plane.run(f"{other}; kubectl create secret generic other --from-file tls.key --from-file tls.crt --from-file ca.crt")
        login = release.secret("user-admin")
        release.refused("with the new ca.crt", security={"tls": {"existingSecret": "other"}})
        kept = plane.get(f"secret {NAME}-passwords")
        for key in ("admin-password", "node-password"):
            plane.run(f"kubectl patch secret {NAME}-passwords --patch '{json.dumps({'stringData': {key: 'new'}})}'")
            release.refused(f"{key} in the Secret")
        equal(release.secret("user-admin"), login, "the Secret of a user")
        plane.run(f"kubectl delete secret {NAME}-passwords")
        release.refused(f"{NAME}-passwords is missing")
        plane.create({**kept, "metadata": {"name": f"{NAME}-passwords"}})
        equal(release.uids(), before, "pods and claims")
        release.upgrade(image={"tag": "next"}, upgrade={"acceptOutage": True})
        equal(images(release), ["milena:next"] * 3, "the images, once the outage is accepted")


def untidy(plane):
    """an upgrade copes with a move under way, kubectl scale, a topic with one replica, a refused topic, and a renamed pool"""
    with namespace(plane, "untidy"):
        topics = [{"name": "lonely", "replicationFactor": 1}, {"name": "large", "partitions": 4}]
        release = Release(plane, WITHOUT_SERVICES | {"topics": topics, "pools": {"old": {"replicaCount": 1, "firstId": 100}}})
        release.upgrade(config={"broker.rack": "Zürich 🦊"})
        true("Zürich 🦊" in release.milena("node list"), "a setting outside ASCII arrives")
        release.milena("produce large", stdin=b"".join(b"%d %s\n" % (at, b"x" * 1000) for at in range(5000)))
        # The moves go on without the command.
        plane.finish(f"timeout 5 milena node drain 100 --throttle 100KiB --command-config {release.login('admin')}")
        true(release.json("partition list-moves"), "a move is under way")
        plane.run(f"kubectl scale statefulset {NAME}-old --replicas 2")
        release.upgrade(image={"tag": "next"}, topics=[{"name": "lonely", "replicationFactor": 3}])
        equal(images(release), ["milena:next"] * 4, "the images")
        release.refused("a_b collides with a.b", topics=[{"name": "a.b"}, {"name": "a_b"}, {"name": "later"}])
        true("later" in release.milena("topic list -o name").split(), "the topic behind a refused one")
        release.milena("topic delete large")
        release.refused("would get the id", pools={"new": {"replicaCount": 1, "firstId": 100}})
        release.upgrade(pools={"new": {"replicaCount": 1, "firstId": 200}})
        equal(sorted(release.milena("node list -o name").split()), ["0", "1", "2", "200"], "the nodes")


def dead_machine(plane):
    """while a machine is dead, an upgrade takes no further node and says why; it ends once that pod has been removed"""
    with loaded(plane, "dead-machine", upgrade={"patience": "30s"}) as release:
        pod, before = f"{NAME}-1", release.uids("pods")
        plane.run(f"kubectl annotate pod {pod} {DEAD}=true")
        # All that Kubernetes does in the first five minutes.
        call_unready(plane, pod)
        release.refused("its machine does not respond", image={"tag": "next"})
        guaranteed(release.uids("pods"), before, "the pods")
        plane.run(f"kubectl delete pod {pod} --force")
        release.upgrade(image={"tag": "next"}, upgrade={"patience": "5m"})
        equal(images(release), ["milena:next"] * 3, "the images")


def synced(plane):
    """the order of Argo CD installs, and repairs a broken pod; nodes that only look unready keep their security and their pods"""
    with namespace(plane, "synced"):
        release = Release(plane, WITHOUT_SERVICES | {"upgrade": {"patience": "15s"}})
        true(release.sync(), "the installation")
        true(not release.sync(image={"tag": "bad"}), "the bad image fails")
        true(release.sync(image={"tag": "next"}), "the repair")
        equal(images(release), ["milena:next"] * 3, "the images")
        before = release.uids()
        for pod in release.pods():
            call_unready(plane, pod)
        true(not release.sync(security={"enabled": False}), "the change of security fails")
        true("security.enabled has to stay true" in release.log("prepare"), release.log("prepare"))
        for secret, key in (("user-admin", "password"), ("passwords", "admin-password")):
            plane.run(f"kubectl patch secret {NAME}-{secret} --patch '{json.dumps({'stringData': {key: 'wrong'}})}'")
        true(not release.sync(("apply",), security={}, image={}), "the Job with a refused login fails")
        guaranteed(release.uids(), before, "pods and claims")


def copying(plane):
    """a link and a connector copy all that another cluster gets during an upgrade"""
    old = f"{ADDRESS}:19092"
    listeners = f"--override listeners=PLAINTEXT://{old},CONTROLLER://127.0.0.1:19093"
    with namespace(plane, "copying"), contextlib.ExitStack() as stack:
        release = Release(plane, WITHOUT_SERVICES | {"connect": {"enabled": True}, "security": {"enabled": False}})
        release.upgrade("--wait")
        start = f"exec milena start --data-dir old {listeners} --override advertised.listeners=PLAINTEXT://{old} 2>old.log"
        stack.callback(processes.kill, processes.start(plane.command(start)))
        at_new = lambda words: plane.run(f"milena {words} -b {release.bootstrap}")
        creates = lambda: plane.finish(f"milena topic create orders --partitions 3 -b {old}").returncode == 0
        processes.wait_until(creates, 60, "the other cluster starts", pause=0.2)
        at_new(f"link create old --from {old} --topics orders")
        source = f"source.cluster.alias=old source.cluster.bootstrap.servers={old}"
        at_new(f"connector create old connector.class=MirrorSource topics=orders {source}")
        helm, sent = release.begin("--wait", image={"tag": "next"}), []

        def sends():
            sent.append(str(len(sent)))
            plane.run(f"milena produce orders -b {old}", f"{sent[-1]}\n".encode())
            return helm.poll() is not None

        processes.wait_until(sends, 600, "Helm ends", pause=0.1)
        equal((helm.returncode, images(release)), (0, ["milena:next"] * 3), "the upgrade")
        read = lambda topic: at_new(f"consume {topic} --from-beginning --exit-at-end").split()
        for topic in ("orders", "old.orders"):
            processes.wait_until(lambda topic=topic: {*read(topic)} == {*sent}, 120, f"{topic} has all records", pause=1)
        guaranteed(sorted(read("orders")), sorted(sent), "the records of the link")
