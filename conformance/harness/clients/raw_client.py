"""A client of a few requests, spoken by hand: for loads that no library makes."""

import socket
import ssl
import struct
from typing import Self

from harness.clients import wire

API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE = 18, 17, 36


def text(word: str) -> bytes:
    """A string as old versions have it."""
    return struct.pack(">h", len(word)) + word.encode()


def varint(number: int) -> bytes:
    """An unsigned number, seven bits in each byte."""
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def compact(word: bytes) -> bytes:
    """A string as flexible versions have it."""
    return varint(len(word) + 1) + word


class RawClient:
    """One connection, which may have TLS and may log in by PLAIN."""

    def __init__(self, port: int, client_id: str = "raw", user: str | None = None, context: ssl.SSLContext | None = None) -> None:
        self.client_id = client_id
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if context is not None:
            self.socket = context.wrap_socket(self.socket, server_hostname="127.0.0.1")
        if user is not None:
            self.ask(SASL_HANDSHAKE, 1, text("PLAIN"))
            proof = f"\0{user}\0{user}".encode()
            answer = self.ask(SASL_AUTHENTICATE, 0, struct.pack(">i", len(proof)) + proof)
            if answer[:2] != b"\0\0":
                raise ConnectionError(f"{user} was refused")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def request(self, key: int, version: int, body: bytes) -> bytes:
        """The bytes of a request."""
        head = struct.pack(">hhi", key, version, 7) + text(self.client_id)
        return struct.pack(">i", len(head) + len(body)) + head + body

    def ask(self, key: int, version: int, body: bytes) -> bytes:
        """The answer to a request, without its header."""
        return self.exchange(self.request(key, version, body))

    def exchange(self, request: bytes) -> bytes:
        """The answer to the bytes of a request."""
        self.socket.sendall(request)
        return self.answer()

    def answer(self) -> bytes:
        """The next answer, without its header."""
        (length,) = struct.unpack(">i", wire.exactly(self.socket, 4))
        return wire.exactly(self.socket, length)[4:]
