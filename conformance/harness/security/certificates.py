"""Certificates that openssl makes, as an administrator does: an authority, and keys with certificates that it has signed."""

import pathlib

from harness import processes

DAYS = 2
# Every node and every client of the suites is on this machine.
NAMES = "DNS:localhost,IP:127.0.0.1"
SETTINGS = f"""[req]
distinguished_name = subject
[subject]
[authority]
basicConstraints = critical,CA:TRUE
keyUsage = critical,keyCertSign
subjectKeyIdentifier = hash
[identity]
basicConstraints = CA:FALSE
subjectAltName = {NAMES}
extendedKeyUsage = serverAuth,clientAuth
authorityKeyIdentifier = keyid
"""


class Authority:
    """An authority whose files are in a directory; everybody trusts `certificate`."""

    def __init__(self, directory: pathlib.Path):
        self.directory = directory
        directory.mkdir(parents=True, exist_ok=True)
        self.settings = directory / "openssl.cnf"
        self.settings.write_text(SETTINGS)
        self.certificate, self.key = directory / "authority.pem", directory / "authority.key"
        signed = ("-x509", "-days", DAYS, "-extensions", "authority", "-out", self.certificate)
        self.request("/CN=authority", self.key, *signed)

    def request(self, subject: str, key: pathlib.Path, *options: object) -> None:
        """Makes a key, and with it what the options ask for."""
        made = ("-newkey", "rsa:2048", "-nodes", "-keyout", key, "-subj", subject)
        openssl("req", "-config", self.settings, *made, *options)

    def identity(self, name: str, *units: str) -> pathlib.Path:
        """A PEM file with a private key and its certificate, whose subject is CN=name with an OU for each unit."""
        key, request, certificate = (self.directory / f"{name}.{kind}" for kind in ("key", "request", "certificate"))
        self.request("".join(f"/OU={unit}" for unit in units) + f"/CN={name}", key, "-out", request)
        signer = ("-CA", self.certificate, "-CAkey", self.key, "-CAcreateserial", "-days", DAYS)
        extensions = ("-extfile", self.settings, "-extensions", "identity")
        openssl("x509", "-req", "-in", request, *signer, *extensions, "-out", certificate)
        identity = self.directory / f"{name}.pem"
        identity.write_bytes(b"".join(file.read_bytes() for file in (key, certificate, self.certificate)))
        return identity


def openssl(*arguments: object) -> None:
    """Runs a command of openssl."""
    processes.run(["openssl", *map(str, arguments)])
