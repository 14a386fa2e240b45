"""MySQL on loopback, with a random password. micromamba installs conda-forge's packages for the life of the server."""

import getpass
import shutil

from harness import processes
from harness.checks import true
from harness.services.mariadb import DATABASE, USER, MariaDb

PACKAGES = ["mysql-server=9.6", "mysql-client=9.6"]
# The X protocol would listen on every interface.
SETTINGS = {"bind-address": "127.0.0.1", "mysqlx": "OFF", "performance-schema": "OFF", "secure-file-priv": "NULL"}
GTIDS: dict[str, object] = {"gtid-mode": "ON", "enforce-gtid-consistency": "ON"}
FAST = {"innodb-redo-log-capacity": "16M", "innodb-flush-log-at-trx-commit": 2}


class MySql(MariaDb):
    """It offers TLS with a certificate of its own, and its users log in with `caching_sha2_password`."""

    name = "MySQL"

    def prepare(self) -> None:
        if self.data.exists():
            return
        true(shutil.which("micromamba"), "MySQL is installed with micromamba, which is missing")
        prefix, first = self.scratch / "programs", self.scratch / "first.sql"
        processes.run(["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", *PACKAGES], seconds=900)
        user = f"create user {USER} identified by '{self.password}';\ngrant all on *.* to {USER} with grant option;"
        first.write_text(f"create database {DATABASE};\n{user}\n")
        processes.run([*self.server({"init-file": first}), "--initialize"], seconds=600)

    def command(self) -> list[str]:
        return self.server(self.overrides)

    def server(self, more: dict[str, object]) -> list[str]:
        own = {"datadir": self.data, "socket": self.scratch / "socket", "port": self.port, "user": getpass.getuser()}
        options = (f"--{key}={value}" for key, value in (SETTINGS | FAST | own | more).items())
        return [
            str(self.scratch / "programs/bin/mysqld"),
            "--no-defaults",
            *([] if "log-bin" in more else ["--skip-log-bin"]),
            *options,
        ]

    def client(self) -> list[str]:
        return [str(self.scratch / "programs/bin/mysql"), "--no-defaults", "--no-login-paths"]
