"""A reverse proxy on loopback that ends TLS, and passes one path on to one port. It does not hold streams back."""

import contextlib
import http.client
import http.server
import pathlib
import ssl
import threading
from collections.abc import Iterator

# They are about one connection, and not about the message.
NOT_PASSED = ("connection", "keep-alive", "transfer-encoding", "host")


@contextlib.contextmanager
def started(
    port: int, identity: pathlib.Path, base: str, behind: int, keeps_base: bool, login: str | None = None
) -> Iterator[None]:
    """Serves https://localhost:`port``base` by the port `behind`. `identity` is a PEM file with key and certificate.

    With `login`, each request needs this value in its header Authorization.
    """

    class Passing(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if not self.path.startswith(base):
                return self.send_error(404)
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if login and self.headers.get("Authorization") != login:
                return self.send_error(401)
            headers = {name: value for name, value in self.headers.items() if name.lower() not in NOT_PASSED}
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", behind)) as onward:
                onward.request(self.command, self.path if keeps_base else self.path.removeprefix(base), body or None, headers)
                answer = onward.getresponse()
                self.send_response_only(answer.status)
                for name, value in answer.getheaders():
                    if name.lower() not in NOT_PASSED:
                        self.send_header(name, value)
                self.end_headers()
                while part := answer.read1():
                    self.wfile.write(part)

        do_HEAD = do_POST = do_PUT = do_GET

        def log_message(self, *_: object) -> None:
            """Nothing is logged."""

    class Server(http.server.ThreadingHTTPServer):
        def handle_error(self, *_: object) -> None:
            """Browsers leave in the middle of handshakes and streams."""

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(identity)
    with Server(("127.0.0.1", port), Passing) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()
