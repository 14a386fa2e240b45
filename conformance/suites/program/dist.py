"""What `cargo xtask dist` has made, installed and started on this machine.

The Debian package goes into a copy-on-write view of this machine's own root (overlayfs in a mount namespace), the image's layer
into a directory that is all its node sees. Both need root, or sudo without a password.
"""

import gzip
import hashlib
import io
import json
import os
import pathlib
import re
import resource
import shutil
import struct
import subprocess
import tarfile
import tempfile

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.nodes import brokers, kafka
from suites.program import dist_connect

MILENA_ONLY = "tests Milena's packages"
UNIT = "/usr/lib/systemd/system/milena.service"
SETTINGS = "/etc/milena/server.properties"
SYSTEMD = "/lib/systemd/systemd"
# systemd's own measure, 0 to 100; a unit without hardening has 96.
EXPOSURE_MAX = 20
PT_INTERP = 3


def run(world):
    dist = directory()
    for name in ("milena", "milena-connect"):
        static(dist, name)
    with Program(dist / "milena") as node:
        serves(node, "the static program")
    dist_connect.of_archive(next(dist.glob("milena-*.tar.gz")))
    again(dist)
    debian(dist)
    if pathlib.Path(SYSTEMD).exists():
        booted(dist)
    image(dist)
    arm = dist.with_name("dist-arm64")
    if arm.exists():
        foreign(arm)


def directory():
    """The files of `cargo xtask dist`."""
    dist = pathlib.Path(os.environ.get("CARGO_TARGET_DIR") or brokers.ROOT / "target") / "dist"
    if not dist.exists():
        raise FileNotFoundError(f"{dist}: `cargo xtask dist` creates it")
    return dist


def foreign(dist):
    """The program for ARM64, in an emulator."""
    with Emulated(dist / "milena") as node, case("the static program for ARM64 serves clients (under qemu-user)"):
        kcat.produce(node, "t", [b"x"])
        equal(kcat.consume(node, "t"), [b"x"], "records")


def static(dist, name):
    with case(f"{name} is static: it needs no loader"):
        program = (dist / name).read_bytes()
        equal(program[:4], b"\x7fELF", "its first bytes")
        (offset,) = struct.unpack_from("<Q", program, 32)
        size, count = struct.unpack_from("<HH", program, 54)
        kinds = [struct.unpack_from("<I", program, offset + at * size)[0] for at in range(count)]
        true(PT_INTERP not in kinds, "no program header names an interpreter")
    with case(f"{name} holds no path of the machine that built it"):
        home = str(pathlib.Path.home() / ".cargo")
        for path in (str(brokers.ROOT), home, str(dist.parent)):
            true(path.encode() + b"/" not in program, f"{path} is not in it")


def again(dist):
    with case("packaged again, archive, package and images are the same bytes"):
        with tempfile.TemporaryDirectory() as other:
            options = ("--binary", str(dist / "milena"), "--out", f"{other}/dist")
            # The time of all files is in the header of the first member of the package.
            epoch = package(dist).read_bytes()[24:36].decode().strip()
            command = ["cargo", "run", "--quiet", "--package", "xtask", "--", "dist", *options]
            processes.run(command, seconds=1200, environment={**os.environ, "SOURCE_DATE_EPOCH": epoch})
            for name in ("milena-oci.tar", "milena-shell-oci.tar", package(dist).name, "SHA256SUMS"):
                first, second = (
                    hashlib.sha256((at / name).read_bytes()).hexdigest() for at in (dist, pathlib.Path(other) / "dist")
                )
                equal(second, first, f"digest of {name}")


def debian(dist):
    with Root(package(dist)) as root:
        with case("the package is installed: program, settings, unit and user are there"):
            root.run("dpkg", "--install", "/milena.deb")
            equal(
                root.run("stat", "-c", "%U:%G %a", "/usr/bin/milena", SETTINGS, UNIT).split(),
                "root:root 755 root:root 644 root:root 644".split(),
                "owners and modes",
            )
            true("/var/lib/milena:" in root.run("getent", "passwd", "milena"), "the user has its home there")
            # What systemd does for StateDirectory=.
            root.run("install", "-d", "-o", "milena", "-g", "milena", "-m", "750", "/var/lib/milena")
        with case("it brings pages, those for man too, and completions"):
            # What is there: a machine may be told to install no documentation.
            brought = root.run("dpkg-deb", "--contents", "/milena.deb").split()
            for path in ("doc/milena/operating.md", "man/man1/milena-topic-create.1.gz", "bash-completion/completions/milena"):
                true(f"./usr/share/{path}" in brought, path)
        if shutil.which("systemd-analyze"):
            with case("systemd finds nothing wrong with the units, and finds them well protected"):
                for path in (UNIT, f"/usr/lib/systemd/system/{dist_connect.UNIT}"):
                    equal(root.run("systemd-analyze", "verify", "--man=no", path), "", "what it has to say")
                    root.run("systemd-analyze", "security", "--offline=true", f"--threshold={EXPOSURE_MAX}", path)
        with Installed(root) as node:
            serves(node, "the installed program, as the unit's user")
        with case("a second package puts Kafka's commands into the PATH, and takes them away again"):
            shutil.copy(next(dist.glob("milena-kafka-commands_*.deb")), root.directory / "upper/commands.deb")
            # The view has the real kcat of this machine, whose name the package needs.
            conflicts = root.run("dpkg-deb", "--field", "/commands.deb", "Conflicts")
            true("kcat" in conflicts.strip().split(", "), f"it conflicts with kcat: {conflicts}")
            root.run("dpkg", "--purge", "--force-depends", "kcat", "kafkacat")
            root.run("dpkg", "--install", "/commands.deb")
            true("kcat of Milena" in root.run("kcat", "-V"), "kcat is Milena's")
            for name in ("kafka-topics", "kafka-topics.sh"):
                equal(root.run(name, "--version"), f"{kafka.NEWEST}\n", name)
            root.run("dpkg", "--purge", "milena-kafka-commands")
            equal(root.run("find", "/usr/bin", "-lname", "/usr/bin/milena"), "", "links that are left")
        with case("settings that were changed outlive an upgrade, and the records a removal"):
            root.run("sh", "-c", f"echo num.partitions=7 >> {SETTINGS}")
            root.run("dpkg", "--install", "/milena.deb")
            true("num.partitions=7" in root.run("cat", SETTINGS), "the line is still there")
            root.run("dpkg", "--purge", "milena")
            left = root.run("sh", "-c", f"ls {SETTINGS} /usr/bin/milena {UNIT} 2>/dev/null || true")
            equal(left, "", "files that are left")
            true("meta.properties" in root.run("ls", "/var/lib/milena"), "the records are left")


def booted(dist):
    with case("systemd starts the unit with all its protections, is told when it is ready, and stops it"):
        with Root(package(dist)) as root, Machine(root) as machine:
            told = machine.run("systemctl", "show", "milena.service", "--property=ActiveState,StatusText,NRestarts")
            equal(
                sorted(told.split("\n")[:3]),
                ["ActiveState=active", "NRestarts=0", "StatusText=clients connect at 127.0.0.1:9092"],
                "its state",
            )
            equal(machine.run("/usr/bin/milena", "topic", "create", "booted"), "topic booted created\n", "what clients can do")
            limits = machine.run("sh", "-c", "cat /proc/$(systemctl show --property=MainPID --value milena.service)/limits")
            allowed, wanted = re.search(r"Max open files +(\d+)", limits)[1], re.search(r"LimitNOFILE=(\d+)", unit())[1]
            # A first process that was started with less than root may have gives no more than it has.
            true(int(allowed) in (int(wanted), resource.getrlimit(resource.RLIMIT_NOFILE)[1]), f"files it may open: {allowed}")
            machine.run("systemctl", "stop", "milena.service")
            equal(machine.run("systemctl", "show", "milena.service", "--property=Result"), "Result=success\n", "how it ended")
            reinstalled(machine)
            dist_connect.of_package(machine.command)


def reinstalled(machine):
    # A machine that is itself a container may forbid its packages to start services.
    machine.run("rm", "--force", "/usr/sbin/policy-rc.d")
    state = lambda: processes.finish(machine.command("systemctl", "is-active", "milena.service")).stdout.decode().strip()
    with case("an upgrade restarts a node that runs, and leaves one stopped that was stopped"):
        machine.run("dpkg", "--install", "/milena.deb")
        equal(state(), "inactive", "its state, stopped before")
        machine.run("systemctl", "start", "milena.service")
        first = machine.run("systemctl", "show", "milena.service", "--property=MainPID")
        machine.run("dpkg", "--install", "/milena.deb")
        equal(state(), "active", "its state, running before")
        true(machine.run("systemctl", "show", "milena.service", "--property=MainPID") != first, "it is another process")
    with case("removed and installed again, the package starts its node, also where the removal was broken off"):
        machine.run("dpkg", "--remove", "milena")
        true(state() != "active", "it is stopped with its package")
        machine.run("dpkg", "--install", "/milena.deb")
        equal(state(), "active", "its state")
        scripts = "/var/lib/dpkg/info/milena"
        machine.run(f"{scripts}.prerm", "remove")
        equal(state(), "inactive", "its state before the removal is broken off")
        machine.run(f"{scripts}.postinst", "abort-remove")
        equal(state(), "active", "its state after that")


def image(dist):
    blobs = {}
    with case("the image layout names every blob by its digest, its size and its kind"):
        layout = dist / "oci"
        equal(json.loads((layout / "oci-layout").read_bytes()), {"imageLayoutVersion": "1.0.0"}, "the layout's version")
        index = json.loads((layout / "index.json").read_bytes())
        manifest = json.loads(blob(layout, index["manifests"][0], "manifest.v1+json", blobs))
        config = json.loads(blob(layout, manifest["config"], "config.v1+json", blobs))
        equal(len(manifest["layers"]), 1, "layers")
        layer = gzip.decompress(blob(layout, manifest["layers"][0], "layer.v1.tar+gzip", blobs))
        equal(config["rootfs"], {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}, "the root")
        equal((config["os"], config["architecture"]), ("linux", "amd64"), "its platform")
        equal(sorted(path.name for path in (layout / "blobs/sha256").iterdir()), sorted(blobs), "blobs, and none beside them")
    with case("the image as one file holds the same"):
        with tarfile.open(dist / "milena-oci.tar") as archive:
            for name in ("oci-layout", "index.json", *(f"blobs/sha256/{digest}" for digest in blobs)):
                equal(archive.extractfile(name).read(), (layout / name).read_bytes(), name)
    with Contained(config["config"], layer) as node:
        serves(node, "the container, with KAFKA_ variables")
        with case("Kafka's commands work in the container, which has no shell"):
            listed = node.inside("/opt/kafka/bin/kafka-topics.sh", "--bootstrap-server", node.bootstrap, "--list", "--topic", "t")
            equal(listed, b"t\n", "topics")
            true(b'topic "t" with' in node.inside("/opt/kafka/bin/kcat", "-b", node.bootstrap, "-L"), "kcat lists the topic")
        dist_connect.of_image(node, node.root, node.contained(*node.config["Entrypoint"]))
        with case("the container's variables are settings, and a stop is clean"):
            kcat.produce(node, "of-five", [b"x"])
            listed = processes.run([dist / "milena", "topic", "list", "-b", node.bootstrap, "-o", "template={name} {partitions}"])
            true(b"of-five 5\n" in listed, f"KAFKA_NUM_PARTITIONS applies: {listed}")
            true((node.root / "var/lib/kafka/data/meta.properties").exists(), "the records are in the volume")
            equal(processes.stop(node.process, 30), 0, "exit code after SIGTERM")
    with Mounted(config["config"], layer) as node:
        serves(node, "the container, with a file that is mounted")
        with case("no setting of the image overrides that file"):
            true((node.root / "var/lib/kafka/data/own/meta.properties").exists(), "the records are where the file says")
    with Shared(config["config"], layer) as node:
        serves(node, "the container, with Kafka's own server.properties where the official image looks for one")
        with case("no setting of the image overrides it"):
            true((node.root / "tmp/kraft-combined-logs/meta.properties").exists(), "the records are where the file says")


def blob(layout, descriptor, kind, blobs):
    """The blob that a descriptor names, if it is as the descriptor says."""
    equal(descriptor["mediaType"], f"application/vnd.oci.image.{kind}", "media type")
    algorithm, _, digest = descriptor["digest"].partition(":")
    content = (layout / "blobs" / algorithm / digest).read_bytes()
    equal((hashlib.sha256(content).hexdigest(), len(content)), (digest, descriptor["size"]), "digest and size")
    blobs[digest] = content
    return content


def unit():
    return (brokers.ROOT / "packaging/milena.service").read_text()


def package(dist):
    return next(dist.glob("milena_*.deb"))


def serves(node, what):
    with case(f"{what} serves clients, and its command line lists their topics"):
        kcat.produce(node, "t", [b"x"])
        equal(kcat.consume(node, "t"), [b"x"], "records")
        listed = processes.run([node.binary(), "topic", "list", "-b", node.bootstrap, "-o", "name"])
        equal(listed, b"t\n", "topics")


def as_root():
    return [] if os.geteuid() == 0 else ["sudo", "-n"]


class Program(brokers.Milena):
    """A program by its path."""

    def __init__(self, path):
        super().__init__()
        self.path = path

    def binary(self):
        return str(self.path)


class Emulated(Program):
    """A program for ARM64."""

    def command(self):
        return ["qemu-aarch64-static", *super().command()]


class Root:
    """A view of this machine's root where everything may be changed; nothing of it is left. The package is `/milena.deb`."""

    def __init__(self, package):
        self.package = package

    def __enter__(self):
        beside = "/dev/shm" if pathlib.Path("/dev/shm").is_dir() else None
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="milena-root-", dir=beside))
        for name in ("upper", "work", "root"):
            (self.directory / name).mkdir()
        shutil.copy(self.package, self.directory / "upper/milena.deb")
        return self

    def __exit__(self, *_):
        processes.run([*as_root(), "rm", "-rf", str(self.directory)])

    def command(self, *command):
        """What runs a command there; the process is the command's own."""
        options = f"lowerdir=/,upperdir={self.directory}/upper,workdir={self.directory}/work"
        root = self.directory / "root"
        script = (
            f"mount -t overlay overlay -o {options} {root}; mount --rbind /proc {root}/proc; mount --rbind /dev {root}/dev; "
            f'exec chroot {root} "$@"'
        )
        return [*as_root(), "unshare", "--mount", "sh", "-ec", script, "sh", *map(str, command)]

    def run(self, *command):
        return processes.run(self.command(*command), seconds=120).decode()


class Machine:
    """systemd as the first process of its own namespaces (processes, network, mounts) on a root, with milena.service."""

    TARGET = "[Unit]\\nDefaultDependencies=no\\nWants=milena.service\\n"

    def __init__(self, root):
        self.root = root

    def __enter__(self):
        self.root.run("dpkg", "--install", "/milena.deb")
        # Of control groups it gets the hierarchy that systemd has here. What is read-only in /sys tells udev to stay away.
        # After each stop, RemoveIPC= searches /dev/shm. That of this machine contains the view of its whole root.
        script = (
            f"printf '{self.TARGET}' >etc/systemd/system/only.target; umount --lazy proc; mount -t proc proc proc; "
            "mount -t sysfs -o ro sysfs sys; mount -t tmpfs tmpfs run; mount -t tmpfs tmpfs dev/shm; "
            "if [ -d /sys/fs/cgroup/systemd ]; then mount -t tmpfs tmpfs sys/fs/cgroup; mkdir sys/fs/cgroup/systemd; "
            "mount -t cgroup -o none,name=systemd cgroup sys/fs/cgroup/systemd; else mount -t cgroup2 cgroup2 sys/fs/cgroup; fi; "
            "mkdir old; pivot_root . old; "
            f"exec chroot . env container=conformance {SYSTEMD} --system --unit=only.target --log-target=null"
        )
        own = ("unshare", "--pid", "--fork", "--kill-child", "--net", "--uts", "--ipc", "--cgroup", "--mount")
        outside = self.root.command("true")
        mounted = outside[outside.index("-ec") + 1].partition("exec chroot")[0]
        command = [*as_root(), *own, "sh", "-ec", f"{mounted} cd {self.root.directory}/root; {script}"]
        quiet = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        self.process = processes.start(command, **quiet)
        processes.wait_until(self.is_active, 60, "milena.service active", alive=self.process)
        return self

    def __exit__(self, *_):
        # The first process takes everything in its namespaces with it.
        processes.run([*as_root(), "kill", "-KILL", str(self.first())])
        self.process.wait(timeout=30)
        processes.forget(self.process)

    def is_active(self):
        first = self.first()
        return (
            first is not None and processes.finish(self.command("systemctl", "is-active", "milena.service")).stdout == b"active\n"
        )

    def first(self):
        """The id, as it is outside, of the process that is systemd."""
        pids = [self.process.pid]
        for pid in pids:
            try:
                if pathlib.Path(f"/proc/{pid}/comm").read_text() == "systemd\n":
                    return pid
                pids += map(int, pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split())
            except OSError:
                continue
        return None

    def command(self, *command):
        spaces = ("--mount", "--pid", "--net", "--uts", "--ipc", "--root", "--wd")
        return [*as_root(), "nsenter", "--target", str(self.first()), *spaces, *command]

    def run(self, *command):
        return processes.run(self.command(*command), seconds=60).decode()


class Installed(brokers.Milena):
    """The program that the package has installed, started as its unit starts it."""

    def __init__(self, root):
        super().__init__()
        self.root = root

    def command(self):
        rights = ("setpriv", "--reuid=milena", "--regid=milena", "--clear-groups", "--no-new-privs", "--bounding-set=-all")
        listener = f"KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:{self.port}"
        return self.root.command("env", listener, *rights, "/usr/bin/milena", "start", "--config", SETTINGS)

    def started(self):
        """It writes no ready file: the program has no directory in common with this one."""


class Contained(brokers.Milena):
    """The image's node, with nothing around it but its layer."""

    def __init__(self, config, layer):
        super().__init__()
        self.config = config
        self.root = self.scratch / "root"
        with tarfile.open(fileobj=io.BytesIO(layer)) as files:
            files.extractall(self.root, filter="fully_trusted")

    def variables(self):
        """What its user gives with -e."""
        return [f"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://127.0.0.1:{self.port}", "KAFKA_NUM_PARTITIONS=5"]

    def arguments(self):
        """The command after the name of the image, or its default."""
        return self.config["Cmd"]

    def command(self):
        return self.contained(*(self.config["Entrypoint"] or []), *self.arguments())

    def contained(self, *program: str) -> list[str]:
        """What starts a program as the process of a container."""
        # /dev and /proc are what every runtime has to mount (OCI runtime specification, Linux: default file systems).
        script = (
            f"mkdir -p {self.root}/dev {self.root}/proc; "
            f"mount --rbind /dev {self.root}/dev; mount --rbind /proc {self.root}/proc; "
            f'exec env -i "$@"'
        )
        chroot = ["/usr/sbin/chroot", f"--userspec={self.config['User']}", str(self.root)]
        isolated = [*as_root(), "unshare", "--mount", "sh", "-ec", script, "sh"]
        return [*isolated, *self.config["Env"], *self.variables(), *chroot, *program]

    def started(self):
        """It writes no ready file."""

    def inside(self, *command):
        """Runs a command in the container, as a health check does."""
        chroot = ["/usr/sbin/chroot", f"--userspec={self.config['User']}", str(self.root)]
        return processes.run([*as_root(), "env", "-i", *self.config["Env"], *chroot, *command])


class Mounted(Contained):
    """The image's node with a file of its user's, and no variables."""

    FILE = "/tmp/server.properties"

    def prepare(self):
        settings = f"listeners=PLAINTEXT://127.0.0.1:{self.port}\nlog.dirs=/var/lib/kafka/data/own\n"
        (self.root / self.FILE[1:]).write_text(settings)

    def variables(self):
        return []

    def arguments(self):
        return ["--config", self.FILE]


class Shared(Contained):
    """The image's node with a file that describes a whole node, at the official image's place for it."""

    def prepare(self):
        settings = (
            "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.bootstrap.servers=localhost:9093\n"
            f"listeners=PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER\n"
            "log.dirs=/tmp/kraft-combined-logs\noffsets.topic.replication.factor=1\n"
        )
        (self.root / "mnt/shared/config/server.properties").write_text(settings)

    def variables(self):
        return []
