"""PostgreSQL on loopback, with logical replication and a random password.

The programs are those of the machine. If it has none, micromamba installs conda-forge's for the life of the server.
"""

import os
import pathlib
import pwd
import secrets
import shutil
import signal
import subprocess
import tempfile
from typing import Any, Self

from harness import processes
from harness.checks import true
from harness.nodes import brokers

USER = DATABASE = "postgres"
SETTINGS = {"listen_addresses": "127.0.0.1", "unix_socket_directories": "", "wal_level": "logical", "fsync": "off"}


class Postgres:
    """A server with the superuser `USER` and the empty `DATABASE`, within a `with`. It keeps its port over restarts."""

    def __init__(self, **settings: object):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.port, self.password = processes.free_port(), secrets.token_hex(16)
        self.settings = {**SETTINGS, "port": self.port, **settings}
        self.log = self.scratch / "log"
        self.process: subprocess.Popen | None = None
        # A developer's variables, such as PGHOSTADDR, could lead to another server.
        self.environment = {
            "PATH": os.defpath,
            **{"PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGDATABASE": DATABASE, "PGCLIENTENCODING": "UTF8"},
            **{"PGUSER": USER, "PGPASSWORD": self.password, "PGDATA": str(self.scratch / "data")},
        }

    def __enter__(self) -> Self:
        try:
            # Not in the cache: root's is closed to the user that runs the server.
            self.programs = installed() or install(self.scratch / "programs")
            self.initialise()
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop(signal.SIGQUIT)
        brokers.discard(self.scratch)

    def sql(self, statements: str) -> list[str]:
        """Runs statements, each in its own transaction unless they begin one. Returns the rows, with `|` between columns."""
        options = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1"]
        output = processes.run([self.programs / "psql", *options], statements.encode(), 600, self.environment)
        return output.decode().splitlines()

    def cpu_seconds(self) -> float:
        """The CPU time of all processes of the running server, also of those that have ended."""
        if self.process is None:
            raise ProcessLookupError("PostgreSQL is not running")
        return processes.family_cpu_seconds(self.process.pid)

    def start(self) -> None:
        """Starts the server, and returns when it accepts connections."""
        self.process = self.spawn("postgres", *(f"--{key}={value}" for key, value in self.settings.items()))
        is_ready = lambda: processes.finish([self.programs / "pg_isready"], environment=self.environment).returncode == 0
        try:
            processes.wait_until(is_ready, 120, "PostgreSQL ready", self.process, 0.1)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}\n{self.log.read_text()[-1500:]}") from None

    def stop(self, how: signal.Signals = signal.SIGINT) -> None:
        """Ends the server and its children: cleanly with SIGINT, or with SIGQUIT as in a crash."""
        if self.process is not None:
            self.process.send_signal(how)
            processes.stop(self.process, 120)
            self.process = None

    def initialise(self) -> None:
        """Creates the data directory."""
        password_file = self.scratch / "password"
        password_file.write_text(self.password)
        if owner := unprivileged():
            for path in (self.scratch, password_file):
                os.chown(path, owner["user"], owner["group"])
        login = (f"--username={USER}", f"--pwfile={password_file}", "--auth=scram-sha-256")
        initdb = self.spawn("initdb", *login, "--encoding=UTF8", "--no-locale", "--no-sync")
        true(initdb.wait(120) == 0, f"initdb failed: {self.log.read_text()[-1500:]}")
        processes.forget(initdb)

    def spawn(self, program: str, *arguments: str) -> subprocess.Popen:
        """Starts one of the server's programs, with its output in the log."""
        with open(self.log, "ab") as log:
            command = [self.programs / program, *arguments]
            return processes.start(command, stdout=log, stderr=log, cwd=self.scratch, env=self.environment, **unprivileged())


def unprivileged() -> dict[str, Any]:
    """The options of `Popen` with which root runs a program as `nobody`, because PostgreSQL refuses to run as root."""
    if os.geteuid() != 0:
        return {}
    nobody = pwd.getpwnam("nobody")
    return {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}


def installed() -> pathlib.Path | None:
    """The directory of the machine's programs: those on the path, or else the newest of Debian's, which are not on the path."""
    found = shutil.which("postgres") or max(pathlib.Path("/usr/lib/postgresql").glob("??/bin/postgres"), default=None)
    return pathlib.Path(found).resolve().parent if found else None


def install(prefix: pathlib.Path) -> pathlib.Path:
    """Installs the programs, and returns their directory. Debian's package would also start a server for the whole machine."""
    true(shutil.which("micromamba"), "PostgreSQL is missing: install Debian's package postgresql, or micromamba")
    processes.run(["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", "postgresql=18"], seconds=900)
    return prefix / "bin"
