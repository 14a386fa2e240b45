"""Places for the nodes of a cluster and for its clients, each with a network and a disk of its own, that can be cut and can fail.

A place is a network and mount namespace. They are joined by a bridge that drops what one place sends to another when it is told
to. In each of them 127.0.0.1 with the port of a node leads to that node, so that whatever works on one machine works here; the
addresses behind it exist in these namespaces only. A place ends with the process that holds it, and that ends with the harness.
"""

import contextlib
import fcntl
import mmap
import os
import pathlib
import struct
import subprocess
from collections.abc import Iterator, Mapping, Sequence

from harness import processes

TOOLS = ("ip", "tc", "nft", "nsenter", "unshare", "mount", "mkfs.ext4")
# The request of ext4 and XFS to shut a file system down, and its flag for a sudden end.
SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
DISK_MEGABYTES = 400
MAP_LOCKED = 0x2000
# Commands that make a file system. Without a journal it takes less of a small disk, with one it is whole after a power cut.
PLAIN, JOURNALLED, XFS = "mkfs.ext4 -q -m 0 -O ^has_journal", "mkfs.ext4 -q -m 0 -O has_journal", "mkfs.xfs -q"
# Where a place has the disk and the file that is the disk's medium.
MEDIUM = "/mnt"
# Of a slow link: what does not get through at once waits so long, then packets are lost.
SLOW = "tbf rate 100kbit burst 4kb latency 1s"
ROUTED = "net.ipv4.conf.all.route_localnet=1 net.netfilter.nf_conntrack_tcp_be_liberal=1"


def obstacle() -> str | None:
    """Why there can be no places on this machine; None where there can."""
    missing = [tool for tool in TOOLS if processes.finish(["sh", "-c", f"command -v {tool}"]).returncode != 0]
    if missing:
        return f"no {' and no '.join(missing)} (Debian's iproute2, nftables, util-linux, e2fsprogs)"
    if os.geteuid() != 0:
        return "only root may make network namespaces"
    tried = processes.finish(["unshare", "--net", "--mount", "nft", "add table bridge tried; add table ip tried"])
    return tried.stderr.decode().strip().splitlines()[0] if tried.returncode != 0 else None


class Place:
    """A network, mount and host name namespace."""

    def __init__(self, name: str):
        self.name = name
        command = ["unshare", "--net", "--mount", "--uts", "sh", "-c", "echo; exec cat"]
        self.holder = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.run("ip link set lo up")

    @property
    def within(self) -> list[str]:
        """What stands before a command that runs here."""
        return ["nsenter", f"--target={self.holder.pid}", "--net", "--mount", "--uts"]

    @property
    def root(self) -> pathlib.Path:
        """This place's files, as every process of the machine reaches them."""
        return pathlib.Path(f"/proc/{self.holder.pid}/root")

    def run(self, script: str) -> str:
        """Runs a script of the shell here."""
        return processes.run([*self.within, "sh", "-ec", script]).decode()

    def close(self) -> None:
        """Ends the holder; what was mounted and joined here goes with it."""
        processes.kill(self.holder)


class Disk:
    """A file system of its own for a node's data, which can become full, fail, lose its power, and be replaced."""

    def __init__(self, place: Place, directory: pathlib.Path, mkfs: str = PLAIN):
        self.place, self.directory, self.mkfs = place, directory, mkfs
        self.cached: dict[pathlib.Path, mmap.mmap] = {}
        place.run(f"mount -t tmpfs tmpfs {MEDIUM}; mkdir -p {directory}")
        self.replace()

    @property
    def seen(self) -> pathlib.Path:
        """The directory, as every process of the machine reaches it."""
        return self.place.root / self.directory.relative_to("/")

    def replace(self) -> None:
        """An empty disk takes the place of the one that is there; nobody may have a file of it open."""
        medium = f"{MEDIUM}/disk"
        self.place.run(
            f"if mountpoint -q {self.directory}; then umount {self.directory}; fi\n"
            f"rm -f {medium}; truncate -s {DISK_MEGABYTES}M {medium}\n"
            f"{self.mkfs} {medium}; mount -o loop {medium} {self.directory}\n"
            f"rm -df {self.directory}/lost+found"
        )

    def fill(self) -> None:
        """Takes all the room that is left."""
        left = os.statvfs(self.seen)
        with open(self.seen / "ballast", "wb") as ballast:
            with contextlib.suppress(OSError):
                os.posix_fallocate(ballast.fileno(), 0, left.f_bavail * left.f_frsize)
        with open(self.seen / "ballast", "ab", buffering=0) as ballast, contextlib.suppress(OSError):
            while True:
                ballast.write(bytes(4096))

    def make_room(self) -> None:
        """Gives the room back."""
        (self.seen / "ballast").unlink()

    def make_thin(self) -> None:
        """Free blocks get their room in the medium only when they are written, as on a thinly provisioned volume."""
        self.place.run(f"fallocate -l {DISK_MEGABYTES}M {MEDIUM}/disk; fstrim {self.directory}")
        # XFS returns before the device has discarded the blocks.
        device = self.seen.stat().st_dev
        requests = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/inflight")
        processes.wait_until(lambda: requests.read_text().split() == ["0", "0"], 60, "the free blocks are discarded")

    @contextlib.contextmanager
    def exhausted(self) -> Iterator[None]:
        """The medium of a thin disk has no room: writes succeed, and the syncs of new blocks fail."""
        self.place.run(f"mount -o remount,size=$(($(df -k --output=used {MEDIUM} | tail -1) + 64))k {MEDIUM}")
        try:
            yield
        finally:
            self.place.run(f"mount -o remount,size=50% {MEDIUM}")

    def keep_cached(self, path: pathlib.Path) -> None:
        """Locks a file in the page cache, from which the kernel may otherwise drop its pages at any time."""
        with path.open("rb") as file:
            self.cached[path] = mmap.mmap(file.fileno(), 0, mmap.MAP_SHARED | MAP_LOCKED, mmap.PROT_READ)

    def drop_cached(self) -> None:
        """Drops the locked files from the page cache."""
        for path in self.unlock_cached():
            with path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def unlock_cached(self) -> list[pathlib.Path]:
        """Returns the files that were locked."""
        cached, self.cached = self.cached, {}
        for mapping in cached.values():
            mapping.close()
        return list(cached)

    def fail(self) -> None:
        """From here on every access is answered with EIO, and nothing more gets to the medium."""
        directory = os.open(self.seen, os.O_RDONLY)
        try:
            self.check_ownership(directory)
            fcntl.ioctl(directory, SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        finally:
            os.close(directory)

    def check_ownership(self, directory: int) -> None:
        """Fails unless an open directory is on the loop device that was mounted here: no other file system may be shut down."""
        device = os.fstat(directory).st_dev
        number = f"{os.major(device)}:{os.minor(device)}"
        lines = pathlib.Path(f"/proc/{self.place.holder.pid}/mountinfo").read_text().splitlines()
        mounts = [line.split() for line in lines]
        own = [mount for mount in mounts if mount[2] == number and mount[4] == str(self.directory)]
        if len(own) != 1 or not own[0][own[0].index("-") + 2].startswith("/dev/loop"):
            raise OSError(f"{self.seen} is not the disk that was made for {self.place.name}")

    def start_again(self) -> None:
        """After a power cut: what the medium has is there again, and nothing else. Nobody may have a file of it open."""
        self.unlock_cached()
        self.place.run(f"umount {self.directory}; mount -o loop {MEDIUM}/disk {self.directory}")


class Network:
    """A place for each of some names, on one bridge; `ports` are those that are served there."""

    def __init__(self, ports: Mapping[str, Sequence[int]]):
        self.bridge = Place("bridge")
        self.places = {name: Place(name) for name in ports}
        self.addresses = {name: f"10.199.0.{at + 1}" for at, name in enumerate(ports)}
        self.links = {name: f"to{at}" for at, name in enumerate(ports)}
        self.bridge.run("ip link add bridge type bridge; ip link set bridge up")
        self.bridge.run(
            "nft 'table bridge faults {\n"
            "  set cut { type ipv4_addr . ipv4_addr; }\n"
            "  set lossy { type ipv4_addr . ipv4_addr; }\n"
            "  chain passing { type filter hook forward priority 0;\n"
            "    ip saddr . ip daddr @cut drop\n"
            "    ip saddr . ip daddr @lossy numgen random mod 100 < 15 drop; }; }'"
        )
        for name in ports:
            self.join(name, {port: self.addresses[other] for other in ports if other != name for port in ports[other]})

    def join(self, name: str, elsewhere: Mapping[int, str]) -> None:
        """Joins a place to the bridge, and has 127.0.0.1 lead to where each port is served."""
        place, link = self.places[name], self.links[name]
        self.bridge.run(
            f"ip link add {link} type veth peer name ethernet netns {place.holder.pid}; ip link set {link} master bridge up"
        )
        ports = ", ".join(f"{port} : {address}" for port, address in elsewhere.items())
        place.run(
            f"ip address add {self.addresses[name]}/24 dev ethernet; ip link set ethernet up; sysctl -q {ROUTED}\n"
            "nft 'table ip loopback {\n"
            f"  map elsewhere {{ type inet_service : ipv4_addr; elements = {{ {ports} }} }}\n"
            "  chain out { type nat hook output priority -100; ip daddr 127.0.0.1 dnat to tcp dport map @elsewhere; };\n"
            '  chain in { type nat hook prerouting priority -100; iifname "ethernet" dnat to 127.0.0.1; };\n'
            '  chain after { type nat hook postrouting priority 100; oifname "ethernet" masquerade; }; }\''
        )

    def cut(self, sender: str, receiver: str) -> None:
        """Drops what one place sends to another; the other way is open."""
        self.change("add", "cut", sender, receiver)

    def lose(self, sender: str, receiver: str) -> None:
        """Drops some of what one place sends to another, which makes their connections slow."""
        self.change("add", "lossy", sender, receiver)

    @contextlib.contextmanager
    def slow(self, name: str) -> Iterator[None]:
        """A place's link has little bandwidth in both directions, so that under load every packet is late."""
        ends = ((self.bridge, self.links[name]), (self.places[name], "ethernet"))
        for place, link in ends:
            place.run(f"tc qdisc add dev {link} root {SLOW}")
        try:
            yield
        finally:
            for place, link in ends:
                place.run(f"tc qdisc del dev {link} root")

    def change(self, how: str, kind: str, sender: str, receiver: str) -> None:
        pair = f"{self.addresses[sender]} . {self.addresses[receiver]}"
        self.bridge.run(f"nft {how} element bridge faults {kind} '{{ {pair} }}'")

    def heal(self) -> None:
        """Everybody reaches everybody."""
        self.bridge.run("nft flush set bridge faults cut; nft flush set bridge faults lossy")

    @contextlib.contextmanager
    def entered(self, name: str) -> Iterator[None]:
        """This thread, and what it starts meanwhile, has the network of a place."""
        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self.places[name].holder.pid}/ns/net") as place:
            os.setns(place, os.CLONE_NEWNET)
            try:
                yield
            finally:
                os.setns(own, os.CLONE_NEWNET)

    def close(self) -> None:
        """Ends all places."""
        for place in (*self.places.values(), self.bridge):
            place.close()
