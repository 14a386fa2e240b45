"""What Active Directory does in other ways than MIT's KDC."""

import secrets

from harness import processes
from harness.checks import equal, search, true
from harness.security.kdc import REALM, SERVICE, Kdc
from harness.security.other_kdcs import ACCOUNT, AES128, AES256, DOMAIN, RC4, USERS, Samba
from suites.security.gssapi.cluster import KerberosCluster
from suites.security.gssapi.programs import MILENA, TOPIC, Login
from suites.security.gssapi.refusals import refused
from suites.security.gssapi.stage import Stage

GROUPS = 1000


def exported(stage: Stage, kdc: Samba) -> None:
    """clients log in with an exported keytab and with the cache of kinit, to a service on a user account"""
    stage.admits(stage.login())
    stage.admits(stage.login(cache=kdc.kinit("ann")))


def without_preauthentication(stage: Stage, kdc: Samba) -> None:
    """clients log in to an account that needs no pre-authentication"""
    name = kdc.account("ann-open")
    kdc.change(name, f"userAccountControl: {0x400200}")
    stage.admits(stage.login(kdc.derive(name, name)))


def salt(stage: Stage, kdc: Samba) -> None:
    """a keytab from the password works with the account's salt, which the error names, and with an invented key version"""
    account, name = kdc.account("Ann-Salted"), "ann-salted"
    stage.admits(stage.login(kdc.derive(name, account, "-s", REALM + account)))
    search(f"wrong key version.*needs the salt {REALM}{account}", stage.complaint(MILENA, stage.login(kdc.derive(name, account))))


def upper_case(stage: Stage, kdc: Samba) -> None:
    """the case of the service does not matter, and a user has the case of the login unless a rule has /L"""
    stage.admits(stage.login(service="KAFKA"))
    stage.admits(stage.login(kdc.derive("ANN-LOUD", kdc.account("ann-loud"), "-f")))
    login = stage.login(kdc.derive("ANN", "ann", "-f"))
    for program in stage.programs:
        search("(?i)authoriz", stage.complaint(program, login))


def many_groups(stage: Stage, kdc: Samba) -> None:
    """a member of a thousand groups logs in, with tickets that are too large for UDP"""
    name = kdc.account("ann-member")
    group = f"changetype: add\nobjectClass: group\nmember: CN={name},{USERS}\n\n"
    kdc.modify("".join(f"dn: CN=group-{number},{USERS}\n{group}" for number in range(GROUPS)))
    stage.admits(stage.login(kdc.derive(name, name)))
    with stage.raw(kdc.ticket(name)) as client:
        true(len(client.authenticate()) > 8 * GROUPS, "the ticket lacks the groups")


def rc4(stage: Stage, kdc: Samba) -> None:
    """the client names a keytab or an account with only RC4, and the node such a ticket; AES-128 is enough"""
    name = kdc.account("ann-old")
    search("RC4.*AES", stage.complaint(MILENA, stage.login(kdc.derive(name, name, enctype="arcfour-hmac"))))
    # As after a migration from an old domain, the account then has no AES keys.
    kdc.run("pdbedit", f"--configfile={kdc.profile}", f"--user={name}", f"--set-nt-hash={secrets.token_hex(16)}")
    search("unusable encryption type", stage.complaint(MILENA, stage.login(kdc.derive(name, name))))
    try:
        # With 0, the default of an account, the KDC grants a session key of AES in a ticket of RC4.
        for enctypes, words in ((RC4, "no common AES type"), (0, "refuses the login")):
            kdc.permit(ACCOUNT, enctypes)
            with stage.raw() as client, stage.logged("rc4 (arcfour-hmac) is not supported"):
                refused(client, client.log_in, "a ticket with RC4")
            search(words, stage.complaint(MILENA, stage.login()))
        kdc.permit(ACCOUNT, AES128)
        stage.admits(stage.login())
    finally:
        kdc.permit(ACCOUNT, RC4 | AES128 | AES256)


def closed_accounts(stage: Stage, kdc: Samba) -> None:
    """the client names a disabled, expired or unknown account, an expired password, and an unknown service"""
    search("does not have the service", stage.complaint(MILENA, stage.login(service="nothing")))
    for name, line, words in (
        ("ann-off", "userAccountControl: 514", "disabled"),
        ("ann-stale", "pwdLastSet: 0", "password has ended"),
        ("ann-renamed", "sAMAccountName: other", "does not have the client"),
        ("ann-ended", "accountExpires: 130000000000000000", "expired"),
    ):
        kdc.change(kdc.account(name), line)
        search(words, stage.complaint(MILENA, stage.login(kdc.derive(name, name))))


def lockout(stage: Stage, kdc: Samba) -> None:
    """a command with an outdated keytab counts as one wrong password"""
    kdc.modify(f"dn: {DOMAIN}\nchangetype: modify\nreplace: lockoutThreshold\nlockoutThreshold: 10\n")
    name = kdc.derive(kdc.account("ann-wrong"), "ann")
    search("wrong key version", stage.complaint(MILENA, stage.login(name)))
    found = kdc.run("ldbsearch", "-H", kdc.database, f"(sAMAccountName={name})", "badPwdCount")
    equal(search(r"badPwdCount: (\d+)", found)[1], "1", "the wrong passwords")


def new_password(stage: Stage, kdc: Samba) -> None:
    """after a new password of the service, the node names the key version until the keytab is exported again"""
    kdc.change(ACCOUNT, kdc.new_password(ACCOUNT))
    try:
        with stage.raw() as client, stage.logged("key version"):
            refused(client, client.log_in, "a ticket for the new key")
    finally:
        kdc.export(SERVICE)
    stage.admits(stage.login())


def dns(stage: Stage, kdc: Samba) -> None:
    """without krb5.conf, the client finds the KDC at the domain's name server"""
    processes.wait_until(lambda: processes.answers(53), 60, "the name server listens", kdc.process)
    command = stage.login().command(MILENA, "topic", "list")
    search(TOPIC, kdc.run("env", "-u", "KAFKA_OPTS", "-u", "JAVA_TOOL_OPTIONS", *command))


def nodes(_stage: Stage, kdc: Kdc) -> None:
    """two nodes log in to each other with the name of the service, and replicate"""
    with KerberosCluster(kdc, ["milena"] * 2) as cluster:
        login = Login(kdc, "ann", cluster.ports[cluster.broker(1)])
        both = ("--replication-factor", "2", "--config", "min.insync.replicas=2")
        processes.run(login.command(MILENA, "topic", "create", TOPIC, "--partitions", "1", *both))
        processes.run(login.producer(MILENA), stdin=b"one\n")
        equal(processes.run(login.consumer(MILENA, "--count", "1")), b"one\n", "the record")


SCENES = [
    exported,
    without_preauthentication,
    salt,
    upper_case,
    rc4,
    closed_accounts,
    lockout,
    new_password,
    dns,
    nodes,
    many_groups,
]
