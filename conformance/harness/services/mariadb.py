"""MariaDB on loopback, with a random password. The programs are those of the machine, or else Debian's."""

import getpass
import os
import secrets
import shutil
import subprocess

from harness import processes
from harness.checks import true
from harness.nodes import brokers

USER = DATABASE = "shop"
# These packages have no service, so they start no server for the whole machine.
PACKAGES = ["mariadb-server-core", "mariadb-client-core"]
SETTINGS = {"bind-address": "127.0.0.1", "innodb-log-file-size": "16M", "innodb-flush-log-at-trx-commit": 2}
# For the source of changes. The server's own zone must not matter.
BINLOG = {"log-bin": "binlog", "binlog-format": "ROW", "server-id": 1, "sync-binlog": 0, "default-time-zone": "+05:30"}


class MariaDb(brokers.Node):
    """A server with the superuser `USER` and the empty `DATABASE`. It keeps its port and its data over a kill."""

    name = "MariaDB"
    ready_pause_seconds = 0.1

    def __init__(self, overrides: dict[str, object] | None = None):
        super().__init__(overrides=overrides)
        self.password = secrets.token_hex(16)

    def prepare(self) -> None:
        if not self.data.exists():
            first = self.scratch / "first.sql"
            grant = f"grant all on *.* to {USER} identified by '{self.password}' with grant option;"
            first.write_text(f"flush privileges;\ncreate database {DATABASE};\n{grant}\n")
            options = [*self.command()[1:], "--skip-test-db", "--skip-name-resolve", f"--extra-file={first}"]
            processes.run([program("mariadb-install-db"), *options], seconds=600)

    def command(self) -> list[str]:
        own = {"datadir": self.data, "socket": self.scratch / "socket", "port": self.port, "user": getpass.getuser()}
        options = (f"--{key}={value}" for key, value in (SETTINGS | own | self.overrides).items())
        return [program("mariadbd"), "--no-defaults", *options]

    def is_ready(self) -> bool:
        return processes.answers(self.port) and self.attempt("select 1").returncode == 0

    def sql(self, statements: str) -> list[str]:
        """Runs statements with the quotes of standard SQL, in UTC. Returns the rows, with `|` between columns."""
        done = self.attempt(f"set sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES', time_zone = '+00:00';\n{statements}")
        true(done.returncode == 0, done.stderr.decode()[-1500:])
        rows = (line.split("\t") for line in done.stdout.decode().splitlines())
        return ["|".join("" if cell == "NULL" else cell for cell in row) for row in rows]

    def client(self) -> list[str]:
        return [program("mariadb"), "--no-defaults", "--skip-ssl"]

    def attempt(self, statements: str) -> subprocess.CompletedProcess:
        login = ["--host=127.0.0.1", f"--port={self.port}", f"--user={USER}", "--default-character-set=utf8mb4"]
        command = [*self.client(), *login, "--batch", "--raw", "--skip-column-names", DATABASE]
        return processes.finish(command, statements.encode(), 600, {"MYSQL_PWD": self.password})


def program(name: str) -> str:
    find = lambda: shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin")
    if not find():
        true(os.geteuid() == 0 and shutil.which("apt-get"), f"MariaDB is missing: install {' and '.join(PACKAGES)}")
        processes.run(["apt-get", "update"], seconds=900)
        processes.run(["apt-get", "install", "--yes", "--no-install-recommends", *PACKAGES], seconds=900)
    return str(find())
