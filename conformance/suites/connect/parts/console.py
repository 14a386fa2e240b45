"""The console's pages and changes for connectors, in Chromium."""

from collections.abc import Mapping

from harness.checks import equal, true
from harness.clients.browser import Name, Tab, chromium, expect, with_query
from harness.connect.rest import path_of
from harness.nodes import consoles
from harness.services.postgres import Postgres
from suites.connect.parts.shell import Shell
from suites.connect.parts.verbs import BROKEN
from suites.console.parts import changes, looks

LOOKED_AT = [
    "/connectors",
    with_query("/connector", name=BROKEN),
    "/connector-plugin?name=org.apache.kafka.connect.file.FileStreamSinkConnector",
    "/change/create-connector?class=PostgresConnector",
]


def play(shell: Shell, database: Postgres) -> None:
    """Continues after `moves`."""
    with (
        consoles.started("-b", shell.cluster.bootstrap, "--connect", f"{shell.old.id},{shell.new.id}") as console,
        chromium() as browser,
        console.tab(browser, shell.cluster) as tab,
    ):
        pages(tab, shell, console)
        settings(tab, shell, database)
        states(tab, shell)
        looks.check(tab, LOOKED_AT)


def submit(tab: Tab, shell: Shell, fields: Mapping[Name, str]) -> None:
    """Takes a form through its preview to the page that follows."""
    tab.fill(fields)
    equal((tab.press("Preview"), tab.alerts()), (200, []), "status and failures of the preview")
    true(shell.secret not in tab.page.content(), "the preview lacks the secret")
    equal((changes.confirm(tab), tab.alerts()), (200, []), "status and failures of the page that follows")


def choose(tab: Tab, shell: Shell, entry: str) -> None:
    """Makes a change in the menu of a connector's page."""
    tab.summary("Change").click()
    tab.follow(entry)
    submit(tab, shell, {})


def pages(tab: Tab, shell: Shell, console: consoles.Console) -> None:
    with tab.case("one list has the connectors of both clusters, and leads to the cause of a failure"):
        tab.open("/connectors")
        equal(tab.column("Connectors", "Connector"), [BROKEN, "lines-in", "lines-out", "shop"], "the names")
        tab.follow(BROKEN)
        expect(tab.main).to_contain_text("NoSuchFileException")
    with tab.case("pages, their JSON and the records of the topic of settings hide the password"):
        for path in (LOOKED_AT[1], "/connector/settings?name=shop", "/topics/new-config/records?key=connector-shop"):
            tab.open(path)
            for text in (tab.page.content(), str(console.api(tab, path))):
                true("[hidden]" in text and shell.secret not in text, path)
        tab.open(with_query("/topics/new-config/records", text=shell.secret))
        equal(tab.cells(), [], "the records that a search for the password finds")
    with tab.case("the dead letters of a sink are listed, and none is sent twice"):
        tab.open("/connector/dead-letters?name=lines-out&all=on")
        equal(tab.column("Letters", "State"), ["sent back"], "the states")
        tab.open(with_query("/change/send-back-to-connector", name="lines-out", connect=f"http://{shell.new.id}"))
        submit(tab, shell, {"Letters": "0:0"})
        expect(tab.main).to_contain_text("it was sent back before")


def settings(tab: Tab, shell: Shell, database: Postgres) -> None:
    stored = lambda: shell.old.rest.call("GET", path_of("typed", "config"))
    with tab.case("the form of a plug-in keeps a typed password through a mistake, without showing it"):
        tab.open("/connector-plugins")
        tab.follow("Create", tab.rows(having="PostgresConnector"))
        tab.fill({"Name": "typed", "State": "stopped", "topic.prefix": "typed", "Other settings": "plugin.name=pgoutput"})
        login = {"hostname": "127.0.0.1", "port": "x", "user": "postgres", "password": shell.secret, "dbname": "postgres"}
        tab.fill({f"database.{key}": value for key, value in login.items()})
        equal(tab.press("Preview"), 400, "the status")
        true("database.port" in tab.alerts()[0] and shell.secret not in tab.page.content(), "the mistake is named")
        submit(tab, shell, {"database.port": str(database.port)})
        true(stored()["database.password"] == shell.secret, "the worker has the password")
    with tab.case("a change of one setting keeps all others"):
        before = stored()
        tab.follow("Settings")
        tab.follow("Change the settings")
        submit(tab, shell, {"topic.prefix": "changed"})
        true(stored() == before | {"topic.prefix": "changed"}, "only the prefix has changed")


def states(tab: Tab, shell: Shell) -> None:
    with tab.case("offsets are reset and set"):
        tab.open("/connector/offsets?name=lines-in")
        tab.follow("Change the offsets")
        submit(tab, shell, {"Offsets": tab.field("Offsets").input_value().replace("8", "4")})
        equal(shell.new.rest.offsets("lines-in")["offsets"][0]["offset"], {"position": 4}, "the offset")
        tab.follow("Offsets")
        tab.follow("Reset the offsets")
        submit(tab, shell, {})
        equal(shell.new.rest.offsets("lines-in"), {"offsets": []}, "the offsets")
    with tab.case("a connector is paused, stopped, resumed, moved, restarted and deleted"):
        tab.open("/connector?name=lines-out")
        for entry, state in {"Pause": "PAUSED", "Stop": "STOPPED", "Resume": "RUNNING"}.items():
            choose(tab, shell, entry)
            equal(shell.new.rest.statuses("lines-out")[0]["state"], state, f"after {entry}")
        choose(tab, shell, "Move")
        equal(shell.old.rest.statuses("lines-out")[0]["state"], "RUNNING", "after the move")
        choose(tab, shell, "Restart")
        choose(tab, shell, "Delete")
        equal(shell.json("connector list lines-out"), [], "what is left")
