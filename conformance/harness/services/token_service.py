"""A service that issues tokens for OAUTHBEARER, on loopback, with and without TLS."""

import base64
import http.server
import json
import pathlib
import re
import ssl
import threading
import time

from harness import processes

# Whoever knows this secret gets a token.
SECRET = "lion's: 100%"


class Signer:
    """Signs tokens with an RSA key of its own, whose files are in `scratch`."""

    def __init__(self, scratch: pathlib.Path) -> None:
        self.scratch = scratch
        self.renew_key("first")

    def renew_key(self, name: str) -> None:
        """Signs with another key from now on, and publishes only that one."""
        path = self.scratch / f"{name}.pem"
        processes.run(["openssl", "genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", path])
        modulus = processes.run(["openssl", "rsa", "-in", path, "-noout", "-modulus"]).decode().strip()
        number = bytes.fromhex(modulus.partition("=")[2])
        self.key = {"kty": "RSA", "use": "sig", "alg": "RS256", "kid": name, "e": "AQAB", "n": url_safe(number)}
        self.key_file = path

    def keys(self) -> str:
        """What others need to check the tokens: a set of keys as JSON (RFC 7517)."""
        return json.dumps({"keys": [self.key]})

    def token(self, user: str, **more: object) -> str:
        """A token for an hour, perhaps with more claims."""
        now = int(time.time())
        header = {"alg": "RS256", "kid": self.key["kid"]}
        claims = {"sub": user, "iat": now, "exp": now + 3600, "scope": "kafka", **more}
        content = ".".join(url_safe(json.dumps(part).encode()) for part in (header, claims))
        signature = processes.run(["openssl", "dgst", "-sha256", "-sign", self.key_file], stdin=content.encode())
        return f"{content}.{url_safe(signature)}"


class TokenService(Signer):
    """Gives its tokens to clients. They trust it by the file `certificate`, which is None without TLS."""

    def __init__(self, scratch, has_tls):
        super().__init__(scratch)
        self.certificate = scratch / "token-service.pem" if has_tls else None
        # The requests for tokens: path, headers and body.
        self.requests = []
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler(self))
        if has_tls:
            self.server.socket = self.context().wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if has_tls else 'http'}://localhost:{self.server.server_port}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *failure):
        self.server.shutdown()
        self.server.server_close()

    def context(self):
        """TLS with a certificate that the service has signed itself."""
        key = self.scratch / "token-service.key"
        names = ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"]
        request = [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-days",
            "2",
            "-keyout",
            key,
            "-out",
            self.certificate,
        ]
        processes.run([*request, *names])
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        assert self.certificate is not None, "only a service with TLS has a context"
        context.load_cert_chain(self.certificate, key)
        return context


def url_safe(octets: bytes) -> str:
    return base64.urlsafe_b64encode(octets).rstrip(b"=").decode()


def handler(service):
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):
            self.answer(200, json.loads(service.keys()))

        def do_POST(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
            service.requests.append((self.path, self.headers, body))
            login = re.fullmatch(r"Basic (.+)", self.headers.get("Authorization", ""))
            user, _, secret = base64.b64decode(login[1]).decode().partition(":") if login else ("", "", "")
            if secret == SECRET:
                token = service.token(user)
                self.answer(200, {"access_token": token, "token_type": "Bearer", "expires_in": 3600})
            else:
                self.answer(401, {"error": "invalid_client", "error_description": "wrong secret"})

        def answer(self, status, content):
            text = json.dumps(content).encode()
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        def log_message(self, *_):
            pass

    return Handler
