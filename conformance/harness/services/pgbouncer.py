"""PgBouncer on loopback, which shares one session of PostgreSQL among the transactions of all clients."""

import contextlib
import os
import shutil
from collections.abc import Iterator

from harness import processes
from harness.services import debian
from harness.services.postgres import USER, Postgres, unprivileged


@contextlib.contextmanager
def running(server: Postgres) -> Iterator[int]:
    """Yields the port. The user and the password are those of the server."""
    own = server.scratch / "pgbouncer"
    # The cache of root is closed to the user that runs the pool.
    program = shutil.which("pgbouncer", path=f"{os.environ['PATH']}:/usr/sbin")
    if not program and not own.exists():
        shutil.copytree(debian.unpacked("pgbouncer"), own, symlinks=True)
    program = program or f"{own}/sbin/pgbouncer"
    libraries = {"LD_LIBRARY_PATH": ":".join(map(str, own.glob("lib/*-linux-*")))}
    port = processes.free_port()
    lines = [
        "[databases]",
        f"* = host=127.0.0.1 port={server.port}",
        "[pgbouncer]",
        "listen_addr=127.0.0.1",
        f"listen_port={port}",
    ]
    lines += ["unix_socket_dir=", "auth_type=scram-sha-256", "auth_file=users", "pool_mode=transaction", "default_pool_size=1"]
    (server.scratch / "pool.ini").write_text("\n".join(lines))
    (server.scratch / "users").write_text(f'"{USER}" "{server.password}"\n')
    with open(server.log, "ab") as log:
        pool = processes.start([program, "pool.ini"], stdout=log, stderr=log, cwd=server.scratch, env=libraries, **unprivileged())
    try:
        processes.wait_until(lambda: processes.answers(port), 120, "PgBouncer ready", pool, 0.1)
        yield port
    finally:
        pool.kill()
        processes.stop(pool, 120)
