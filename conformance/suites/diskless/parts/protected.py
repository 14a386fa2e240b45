"""Encrypted objects, and a cluster with TLS, logins and ACLs."""

from harness import processes
from harness.checks import equal, search, true
from harness.clients import kcat
from harness.nodes import kafka
from harness.nodes.clusters import Member
from harness.nodes.diskless import DisklessCluster, beside, client_id
from harness.nodes.secured_clusters import CLIENTS, MECHANISMS, USERS, SecuredCluster
from harness.nodes.tiers import Bucket, records
from harness.security import protection
from suites.diskless.parts import losses
from suites.tiered_storage.cluster_tiered_mixed import encryption

PASSWORD = "secret-3"


class SecuredDisklessCluster(SecuredCluster, DisklessCluster):
    """It also knows alice, who has no rights at first."""

    super_users = "User:node;User:admin"

    def settings_of(self, node: Member) -> dict[str, object]:
        logins = protection.logins(CLIENTS, MECHANISMS, {**USERS, "alice": PASSWORD}, own="node")
        own = {"remote.log.metadata.manager.listener.name": CLIENTS, "super.users": self.super_users}
        return {**super().settings_of(node), **logins, **own}


def encrypted(store: Bucket) -> None:
    """with encryption, no object has a readable value, and brokers that were restarted serve all records"""
    cluster = DisklessCluster(3, store)
    cluster.overrides |= encryption(cluster)
    readable = lambda keys: [key for key in keys if records(0, 1)[0][:100] in store.get(key)]
    with cluster:
        cluster.diskless_topic("sealed")
        cluster.send("sealed", 0, 3, 2)
        cluster.pass_generations()
        cluster.send("sealed", 3, 6, 2)
        equal(cluster.writers("sealed"), dict.fromkeys(range(6), 2), "the writers")
        true(shared := cluster.shared_objects(), "there are shared objects")
        equal(readable(shared), [], "the readable shared objects")
        for node in reversed(cluster.brokers):
            node.stop()
        cluster.start().await_replicas()
        for node in cluster.brokers:
            cluster.is_read("sealed", 0, 6, *beside(node.node_id))
        cluster.into_tier("sealed")
        equal(readable(cluster.objects("sealed")), [], "the readable objects of segments")
        cluster.switch("sealed", "local")
        cluster.is_read("sealed", 0, 6)


def rights(store: Bucket) -> None:
    """with TLS, SASL and ACLs, a user has the same rights at a stand-in as at the leader"""
    with SecuredDisklessCluster(3, store) as cluster:
        alice = ("-X", "sasl.username=alice", "-X", f"sasl.password={PASSWORD}", *beside(2))
        refused = lambda *words: processes.finish(kcat.command(cluster, (*words, "-t", "guarded", *alice)), b"x\n").stderr
        allow = lambda it: cluster.tool(
            "kafka-acls", "--add", "--allow-principal", "User:alice", "--topic", "guarded", "--operation", it
        )
        cluster.diskless_topic("guarded")
        allow("Describe")
        search(b"Topic authorization failed", refused("-P"))
        equal(cluster.shared_objects(), [], "the objects of a refused producer")
        allow("Write")
        kcat.produce(cluster, "guarded", records(0, 3), *alice)
        equal(cluster.writers("guarded"), dict.fromkeys(range(3), 2), "the writers")
        search(b"Topic authorization failed", refused("-C", "-e"))
        allow("Read")
        cluster.is_read("guarded", 0, 3, *alice)

        login = {**protection.client(cluster.authority, "PLAIN", "alice", PASSWORD), "client.id": client_id(2)}
        (file := cluster.scratch / "deletion.json").write_text('{"partitions":[{"topic":"guarded","partition":0,"offset":1}]}')
        words = ("--command-config", protection.write(cluster.scratch / "alice.properties", login), "--offset-json-file", file)
        delete = lambda: kafka.finish("kafka-delete-records", "--bootstrap-server", cluster.bootstrap, *words)[1]
        search("TopicAuthorizationException", delete())
        allow("Delete")
        search("low_watermark: 1", delete())
        cluster.switch("guarded", "local")
        cluster.await_collection()
        cluster.is_read("guarded", 1, 3, *alice)


def least_rights(store: Bucket) -> None:
    """brokers that are no super users need only the rights that docs/security.md names"""
    with SecuredDisklessCluster(3, store) as cluster:
        allow = lambda *words: cluster.tool("kafka-acls", "--add", "--allow-principal", "User:node", *words)
        allow("--cluster", "--operation=ClusterAction")
        allow("--topic=modest", "--operation=Read")
        allow("--topic=__remote_log_metadata", "--operation=Create", "--operation=Read", "--operation=Write")
        for node in reversed(cluster.brokers):
            node.stop()
        cluster.super_users = "User:admin"
        cluster.start()
        cluster.diskless_topic("modest", [[1, 2]])
        cluster.send("modest", 0, 3, 2)
        cluster.is_read("modest", 0, 3, "-o", 100, "-X", "auto.offset.reset=earliest", *beside(2))
        cluster.into_tier("modest")
        cluster.move("modest", [[3, 2]])
        cluster.switch("modest", "local")
        cluster.is_read("modest", 0, 3)


def one_damaged_batch(store: Bucket) -> None:
    """in an encrypted object, a damaged batch takes no other batch with it"""
    cluster = DisklessCluster(1, store, {"milena.diskless.linger.ms": 2000})
    cluster.overrides |= encryption(cluster)
    with cluster:
        cluster.diskless_topic("chipped", [[1]])
        kcat.produce(cluster, "chipped", records(0, 3), "-X", "batch.num.messages=1")
        (key,) = cluster.shared_objects()
        with cluster.broker(1).away():
            content = store.get(key)
            store.ask("PUT", key, content[:-1] + bytes([content[-1] ^ 1]))
        losses.await_cause(cluster, "chipped", "offsets 2 to 2")
        cluster.configure("chipped", milena_diskless_skip_lost_generation=int(key.split("/")[-2]))
        cluster.send("chipped", 3, 4)
        equal(kcat.consume(cluster, "chipped"), records(0, 2) + records(3, 4), "the records")


SCENES = [encrypted, one_damaged_batch, rights, least_rights]
