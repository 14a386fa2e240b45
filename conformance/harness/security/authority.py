"""Certificates as a suite wants them, good and bad, made by openssl."""

from harness import processes

CONFIG = """
[ca]
default_ca = ours
[ours]
new_certs_dir = {directory}
database = {directory}/index.txt
serial = {directory}/serial
policy = any
copy_extensions = none
unique_subject = no
default_md = sha256
default_startdate = 20250101000000Z
default_enddate = 20700101000000Z
[any]
commonName = supplied
"""
RSA = ("RSA", "-pkeyopt", "rsa_keygen_bits:2048")


class Authority:
    """Signs certificates. `path` is its own certificate."""

    def __init__(self, directory, name, above=None):
        self.directory = directory / name
        self.directory.mkdir()
        (self.directory / "index.txt").touch()
        (self.directory / "serial").write_text("01\n")
        (self.directory / "config").write_text(CONFIG.format(directory=self.directory))
        self.key, self.path = self.directory / "key.pem", self.directory / "certificate.pem"
        make_key(self.key, RSA)
        extensions = "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\nsubjectKeyIdentifier=hash"
        if above is None:
            words = ["-x509", "-days", "9000", "-config", "/dev/null", "-subj", f"/CN={name}"]
            named = [word for line in extensions.split("\n") for word in ("-addext", line)]
            processes.run(["openssl", "req", *words, *named, "-key", self.key, "-out", self.path])
        else:
            above.sign(self.key, self.path, name, extensions)

    def sign(self, key, path, name, extensions, *options):
        """Writes a certificate for a key."""
        request, described = path.with_suffix(".csr"), path.with_suffix(".ext")
        processes.run(["openssl", "req", "-new", "-config", "/dev/null", "-subj", f"/CN={name}", "-key", key, "-out", request])
        described.write_text(f"{extensions}\n")
        ours = ["-config", self.directory / "config", "-keyfile", self.key, "-cert", self.path]
        command = ["openssl", "ca", "-batch", "-notext", *ours, "-in", request, "-out", path, "-extfile", described]
        processes.run([*command, *options])

    def issue(self, name, extensions, *options, key=RSA, above=()):
        """A file with a new key and its certificate, followed by those of the authorities `above` it."""
        secret, certificate = self.directory / f"{name}.key", self.directory / f"{name}.crt"
        make_key(secret, key)
        self.sign(secret, certificate, name, extensions, *options)
        store = self.directory / f"{name}.pem"
        store.write_text("".join(path.read_text() for path in (secret, certificate, *(each.path for each in above))))
        return store


def make_key(path, kind):
    """Writes a private key: the algorithm, and options of openssl."""
    processes.run(["openssl", "genpkey", "-algorithm", *kind, "-out", path])
