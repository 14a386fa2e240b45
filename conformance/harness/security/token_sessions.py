"""Logins with delegation tokens on single connections. Kafka's clients would hide the end of a session by a new login."""

import base64
import hashlib
import hmac
import secrets
import struct

from harness.clients.raw_client import SASL_AUTHENTICATE, SASL_HANDSHAKE, RawClient, text
from harness.security.users import Token

METADATA = 3


class TokenSession(RawClient):
    # What the broker has announced at the last login.
    lifetime_ms = 0

    def log_in(self, token: Token) -> None:
        """SCRAM-SHA-256 (RFC 5802). A refusal is a ConnectionError."""
        self.ask(SASL_HANDSHAKE, 1, text("SCRAM-SHA-256"))
        first = f"n={token.id},r={secrets.token_hex()},tokenauth=true"
        challenge = self.authenticate(f"n,,{first}")
        fields = dict(it.split("=", 1) for it in challenge.split(","))
        salted = hashlib.pbkdf2_hmac("sha256", token.hmac.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
        key, last = hmac.digest(salted, b"Client Key", "sha256"), f"c=biws,r={fields['r']}"
        signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{challenge},{last}".encode(), "sha256")
        self.authenticate(f"{last},p={base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))).decode()}")

    def authenticate(self, message: str) -> str:
        answer = self.ask(SASL_AUTHENTICATE, 1, struct.pack(">i", len(message)) + message.encode())
        error, length = struct.unpack_from(">hh", answer)
        if error:
            raise ConnectionError(f"the login was refused: {answer!r}")
        (self.lifetime_ms,) = struct.unpack(">q", answer[-8:])
        return answer[8 + max(length, 0) : -8].decode()

    def is_served(self) -> bool:
        try:
            self.ask(METADATA, 1, bytes(4))
        except ConnectionError:
            return False
        return True


def admits(port: int, token: Token) -> bool:
    """Whether a request is answered after a login with the token."""
    with TokenSession(port) as session:
        try:
            session.log_in(token)
        except ConnectionError:
            return False
        return session.is_served()
