"""A connector moves between Debezium and our worker with its offset and its history, and takes no new snapshot."""

from harness.checks import equal
from harness.connect.rest import Rest
from suites.connect.changes.mysql.stage import Stage
from suites.connect.parts import plain


def play(stage: Stage, java: Rest) -> None:
    def move(name: str, source: Rest, target: Rest) -> None:
        urls = [f"http://127.0.0.1:{each.port}" for each in (source, target)]
        plain.milena(stage.node, "connector", "move", name, "--connect", urls[0], "--to", urls[1], "--state", "running")

    def ids(name: str, api: Rest, count: int) -> list[str]:
        api.wait_until(name, lambda: len(stage.events(name)) >= count, f"{count} events")
        return [each["op"] + " ".join(f"{key}={value}" for key, value in each["after"].items()) for each in stage.events(name)]

    with stage.case("Debezium's offset and history are taken over, with DDL in the gap; and Debezium takes ours"):
        stage.sql("create table moved (id int primary key, a int); insert into moved values (1, 1)")
        connector = stage.connector("moved")
        java.create(connector)
        ids("moved", java, 1)
        stage.sql("alter table moved rename column a to b; insert into moved values (2, 2), (3, 3)")
        ids("moved", java, 3)
        java.change("moved", "stop")
        stage.sql("insert into moved values (4, 4); alter table moved rename column b to c; insert into moved values (5, 5)")
        move("moved", java, stage.rest)
        stage.sql("alter table moved add d int default 0 first; insert into moved values (6, 6, 6)")
        ids("moved", stage.rest, 6)
        stage.rest.change("moved", "stop")
        stage.sql("alter table moved drop c; insert into moved values (7, 7)")
        # Our worker hides the password, so the move cannot copy it. The offsets of the earlier stay are outdated.
        java.create(connector | {"initial_state": "STOPPED"})
        java.call("DELETE", "/connectors/moved/offsets")
        move("moved", stage.rest, java)
        wanted = ["rid=1 a=1", "cid=2 b=2", "cid=3 b=3", "cid=4 b=4", "cid=5 c=5", "cd=6 id=6 c=6", "cd=7 id=7"]
        equal(ids("moved", java, 7), wanted, "the events")
        java.delete("moved")

    with stage.case("Debezium's offset within a transaction is taken over, without its history"):
        rows = 3000
        stage.sql("create table halved (id int primary key); insert into halved values (0)")
        java.create(stage.connector("halved", {"max.batch.size": "1", "max.queue.size": "2", "poll.interval.ms": "5"}))
        ids("halved", java, 1)
        stage.sql(f"insert into halved select n from {stage.numbers(1, rows)} order by n")
        ids("halved", java, 10)
        java.change("halved", "stop")
        equal(len(stage.events("halved")) < rows, True, "the stop is within the transaction")
        stage.rest.call(
            "POST",
            "/connectors",
            stage.connector("halved", {"schema.history.internal.kafka.topic": "new"}) | {"initial_state": "STOPPED"},
        )
        stage.rest.await_state("halved", "STOPPED")
        stage.rest.call("PATCH", "/connectors/halved/offsets", java.offsets("halved"))
        stage.rest.change("halved", "resume")
        equal([each["id"] for each in stage.rows("halved", rows + 1)], list(range(rows + 1)), "the rows")
        stage.rest.delete("halved")
