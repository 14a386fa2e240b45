"""docs/production.md as it is printed, on three machines with the names of the page.

Each machine has a network, files and a user milena of its own. There is no systemd: `systemctl restart` starts the command of the
service as its user.
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess

from harness import processes
from harness.checks import case, equal, true
from harness.connect import workers
from harness.faults.networks import Place
from harness.nodes import brokers, kafka

MILENA_ONLY = "tests a page of Milena's manual"
PAGE = brokers.ROOT / "docs/production.md"
HOSTS = [f"kafka-{number}.example.org" for number in (1, 2, 3)]
ADMINISTRATOR = "administrator"
HOME = "/var/ann"
# What a machine has of its own.
FILES = ("/etc", "/usr", "/var")
SUDO = '#!/bin/sh\nexec "$@"\n'
SYSTEMCTL = """#!/bin/sh
set -e
[ "$*" = "restart --no-block milena" ] || [ "$*" = "restart milena" ]
if [ -e /var/milena.pid ]; then
    kill "$(cat /var/milena.pid)"
    while [ -e "/proc/$(cat /var/milena.pid)/exe" ]; do sleep 0.1; done
fi
install -d -o milena -g milena -m 750 /var/lib/milena
cd /
setpriv --reuid=milena --regid=milena --init-groups --no-new-privs env -i $(grep -s ^MILENA_ /etc/default/milena) COMMAND \\
    </dev/null >>/var/milena.log 2>&1 &
echo $! >/var/milena.pid
"""


def run(world) -> None:
    with Machines() as machines:
        page = blocks()
        install = next(block for block in page if "scp " in block)
        with case("the commands of the page make a cluster with users, services and metrics"):
            for block in page:
                machines.type(block)
                if "milena ctx set" in block:
                    machines.await_nodes(3)
            for host in HOSTS:
                machines.type(f"curl --fail --silent --show-error http://{host}:9404/readyz")
                scrape = f"curl --silent --output /dev/null --write-out '%{{http_code}}' http://{host}:9404/metrics"
                equal(machines.type(scrape), "401", "the status of the metrics without their password")
                equal(machines.type(f'{scrape} --user "any:$(cat security/metrics.password)"'), "200", "the status with it")
        with case("every machine has all services with TLS, and none of them serves a stranger"):
            lines = [f"runs at https://{host}:{port}" for host in HOSTS for port in (8081, 8082, 8083)]
            are_found = lambda found: all(line in found for line in lines)
            processes.wait_until(lambda: are_found(machines.type("milena doctor --all || true")), 60, "all services", pause=0.5)
            for topic in ("_schemas", "connect-configs"):
                equal(machines.type(f"milena topic describe {topic} -o 'template={{replication_factor}}'"), "3\n", topic)
            for host in HOSTS:
                for place in ("8081/subjects", "8082/topics", "8083/connectors", f"9080/api/clusters/{host}:9092"):
                    curl = f"curl --silent --output /dev/null --cacert security/authority.pem https://{host}:{place}"
                    equal(machines.type(f"{curl} --write-out '%{{http_code}}'"), "401", f"the status of {place}")
        with case("nobody but the service can read the private key of a node"):
            for host in HOSTS:
                found = machines.places[host].run("stat --format '%U %G %a' /etc/milena/server.properties")
                equal(found.strip(), "milena milena 600", host)
        with case("clients continue without one machine, and another one takes its name and its place"):
            machines.lose(HOSTS[0])
            # Nobody can tell at first whether it is dead: its partitions have other leaders after broker.session.timeout.ms.
            machines.type("echo 'a tandem' | milena produce orders --timeout 90s --command-config ann.properties")
            machines.add(HOSTS[0])
            machines.type(install.replace(" ".join(HOSTS), HOSTS[0]))
            machines.await_nodes(3)
        with case("a broker is added"):
            added = "kafka-4.example.org"
            machines.add(added)
            machines.type(f"milena security create {added}")
            machines.type(install.replace(" ".join(HOSTS), added))
            machines.await_nodes(4)
            machines.type("milena balance")
            row = next(row for row in machines.type("milena node list").splitlines() if added in row)
            true(int(row.split()[-2]) > 0, f"the new broker has replicas: {row}")
        with case("a machine with the file of another one says so, and the cluster stays healthy"):
            wrong = "kafka-5.example.org"
            machines.add(wrong)
            machines.type(f"cp security/{HOSTS[1]}.properties security/{wrong}.properties")
            machines.type(install.replace(" ".join(HOSTS), wrong))
            told = lambda: "another machine has the same settings" in machines.log(wrong)
            processes.wait_until(told, 60, "the warning", pause=0.5)
            machines.lose(wrong)
            machines.await_nodes(4)
        with case("Apache Kafka starts with the file of a machine, and takes its place"):
            machines.lose(HOSTS[2])
            machines.add(HOSTS[2])
            replaced_by_kafka(machines, HOSTS[2])


def replaced_by_kafka(machines: Machines, name: str) -> None:
    """Apache Kafka formats the directories itself: it does not know the key with the id of the cluster.

    It is the newest version: a new cluster has feature levels that earlier ones do not support.
    """
    place, settings = machines.places[name], "/etc/milena/server.properties"
    text = machines.type(f"cat security/{name}.properties")
    (place.root / settings[1:]).write_text(text)
    cluster = re.search("^milena.cluster.id=(.*)$", text, re.MULTILINE)[1]
    formatting = kafka.java(
        kafka.TOOLS["kafka-storage"], "format", f"--cluster-id={cluster}", "--config", settings, version=kafka.NEWEST
    )
    processes.run([*place.within, *formatting])
    with open(place.root / "var/milena.log", "wb") as log:
        command = [*place.within, *kafka.java(kafka.TOOLS["kafka-server-start"], settings, version=kafka.NEWEST)]
        node = processes.start(command, stdout=log, stderr=log)
    machines.await_nodes(4)
    processes.stop(node, 120)


def blocks() -> list[str]:
    """The commands of the page, block by block."""
    found = re.findall(r"^```(sh|console)[^\n]*\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    typed = lambda text: "\n".join(line[2:] for line in text.splitlines() if line.startswith("$ "))
    return [text if kind == "sh" else typed(text) for kind, text in found]


class Machines:
    """The machine of an administrator, and those of the nodes, on one bridge."""

    def __init__(self) -> None:
        self.bridge = Place("bridge")
        self.places: dict[str, Place] = {}
        self.addresses: dict[str, str] = {}
        self.added = 0

    def __enter__(self) -> Machines:
        self.bridge.run("ip link add bridge type bridge; ip link set bridge up")
        for name in (ADMINISTRATOR, *HOSTS):
            self.add(name)
        return self

    def __exit__(self, kind: object, failure: object, trace: object) -> None:
        for name in list(self.places):
            if failure is not None:
                print(f"       last words of {name}:", *self.log(name).splitlines()[-6:], sep="\n       | ", flush=True)
            self.lose(name)
        self.bridge.close()

    def add(self, name: str) -> None:
        """A new machine on which Milena is installed. One that takes the name of another has an address of its own."""
        self.added += 1
        place = self.places[name] = Place(name)
        link, address = f"to{self.added}", f"10.197.0.{self.added}"
        self.addresses[name] = address
        self.bridge.run(
            f"ip link add {link} type veth peer name ethernet netns {place.holder.pid}; ip link set {link} master bridge up"
        )
        place.run(f"ip address add {address}/24 dev ethernet; ip link set ethernet up; mount -t tmpfs tmpfs /mnt")
        for directory in FILES:
            own, work = f"/mnt{directory}", f"/mnt/work{directory}"
            options = f"lowerdir={directory},upperdir={own},workdir={work}"
            place.run(f"mkdir -p {own} {work}; mount -t overlay overlay -o {options} {directory}")
        unit = (brokers.ROOT / "packaging/milena.service").read_text()
        command = re.search("^ExecStart=(.*)$", unit, re.MULTILINE)[1]
        self.provide(name, {"sudo": SUDO, "systemctl": SYSTEMCTL.replace("COMMAND", command)})
        place.run(
            f"install -m 755 {pathlib.Path(brokers.Milena.binary()).resolve()} {workers.binary()} /usr/bin\n"
            f"mkdir -p /etc/milena {HOME}\n"
            "useradd --system --user-group --home-dir /var/lib/milena --shell /usr/sbin/nologin milena"
        )
        self.introduce()

    def introduce(self) -> None:
        """Every machine knows the names of all, and the administrator how to reach them."""
        names = "".join(f"{address} {name}\n" for name, address in self.addresses.items())
        for place in self.places.values():
            (place.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{names}")
        cases = "".join(f"{name}) pid={place.holder.pid} ;;\n" for name, place in self.places.items())
        enter = f"case $host in\n{cases}*) exit 255 ;;\nesac\nexec nsenter --target=$pid --net --mount"
        ssh = f'#!/bin/sh\n[ "$1" != -t ] || shift\nhost=$1; shift\n{enter} sh -c "cd {HOME}; $*"\n'
        # The copy passes a directory that all machines have.
        copy = f'sh -c \'cp -r "$0/copy" "$1" && rm -r "$0"\' "$between" "{HOME}/${{2#*:}}"'
        stage = 'host=${2%%:*} between=$(mktemp -d)\ncp -r "$1" $between/copy'
        scp = f'#!/bin/sh\n[ "$1" != -r ] || shift\n{stage}\n{enter} {copy}\n'
        self.provide(ADMINISTRATOR, {"ssh": ssh, "scp": scp})

    def provide(self, name: str, programs: dict[str, str]) -> None:
        """Scripts that a machine finds before other programs."""
        for program, text in programs.items():
            path = self.places[name].root / "usr/local/bin" / program
            path.write_text(text)
            path.chmod(0o755)

    def lose(self, name: str) -> None:
        """The machine is gone, with everything on it."""
        place = self.places.pop(name)
        running = place.root / "var/milena.pid"
        if running.exists():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(running.read_text()), signal.SIGKILL)
        place.close()

    def log(self, name: str) -> str:
        """What the node of a machine has said."""
        path = self.places[name].root / "var/milena.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def type(self, text: str) -> str:
        """What the administrator types, and what it prints; another exit code than 0 is an error."""
        environment = ["PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", f"HOME={HOME}"]
        command = [*self.places[ADMINISTRATOR].within, "env", "-i", *environment, "sh", "-ec", f"cd {HOME}\n{text}"]
        return processes.run(command, seconds=120).decode()

    def await_nodes(self, number: int) -> None:
        """Returns when so many brokers run, and all replicas are in sync."""

        def is_whole() -> bool:
            with contextlib.suppress(subprocess.SubprocessError):
                status = self.type("milena cluster status")
                return bool(re.search(r"^state +healthy$", status, re.MULTILINE)) and f"{number} of {number}\n" in status
            return False

        processes.wait_until(is_whole, 300, f"a healthy cluster of {number}", pause=0.5)
