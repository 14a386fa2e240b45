"""Events reach a bus from files, from signed webhooks, and from its own past."""

import hmac
import json
import secrets

from harness.checks import case, equal, search
from harness.rules.buses import Bus, event
from harness.rules.webhooks import Listener
from suites.events.commands.shell import Shell


def play(shell: Shell) -> None:
    publishing(shell)
    sources(shell, shell.bus("signed"))
    with Listener() as hook:
        replays(shell, shell.bus("past"), hook)


def publishing(shell: Shell) -> None:
    with case("a retention needs its unit, and a dry run knows that an existing topic keeps its own"):
        shell.run("bus create weekly --retention 7", 2, "7 needs a unit")
        shell.run("topic create weekly -c retention.ms=1d")
        shell.both("bus create weekly --retention 7d", 4, "keeps its partitions and its retention")
    with case("publish takes lines, arrays and bare data, and adds only what is missing"):
        shell.run("bus create inbox -p 1 --retention 30d --description letters")
        equal(shell.json("bus describe inbox")["description"], "letters", "the description")
        search("2592000000", shell.run("config describe topic inbox -o json"))
        shell.save("two.json", "\ufeff" + json.dumps([event("own"), {"type": "b"}], indent=2))
        equal(shell.both("bus publish inbox two.json"), "2 events published to inbox\n", "the output")
        published = shell.json("bus publish inbox --type c --source till -k 7", stdin='{"type":1.50}')
        equal(published["events"], [{"partition": 0, "offset": 2}], "the place")
        seen = [json.loads(each["event"]) for each in shell.json("rule preview --bus inbox")["events"]]
        equal(
            [(each["type"], each["source"]) for each in seen], [("c", "till"), ("b", "milena"), ("order", "shop")], "the events"
        )
        equal((len({each["id"] for each in seen}), seen[2]["id"]), (3, "own"), "the ids")
        equal(shell.run("consume inbox -e -k 7"), '{"type":1.50}\n', "the data")
    with case("after a mistake in the input nothing is published, and a refused event is named"):
        shell.run("bus publish inbox two.json -", 2, "line 2: expected an event", '{"type":"a"}\n{"total":1}')
        shell.run("bus publish inbox", 2, "event 2: the attribute time", '{"type":"a"} {"type":"a","time":"noon"}')
        shell.both("bus publish none two.json", 3, "error[no-bus]")
        equal(shell.run("consume inbox -e -f %o"), "012", "the offsets")
        told = shell.run("bus publish inbox --type a", 2, "event 2: ", f'1 "{secrets.token_hex(1_500_000)}"')
        equal(told, "1 of 2 events published to inbox\n", "the output")
    with case("more events than one request takes arrive in their order"):
        numbers = "".join(f"{number}\n" for number in range(10_500))
        equal(shell.json("bus publish inbox --type n", stdin=numbers)["count"], 10_500, "the count")
        equal(shell.run("consume inbox -e -o 4"), numbers, "the data")


def sources(shell: Shell, bus: Bus) -> None:
    def status(secret: str) -> int:
        signature = hmac.new(secret.encode(), b"{}", "sha256").hexdigest()
        return bus.ask("POST", "/sources/git/events", {}, {"x-hub-signature-256": f"sha256={signature}"}).status

    with case("a source is created, listed, given the sender's secret, and deleted"):
        create, own = "bus create-source signed git --kind github", secrets.token_hex(8)
        made = search(r"whsec_\S+", shell.both(create))[0]
        equal([status(made), status(own)], [202, 403], "the statuses")
        equal(shell.json("bus sources signed")[0]["url"], f"http://{shell.worker.id}/buses/signed/sources/git/events", "the URL")
        shell.both(create, 4, "exists already")
        shell.run(f"{create} --secret-file -", 0, "deletes the present secret", own + "\n")
        equal([status(made), status(own)], [403, 202], "the statuses")
        shell.both("bus delete-source signed git", 0, "this deletes the secret")
        shell.both("bus delete-source signed git", 3)


def replays(shell: Shell, bus: Bus, hook: Listener) -> None:
    with case("a replay gives earlier events to a later rule, and shows its progress"):
        bus.publish(*map(event, range(6)))
        shell.both("bus replay past --from 1h", 4, "no enabled rule")
        bus.put_rule("late", hook.target(order="key"))
        shell.both("bus replay past --from 1h --rule none", 3)
        shell.both("bus replay past --from 1h --until 2h", 2, "before --until")
        line = """bus replay past --from 2020-01-01 --name slow --rate 0.4 --pattern '{"id":["1","2","4"]}'"""
        search("go to the targets of late", shell.run(f"{line} --dry-run"))
        equal(shell.run(line, 0, " left\n"), "replay slow completed: 3 events\n", "the output")
        equal([got.json()["id"] for got in hook.await_accepted(3)], ["1", "2", "4"], "the events")
    with case("a replay is cancelled, and one whose events have expired does not look complete"):
        shell.run("bus replay past --from 1h --name endless --rate 0.001 --no-wait")
        shell.both("bus cancel-replay past endless")
        shell.both("bus cancel-replay past endless", 4, "has ended")
        shell.run("topic empty past")
        shell.run("bus replay past --from 1h --name gone", 1, "error[incomplete-replay]")
        states = {each["name"]: each["state"] for each in shell.json("bus replays past")}
        equal(states, {"endless": "cancelled", "gone": "incomplete", "slow": "completed"}, "the states")
