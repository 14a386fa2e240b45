"""Users log in with their session tokens over TLS, have the rights of their ACLs, and cannot use each other's connections."""

import ssl
from typing import Any

from harness.checks import case, equal
from harness.connect.rest import Rest
from harness.connect.workers import MilenaWorker
from harness.nodes import listeners
from harness.rules.buses import Bus
from harness.rules.webhooks import Listener
from suites.connect.parts import page, plain, secured
from suites.events.aws.clients import ARN, QUEUE, SECRET, api_key, connect, destination, entry, has, refused, route
from suites.events.aws.destinations import basic, delivery

USERS = ("operator", "ann", "bob", "stranger")
ACLS = """connect all --topic _bus --transactional-id _bus --prefix
connect all --group connect-bus- --transactional-id connect-bus- --prefix
connect create read write describe-configs --topic default
connect describe --cluster
operator alter --cluster
operator all --topic default
ann read write --topic default
bob read --topic default"""


def play(world: Any) -> None:
    with secured.cluster(world, *USERS) as (node, password):
        for line in ACLS.splitlines():
            plain.milena(node, "acl", "allow", *line.split())
        properties = page.worker(f"127.0.0.1:{node.ports['USERS']}") + page.file("login.properties").partition("producer.")[0]
        properties += "".join(
            f"listeners.https.{it}={node.overrides[it]}\n" for it in ("ssl.keystore.type", "ssl.keystore.location")
        )
        properties += "milena.logins=always\nmilena.bus.allowed.addresses=127.0.0.1"
        worker = MilenaWorker(properties, node.scratch, {"CONNECT_KAFKA_PASSWORD": password})
        authority = str(listeners.certificate_of(node))
        worker.rest.tls = ssl.create_default_context(cafile=authority)
        with worker, Listener() as hook:
            with case("the key id is the user, and the session token the password"):
                refused("MissingAuthenticationToken", "session token", connect(worker, "ann", None, authority).list_rules)
                refused("UnrecognizedClient", "credentials", connect(worker, "ann", SECRET, authority).list_rules)
            operator, ann, bob, stranger = (connect(worker, user, password, authority) for user in USERS)
            hook.secret, bobs_routes = None, Rest(worker.port, {"Authorization": basic("bob", password)}, worker.rest.tls)
            owners(operator, ann, bob, Bus(bobs_routes, "default"), hook)
            rights(ann, bob, stranger)


def owners(operator: Any, ann: Any, bob: Any, bobs_bus: Bus, hook: Listener) -> None:
    with case("only its owner uses or updates a connection or a destination"):
        arn = destination(ann, "ann", hook.url + "/ann")
        rule = route(ann, "ann", arn)
        has(delivery(ann, hook, "ann").headers, **{"x-key": SECRET})
        connection = {"ConnectionArn": operator.describe_connection(Name="ann")["ConnectionArn"]}
        place = {"InvocationEndpoint": hook.url + "/other", "HttpMethod": "POST"}
        for name, other in (("bob", bob), ("operator", operator)):
            route(other, name, destination(other, name, hook.url, api_key(name)))
            refused("AccessDenied", "another user", other.put_targets, Rule=name, Targets=[{"Id": "1", "Arn": arn}])
            refused("AccessDenied", "another user", other.create_api_destination, Name="new", **connection, **place)
            refused("AccessDenied", "another user", other.update_api_destination, Name=name, **connection)
            refused("AccessDenied", "another user", other.update_api_destination, Name="ann", **place)
            refused("AccessDenied", "another user", other.update_connection, Name="ann", Description="a")
        refused("AccessDenied", "credentials of another user", operator.put_rule, Name="ann", EventPattern='{"source":["a"]}')
    with case("only an operator sees and deletes the objects of others"):
        for operation in (
            bob.describe_connection,
            bob.delete_connection,
            bob.describe_api_destination,
            bob.delete_api_destination,
        ):
            refused("AccessDenied", "another user", operation, Name="ann")
        equal([len(it.list_connections()["Connections"]) for it in (bob, operator)], [1, 3], "the connections")
        has(bob.list_targets_by_rule(Rule="ann"), Targets=[{"Id": "1", "Arn": f"{ARN}webhook/127.0.0.1:{hook.port}"}])
        source = {"EventSourceArn": ARN + "event-bus/default"}
        ann.create_archive(ArchiveName="ann", RetentionDays=1, **source)
        refused("AccessDenied", "another user", bob.delete_archive, ArchiveName="ann")
        operator.delete_archive(ArchiveName="ann")
    with case("only a user with AlterConfigs lengthens a retention"):
        refused("AccessDenied", "RetentionDays is from 1 to 7", ann.create_archive, ArchiveName="long", **source)
        operator.create_archive(ArchiveName="long", RetentionDays=30, **source)
        ann.create_archive(ArchiveName="ann", RetentionDays=30, **source)
        refused("AccessDenied", "AlterConfigs", ann.update_archive, ArchiveName="ann", RetentionDays=31)
    with case("a rule that an operator has switched and tagged still follows the updates of its author"):
        operator.disable_rule(Name="ann")
        operator.enable_rule(Name="ann")
        operator.tag_resource(ResourceARN=rule, Tags=[{"Key": "a", "Value": "b"}])
        ann.update_connection(Name="ann", **api_key(SECRET + "2"))
        has(delivery(ann, hook, "ann").headers, **{"x-key": SECRET + "2"})
    with case("notes that name the destination of another user get neither its login nor its rights"):
        copy = bobs_bus.rule("bob")["rule"]
        copy["targets"][0]["notes"]["eventbridge"]["Arn"] = operator.describe_api_destination(Name="operator")[
            "ApiDestinationArn"
        ]
        bobs_bus.call("PUT", "/rules/bob", copy)
        refused("AccessDenied", "rule bob of the bus default keeps", operator.update_connection, Name="operator", **api_key())
        equal([delivery(ann, hook, name).headers["x-key"] for name in ("bob", "operator")], ["bob", SECRET], "the keys")
        has(bobs_bus.rule("bob"), author="bob")


def rights(ann: Any, bob: Any, stranger: Any) -> None:
    with case("buses, events and rules need the same rights as at the own routes"):
        has(stranger.list_event_buses(), EventBuses=[])
        refused("AccessDenied", "Read", stranger.list_rules)
        refused("AccessDenied", "permission on a bus", stranger.create_connection, Name="new", **api_key())
        refused("AccessDenied", "Alter", ann.create_event_bus, Name="new")
        refused("AccessDenied", "salaries", ann.put_targets, Rule="ann", Targets=[{"Id": "2", "Arn": QUEUE + "salaries"}])
        letters = ann.list_targets_by_rule(Rule="ann")["Targets"][0] | {"DeadLetterConfig": {"Arn": QUEUE + "salaries"}}
        refused("AccessDenied", "salaries", ann.put_targets, Rule="ann", Targets=[letters])
        refused("AccessDenied", "another user", bob.remove_targets, Rule="ann", Ids=["1"])
        has(bob.put_events(Entries=[entry("ann")])["Entries"][0], ErrorCode="AccessDeniedException")
