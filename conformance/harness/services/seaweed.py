"""SeaweedFS as a server of S3 on loopback, with and without TLS. conda-forge's package seaweedfs has its program, `weed`."""

import collections
import json
import pathlib
import re
import secrets
import shutil
import tempfile
import urllib.request
from collections.abc import Mapping, Sequence

from harness import checks, processes
from harness.nodes import brokers, kafka
from harness.security.certificates import Authority

BUCKET = "kafka"
SERVICES = ("master", "volume", "filer", "s3")


def program() -> str:
    """The machine's `weed`. If it has none, micromamba installs one into the cache."""
    prefix = kafka.CACHES / "milena-seaweedfs"
    path = shutil.which("weed") or str(prefix / "bin/weed")
    if not shutil.which(path):
        processes.run(["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", "seaweedfs"], seconds=900)
    return path


class Seaweed:
    """A server with one bucket. `users` are names with their actions: Admin, Read, Write, List. All have the same secret."""

    def __init__(self, users: Mapping[str, Sequence[str]]):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.authority, self.secret = Authority(self.scratch / "certificates"), secrets.token_hex(20)
        names = [*(f"{name}.port{kind}" for name in SERVICES for kind in ("", ".grpc")), "s3.port.https", "metricsPort"]
        self.ports = {name: processes.free_port() for name in names}
        self.url, self.tls_url = f"http://127.0.0.1:{self.ports['s3.port']}", f"https://127.0.0.1:{self.ports['s3.port.https']}"
        identities = [
            {"name": name, "credentials": [{"accessKey": name, "secretKey": self.secret}], "actions": actions}
            for name, actions in users.items()
        ]
        (self.scratch / "users.json").write_text(json.dumps({"identities": identities}))

    def __enter__(self) -> Seaweed:
        identity = self.authority.identity("store")
        options = {
            **self.ports,
            **{"dir": self.scratch, "ip": "127.0.0.1", "ip.bind": "127.0.0.1", "master.telemetry": "false"},
            **{"master.volumeSizeLimitMB": 200, "volume.max": 40, "s3": "true", "s3.port.iceberg": 0},
            **{"s3.config": self.scratch / "users.json", "s3.cert.file": identity, "s3.key.file": identity},
        }
        with open(self.scratch / "weed.log", "wb") as log:
            command = [program(), "server", *(f"-{name}={value}" for name, value in options.items())]
            self.process = processes.start(command, stdout=log, stderr=log, cwd=self.scratch)
        try:
            for name in ("s3.port", "s3.port.https"):
                processes.wait_until(lambda: processes.answers(self.ports[name]), 120, "weed listens", self.process, 0.1)
            self.shell(f"s3.bucket.create -name {BUCKET}")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        processes.kill(self.process)
        brokers.discard(self.scratch)

    def shell(self, command: str) -> str:
        """Runs a command of its own shell."""
        address = lambda name: f"-{name}=127.0.0.1:{self.ports[f'{name}.port']}.{self.ports[f'{name}.port.grpc']}"
        return processes.run([program(), "shell", address("master"), address("filer")], stdin=f"{command}\n".encode()).decode()

    def served(self) -> collections.Counter[str]:
        """The requests to S3 so far by their methods, and the bytes that it has "sent"."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.ports['metricsPort']}/metrics", timeout=60) as answer:
            page = answer.read().decode()
        counts: collections.Counter[str] = collections.Counter()
        for method, count in re.findall(r'(?m)^SeaweedFS_s3_request_total{.*type="(\w+)"} (\S+)', page):
            counts[method] += int(float(count))
        counts["sent"] = sum(
            int(float(it)) for it in re.findall(r"(?m)^SeaweedFS_s3_bucket_traffic_sent_bytes_total\S* (\S+)", page)
        )
        return counts

    def bytes_in_bucket(self) -> int:
        """Those of unfinished uploads count, too."""
        return int(checks.search(r"logical size: *(\d+)", self.shell(f"fs.du /buckets/{BUCKET}"))[1])
