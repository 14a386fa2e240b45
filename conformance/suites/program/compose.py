"""Compose files as Apache Kafka publishes them for its image (`docker/examples`): single nodes and clusters, plain and with TLS.

No Docker is needed. Every service has a network, a host name, an /etc and a /tmp of its own; a bridge joins them, and they know
each other by name. The program gets the variables of the service, and what Milena's image adds. Ports are published by forwarding
connections, as Docker does.

One more example has names as in a StatefulSet of Kubernetes: a pod knows the others only by names with a domain.
"""

import asyncio
import contextlib
import dataclasses
import os
import pathlib
import shutil
import tempfile
import threading
from collections.abc import Iterator, Mapping

from harness import processes
from harness.checks import case, equal
from harness.faults.networks import Place
from harness.nodes import brokers

MILENA_ONLY = "tests the settings of Milena's image"
CLUSTER = "4L6g3nShT-eMCtK--X86sw"
PASSWORD = "abcdefgh"
SECRETS = "/etc/kafka/secrets"
DOMAIN = "kafka.default.svc.cluster.local"
MOUNTED = "/mnt/shared/config/server.properties"
IMAGE = {"MILENA_CONFIG": "/etc/milena/server.properties", "MILENA_CONFIG_MOUNT": MOUNTED}

PLAIN = {
    "CLUSTER_ID": CLUSTER,
    "KAFKA_LOG_DIRS": "/tmp/kraft-combined-logs",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "PLAINTEXT",
    "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
    "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
    "KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR": "1",
}
PLAIN_BROKER = {
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT",
}
TLS_BROKER = {
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "SSL:SSL,CONTROLLER:PLAINTEXT,SSL-INTERNAL:SSL",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "SSL-INTERNAL",
    "KAFKA_SECURITY_PROTOCOL": "SSL",
    "KAFKA_SSL_KEYSTORE_FILENAME": "kafka01.keystore.jks",
    "KAFKA_SSL_KEYSTORE_CREDENTIALS": "kafka_keystore_creds",
    "KAFKA_SSL_KEY_CREDENTIALS": "kafka_ssl_key_creds",
    "KAFKA_SSL_TRUSTSTORE_FILENAME": "kafka.truststore.jks",
    "KAFKA_SSL_TRUSTSTORE_CREDENTIALS": "kafka_truststore_creds",
    "KAFKA_SSL_CLIENT_AUTH": "required",
    "KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM": "",
}
# The mounted file of `single-node/file-input`.
FILE = f"""process.roles=broker
controller.listener.names=CONTROLLER
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT_HOST://localhost:9092,SSL://localhost:9093,PLAINTEXT://broker:19092
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
log.dirs=/tmp/kraft-combined-logs
group.initial.rebalance.delay.ms=0
offsets.topic.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.replication.factor=1
ssl.client.auth=required
ssl.keystore.location={SECRETS}/kafka01.keystore.jks
ssl.keystore.password={PASSWORD}
ssl.key.password={PASSWORD}
ssl.truststore.location={SECRETS}/kafka.truststore.jks
ssl.truststore.password={PASSWORD}
"""


@dataclasses.dataclass
class Service:
    """A service of a compose file."""

    name: str
    variables: Mapping[str, str]
    # The port of the host, and that of the service.
    published: Mapping[int, int] = dataclasses.field(default_factory=dict)
    mounted: str | None = None


@dataclasses.dataclass
class Example:
    """A compose file, and whether its clients use TLS."""

    name: str
    services: list[Service]
    is_secured: bool
    # Others know a service only by its name in this domain.
    domain: str | None = None


def broker(name: str, node: int, secured: bool, port: int, more: Mapping[str, str]) -> Service:
    """A broker whose clients come by a port of the host."""
    inner, clients, own = ("SSL-INTERNAL", "SSL", 9093) if secured else ("PLAINTEXT", "PLAINTEXT_HOST", 9092)
    variables = {
        **PLAIN,
        **(TLS_BROKER if secured else PLAIN_BROKER),
        "KAFKA_NODE_ID": str(node),
        "KAFKA_PROCESS_ROLES": "broker",
        "KAFKA_LISTENERS": f"{inner}://:19092,{clients}://:{own}",
        "KAFKA_ADVERTISED_LISTENERS": f"{inner}://{name}:19092,{clients}://localhost:{port}",
        **more,
    }
    if "controller" in variables["KAFKA_PROCESS_ROLES"]:
        # One of the files names the host, others leave it out.
        variables["KAFKA_LISTENERS"] += f",CONTROLLER://{name if secured else ''}:29093"
    return Service(name, variables, {port: own})


def voters(names: list[str]) -> dict[str, str]:
    return {"KAFKA_CONTROLLER_QUORUM_VOTERS": ",".join(f"{at + 1}@{name}:29093" for at, name in enumerate(names))}


def examples() -> Iterator[Example]:
    """The seven compose files, and the StatefulSet."""
    combined = {"KAFKA_PROCESS_ROLES": "broker,controller"}
    nodes, controllers = [[f"{kind}-{at}" for at in (1, 2, 3)] for kind in ("kafka", "controller")]
    ports = (29092, 39092, 49092)
    for secured, kind in ((False, "plaintext"), (True, "ssl")):
        alone = broker("broker", 1, secured, 9093 if secured else 9092, {**combined, **voters(["broker"])})
        yield Example(f"single-node/{kind}", [alone], secured)
        several = [broker(name, at + 1, secured, ports[at], {**combined, **voters(nodes)}) for at, name in enumerate(nodes)]
        yield Example(f"cluster/combined/{kind}", several, secured)
        apart = [
            Service(
                name,
                {
                    **PLAIN,
                    **voters(controllers),
                    "KAFKA_NODE_ID": str(at + 1),
                    "KAFKA_PROCESS_ROLES": "controller",
                    "KAFKA_LISTENERS": "CONTROLLER://:29093",
                },
            )
            for at, name in enumerate(controllers)
        ]
        apart += [broker(name, at + 4, secured, ports[at], voters(controllers)) for at, name in enumerate(nodes)]
        yield Example(f"cluster/isolated/{kind}", apart, secured)
    listeners = "PLAINTEXT_HOST://:9092,SSL://:9093,CONTROLLER://:29093,PLAINTEXT://:19092"
    variables = {"CLUSTER_ID": CLUSTER, "KAFKA_NODE_ID": "1", "KAFKA_LISTENERS": listeners, **combined, **voters(["broker"])}
    yield Example("single-node/file-input", [Service("broker", variables, {9092: 9092, 9093: 9093}, FILE)], False)
    pods = {
        "KAFKA_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:29093",
        **combined,
        **voters([f"{name}.{DOMAIN}" for name in nodes]),
    }
    several = [Service(name, {**PLAIN, "KAFKA_NODE_ID": str(at + 1), **pods}) for at, name in enumerate(nodes)]
    yield Example("stateful set", several, False, DOMAIN)


def run(world) -> None:
    secrets = pathlib.Path(tempfile.mkdtemp(prefix="milena-secrets-"))
    try:
        make_secrets(secrets)
        for example in examples():
            with case(f"{example.name}: every service starts, and clients use all brokers"):
                with Composed(example, secrets) as composed:
                    composed.check() if example.domain is None else composed.check_domain()
    finally:
        shutil.rmtree(secrets)


def make_secrets(directory: pathlib.Path) -> None:
    """A key store and a trust store as keytool makes them, files with their password, and the key for clients as PEM."""
    store, trust = directory / "kafka01.keystore.jks", directory / "kafka.truststore.jks"
    names = "san=dns:localhost,dns:broker,dns:kafka-1,dns:kafka-2,dns:kafka-3"
    key = ("-genkeypair", "-alias", "kafka", "-keyalg", "RSA", "-validity", "9", "-dname", "CN=kafka", "-ext", names)
    authority = directory / "authority.pem"
    for arguments in (
        (*key, "-keystore", store),
        ("-exportcert", "-rfc", "-alias", "kafka", "-keystore", store, "-file", authority),
        ("-importcert", "-noprompt", "-alias", "kafka", "-file", authority, "-keystore", trust),
    ):
        processes.run(["keytool", *map(str, arguments), "-storepass", PASSWORD])
    for name in ("kafka_keystore_creds", "kafka_ssl_key_creds", "kafka_truststore_creds"):
        (directory / name).write_text(f"{PASSWORD}\n")
    options = ("-nodes", "-passin", f"pass:{PASSWORD}", "-out", directory / "client.pem")
    processes.run(["openssl", "pkcs12", "-in", str(store), *map(str, options)])


class Composed:
    """The services of a compose file, and a host whose ports lead to them."""

    def __init__(self, example: Example, secrets: pathlib.Path):
        self.example, self.secrets = example, secrets
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-compose-"))
        names = ["host", *(service.name for service in example.services)]
        self.addresses = {name: f"10.198.0.{at + 1}" for at, name in enumerate(names)}
        self.bridge = Place("bridge")
        self.places = {name: Place(name) for name in names}
        self.nodes = []
        self.forwarding: list[asyncio.AbstractEventLoop] = []

    def __enter__(self) -> Composed:
        self.bridge.run("ip link add bridge type bridge; ip link set bridge up")
        for at, (name, place) in enumerate(self.places.items()):
            self.bridge.run(
                f"ip link add to{at} type veth peer name ethernet netns {place.holder.pid}; ip link set to{at} master bridge up"
            )
            place.run(f"ip address add {self.addresses[name]}/24 dev ethernet; ip link set ethernet up")
        for service in self.example.services:
            self.start(service)
        self.publish()
        return self

    def __exit__(self, kind: object, failure: object, trace: object) -> None:
        for loop in self.forwarding:
            loop.call_soon_threadsafe(loop.stop)
        for service, node in zip(self.example.services, self.nodes):
            processes.kill(node)
            if failure is not None:
                lines = (self.scratch / service.name).read_text(errors="replace").splitlines()
                print(f"       last words of {service.name}:", *lines[-6:], sep="\n       | ", flush=True)
        for place in (*self.places.values(), self.bridge):
            place.close()
        shutil.rmtree(self.scratch)

    def start(self, service: Service) -> None:
        """Starts the program with the files that a container has."""
        place = self.places[service.name]
        program = pathlib.Path(brokers.Milena.binary()).resolve()
        hosts = "".join(
            f"{address} {self.known_as(name, service)}\n" for name, address in self.addresses.items() if name != "host"
        )
        (self.scratch / "hosts").write_text(f"127.0.0.1 localhost\n{hosts}")
        place.run(
            "mount -t tmpfs tmpfs /mnt; mkdir -p /mnt/etc /mnt/work /mnt/tmp /mnt/shared/config\n"
            "mount -t overlay overlay -o lowerdir=/etc,upperdir=/mnt/etc,workdir=/mnt/work /etc\n"
            f"mkdir -p {SECRETS} /etc/milena; cp {self.secrets}/* {SECRETS}; cp {self.scratch}/hosts /etc/hosts\n"
            f"cp {brokers.ROOT}/packaging/container.properties /etc/milena/server.properties\n"
            f"cp {program} /mnt/milena; mount --bind /mnt/tmp /tmp; echo {service.name} >/proc/sys/kernel/hostname"
        )
        if service.mounted is not None:
            (place.root / MOUNTED[1:]).write_text(service.mounted)
        variables = [f"{name}={value}" for name, value in {**IMAGE, **service.variables}.items()]
        with open(self.scratch / service.name, "wb") as log:
            command = [*place.within, "env", "-i", *variables, "/mnt/milena", "start"]
            self.nodes.append(processes.start(command, stdout=log, stderr=log))

    def known_as(self, name: str, reader: Service) -> str:
        """The names of a service in the /etc/hosts of `reader`."""
        if self.example.domain is None:
            return name
        full = f"{name}.{self.example.domain}"
        return f"{full} {name}" if name == reader.name else full

    @contextlib.contextmanager
    def on_host(self) -> Iterator[None]:
        """This thread, and what it starts meanwhile, has the network of the host."""
        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self.places['host'].holder.pid}/ns/net") as host:
            os.setns(host, os.CLONE_NEWNET)
            try:
                yield
            finally:
                os.setns(own, os.CLONE_NEWNET)

    def publish(self) -> None:
        """Forwards connections to the published ports."""
        loop = asyncio.new_event_loop()
        self.forwarding.append(loop)
        for service in self.example.services:
            for port, own in service.published.items():
                target = (self.addresses[service.name], own)
                loop.create_task(asyncio.start_server(forwarder(*target), "127.0.0.1", port))
        with self.on_host():
            threading.Thread(target=loop.run_forever, daemon=True).start()

    def check_domain(self) -> None:
        """A client in a pod is told names that it can look up."""
        kcat = [*self.places[self.example.services[0].name].within, "kcat", "-b", "localhost:9092"]
        listed = lambda: processes.finish([*kcat, "-L", "-m", "5"]).stdout.decode().count(f".{self.example.domain}:9092")
        processes.wait_until(lambda: listed() == len(self.example.services), 60, "brokers with a domain", pause=0.1)
        for topic in ("a", "b", "c"):
            processes.run([*kcat, "-P", "-t", topic], stdin=b"x\n")
            equal(processes.run([*kcat, "-C", "-q", "-e", "-t", topic]), b"x\n", "records")

    def check(self) -> None:
        """Writes from the host to every broker, and reads everything again."""
        brokers_expected = sum(bool(service.published) for service in self.example.services)
        port = next(port for service in self.example.services for port in service.published)
        tls = {
            "security.protocol": "ssl",
            "ssl.ca.location": self.secrets / "authority.pem",
            "ssl.certificate.location": self.secrets / "client.pem",
            "ssl.key.location": self.secrets / "client.pem",
        }
        settings = [word for key, value in tls.items() for word in ("-X", f"{key}={value}")] if self.example.is_secured else []
        kcat = ["kcat", "-b", f"localhost:{port}", *settings]
        with self.on_host():
            listed = lambda: processes.finish([*kcat, "-L", "-m", "5"]).stdout.decode().count(" at localhost:")
            processes.wait_until(lambda: listed() == brokers_expected, 60, f"{brokers_expected} brokers", pause=0.1)
            for partition in range(brokers_expected):
                processes.run([*kcat, "-P", "-t", f"t{partition}"], stdin=b"x\n")
                equal(processes.run([*kcat, "-C", "-q", "-e", "-t", f"t{partition}"]), b"x\n", "records")
        inside = [*self.places[self.example.services[0].name].within, "cat", "/proc/net/tcp", "/proc/net/tcp6"]
        listening = [line.split()[1] for line in processes.run(inside).decode().splitlines() if " 0A " in line]
        pages = {address.rpartition(":")[0].strip("0") for address in listening if address.endswith(f":{9404:04X}")}
        equal(pages, {""}, "the addresses of the page of metrics: every interface")


def forwarder(address: str, port: int):
    """What forwards a connection."""

    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError):
            while data := await reader.read(65536):
                writer.write(data)
                await writer.drain()
        writer.close()

    async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            to_reader, to_writer = await asyncio.open_connection(address, port)
        except OSError:
            return writer.close()
        await asyncio.gather(copy(reader, to_writer), copy(to_reader, writer))

    return forward
