"""A receiver of webhooks on loopback. A function decides its answers, and `standardwebhooks` verifies every request.

with Listener(lambda delivery: 500 if delivery.attempt == 1 else 200) as hook:
    bus.put_rule("all", hook.target())
    ...
    hook.await_accepted(1)[0].json()
"""

import base64
import contextlib
import dataclasses
import http.server
import json
import pathlib
import secrets
import socket
import ssl
import threading
import time
from collections import Counter
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from harness import processes
from harness.checks import equal
from harness.connect.rest import SECONDS
from harness.rules.packages import library


def new_secret() -> str:
    return "whsec_" + base64.b64encode(secrets.token_bytes(32)).decode()


@dataclasses.dataclass
class Delivery:
    """A request. The names of its headers are in lower case, and `at` is by `time.monotonic`."""

    method: str
    path: str
    headers: dict[str, str]
    body: bytes
    at: float
    # Among the requests with this `webhook-id`, from 1.
    attempt: int = 0
    # Of the answer; 0 until that is decided.
    status: int = 0

    @property
    def id(self) -> str:
        return self.headers.get("webhook-id", "")

    def json(self) -> Any:
        return json.loads(self.body)

    def is_signed_with(self, secret: str) -> bool:
        """The library also refuses a request that is older than five minutes."""
        standard = library("standardwebhooks")
        try:
            standard.Webhook(secret).verify(self.body, self.headers, json_parse=False)
        except standard.WebhookVerificationError:
            return False
        return True


class Reply(NamedTuple):
    """An answer. The status 0 closes the connection instead. With `byte_seconds`, each byte follows a pause."""

    status: int = 200
    headers: Mapping[str, str] = {}
    body: bytes = b""
    byte_seconds: float = 0


class Listener:
    """`answer` runs in the thread of a connection, and may wait. It and `secret` can be replaced at any time.

    Set `secret` to the one that the worker has made, unless the rule has `target()`. None is for requests whose secret nobody can
    learn. `store` is a file with a key and its certificate, for https. Waits and the end of `with` fail after a wrong signature.
    """

    def __init__(self, answer: Callable[[Delivery], int | Reply] = lambda _: 200, store: pathlib.Path | None = None):
        library("standardwebhooks")
        self.answer, self.store, self.port = answer, store, processes.free_port()
        self.secret: str | None = new_secret()
        self.url = f"{'https' if store else 'http'}://127.0.0.1:{self.port}"
        self.deliveries: list[Delivery] = []
        self.unverified: list[Delivery] = []
        self.attempts: Counter[str] = Counter()
        self.connections: set[socket.socket] = set()
        self.lock, self.closed = threading.Lock(), threading.Event()

    def __enter__(self) -> Listener:
        """Until here, and after the end, the port refuses connections."""
        self.closed.clear()
        self.server = Server(("127.0.0.1", self.port), Handler)
        self.server.listener = self
        if self.store:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(self.store)
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.server.serve_forever, args=(0.1,), daemon=True).start()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        self.closed.set()
        self.server.shutdown()
        self.server.server_close()
        for connection in list(self.connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        if kind is None:
            self.verify()

    def target(self, path: str = "/", **settings: object) -> dict[str, Any]:
        """A target of a rule, with further members of its `webhook`."""
        return {"webhook": {"url": self.url + path, "secret": self.secret, **settings}}

    def accepted(self) -> list[Delivery]:
        """The requests that got 2xx."""
        return [each for each in self.deliveries if 200 <= each.status < 300]

    def await_accepted(self, count: int) -> list[Delivery]:
        self.wait_until(lambda: len(self.accepted()) >= count, f"{count} accepted requests")
        return self.accepted()

    def await_requests(self, count: int) -> list[Delivery]:
        self.wait_until(lambda: len(self.deliveries) >= count, f"{count} requests")
        return list(self.deliveries)

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        try:
            processes.wait_until(condition, SECONDS, what, pause=0.05)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}; the answers: {dict(Counter(it.status for it in self.deliveries))}") from None
        self.verify()

    def verify(self) -> None:
        """A request can arrive before the caller has learnt its secret."""
        with self.lock:
            self.unverified = [each for each in self.unverified if self.secret and not each.is_signed_with(self.secret)]
            equal(self.unverified[:1], [], "a request with a wrong signature")

    def take(self, delivery: Delivery) -> Reply:
        with self.lock:
            self.attempts[delivery.id] += 1
            delivery.attempt = self.attempts[delivery.id]
            if self.secret and not delivery.is_signed_with(self.secret):
                self.unverified.append(delivery)
            self.deliveries.append(delivery)
        answer = self.answer(delivery)
        reply = answer if isinstance(answer, Reply) else Reply(answer)
        delivery.status = reply.status
        return reply


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 2048
    listener: Listener


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Server

    def handle(self) -> None:
        self.server.listener.connections.add(self.connection)
        # Workers are killed, give up waiting, and refuse certificates.
        with contextlib.suppress(OSError):
            super().handle()
        self.server.listener.connections.discard(self.connection)

    def serve(self) -> None:
        listener, length = self.server.listener, int(self.headers.get("content-length", 0))
        headers, body = {name.lower(): value for name, value in self.headers.items()}, self.rfile.read(length)
        if len(body) < length:
            raise ConnectionAbortedError
        reply = listener.take(Delivery(self.command, self.path, headers, body, time.monotonic()))
        if not reply.status:
            raise ConnectionAbortedError
        lines = "".join(f"{name}: {value}\r\n" for name, value in {"content-length": len(reply.body), **reply.headers}.items())
        rest = f"HTTP/1.1 {reply.status} Answer\r\n{lines}\r\n".encode() + reply.body
        while reply.byte_seconds and rest and not listener.closed.wait(reply.byte_seconds):
            rest = rest[self.wfile.write(rest[:1]) :]
        self.wfile.write(rest)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET = do_HEAD = do_OPTIONS = serve
