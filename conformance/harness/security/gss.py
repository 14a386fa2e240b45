"""A login by GSSAPI (RFC 4752) step by step, with tokens from MIT's library, so that a case can change each step."""

import ctypes
import functools
import pathlib
import struct

from harness.checks import equal, true
from harness.clients import wire
from harness.clients.raw_client import SASL_AUTHENTICATE, SASL_HANDSHAKE, RawClient, text
from harness.security.kdc import SERVICE, full

MUTUAL, SEQUENCE, INTEGRITY = 2, 8, 32
# The choice of no security layer, with a buffer of no bytes.
NO_LAYER = b"\x01\0\0\0"
METADATA = 3


class Refused(Exception):
    """An answer to SaslAuthenticate with an error: its code and its message."""


class Buffer(ctypes.Structure):
    _fields_ = [("length", ctypes.c_size_t), ("value", ctypes.c_char_p)]


@functools.cache
def library() -> ctypes.CDLL:
    return ctypes.CDLL("libgssapi_krb5.so.2")


def call(function: str, *arguments: object) -> None:
    minor = ctypes.c_int32()
    major = library()[function](ctypes.byref(minor), *arguments)
    true(major in (0, 1), f"{function} failed with the status {major:#x}, {minor.value}")


def given(data: bytes) -> object:
    return ctypes.byref(Buffer(len(data), data))


def taken(buffer: Buffer) -> bytes:
    data = ctypes.string_at(ctypes.c_void_p.from_buffer(buffer, Buffer.value.offset), buffer.length)
    call("gss_release_buffer", ctypes.byref(buffer))
    return data


class GssClient(RawClient):
    """One connection of the holder of a ticket cache. After a handshake of version 0, tokens travel without a header."""

    def __init__(self, port: int, cache: pathlib.Path, service: str = SERVICE, version: int = 1, is_mutual: bool = True):
        super().__init__(port)
        self.cache, self.version, self.is_mutual = cache, version, is_mutual
        self.context, self.service = ctypes.c_void_p(), ctypes.c_void_p()
        self.lifetime_ms = 0
        call("gss_import_name", given(full(service).encode()), None, ctypes.byref(self.service))

    def __exit__(self, *_: object) -> None:
        self.forget()
        call("gss_release_name", ctypes.byref(self.service))
        super().__exit__()

    def forget(self) -> None:
        if self.context:
            call("gss_delete_sec_context", ctypes.byref(self.context), None)

    def step(self, token: bytes = b"") -> bytes:
        call("gss_krb5_ccache_name", bytes(self.cache), None)
        made, flags = Buffer(), SEQUENCE | INTEGRITY | (MUTUAL if self.is_mutual else 0)
        wanted = (None, ctypes.byref(self.context), self.service, None, flags, 0, None)
        call("gss_init_sec_context", *wanted, given(token), None, ctypes.byref(made), None, None)
        return taken(made)

    def wrap(self, message: bytes) -> bytes:
        made = Buffer()
        call("gss_wrap", self.context, 0, 0, given(message), None, ctypes.byref(made))
        return taken(made)

    def unwrap(self, token: bytes) -> bytes:
        made = Buffer()
        call("gss_unwrap", self.context, given(token), ctypes.byref(made), None, None)
        return taken(made)

    def send(self, token: bytes, is_last: bool = False) -> bytes:
        """The node's answer to a token."""
        framed = struct.pack(">i", len(token)) + token
        if self.version == 0:
            self.socket.sendall(framed)
            return b"" if is_last else wire.exactly(self.socket, int.from_bytes(wire.exactly(self.socket, 4)))
        answer = self.ask(SASL_AUTHENTICATE, 1, framed)
        code, length = struct.unpack_from(">hh", answer)
        end = 4 + max(length, 0)
        if code:
            raise Refused(code, answer[4:end].decode())
        self.lifetime_ms = int.from_bytes(answer[-8:])
        return answer[end + 4 : -8]

    def begin(self) -> bytes:
        """Makes the handshake, and returns the first token without sending it."""
        equal(self.ask(SASL_HANDSHAKE, self.version, text("GSSAPI"))[:2], b"\0\0", "the error of the handshake")
        self.forget()
        return self.step()

    def establish(self, first: bytes) -> bytes:
        """Sends all tokens but the last, and returns the node's wrapped offer of security layers."""
        answer = self.send(first)
        return self.send(self.step(answer)) if self.is_mutual else answer

    def authenticate(self, choice: bytes = NO_LAYER) -> bytes:
        """All steps of a login. Returns the first token."""
        first = self.begin()
        offer = self.unwrap(self.establish(first))
        equal((len(offer), offer[0]), (4, NO_LAYER[0]), "the length of the offer, and its layers")
        self.send(self.wrap(choice), is_last=True)
        return first

    def log_in(self, choice: bytes = NO_LAYER) -> None:
        """A login, and a request that needs one."""
        self.authenticate(choice)
        self.metadata()

    def metadata(self) -> bytes:
        return self.ask(METADATA, 1, bytes(4))
