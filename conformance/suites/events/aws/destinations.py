"""Connections and API destinations, with deliveries to listeners on loopback."""

import base64
import json
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from harness.checks import case, equal, true
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from harness.rules.buses import Bus
from harness.rules.webhooks import Delivery, Listener, Reply
from suites.events.aws.clients import SECRET, api_key, destination, entry, has, publish, refused, route

HTTP = {
    "PathParameterValues": ["a b", "$.detail.who"],
    "HeaderParameters": {"X-Source": "$.source", "X-Team": "lost"},
    "QueryStringParameters": {"who": "$.detail.who"},
}


def basic(user: str, password: str) -> str:
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def delivery(aws: Any, hook: Listener, source: str) -> Delivery:
    """Publishes an event, and returns its request."""
    count = len(hook.accepted())
    (id,) = publish(aws, entry(source, who="x/y&z"))
    request = hook.await_accepted(count + 1)[count]
    has(request.json(), id=id)
    return request


def play(node: Node, worker: Worker, aws: Any) -> None:
    bus = Bus(worker.rest, "default")
    with Listener() as hook:
        one_destination(bus, aws, hook)
        refusals(aws, hook)
    with case("RetryPolicy limits the attempts, and the event becomes a dead letter"), Listener(lambda _: 500) as hook:
        hook.secret, policy = None, {"MaximumRetryAttempts": 2, "MaximumEventAgeInSeconds": 600}
        route(aws, "failing", destination(aws, "failing", hook.url), RetryPolicy=policy)
        has(aws.list_targets_by_rule(Rule="failing")["Targets"][0], RetryPolicy=policy)
        has(bus.rule("failing")["rule"]["targets"][0]["webhook"], max_age_ms=600_000)
        publish(aws, entry("failing"))
        bus.await_letters(1, rule="failing")
        equal(len(hook.deliveries), 3, "the attempts")
    with case("an update also reaches targets that are put at the same time"), Listener() as hook, ThreadPoolExecutor(6) as pool:
        arn, names = destination(aws, "moving", hook.url), [f"moving-{number}" for number in range(12)]
        puts = [pool.submit(route, aws, name, arn) for name in names]
        puts[0].result()
        aws.update_api_destination(Name="moving", InvocationEndpoint=hook.url + "/new")
        for put in puts:
            put.result()
        equal({bus.rule(name)["rule"]["targets"][0]["webhook"]["url"] for name in names}, {hook.url + "/new"}, "the URLs")
    with case("a loop through PutEvents ends in a dead letter"):
        again, http = json.dumps({"Entries": [entry("loop")]}), {"HeaderParameters": {"X-Amz-Target": "AWSEvents.PutEvents"}}
        route(aws, "loop", destination(aws, "loop", f"http://{worker.id}/"), Input=again, HttpParameters=http)
        publish(aws, entry("loop"))
        has(bus.await_letters(1, rule="loop")[0], status=None)


def one_destination(bus: Bus, aws: Any, hook: Listener) -> None:
    shared = {"InvocationHttpParameters": {"HeaderParameters": [{"Key": "x-team", "Value": "sales", "IsValueSecret": False}]}}
    login = {
        "AuthorizationType": "BASIC",
        "AuthParameters": {"BasicAuthParameters": {"Username": "u", "Password": SECRET}} | shared,
    }
    with case("an API destination gets signed requests, with its login and the parameters of its target"):
        arn = destination(aws, "crm", hook.url + "/*/*?v=1", login)
        route(aws, "crm", arn, HttpParameters=HTTP)
        has(aws.list_targets_by_rule(Rule="crm"), Targets=[{"Id": "1", "Arn": arn, "HttpParameters": HTTP}])
        hook.secret = bus.call("POST", "/rules/crm/targets/1/rotate")["secrets"]["1"]
        request = delivery(aws, hook, "crm")
        equal((request.method, request.path), ("POST", "/a%20b/x%2Fy%26z?v=1&who=x%2Fy%26z"), "the request")
        has(request.headers, authorization=basic("u", SECRET), **{"x-source": "crm", "x-team": "sales"})
    with case("descriptions and lists have all but the secret"):
        connection = aws.describe_connection(Name="crm")
        has(connection["AuthParameters"], BasicAuthParameters={"Username": "u"})
        has(aws.describe_api_destination(Name="crm"), ApiDestinationArn=arn, ConnectionArn=connection["ConnectionArn"])
        has(aws.list_connections(ConnectionState="AUTHORIZED")["Connections"][0], Name="crm", AuthorizationType="BASIC")
        has(aws.list_connections(ConnectionState="DEAUTHORIZED"), Connections=[])
        has(aws.list_api_destinations(ConnectionArn=connection["ConnectionArn"])["ApiDestinations"][0], Name="crm")
        true(SECRET not in json.dumps(bus.rule("crm")), "the own routes show the secret")
    with case("updates reach the rule, which keeps its signing secret and the settings that EventBridge lacks"):
        rule = bus.rule("crm")["rule"]
        rule["targets"][0]["webhook"]["order"] = "key"
        bus.call("PUT", "/rules/crm", rule)
        aws.update_connection(Name="crm", AuthParameters={"BasicAuthParameters": {"Password": SECRET + "2"}})
        has(delivery(aws, hook, "crm").headers, authorization=basic("u", SECRET + "2"))
        aws.update_connection(Name="crm", **api_key())
        has(aws.describe_connection(Name="crm")["AuthParameters"], ApiKeyAuthParameters={"ApiKeyName": "x-key"})
        aws.update_api_destination(Name="crm", HttpMethod="PUT", InvocationRateLimitPerSecond=50)
        request = delivery(aws, hook, "crm")
        equal(
            (request.method, request.headers["x-key"], request.headers.get("authorization")), ("PUT", SECRET, None), "the request"
        )
        route(aws, "crm", arn, HttpParameters=HTTP)
        has(bus.rule("crm")["rule"]["targets"][0]["webhook"], order="key", rate=50)
    with case("a connection with OAuth fetches a token"), Listener(lambda _: Reply(body=b'{"access_token":"t"}')) as issuer:
        issuer.secret = None
        http = {"BodyParameters": [{"Key": "scope", "Value": "s"}], "QueryStringParameters": [{"Key": "q", "Value": "1"}]}
        http["HeaderParameters"] = [{"Key": "Tenant", "Value": "north"}]
        public = {"AuthorizationEndpoint": issuer.url + "/token", "HttpMethod": "POST", "OAuthHttpParameters": http}
        oauth = {"OAuthParameters": public | {"ClientParameters": {"ClientID": "c", "ClientSecret": SECRET}}}
        aws.update_connection(Name="crm", AuthorizationType="OAUTH_CLIENT_CREDENTIALS", AuthParameters=oauth)
        has(
            aws.describe_connection(Name="crm")["AuthParameters"]["OAuthParameters"], **public, ClientParameters={"ClientID": "c"}
        )
        has(delivery(aws, hook, "crm").headers, authorization="Bearer t")
        has(vars(issuer.deliveries[0]), path="/token?q=1", body=b"grant_type=client_credentials&scope=s")
        has(issuer.deliveries[0].headers, authorization=basic("c", SECRET), tenant="north")
    with case("what a rule uses is neither broken nor deleted, and an ARN never means a later object"):
        refused("Validation", "rule crm", aws.update_api_destination, Name="crm", InvocationEndpoint=hook.url)
        has(aws.describe_api_destination(Name="crm"), InvocationEndpoint=hook.url + "/*/*?v=1")
        refused("Validation", "rule crm", aws.delete_api_destination, Name="crm")
        refused("Validation", "destination crm", aws.delete_connection, Name="crm")
        aws.remove_targets(Rule="crm", Ids=["1"])
        aws.delete_api_destination(Name="crm")
        aws.delete_connection(Name="crm")
        refused("ResourceNotFound", "crm", aws.describe_connection, Name="crm")
        destination(aws, "crm", hook.url)
        refused("ResourceNotFound", arn, aws.put_targets, Rule="crm", Targets=[{"Id": "1", "Arn": arn}])


def refusals(aws: Any, hook: Listener) -> None:
    with case("a connection or a destination that cannot work is refused when it is saved"):
        refused("ResourceAlreadyExists", "crm", aws.create_connection, Name="crm", **api_key())
        refused("Validation", "control character", aws.create_connection, Name="new", **api_key(SECRET + "\r\n"))
        refused("Validation", "Username is required", aws.update_connection, Name="crm", AuthorizationType="BASIC")
        pair = {"Key": "a", "Value": SECRET}
        for words, login in {
            "BasicAuthParameters": {"BasicAuthParameters": {"Password": SECRET}},
            "IsValueSecret": {"InvocationHttpParameters": {"HeaderParameters": [pair | {"IsValueSecret": True}]}},
            "BodyParameters": {"InvocationHttpParameters": {"BodyParameters": [pair]}},
            "header host": {"InvocationHttpParameters": {"HeaderParameters": [pair | {"Key": "Host"}]}},
            "must be POST": {"OAuthParameters": {"HttpMethod": "GET"}},
        }.items():
            refused("Validation", words, aws.update_connection, Name="crm", AuthParameters=login)
        for url in (hook.url + "*", hook.url + "/<a>", hook.url + "/a b", hook.url.replace("http", "ftp")):
            refused("Validation", "", aws.update_api_destination, Name="crm", InvocationEndpoint=url)
