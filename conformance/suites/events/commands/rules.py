"""Rules are created, tried, changed and deleted."""

import base64
import json
import secrets
from concurrent.futures import ThreadPoolExecutor

from harness.checks import case, equal, search, true
from harness.rules.buses import Bus, event
from harness.rules.webhooks import Listener, Reply
from suites.events.commands.shell import Shell

LARGE = """'{"type":["order"],"data":{"total":[{"numeric":[">",100]}]}}'"""


def play(shell: Shell) -> None:
    without_events(shell)
    with Listener() as hook:
        with_events(shell, shell.bus("hooks"), hook)
    logins(shell, shell.bus("logins"))
    members(shell, shell.bus("members"))
    at_once(shell, shell.bus("busy"))


def without_events(shell: Shell) -> None:
    """The bus gets no event, so nothing is sent to the address of its rule."""
    with case("a rule is created, prints its secret once, and is tested without its bus"):
        equal(shell.both("bus create shop"), "bus shop created\n", "the output")
        secret = search(
            r"whsec_\S+", shell.both(f"rule create large-orders --bus shop --pattern {LARGE} --to https://example.org/hook")
        )[0]
        for line in ("rule describe large-orders", "rule describe large-orders -o json", "rule list -o wide"):
            shown = shell.run(line)
            true("https://example.org/hook" in shown and secret not in shown, shown)
        shell.save("event.json", '{"type":"order","data":{"total":250}}')
        search("^event.json matches\ntarget 1 gets .*250", shell.run("rule test large-orders event.json"))
        shell.run("rule test large-orders -", 1, "data.total is 5, but", '{"type":"order","data":{"total":5}}')
        shell.run("rule test large-orders event.json --pattern {}", 2, "cannot be used with")
    with case("mistakes are refused with their exit codes, also in a dry run"):
        for line, code, says in [
            ("bus create shop", 4, "exists already"),
            ("bus create shop --if-not-exists", 0, ""),
            ("bus create ../connectors", 2, "expected a name"),
            ("bus delete shop", 4, "has 1 rule"),
            ("rule create large-orders --bus shop --to t", 4, "rule set changes it"),
            ("rule create large-orders --bus shop --to t --if-not-exists", 0, ""),
            ("rule create r --bus none --to t", 3, "the bus none does not exist"),
            ("rule create r --bus shop", 2, "no target"),
            ("""rule create r --bus shop --to t --pattern '{"type":"a"}'""", 2, "line 1, column 9"),
            ("rule create r --bus shop --to t --schedule often", 2, "the schedule"),
            ("rule create r --bus shop --to t --rate 5", 2, "a target that is a URL"),
            ("rule set large-orders", 2, "name a change"),
            ("rule set large-orders --pattern ''", 2, "the pattern"),
            ("rule set large-orders --target 7 --rate 5", 2, "no target 7"),
            ("rule set large-orders --unset pattern", 0, "applies to every event"),
            ("rule enable none", 3, "error[no-bus]"),
            ("rule delete none --if-exists", 0, ""),
        ]:
            shell.both(line, code, says)
        equal(shell.run("rule list -o name"), "large-orders\n", "the rules")
    with case("a name that two buses have needs --bus, and a deletion warns first"):
        shell.run("rule create large-orders --to copies")
        shell.both("rule delete large-orders", 2, "the buses default and shop")
        shell.both("rule delete large-orders --bus shop", 0, "this deletes the secret of target 1")
        equal(shell.json("rule describe large-orders")["bus"], "default", "the rule that is left")
        shell.both("rule set large-orders --to others", 0, "the topic copies gets no further events")
        shell.both("bus delete shop")
        shell.both("bus delete shop --if-exists")
        equal(shell.run("bus list -o name"), "default\n", "the buses")


def with_events(shell: Shell, bus: Bus, hook: Listener) -> None:
    with case("the options of a webhook shape its requests"):
        shape = "--method PUT -H x-who=<who> --variable who=$.data.who --template 'to <who>' --order key --rate 50.5"
        limits = "--concurrency 2 --answer-timeout 50s --max-age 2h --max-attempts 9"
        made = shell.json(f"rule create shaped --bus hooks --to {hook.url}/<who> --to shaped {shape} {limits}")
        hook.secret = made["secrets"]["1"]
        bus.publish(event(1, data={"who": "ann"}))
        [got] = hook.await_accepted(1)
        equal((got.method, got.path, got.headers["x-who"], got.body), ("PUT", "/ann", "ann", b"to ann"), "the request")
        saved = bus.rule("shaped")["rule"]["targets"][0]["webhook"]
        names = ("order", "rate", "concurrency", "timeout_ms", "max_age_ms", "max_attempts")
        equal([saved[name] for name in names], ["key", 50.5, 2, 50_000, 7_200_000, 9], "the settings")
    with case("set changes only what is named, and the JSON of describe restores the rule"):
        before = bus.rule("shaped")["rule"]
        shell.save("rule.json", shell.run("rule describe shaped -o json"))
        shell.both("rule set shaped --condition has(event.data) --view eventbridge")
        equal(bus.rule("shaped")["rule"], before | {"condition": "has(event.data)", "view": "eventbridge"}, "the rule")
        shell.run("rule set shaped --unset condition,rate,headers --target 1 --mode binary")
        first, second = bus.rule("shaped")["rule"]["targets"]
        equal((first["template"], first["webhook"]["rate"], first["webhook"]["headers"]), (None, None, {}), "what is removed")
        equal(second, before["targets"][1], "the other target")
        equal(shell.json("rule set shaped --file rule.json")["secrets"], {}, "new secrets")
        equal(bus.rule("shaped")["rule"], before, "the restored rule")
    with case("a webhook keeps its secret at a new address, and has two after a rotation"):
        shell.both(f"rule set shaped --to shaped --to {hook.url}/new", 0, "target 1 moves to")
        new = search(r"whsec_\S+", shell.both("rule rotate-secret shaped", 0, "one more day"))[0]
        bus.publish(event(2, data={"who": "bob"}))
        got = hook.await_accepted(2)[1]
        equal((got.path, new == hook.secret, got.is_signed_with(new)), ("/new", False, True), "the request")
    with case("a disabled rule says so, and misses the events of that time"):
        shell.both("rule disable shaped", 0, "only a replay")
        shell.await_wait("rule shaped", "rule.disabled")
        shell.run("rule test shaped event.json", 0, "is disabled")
        bus.publish(event(3, data={"who": "\x1b[2J\x9b\a"}))
        shell.both("rule enable shaped")
        bus.publish(event(4, data={"who": "dan"}))
        equal(hook.await_accepted(3)[2].body, b"to dan", "the next request")
    with case("a preview saves nothing, and the text of an event does not control the terminal"):
        search(r"to \\u\{1b\}\[2J", shell.run("rule preview shaped -o wide"))
        shell.run("rule test shaped -", stdin=json.dumps(event(5, data={"who": "\x1b[2J\x9b"})))
        states = lambda line: [each["state"] for each in shell.json(f"rule preview {line} --limit 2")["events"]]
        equal(states("""shaped --pattern '{"id":["3"]}'"""), ["no match", "matches"], "the newest first")
        equal(states("--bus hooks --condition event.data.none"), ["dead letter"] * 2, "a failing condition")
        equal(bus.rule("shaped")["rule"]["pattern"], None, "the saved pattern")


def members(shell: Shell, bus: Bus) -> None:
    with case("each option reaches the targets of its kind, and --unset removes it"), Listener() as hook:
        shell.run(f"rule create both --bus members --to keyed --to {hook.url}")
        plain = bus.rule("both")["rule"]
        shell.run("rule set both --key k --max-wait 1m --dead-letter-topic late --empty-if-missing --encode-headers false")
        topic, webhook = (it | {"dead_letter_topic": "late", "empty_if_missing": True} for it in plain["targets"])
        webhook["webhook"] = webhook["webhook"] | {"encode_headers": False}
        equal(bus.rule("both")["rule"]["targets"], [topic | {"key": "k", "max_wait_ms": 60_000}, webhook], "the targets")
        shell.run("rule set both --target 2 --key k", 2, "a target that is a topic")
        shell.run("rule set both --unset key,max-wait,dead-letter-topic,empty-if-missing,encode-headers")
        equal(bus.rule("both")["rule"], plain, "the rule")
        shell.run("rule set both --key k")
        shell.run(f"rule set both --target 1 --to {hook.url}/other")
        search(r'\[""\]', shell.run("rule test - --template [<a>] --variable a=$.a --empty-if-missing", stdin="{}"))
    with case("a rule sees attributes as strings until that is unset, also after it is put again"):
        shell.save("five.json", json.dumps(event(1, priority=5)))
        shell.run("rule create five --bus members --to fives --text-attributes")
        bus.put_rule("five", {"topic": "fives"}, pattern={"priority": ["5"]})
        shell.run("rule test five five.json")
        shell.run("rule set five --unset text-attributes")
        shell.run("rule test five five.json", 1, "priority is 5, but")


def logins(shell: Shell, bus: Bus) -> None:
    password, token = secrets.token_hex(8), secrets.token_hex(8)
    issued = json.dumps({"access_token": token, "token_type": "Bearer", "expires_in": 600}).encode()
    with (
        case("logins come from standard input or a file, survive a change, and are never shown"),
        Listener() as hook,
        Listener(lambda _: Reply(200, {"content-type": "application/json"}, issued)) as issuer,
    ):
        issuer.secret = None
        shell.save("password", password + "\r\n")
        shell.save("secret", f"{hook.secret}\n")
        to = lambda name: f"--target {name} --to {hook.url}/{name} --secret-file secret --login {name}"
        shell.run(f"rule create guarded --bus logins {to('basic')}:ann", stdin=password + "\n")
        shell.run(f"rule set guarded {to('header')}:authorization --password-file password")
        tenant = "--token-header x-tenant=7"
        shell.run(
            f"rule set guarded {to('oauth')}:app --token-url {issuer.url} --token-parameter scope=a {tenant}", stdin=password
        )
        bus.publish(event(1))
        basic = base64.b64encode(f"ann:{password}".encode()).decode()
        expected = {"/basic": f"Basic {basic}", "/header": password, "/oauth": f"Bearer {token}"}
        equal({got.path: got.headers["authorization"] for got in hook.await_accepted(3)}, expected, "the logins")
        equal(issuer.deliveries[0].headers["x-tenant"], "7", "the header for the issuer")
        search(b"scope=a", issuer.deliveries[0].body)
        true(password not in shell.run("rule describe guarded -o yaml"), "the password is hidden")
        shell.both("rule rotate-secret guarded", 2, "--target")
    with case("the secrets in a URL and in headers are not printed, and the JSON of describe keeps them"):
        key = "Made1up"
        shell.run(f"rule create keyed-hook --bus logins --to {hook.url}/in/{key}?token={key} --header x-api-key={key}")
        before = bus.rule("keyed-hook")["rule"]
        for line in ("rule describe keyed-hook", "rule describe keyed-hook -o json", "rule list -o json"):
            true(key not in shell.run(line), f"{line} hides them")
        shell.save("hidden.json", shell.run("rule describe keyed-hook -o json"))
        shell.run("rule set keyed-hook --file hidden.json")
        equal(bus.rule("keyed-hook")["rule"], before, "the rule")


def at_once(shell: Shell, bus: Bus) -> None:
    with case("commands at the same time lose no change, and agree on what exists"), ThreadPoolExecutor(6) as pool:
        six = lambda line: list(pool.map(lambda id: shell.run(f"rule {line.format(id)} --bus busy"), "abcdef"))
        equal(sum("created" in out for out in six("create shared --to copies --if-not-exists")), 1, "the creations")
        six("set shared --target {} --to copies")
        equal(sorted(it["id"] for it in bus.rule("shared")["targets"]), list("1abcdef"), "the targets")
        six("delete shared --if-exists")
