"""A proxy on loopback before a server of S3, which counts requests, and fails as stores do."""

import collections
import contextlib
import http.client
import http.server
import random
import re
import threading
import time
from collections.abc import Iterator

# The status and the code of S3's error.
REFUSALS = {
    "slow down": (503, "SlowDown"),
    "denied": (403, "AccessDenied"),
    "expired": (400, "ExpiredToken"),
    "skewed": (403, "RequestTimeTooSkewed"),
    "full": (403, "QuotaExceeded"),
}
# "unanswered" requests take effect; "cut" and "flipped" are about what is read.
FAULTS = (*REFUSALS, "away", "slow", "unanswered", "cut", "flipped")
# A further fault: listings name no objects.
STALE = "stale"
SLOW_SECONDS = 2


class StoreProxy(http.server.ThreadingHTTPServer):
    """`counts` has the requests by their methods, and the bytes "downloaded"."""

    # A broker opens many connections at once. With the default of 5, some would wait a second.
    request_queue_size = 256

    def __init__(self, port: int):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.behind, self.url = port, f"http://127.0.0.1:{self.server_port}"
        self.fault: str | None = None
        # The fault hits only requests that name `key`, whose range begins at `first_byte` or later, and only so many.
        self.key, self.first_byte = "", 0
        self.faults_left: int | None = None
        self.lock = threading.Lock()
        self.counts: collections.Counter[str] = collections.Counter()
        self.shared_listings = 0
        # Buckets that refuse the signatures for other regions than theirs.
        self.regions: dict[str, str] = {}
        # The seconds by which all requests with a method are delayed.
        self.delays: dict[str, float] = {}
        # Requests with `held` in their paths wait while `free` is not set, and set `holds`.
        self.held, self.free, self.holds = "", threading.Event(), threading.Event()
        self.free.set()

    def __enter__(self) -> StoreProxy:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.free.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: object) -> None:
        """Brokers are killed in the middle of their requests."""

    @contextlib.contextmanager
    def failing(self, fault: str, key: str = "", first_byte: int = 0, times: int | None = None) -> Iterator[None]:
        self.key, self.first_byte, self.faults_left, self.fault = key, first_byte, times, fault
        try:
            yield
        finally:
            self.fault = None

    def fault_at(self, keys: str, first_byte: int) -> str | None:
        """The fault of the next request, which is about these keys, and whose range begins at this byte."""
        with self.lock:
            if self.fault is None or self.key not in keys or first_byte < self.first_byte or self.faults_left == 0:
                return None
            if self.faults_left is not None:
                self.faults_left -= 1
            return self.fault

    @contextlib.contextmanager
    def holding(self, held: str = "partNumber=2") -> Iterator[None]:
        """By default, uploads stop after their first part."""
        self.held = held
        self.holds.clear()
        self.free.clear()
        try:
            yield
        finally:
            self.free.set()


class Forwarder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: StoreProxy

    def forward(self) -> None:
        proxy, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        proxy.counts[self.command] += 1
        proxy.shared_listings += "list-type" in self.path and "shared" in self.path
        region = proxy.regions.get(re.split("[/?]", self.path)[1])
        if region and f"/{region}/s3/" not in self.headers.get("Authorization", ""):
            return self.refuse(301, "PermanentRedirect", ("x-amz-bucket-region", region))
        if proxy.held in self.path and not proxy.free.is_set():
            proxy.holds.set()
            proxy.free.wait()
        first_byte = int(self.headers.get("Range", "").removeprefix("bytes=").partition("-")[0] or 0)
        # DeleteObjects has its keys in the content.
        fault = proxy.fault_at(body.decode() if "?delete" in self.path else self.path, first_byte)
        self.close_connection |= fault in ("away", "unanswered", "cut")
        if fault == "away":
            return
        if fault in REFUSALS:
            return self.refuse(*REFUSALS[fault])
        time.sleep(SLOW_SECONDS if fault == "slow" else proxy.delays.get(self.command, 0))
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", proxy.behind, timeout=120)) as server:
            server.request(self.command, self.path, body, dict(self.headers))
            response = server.getresponse()
            content = bytearray(response.read())
        if fault == STALE and "list-type" in self.path:
            listing = re.sub(rb"(?s)<Contents>.*</Contents>", b"", content)
            return self.answer(response.status, [("Content-Length", str(len(listing)))], listing)
        headers = [each for each in response.getheaders() if each[0] not in ("Transfer-Encoding", "Content-Length")]
        headers.append(("Content-Length", response.getheader("Content-Length") or str(len(content))))
        if self.command == "GET" and "?" not in self.path and response.status < 300 and content:
            proxy.counts["downloaded"] += len(content)
            if fault == "cut":
                del content[len(content) // 2 :]
            elif fault == "flipped":
                content[random.randrange(len(content))] ^= 1 << random.randrange(8)
        if fault != "unanswered":
            self.answer(response.status, headers, content)

    def refuse(self, status: int, code: str, *headers: tuple[str, str]) -> None:
        text = f"<Error><Code>{code}</Code><Message>a fault of the test</Message></Error>".encode()
        self.answer(status, [("Content-Length", str(len(text))), *headers], text)

    def answer(self, status: int, headers: list[tuple[str, str]], content: bytes | bytearray) -> None:
        self.send_response_only(status)
        for name, value in headers:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward
