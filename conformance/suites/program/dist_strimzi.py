"""For the suite `dist-shell`: the command of a pod of Strimzi's KafkaConnect.

The operator does not run. The settings have the keys that its class KafkaConnectConfigurationBuilder writes (1.3.0-SNAPSHOT).
"""

import base64
import contextlib
import pathlib
from typing import Any

from harness import processes
from harness.checks import case, equal, search
from harness.connect.rest import Rest
from suites.connect.parts import plain, secured
from suites.program import dist, dist_connect

MOUNTED = "opt/kafka/custom-config/kafka-connect.properties"
PROVIDER = "org.apache.kafka.common.config.provider"
SETTINGS = {
    "group.id": "connect",
    **{f"{side}.converter": "org.apache.kafka.connect.json.JsonConverter" for side in ("key", "value")},
    "rest.advertised.host.name": "${strimzienv:ADVERTISED_HOSTNAME}",
    "plugin.path": "/opt/kafka/plugins",
    "config.providers": "strimzienv,strimzifile,strimzidir,strimzisecrets",
    "config.providers.strimzienv.class": f"{PROVIDER}.EnvVarConfigProvider",
    "config.providers.strimzienv.param.allowlist.pattern": ".*",
    "config.providers.strimzifile.class": f"{PROVIDER}.FileConfigProvider",
    "config.providers.strimzidir.class": f"{PROVIDER}.DirectoryConfigProvider",
    "config.providers.strimzidir.param.allowed.paths": "/opt/kafka",
    "config.providers.strimzisecrets.class": "io.strimzi.kafka.KubernetesSecretConfigProvider",
    # From the user's spec.config.
    "milena.files.directories": "/tmp",
}
LOGIN = {
    "security.protocol": "SASL_SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": "${strimzisecrets:kafka/shop-connect-tls-trusted-certs:ca.crt}",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
    'username="connect" password="${strimzisecrets:kafka/connect:password}";',
}


class Pod(dist_connect.Packaged):
    def __init__(self, image: dist.Contained, port: int, client: dict[str, str]):
        super().__init__(image.contained("/opt/kafka/kafka_connect_run.sh"), image.root / MOUNTED, "")
        self.settings = {**SETTINGS, "bootstrap.servers": f"127.0.0.1:{port}", "rest.advertised.port": self.port}
        for prefix in ("", "producer.", "consumer.", "admin."):
            self.settings |= {prefix + key: value for key, value in client.items()}

    def prepare(self) -> None:
        mount(self.properties_file, "".join(f"{key}={value}\n" for key, value in self.settings.items()))


def mount(file: pathlib.Path, text: str) -> None:
    """As in a volume of Kubernetes, the file is a link into a hidden directory."""
    (file.parent / "..data").mkdir(parents=True, exist_ok=True)
    (file.parent / "..data" / file.name).write_text(text)
    file.unlink(missing_ok=True)
    file.symlink_to(f"..data/{file.name}")


def play(world: Any, image: dist.Contained) -> None:
    with secured.cluster(world, "operator") as (node, password):
        with case("Strimzi's command refuses to start a worker without logins"):
            pod = Pod(image, node.port, {"security.protocol": "PLAINTEXT"})
            with contextlib.closing(pod):
                pod.prepare()
                ended = processes.finish(pod.command())
            search(b"needs authentication", ended.stderr)
            equal(ended.returncode, 2, "the exit code")

        with case("with mounted secrets, Strimzi's command starts a worker that needs logins, and copies a file"):
            plain.milena(node, "acl", "allow", "operator", "alter", "--cluster")
            mount(image.root / "mnt/secrets/connect/password", password)
            mount(image.root / "mnt/secrets/shop-connect-tls-trusted-certs/ca.crt", (node.scratch / "authority.pem").read_text())
            with Pod(image, node.ports["USERS"], LOGIN) as pod:
                probe = Rest(pod.port, {"Host": "shop-connect-api.kafka.svc:8083"})
                equal([probe.ask("GET", path).status for path in ("/health", "/connectors")], [200, 401], "without a login")
                pod.rest.headers["Authorization"] = "Basic " + base64.b64encode(f"operator:{password}".encode()).decode()
                config = {"file": "/tmp/in.txt", "topic": "${strimzisecrets:/mnt/secrets/connect:password}"}
                refusal = pod.rest.ask("POST", "/connectors", plain.connector("secret", "FileStreamSource", config))
                search(b"milena.files.directories", refusal.body)
                dist_connect.copy_and_stop(pod, image.root / "tmp", "/tmp")
