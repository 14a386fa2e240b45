"""The commands of a user who has rights on one bus, and none on the cluster."""

from harness.checks import case, equal, search
from suites.events.commands.shell import Shell
from suites.events.rights import users


def play(shell: Shell) -> None:
    shell.worker.rest = users.login(shell.worker, "root")
    own, other = (users.Secured(shell.node, shell.worker, name) for name in ("own", "other"))
    own.create()
    other.create()
    shell.save("ann.properties", f"connect.basic.auth.user.info=ann:{users.PASSWORDS['ann']}\n")
    ann = "--command-config ann.properties"
    with case("a user logs in as for connectors, and needs only rights on topics"):
        shell.run("bus list", 5, "connect.basic.auth.user.info")
        own.allow("ann", "read write")
        shell.run(f"rule create copy --bus own --to {own.out} {ann}", 5, own.out)
        own.allow("ann", "write", own.out)
        shell.run(f"rule create copy --bus own --to {own.out} {ann}")
        shell.run(f"bus publish own --type n {ann}", stdin="7")
        equal(shell.run(f"consume {own.out} --from-beginning -c 1"), "7\n", "the copy")
    with case("a bus that the user may not read hides no rule of another, and fails a list of all"):
        other.put_rule("copy", {"topic": other.out})
        other.allow("ann", "describe")
        equal(shell.json(f"rule describe copy {ann}")["author"], "ann", "the author")
        equal([each["bus"] for each in shell.json(f"rule list {ann}", 5, "other")], ["own"], "the rules")
    with case("why names the right that an author has lost"):
        own.revoke("ann", "write", own.out)
        search(own.out, shell.await_wait(f"rule copy {ann}", "rule.revoked")["evidence"][0])
