"""Samba's domain controller for Active Directory, and Heimdal's KDC, with the first realm of kdc.py and the user ann.

Within `with`, the thread and all that it starts have a network of their own, with nothing but loopback.
"""

import base64
import contextlib
import os
import secrets

from harness import processes
from harness.checks import true
from harness.faults import networks
from harness.security.kdc import ENCTYPES, REALM, SERVICE, Kdc, full
from harness.services import debian

# 127.0.0.1 does not count as an address for AI_ADDRCONFIG, or for Samba's zone.
ADDRESS = "127.0.0.2"
DOMAIN = "DC=example,DC=test"
USERS = f"CN=Users,{DOMAIN}"
# The user account that has the name of the service.
ACCOUNT = "svc-kafka"
# Bits of msDS-SupportedEncryptionTypes.
RC4, AES128, AES256 = 4, 8, 16


class Unpacked(Kdc):
    """In `place`, the packages seem to be installed, and the name server is 127.0.0.1."""

    packages: tuple[str, ...]

    def __init__(self) -> None:
        obstacle = networks.obstacle()
        true(obstacle is None, f"the KDC cannot have a network of its own: {obstacle}")
        self.prefix = debian.unpacked(*self.packages)
        super().__init__()
        self.port = 88

    def create(self, stack: contextlib.ExitStack) -> None:
        self.place = stack.enter_context(contextlib.closing(networks.Place("realm")))
        resolver = self.new_file("conf")
        resolver.write_text("nameserver 127.0.0.1\n")
        self.place.run(f"hostname localhost; mount --bind {resolver} /etc/resolv.conf")
        self.place.run(f"ip address add {ADDRESS}/8 dev lo")
        self.place.run(f"mount -t overlay overlay -o lowerdir={self.prefix}:/usr /usr")
        self.place.run("for each in /var/lib /var/log /var/cache; do mount -t tmpfs tmpfs $each; done")
        stack.callback(os.setns, stack.enter_context(open("/proc/thread-self/ns/net")), os.CLONE_NEWNET)
        with open(f"/proc/{self.place.holder.pid}/ns/net") as network:
            os.setns(network, os.CLONE_NEWNET)

    def run(self, *words: object, stdin: str = "") -> str:
        return processes.run([*self.place.within, *map(str, words)], stdin.encode(), seconds=600).decode()


class Heimdal(Unpacked):
    packages = ("heimdal-kdc", "heimdal-clients", "libsasl2-modules-gssapi-heimdal")

    def create(self, stack: contextlib.ExitStack) -> None:
        super().create(stack)
        self.profile = self.new_file("conf")
        self.profile.write_text(
            f"[kdc]\ndatabase = {{\ndbname = {self.scratch}/heimdal\nlog_file = {self.scratch}/changes\n}}\n"
            f"[kadmin]\ndefault_keys = {' '.join(f'{each}:pw-salt' for each in ENCTYPES)}\n[logging]\nkdc = STDERR\n"
        )
        self.admin("init", "--realm-max-ticket-life=1d", "--realm-max-renewable-life=7d", REALM)
        self.add(SERVICE)
        self.add("ann")

    def command(self) -> list[str]:
        # It has workers, which end with the first process of their namespace.
        program = ("unshare", "--pid", "--kill-child", "/usr/lib/heimdal-servers/kdc", f"--config-file={self.profile}")
        return [*self.place.within, *program, "--addresses=127.0.0.1", f"--ports={self.port}"]

    def admin(self, *words: object, realm: str = REALM) -> None:
        self.run("kadmin.heimdal", "--local", f"--config-file={self.profile}", f"--realm={realm}", *words)

    def add(self, name: str, enctype: str = ENCTYPES[0], preauthentication: bool = True) -> str:
        attributes = ["--attributes=requires-pre-auth"] if preauthentication else []
        self.admin("add", "--random-key", "--use-defaults", *attributes, name)
        self.rotate(name, enctype)
        return name

    def rotate(self, name: str, enctype: str = ENCTYPES[0]) -> None:
        self.admin("cpw", "--random-key", name)
        self.admin("del_enctype", name, *(each for each in ENCTYPES if each != enctype))
        self.admin("ext_keytab", f"--keytab={self.keytab(name)}", name)


class Samba(Unpacked):
    """Only its KDC and its name server run, which forwards nothing. It has accounts in place of `add` and `rotate`."""

    packages = ("samba", "samba-ad-provision", "samba-dsdb-modules", "samba-vfs-modules", "ldb-tools")

    def create(self, stack: contextlib.ExitStack) -> None:
        super().create(stack)
        home = self.scratch / "samba"
        self.profile, self.database = home / "etc/smb.conf", home / "private/sam.ldb"
        self.passwords: dict[str, str] = {}
        settings = [
            f"interfaces=127.0.0.1/8 {ADDRESS}/8",
            "bind interfaces only=yes",
            "server services=kdc dns",
            "dns forwarder=",
        ]
        settings += [f"pid directory={home}", f"ncalrpc dir={home}/rpc"]
        names = (f"--realm={REALM}", "--domain=EXAMPLE", "--host-name=dc", f"--host-ip={ADDRESS}")
        self.run("samba-tool", "domain", "provision", f"--targetdir={home}", *names, *(f"--option={it}" for it in settings))
        # As ktpass leaves it.
        self.account(ACCOUNT, f"servicePrincipalName: {SERVICE}", f"userPrincipalName: {full(SERVICE)}")
        self.permit(ACCOUNT, RC4 | AES128 | AES256)
        self.export(SERVICE)
        self.export(self.account("ann"))

    def command(self) -> list[str]:
        return [*self.place.within, "samba", "--interactive", "--model=single", f"--configfile={self.profile}"]

    def modify(self, ldif: str) -> None:
        self.run("ldbmodify", f"--configfile={self.profile}", "-H", self.database, stdin=ldif)

    def account(self, name: str, *attributes: str) -> str:
        """Makes an enabled user with a password and further lines of LDIF; returns the name."""
        lines = ["objectClass: user", f"sAMAccountName: {name}", "userAccountControl: 512", self.new_password(name), *attributes]
        self.modify("\n".join([f"dn: CN={name},{USERS}", "changetype: add", *lines, ""]))
        return name

    def new_password(self, name: str) -> str:
        """Its line of LDIF."""
        self.passwords[name] = f"Aa1-{secrets.token_hex()}"
        return f"clearTextPassword:: {base64.b64encode(self.passwords[name].encode('utf-16-le')).decode()}"

    def change(self, name: str, line: str) -> None:
        self.modify(f"dn: CN={name},{USERS}\nchangetype: modify\nreplace: {line.partition(':')[0]}\n{line}\n")

    def permit(self, name: str, enctypes: int) -> None:
        self.change(name, f"msDS-SupportedEncryptionTypes: {enctypes}")

    def export(self, name: str) -> str:
        """Appends the current keys to the principal's keytab; returns the name."""
        self.run("samba-tool", "domain", "exportkeytab", self.keytab(name), f"--principal={name}", f"--configfile={self.profile}")
        return name

    def derive(self, name: str, account: str, *options: str, enctype: str = ENCTYPES[0]) -> str:
        """Replaces the keytab by one that ktutil makes from the account's password, with an invented key version."""
        self.keytab(name).unlink(missing_ok=True)
        entry = f"addent -password -p {full(name)} -k 77 -e {enctype} {' '.join(options)}"
        processes.run(["ktutil"], f"{entry}\n{self.passwords[account]}\nwkt {self.keytab(name)}\n".encode())
        return name
