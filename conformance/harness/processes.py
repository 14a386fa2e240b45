"""Processes that the harness starts: bounded waits, ended by id, nothing left behind."""

import atexit
import contextlib
import fcntl
import functools
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

running: list[subprocess.Popen] = []
ending = threading.Event()


class Overdue(Exception):
    """Something did not happen within its bound."""


def start(command, **options):
    """Starts a process in a session of its own and remembers it, so that it ends with the harness at the latest."""
    if ending.is_set():
        sys.exit("ended by SIGTERM")
    process = subprocess.Popen(command, start_new_session=True, **options)
    running.append(process)
    return process


def kill(process):
    """Ends a process at once, as kill -9 does, and waits for it."""
    if process.poll() is None:
        os.kill(process.pid, signal.SIGKILL)
    process.wait()
    forget(process)


def stop(process, seconds):
    """Asks a process to end, waits for it and returns its exit code; one that does not end in time is killed."""
    if process.poll() is None:
        os.kill(process.pid, signal.SIGTERM)
    try:
        code = process.wait(timeout=seconds)
    except subprocess.TimeoutExpired:
        kill(process)
        raise Overdue(f"process {process.args[0]} did not stop within {seconds} s of SIGTERM") from None
    forget(process)
    return code


def forget(process):
    """A process that has ended need not be ended again."""
    if process in running:
        running.remove(process)


def run(command, stdin=None, seconds=60, environment=None):
    """Runs a command to its end and returns its standard output; another exit code than 0 is an error."""
    done = finish(command, stdin, seconds, environment)
    if done.returncode != 0:
        complaint = done.stderr.decode(errors="replace").strip()[-1500:]
        raise subprocess.SubprocessError(f"{' '.join(map(str, command))[:300]} ended with {done.returncode}: {complaint}")
    return done.stdout


def finish(command, stdin=None, seconds=60, environment=None):
    """Runs a command to its end, whatever its exit code; one that takes longer is killed."""
    with_input = {"stdin": subprocess.DEVNULL} if stdin is None else {"input": stdin}
    return subprocess.run(command, capture_output=True, timeout=seconds, env=environment, **with_input)


def wait_until(condition, seconds, what, alive=None, pause=0.002):
    """Asks again, after a pause in seconds, until the condition holds; a process that died meanwhile ends the wait."""
    deadline = time.monotonic() + seconds
    while not condition():
        if alive is not None and alive.poll() is not None:
            raise Overdue(f"{what}: the process ended with {alive.returncode}")
        if time.monotonic() > deadline:
            raise Overdue(f"{what}: not within {seconds} s")
        time.sleep(pause)


given_ports: set[int] = set()
# By default, metrics are this far above a node's first port (docs/metrics.md). Every second block of this size is left to them.
METRICS_DISTANCE = 312


@functools.cache
def port_locks() -> int:
    """A file in which a process locks one byte for each of its ports, so that parallel suites get different ones."""
    return os.open(
        os.path.join(tempfile.gettempdir(), f"milena-ports-{os.getuid()}"), os.O_CREAT | os.O_WRONLY | os.O_NOFOLLOW, 0o600
    )


def free_port():
    """A port of the loopback address that nobody listens on.

    Below the ports that the kernel lends to outgoing connections: a connection to a port of those, while its node is
    down, can be given that very port as its own and then speaks with itself. Also below those that Milena chooses for a
    controller without a configured port. No port is given twice: each of the networks that a suite makes has its own, and all
    are reached from one.
    """
    while True:
        port = random.randrange(10_000, 20_000)
        if port in given_ports or port // METRICS_DISTANCE % 2:
            continue
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
                fcntl.lockf(port_locks(), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
                given_ports.add(port)
                return port
            except OSError:
                continue


def answers(port):
    """Whether somebody listens on a port of the loopback address."""
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex(("127.0.0.1", port)) == 0


def cpu_seconds(pid):
    """User and system time of a process so far."""
    # Linux's id of the CPU clock of a process, as clock_getcpuclockid returns it. /proc has only hundredths of a second.
    return time.clock_gettime(~pid << 3 | 2)


def cpu_spent(pid, work):
    """User and system time of a process, in seconds, while work is done that it takes part in."""
    before = cpu_seconds(pid)
    work()
    return cpu_seconds(pid) - before


def family_cpu_seconds(pid: int) -> float:
    """The CPU time of a process with one thread and of its children. That of ended children has only hundredths of a second."""

    def of_ended() -> float:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        return sum(map(int, fields[13:15])) / os.sysconf("SC_CLK_TCK")

    children = lambda: pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    while True:
        listed = children()
        # A child that ends meanwhile would count twice, or not at all.
        with contextlib.suppress(OSError):
            seconds = cpu_seconds(pid) + of_ended() + sum(cpu_seconds(int(child)) for child in listed)
            if children() == listed:
                return seconds


def resident_megabytes(pid: int, field: str = "VmRSS") -> float:
    """Memory of a process that is in RAM now; with `RssAnon`, without the pages of files."""
    with open(f"/proc/{pid}/status") as file:
        line = next(line for line in file if line.startswith(f"{field}:"))
    return int(line.split()[1]) / 1024


@atexit.register
def end_all():
    for process in list(running):
        kill(process)


def end_early(*_: object) -> None:
    """Passes SIGTERM on, so that no thread keeps waiting for a node, and cleans up as usual. A second signal is ignored."""
    if ending.is_set():
        return
    ending.set()
    for process in list(running):
        process.terminate()
    sys.exit("ended by SIGTERM")


signal.signal(signal.SIGTERM, end_early)
