package wire;

import static wire.Streams.describing;
import static wire.Streams.heartbeat;
import static wire.Streams.internal;
import static wire.Streams.join;
import static wire.Streams.reading;
import static wire.Streams.withoutTasks;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.*;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData.*;
import org.apache.kafka.common.protocol.ApiKeys;

/** Streams groups, case by case: refusals, topics, statuses, limits, other kinds of group, descriptions of topologies. */
final class StreamsCases {
    private static final Subtopology PLAIN = reading("0", "in2");
    private final Streams streams;
    private final Exchange exchange;

    StreamsCases(Streams streams) {
        this.streams = streams;
        this.exchange = streams.exchange;
    }

    void ask() throws IOException {
        streams.set("delayed", "streams.initial.rebalance.delay.ms=600000");
        streams.set("slow", "streams.assignment.interval.ms=15000", "streams.heartbeat.interval.ms=6000");
        streams.settle();
        refusedRequests();
        refusedTopologies();
        life();
        topics();
        statuses();
        otherKinds();
        staticMembers();
        tags();
        descriptions();
    }

    private void refusedRequests() throws IOException {
        exchange.each(ApiKeys.STREAMS_GROUP_HEARTBEAT, "of nothing", v -> new StreamsGroupHeartbeatRequestData());
        streams.beat("without a group", join(" ", "m", PLAIN));
        streams.beat("without a member", join("refused", "", PLAIN));
        streams.beat("with an empty rack", join("refused", "m", PLAIN).setRackId(""));
        streams.beat("with an empty instance", join("refused", "m", PLAIN).setInstanceId(""));
        streams.beat("without a timeout", join("refused", "m", PLAIN).setRebalanceTimeoutMs(-1));
        streams.beat("without a topology", join("refused", "m").setTopology(null));
        streams.beat("without lists", join("refused", "m", PLAIN).setStandbyTasks(null));
        streams.beat("joins with tasks", join("refused", "m", PLAIN).setActiveTasks(tasks("0", 0)));
        streams.beat("with a late topology", join("refused", "m", PLAIN).setMemberEpoch(1));
        streams.beat("with one list", heartbeat("refused", "m", 1).setActiveTasks(List.of()));
        streams.beat("with an offset twice", join("refused", "m", PLAIN).setTaskOffsets(List.of(new TaskOffset(), new TaskOffset())));
        for (int epoch : new int[] {-3, -2, -1, 1}) {
            streams.beat("of a stranger in epoch " + epoch, heartbeat("refused", "m", epoch));
        }
    }

    private void refusedTopologies() throws IOException {
        refuse("a pattern", reading("0").setSourceTopicRegex(List.of("in.*")));
        refuse("a topic of the brokers", reading("0", "__consumer_offsets"));
        refuse("an impossible name", reading("0", "a b"));
        refuse("no input", reading("0"));
        refuse("a fixed changelog", reading("0", "in2").setStateChangelogTopics(List.of(new TopicInfo().setName("c").setPartitions(2))));
        refuse("no writer", reading("0").setRepartitionSourceTopics(internal("r")));
        refuse("a loop", reading("0").setRepartitionSourceTopics(internal("r")).setRepartitionSinkTopics(List.of("r")));
        refuse("an id twice", PLAIN, PLAIN);
        refuse("a wrong index", reading("0", "in2").setCopartitionGroups(List.of(new CopartitionGroup().setSourceTopics(List.of((short) 1)))));
        exchange.each(ApiKeys.STREAMS_GROUP_DESCRIBE, "no group", v -> describing("refused"));
        streams.describe("no name", "");
    }

    private void refuse(String title, Subtopology... parts) throws IOException {
        streams.beat("of a topology with " + title, join("refused", "m", parts));
    }

    private void life() throws IOException {
        exchange.each(ApiKeys.STREAMS_GROUP_HEARTBEAT, "joins", v -> join("life", "one", PLAIN).setRackId("rack"));
        streams.beat("in a later epoch", heartbeat("life", "one", 3));
        streams.beat("with a task too many", withoutTasks(heartbeat("life", "one", 2)).setActiveTasks(tasks("0", 2)));
        streams.beat("with another subtopology", withoutTasks(heartbeat("life", "one", 2)).setStandbyTasks(tasks("1", 0)));
        streams.beat("with another topology", join("life", "two", reading("0", "in3")));
        exchange.each(ApiKeys.STREAMS_GROUP_DESCRIBE, "stable", v -> describing("life").setIncludeAuthorizedOperations(true));
        exchange.last(ApiKeys.STREAMS_GROUP_DESCRIBE, "named twice", describing("life").setGroupIds(List.of("life", "", "life")));
        for (int version : new int[] {8, 9}) {
            streams.commit("of a member", version, "life", "one", 2, "in2", 0);
            streams.commit("of an operator", version, "life", "", -1, "in2", 0);
        }
        offsets("of a member", "life", "one", 2);
        offsets("in another epoch", "life", "one", 1);
        offsets("of a stranger", "life", "two", 2);
        delete("with a member", "life");
        streams.beat("leaves", heartbeat("life", "one", -1));
        streams.beat("leaves twice", heartbeat("life", "one", -1));
        streams.describe("empty", "life");
        streams.beat("with another topology in an empty group", join("life", "two", reading("0", "in3")));
        delete("empty", "life");
        streams.describe("deleted", "life");
        for (int member = 0; member <= 10; member++) {
            streams.beat("fills the group", join("full", "m" + member, reading("0", "nowhere")));
        }
        streams.beat("joins a full group again", join("full", "m0", reading("0", "nowhere")));
    }

    private void topics() throws IOException {
        var log = new TopicInfo().setName("app-log").setTopicConfigs(List.of(new KeyValue().setKey("cleanup.policy").setValue("compact")));
        int epoch = streams.beat("without its source", join("app", "m", reading("0", "late").setRepartitionSinkTopics(List.of("app-by-key")),
            reading("1").setRepartitionSourceTopics(internal("app-by-key")).setStateChangelogTopics(List.of(log)))).memberEpoch();
        streams.describe("not ready", "app");
        exchange.last(ApiKeys.LIST_GROUPS, "not ready", new ListGroupsRequestData().setStatesFilter(List.of("not_ready")));
        Topics.make(exchange, "late", 3);
        epoch = settled("without internal topics", epoch);
        Topics.served(exchange, "app-log", 3);
        epoch = settled("with all topics", epoch);
        var settings = new DescribeConfigsRequestData.DescribeConfigsResource().setResourceType((byte) 2).setResourceName("app-log");
        exchange.last(ApiKeys.DESCRIBE_CONFIGS, "of a changelog",
            new DescribeConfigsRequestData().setResources(List.of(settings.setConfigurationKeys(List.of("cleanup.policy")))));
        streams.describe("ready", "app");
        Topics.remove(exchange, "late");
        epoch = settled("after its source was deleted", epoch);
        Topics.make(exchange, "late", 4);
        settled("with a wider source", epoch);
        streams.describe("with a wider source", "app");
        var joined = List.of(new CopartitionGroup().setSourceTopics(List.of((short) 0, (short) 1)));
        streams.beat("of unequal topics", join("unequal", "m", reading("0", "in2", "in3").setCopartitionGroups(joined)));
        var wide = new TopicInfo().setName("wide").setReplicationFactor((short) 9);
        streams.beat("of a topic that cannot be made", join("wide", "m", reading("0", "in2").setStateChangelogTopics(List.of(wide))));
        exchange.until(ApiKeys.STREAMS_GROUP_HEARTBEAT, heartbeat("wide", "m", 2),
            (StreamsGroupHeartbeatResponseData told) -> told.status().get(0).statusDetail().contains("9"));
    }

    private int settled(String title, int epoch) throws IOException {
        streams.settle();
        return streams.beat(title, heartbeat("app", "m", epoch)).memberEpoch();
    }

    private void statuses() throws IOException {
        for (String group : List.of("delayed", "slow")) {
            streams.beat(group, join(group, "one", PLAIN));
            streams.beat(group, join(group, "two", PLAIN));
            streams.describe(group, group);
        }
        for (int epoch : new int[] {1, 0, 2}) {
            var request = join("epochs", "m" + epoch, PLAIN);
            request.topology().setEpoch(epoch);
            streams.beat("with topology epoch " + epoch, request);
        }
        streams.beat("joins to stop", join("stop", "one", PLAIN));
        streams.beat("stops the application", heartbeat("stop", "one", 2).setShutdownApplication(true));
        streams.beat("is stopped", join("stop", "two", PLAIN));
        streams.beat("has stopped", heartbeat("stop", "one", -1));
        streams.beat("has stopped", heartbeat("stop", "two", -1));
        streams.beat("starts again", join("stop", "three", PLAIN));
        streams.beat("will not revoke", join("stuck", "one", PLAIN).setRebalanceTimeoutMs(1));
        streams.beat("waits", join("stuck", "two", PLAIN));
        streams.beat("has to revoke", heartbeat("stuck", "one", 2));
        exchange.until(ApiKeys.STREAMS_GROUP_DESCRIBE, describing("stuck"),
            (StreamsGroupDescribeResponseData told) -> told.groups().get(0).members().size() == 1);
        streams.beat("gets the tasks of a fenced member", heartbeat("stuck", "two", 3));
    }

    /** From classic to streams and back: only without members, and with the offsets. */
    private void otherKinds() throws IOException {
        var classic = new JoinGroupRequestData().setGroupId("moved").setProtocolType("consumer").setSessionTimeoutMs(30_000);
        classic.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("stream"));
        classic.setRebalanceTimeoutMs(30_000);
        streams.commit("before any member", 9, "moved", "", -1, "in2", 1);
        var member = (JoinGroupResponseData) exchange.tell(ApiKeys.JOIN_GROUP, 3, "classic", classic);
        streams.beat("of a classic group with members", join("moved", "m", PLAIN));
        streams.describe("a classic group", "moved");
        exchange.tell(ApiKeys.LEAVE_GROUP, 2, "classic", new LeaveGroupRequestData().setGroupId("moved").setMemberId(member.memberId()));
        streams.beat("of an empty classic group, refused", join("moved", "m", reading("0")));
        exchange.last(ApiKeys.LIST_GROUPS, "still classic", new ListGroupsRequestData().setTypesFilter(List.of("classic")));
        streams.beat("of an empty classic group", join("moved", "m", PLAIN));
        offsets("of what was a classic group", "moved", null, -1);
        exchange.tell(ApiKeys.JOIN_GROUP, 3, "of a streams group with members", classic);
        exchange.last(ApiKeys.DESCRIBE_GROUPS, "a streams group", new DescribeGroupsRequestData().setGroups(List.of("moved")));
        streams.beat("leaves for good", heartbeat("moved", "m", -1));
        var consumer = new ConsumerGroupHeartbeatRequestData().setMemberId("m").setRebalanceTimeoutMs(30_000)
            .setSubscribedTopicNames(List.of("nowhere")).setTopicPartitions(List.of());
        exchange.last(ApiKeys.CONSUMER_GROUP_HEARTBEAT, "of an empty streams group", consumer.setGroupId("moved"));
        exchange.tell(ApiKeys.JOIN_GROUP, 3, "of an empty streams group", classic);
        offsets("of what was a streams group", "moved", null, -1);
        exchange.last(ApiKeys.CONSUMER_GROUP_HEARTBEAT, "makes a consumer group", consumer.setGroupId("consumers"));
        streams.beat("of a consumer group", join("consumers", "m", PLAIN));
        exchange.each(ApiKeys.LIST_GROUPS, "all kinds", v -> new ListGroupsRequestData());
    }

    private void staticMembers() throws IOException {
        streams.beat("static", join("static", "one", PLAIN).setInstanceId("i"));
        streams.beat("static, a second process", join("static", "two", PLAIN).setInstanceId("i"));
        streams.beat("static, the same member", join("static", "one", PLAIN).setInstanceId("i"));
        streams.beat("static, unknown", heartbeat("static", "one", 2).setInstanceId("j"));
        streams.beat("static, goes away", heartbeat("static", "one", -2).setInstanceId("i"));
        streams.describe("static, away", "static");
        streams.beat("static, returns", join("static", "two", PLAIN).setInstanceId("i").setProcessId("one"));
        streams.beat("static, replaced", heartbeat("static", "one", 2).setInstanceId("i"));
        streams.beat("static, replaced, leaves", heartbeat("static", "one", -1).setInstanceId("i"));
    }

    private void tags() throws IOException {
        streams.beat("before tags", join("tags", "m", PLAIN));
        streams.set("tags", "streams.rack.aware.assignment.tags=zone,row", "streams.acceptable.recovery.lag=5");
        streams.settle();
        var zone = new KeyValue().setKey("zone").setValue("a");
        exchange.each(ApiKeys.STREAMS_GROUP_HEARTBEAT, "without tags", v -> heartbeat("tags", "m", 2 + v));
        streams.beat("with tags", heartbeat("tags", "m", 3).setClientTags(List.of(zone, zone.duplicate().setKey("row"))));
        streams.describe("with tags", "tags");
    }

    private void descriptions() throws IOException {
        var source = new TopologyDescriptionNode().setName("read").setNodeType((byte) 1).setSourceTopics(List.of("in2"))
            .setStores(List.of("counts")).setSinkTopic("out").setSuccessors(List.of("count"));
        var processor = source.duplicate().setName("count").setNodeType((byte) 2);
        var nodes = List.of(source, processor, source.duplicate().setName("write").setNodeType((byte) 3));
        var description = new TopologyDescription().setSubtopologies(List.of(new TopologyDescriptionSubtopology().setNodes(nodes)))
            .setGlobalStores(List.of(new TopologyDescriptionGlobalStore().setSource(source).setProcessor(processor)));
        var update = new StreamsGroupTopologyDescriptionUpdateRequestData().setGroupId("told").setMemberId("m").setTopologyDescription(description);
        ApiKeys api = ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE;
        exchange.last(api, "of no group", update);
        streams.beat("is asked for a description", join("told", "m", PLAIN));
        exchange.last(ApiKeys.STREAMS_GROUP_DESCRIBE, "without a description", describing("told").setIncludeTopologyDescription(true));
        exchange.last(api, "of nobody", update.duplicate().setMemberId(""));
        exchange.last(api, "of a stranger", update.duplicate().setMemberId("other"));
        exchange.last(api, "of another epoch", update.duplicate().setTopologyEpoch(1));
        exchange.last(api, "stored", update);
        source.setNodeType((byte) 9);
        exchange.last(api, "with an unknown type", update);
        exchange.last(ApiKeys.STREAMS_GROUP_DESCRIBE, "with a description", describing("told").setIncludeTopologyDescription(true));
        streams.beat("has described", heartbeat("told", "m", -1));
        delete("with a description", "told");
    }

    private void offsets(String title, String group, String member, int epoch) throws IOException {
        var asked = new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId(group).setMemberId(member).setMemberEpoch(epoch);
        exchange.tell(ApiKeys.OFFSET_FETCH, 9, title, new OffsetFetchRequestData().setGroups(List.of(asked.setTopics(null))));
    }

    private void delete(String title, String group) throws IOException {
        var offsets = new OffsetDeleteRequestData().setGroupId(group);
        for (String topic : List.of("in2", "in3")) {
            offsets.topics().add(new OffsetDeleteRequestData.OffsetDeleteRequestTopic().setName(topic)
                .setPartitions(List.of(new OffsetDeleteRequestData.OffsetDeleteRequestPartition())));
        }
        exchange.last(ApiKeys.OFFSET_DELETE, title, offsets);
        exchange.last(ApiKeys.DELETE_GROUPS, title, new DeleteGroupsRequestData().setGroupsNames(List.of(group)));
    }

    private static List<TaskIds> tasks(String subtopology, Integer... partitions) {
        return List.of(new TaskIds().setSubtopologyId(subtopology).setPartitions(List.of(partitions)));
    }
}
