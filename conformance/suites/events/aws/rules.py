"""Buses, rules, tags, and targets that are topics."""

from typing import Any

from harness.checks import case, equal
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from harness.rules.buses import Bus, event
from suites.events.aws.clients import ARN, QUEUE, entry, has, publish, received, refused, route

PATTERN, ROLE = '{ "source": ["shop"] }', "arn:aws:iam::000000000000:role/events"
SHOP, TAGS = ARN + "event-bus/shop", [{"Key": "a", "Value": "1"}, {"Key": "b", "Value": ""}]


def play(node: Node, worker: Worker, aws: Any) -> None:
    definitions(aws)
    deliveries(node, Bus(worker.rest, "default"), aws)
    own_rules(Bus(worker.rest, "shop"), aws)
    with case("a rule is deleted after its targets, and a bus after its rules; a second deletion succeeds"):
        aws.create_event_bus(Name="brief")
        route(aws, "a", QUEUE + "orders", "brief")
        refused("Validation", "has targets", aws.delete_rule, Name="a", EventBusName="brief")
        refused("Validation", "has rules", aws.delete_event_bus, Name="brief")
        aws.remove_targets(Rule="a", EventBusName="brief", Ids=["1", "unknown"])
        for _ in range(2):
            aws.delete_rule(Name="a", EventBusName="brief")
        refused("ResourceNotFound", "rule a", aws.enable_rule, Name="a", EventBusName="brief")
        for _ in range(2):
            aws.delete_event_bus(Name="brief")
        refused("ResourceNotFound", "brief", aws.describe_event_bus, Name="brief")


def definitions(aws: Any) -> None:
    with case("the bus default exists from the start, and stays"):
        has(aws.describe_event_bus(), Name="default", Arn=ARN + "event-bus/default")
        has(aws.list_rules(), Rules=[])
        has(aws.list_replays(), Replays=[])
        refused("ResourceAlreadyExists", "default", aws.create_event_bus, Name="default")
        refused("Validation", "default", aws.delete_event_bus, Name="default")
    with case("a bus is created, updated, and found by its name or its ARN"):
        has(aws.create_event_bus(Name="shop", Description="old", Tags=TAGS[:1]), EventBusArn=SHOP)
        refused("ResourceAlreadyExists", "shop", aws.create_event_bus, Name="shop")
        aws.update_event_bus(Name="shop", Description="new", KmsKeyIdentifier="", DeadLetterConfig={})
        has(aws.describe_event_bus(Name=SHOP), Name="shop", Description="new")
        equal([bus["Name"] for bus in aws.list_event_buses()["EventBuses"]], ["default", "shop"], "the buses")
        refused("Validation", "milena.bus.aws.region", aws.describe_event_bus, Name=SHOP.replace("us-east", "eu-west"))
    with case("a rule comes back as it was put, and the next PutRule replaces all but its tags"):
        rule = {"Name": "r0", "EventBusName": "shop"}
        members = {"EventPattern": PATTERN, "State": "DISABLED", "Description": "ü", "RoleArn": ROLE}
        has(aws.put_rule(**rule, **members, Tags=TAGS[:1]), RuleArn=ARN + "rule/shop/r0")
        has(aws.describe_rule(**rule), **rule, **members, ManagedBy=None)
        aws.put_rule(**rule, ScheduleExpression="cron(0 8 1 1 ? 2199)")
        has(aws.describe_rule(**rule), State="ENABLED", EventPattern=None, Description=None, RoleArn=None)
        refused("InvalidEventPattern", "column 11", aws.put_rule, **rule, EventPattern='{"source":"shop"}')
        refused("Validation", "schedule", aws.put_rule, **rule, ScheduleExpression="daily")
        refused("Validation", "EventPattern", aws.put_rule, **rule)
    with case("buses and rules have at most 50 tags"):
        for arn in (SHOP, ARN + "rule/shop/r0"):
            aws.tag_resource(ResourceARN=arn, Tags=TAGS[1:])
            refused(
                "LimitExceeded", "50", aws.tag_resource, ResourceARN=arn, Tags=[{"Key": str(n), "Value": ""} for n in range(49)]
            )
            has(aws.list_tags_for_resource(ResourceARN=arn), Tags=TAGS)
            aws.untag_resource(ResourceARN=arn, TagKeys=["a"])
            has(aws.list_tags_for_resource(ResourceARN=arn), Tags=TAGS[1:])
    with case("pages leave nothing out, also while their rules are deleted"):
        for name in ("r3", "r1", "other", "r2"):
            aws.put_rule(Name=name, EventBusName=SHOP, EventPattern=PATTERN)
        pages = []
        for page in aws.get_paginator("list_rules").paginate(EventBusName="shop", NamePrefix="r", Limit=2):
            pages.append([rule["Name"] for rule in page["Rules"]])
            aws.delete_rule(Name=pages[-1][-1], EventBusName="shop")
        equal(pages, [["r0", "r1"], ["r2", "r3"]], "the pages")
        refused("Validation", "NextToken", aws.list_rules, NextToken="2")
    with case("TestEventPattern judges an event"):
        for source in ("shop", "other"):
            has(aws.test_event_pattern(EventPattern=PATTERN, Event=f'{{"source":"{source}"}}'), Result=source == "shop")
        refused("InvalidEventPattern", "line 1", aws.test_event_pattern, EventPattern="[", Event="{}")
        refused("Validation", "Event", aws.test_event_pattern, EventPattern=PATTERN, Event="{")


def deliveries(node: Node, default: Bus, aws: Any) -> None:
    with case("an event passes a second bus, and reaches the topic of a queue in its envelope"):
        route(aws, "web", SHOP)
        route(aws, "web", QUEUE + "orders", "shop")
        ids = publish(aws, entry("other"), entry("web", total=2**63 - 1) | {"Time": 86400, "Resources": ["a"]})
        expected = {"version": "0", "id": ids[1], "detail-type": "order", "source": "web", "account": "000000000000"}
        expected |= {"time": "1970-01-02T00:00:00Z", "region": "us-east-1", "resources": ["a"], "detail": {"total": 2**63 - 1}}
        equal(received(node, "orders", 1), [expected], "the events")
        has(aws.list_rule_names_by_target(TargetArn=QUEUE + "orders", EventBusName="shop"), RuleNames=["web"])
    with case("targets transform events, and come back as they were put"):
        transformer = {"InputPathsMap": {"who": "$.detail.who"}, "InputTemplate": '{"text": "<who> in <aws.events.rule-name>"}'}
        forms = [{"Input": "[1]", "RoleArn": ROLE}, {"InputPath": "$.detail"}, {"InputTransformer": transformer}]
        targets = [{"Id": str(at), "Arn": f"{QUEUE}form-{at}", **form} for at, form in enumerate(forms)]
        route(aws, "shop", SHOP)
        aws.put_targets(Rule="shop", Targets=targets)
        aws.put_rule(Name="shop", EventPattern=PATTERN)
        has(aws.get_paginator("list_targets_by_rule").paginate(Rule="shop", Limit=2).build_full_result(), Targets=targets)
        default.publish(event(1, data={"who": 'A"'}))
        equal(
            [received(node, f"form-{at}", 1)[0] for at in range(3)], [[1], {"who": 'A"'}, {"text": 'A" in shop'}], "the results"
        )
    with case("one target that cannot work fails the whole request"):
        for error, words, members in [
            ("Validation", "function:f", {"Arn": "arn:aws:lambda:us-east-1:000000000000:function:f"}),
            ("ResourceNotFound", "missing", {"Arn": ARN + "event-bus/missing"}),
            ("ResourceNotFound", "missing", {"Arn": ARN + "api-destination/missing/1"}),
            ("Validation", "own bus", {"Arn": ARN + "event-bus/default"}),
            ("Validation", "_bus_rules", {"Arn": QUEUE + "_bus_rules"}),
            ("Validation", "Input", {"Arn": SHOP, "Input": "1"}),
            ("Validation", "only one", {"Input": "1", "InputPath": "$"}),
            ("Validation", "two targets", {"Id": "good"}),
            ("Validation", "DeadLetterConfig", {"DeadLetterConfig": {"Arn": SHOP}}),
            ("Validation", "own bus", {"DeadLetterConfig": {"Arn": QUEUE + "default"}}),
            ("Validation", "_bus_rules", {"DeadLetterConfig": {"Arn": QUEUE + "_bus_rules"}}),
            ("Validation", "SqsParameters", {"Arn": SHOP, "SqsParameters": {"MessageGroupId": "a"}}),
        ]:
            good = {"Id": "good", "Arn": QUEUE + "orders"}
            refused(error, words, aws.put_targets, Rule="web", Targets=[good, good | {"Id": "bad"} | members])
        has(aws.list_targets_by_rule(Rule="web"), Targets=[{"Id": "1", "Arn": SHOP}])
    with case("each entry has its own result, and a disabled rule misses events"):
        route(aws, "mixed", QUEUE + "mixed")
        aws.disable_rule(Name="mixed")
        publish(aws, entry("mixed"))
        aws.enable_rule(Name="mixed")
        details = ["[1]", '{},"a":{}', '{"a":' * 128 + "1" + "}" * 128]
        changes = [
            {},
            {"Source": ""},
            {"Source": "aws.events"},
            {"EventBusName": "missing"},
            *({"Detail": it} for it in details),
            {},
        ]
        answer = aws.put_events(Entries=[entry("mixed") | change for change in changes])
        codes = ["InvalidArgument", "NotAuthorizedForSourceException", "ResourceNotFoundException", *["MalformedDetail"] * 3]
        equal(
            (answer["FailedEntryCount"], [it.get("ErrorCode") for it in answer["Entries"]]),
            (6, [None, *codes, None]),
            "the codes",
        )
        equal([it["id"] for it in received(node, "mixed", 2)], [answer["Entries"][at]["EventId"] for at in (0, -1)], "the ids")
    with case("a request whose only entry is incomplete succeeds, with a failed entry"):
        for name in ("Source", "DetailType", "Detail"):
            answer = aws.put_events(Entries=[{key: value for key, value in entry("mixed").items() if key != name}])
            equal((answer["FailedEntryCount"], answer["Entries"][0]["ErrorCode"]), (1, "InvalidArgument"), f"without {name}")
    with case("a schedule sends EventBridge's event"):
        refused("Validation", "ScheduleExpression", aws.put_rule, Name="tick", ScheduleExpression="rate(2 seconds)")
        arn = aws.put_rule(Name="tick", ScheduleExpression="rate(1 minute)")["RuleArn"]
        aws.put_targets(Rule="tick", Targets=[{"Id": "1", "Arn": QUEUE + "ticks"}])
        default.call("PUT", "/rules/tick", default.rule("tick")["rule"] | {"schedule": "rate(2 seconds)"})
        has(received(node, "ticks", 1)[0], source="aws.events", resources=[arn], detail={}, **{"detail-type": "Scheduled Event"})
        aws.disable_rule(Name="tick")


def own_rules(shop: Bus, aws: Any) -> None:
    with case("a rule for CloudEvents appears as managed, and only Force removes it"):
        webhook = {"webhook": {"url": f"http://127.0.0.1:{shop.rest.port}/unused"}, "notes": {"eventbridge": 5}}
        shop.put_rule("own", {"topic": "orders"}, {"topic": "default"}, webhook, pattern={"type": ["none"]})
        before, rule, of_rule = shop.rule("own")["rule"], *({name: "own", "EventBusName": "shop"} for name in ("Name", "Rule"))
        has(aws.describe_rule(**rule), ManagedBy="milena")
        arns = [QUEUE + "orders", ARN + "event-bus/default", f"{ARN}webhook/127.0.0.1:{shop.rest.port}"]
        equal([target["Arn"] for target in aws.list_targets_by_rule(**of_rule)["Targets"]], arns, "the targets")
        refused("ManagedRule", "", aws.put_rule, **rule, EventPattern=PATTERN)
        refused("ManagedRule", "", aws.put_targets, **of_rule, Targets=[{"Id": "1", "Arn": arns[0]}])
        refused("ManagedRule", "", aws.remove_targets, **of_rule, Ids=["1"])
        refused("ManagedRule", "", aws.delete_rule, **rule)
        aws.disable_rule(**rule)
        aws.enable_rule(**rule)
        equal(shop.rule("own")["rule"], before, "the rule")
        aws.remove_targets(**of_rule, Ids=["1", "2", "3"], Force=True)
        aws.delete_rule(**rule, Force=True)
