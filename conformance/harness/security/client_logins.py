"""The logins of the harness, its clients and Kafka's commands at listeners with SASL_SSL.

A suite registers the ports of such listeners in `by_port`. A client that gets an address with such a port gets its login, too.
"""

import pathlib
import socket
import ssl
import struct
from collections.abc import Iterator, Sequence
from typing import NamedTuple

SASL_HANDSHAKE, SASL_AUTHENTICATE = 17, 36
# Options of Kafka's commands that are followed by an address.
SERVERS = ("--bootstrap-server", "--bootstrap-controller")


class Login(NamedTuple):
    """A login with PLAIN at a listener with SASL_SSL, and a file that says the same to Java's clients."""

    authority: pathlib.Path
    user: str
    password: str
    settings: pathlib.Path

    def security(self) -> dict[str, str]:
        """For a client program (clients/README.md, security)."""
        sasl = {"mechanism": "PLAIN", "user": self.user, "password": self.password}
        return {"protocol": "SASL_SSL", "authority": str(self.authority), **sasl}

    def of_librdkafka(self) -> dict[str, str]:
        """The settings of kcat."""
        sasl = {"sasl.mechanism": "PLAIN", "sasl.username": self.user, "sasl.password": self.password}
        return {"security.protocol": "sasl_ssl", "ssl.ca.location": str(self.authority), **sasl}

    def log_in(self, connection: socket.socket) -> socket.socket:
        """Encrypts a connection and logs in on it."""
        context = ssl.create_default_context(cafile=str(self.authority))
        encrypted = context.wrap_socket(connection, server_hostname="127.0.0.1")
        self.request(encrypted, SASL_HANDSHAKE, 1, struct.pack(">h", 5) + b"PLAIN")
        message = f"\0{self.user}\0{self.password}".encode()
        self.request(encrypted, SASL_AUTHENTICATE, 1, struct.pack(">i", len(message)) + message)
        return encrypted

    @staticmethod
    def request(connection: socket.socket, key: int, version: int, body: bytes) -> None:
        """One request of the login; an answer with an error is an exception."""
        frame = struct.pack(">hhih", key, version, 1, 5) + b"ready" + body
        connection.sendall(struct.pack(">i", len(frame)) + frame)
        with connection.makefile("rb") as answers:
            (length,) = struct.unpack(">i", answers.read(4) or b"\0\0\0\0")
            answer = answers.read(length)
        if struct.unpack_from(">h", answer.ljust(6, b"\xff"), 4)[0] != 0:
            raise ConnectionError(f"the login was refused: {answer!r}")


by_port: dict[int, Login] = {}


def of(addresses: str) -> Login | None:
    """The login for these addresses; all of them have the same."""
    return by_port.get(int(addresses.split(",")[0].rpartition(":")[2]))


def connect(port: int, seconds: float) -> socket.socket:
    """A connection to a listener of this machine, with a login where it asks for one."""
    connection = socket.create_connection(("127.0.0.1", port), timeout=seconds)
    login = by_port.get(port)
    if login is None:
        return connection
    try:
        return login.log_in(connection)
    except BaseException:
        connection.close()
        raise


def with_settings(arguments: Sequence[object]) -> Iterator[object]:
    """The arguments of one of Kafka's commands, with the settings that its server asks for.

    They come after the server: some commands know them only before the verb.
    """
    has_own = "--command-config" in arguments
    words = iter(arguments)
    for word in words:
        yield word
        if word in SERVERS:
            server = next(words)
            yield server
            login = None if has_own else of(str(server))
            if login is not None:
                yield from ("--command-config", login.settings)
