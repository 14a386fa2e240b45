"""A mock of a bucket `b`, for the requests with which a sink lists and writes objects in S3, GCS and Azure."""

import http.server
import threading
import time
import urllib.parse
from typing import Self

MODIFIED = "Thu, 01 Jan 1970 00:00:00 GMT"


class Bucket(http.server.ThreadingHTTPServer):
    """Accepts every login."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        # By their paths.
        self.objects: dict[str, bytes] = {}
        self.last_login = ""
        # The answers to the next writes: a status, a code, and headers.
        self.refusals: list[tuple[int, str, dict[str, str]]] = []
        self.write_times: list[float] = []

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    server: Bucket

    def do_GET(self) -> None:
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        names = [path.removeprefix("/b/") for path in sorted(self.server.objects) if path.startswith(f"/b/{query['prefix']}")]
        if "comp" in query:
            frame = "<EnumerationResults><Blobs>{}</Blobs></EnumerationResults>"
            entry = f"<Blob><Name>{{}}</Name><Properties><Last-Modified>{MODIFIED}</Last-Modified>"
            entry += "<Content-Length>1</Content-Length><Content-Type>text/plain</Content-Type></Properties></Blob>"
        else:
            frame = "<ListBucketResult>{}</ListBucketResult>"
            entry = "<Contents><Key>{}</Key><Size>1</Size><LastModified>1970-01-01T00:00:00Z</LastModified></Contents>"
        self.answer(200, frame.format("".join(map(entry.format, names))), {})

    def do_PUT(self) -> None:
        content = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.write_times.append(time.monotonic())
        if self.server.refusals:
            status, code, headers = self.server.refusals.pop(0)
            return self.answer(status, f"<Error><Code>{code}</Code></Error>", headers)
        self.server.last_login = self.headers["Authorization"]
        self.server.objects[urllib.parse.unquote(self.path)] = content
        self.answer(200, "", {"ETag": '"1"'})

    def answer(self, status: int, text: str, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for name, value in (headers | {"Content-Length": str(len(text.encode()))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())
