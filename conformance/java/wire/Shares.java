package wire;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Share groups (KIP-932), against one broker that assigns at once: the lives of groups and their offsets.
 *
 * <p>Arguments: those of {@link Exchange#of}.
 */
public final class Shares {
    final Exchange exchange;

    private Shares(Exchange exchange) {
        this.exchange = exchange;
    }

    public static void main(String[] arguments) throws Exception {
        Shares shares = new Shares(Exchange.of(arguments));
        Uuid id = Topics.make(shares.exchange, "jobs", 3);
        shares.coordinators(id);
        shares.refused();
        shares.life();
        shares.offsets();
        shares.otherKinds();
        new ShareFetchCases(shares).ask();
        new ShareStateCases(shares.exchange, id).ask();
        System.out.flush();
    }

    /** Both internal topics have one partition. */
    private void coordinators(Uuid id) throws IOException {
        String key = "g:" + id + ":0";
        for (int type : new int[] {0, 2}) {
            exchange.until(ApiKeys.FIND_COORDINATOR, find(type, key), (FindCoordinatorResponseData found) -> found.coordinators().get(0).errorCode() == 0);
        }
        exchange.until(ApiKeys.SHARE_GROUP_DESCRIBE, new ShareGroupDescribeRequestData().setGroupIds(List.of("g")),
            (ShareGroupDescribeResponseData told) -> told.groups().get(0).errorCode() == Errors.GROUP_ID_NOT_FOUND.code());
        exchange.until(ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY, ShareStateCases.summary("g", id, 0),
            (ReadShareGroupStateSummaryResponseData told) -> told.results().get(0).partitions().get(0).errorCode() == 0);
        for (String name : List.of("g:" + new Uuid(5, 5) + ":0", "a:b:" + new Uuid(5, 5) + ":0", "g", "g:id:0", ":" + new Uuid(5, 5) + ":0")) {
            exchange.each(ApiKeys.FIND_COORDINATOR, "of the share partition " + name, v -> find(2, name));
        }
    }

    private static FindCoordinatorRequestData find(int type, String key) {
        return new FindCoordinatorRequestData().setKeyType((byte) type).setCoordinatorKeys(List.of(key));
    }

    private void refused() throws IOException {
        beat("of nothing", new ShareGroupHeartbeatRequestData());
        beat("without a group", join("", "m", "jobs"));
        beat("without a member", join("refused", "", "jobs"));
        beat("of a member with a long id", join("refused", "m".repeat(37), "jobs"));
        beat("with an empty rack", join("refused", "m", "jobs").setRackId(" "));
        beat("without topics", join("refused", "m"));
        beat("in an impossible epoch", heartbeat("refused", "m", -2));
        beat("of a stranger", heartbeat("refused", "m", 1));
        beat("of a stranger that leaves", heartbeat("refused", "m", -1));
        for (String group : List.of("refused", "")) {
            describe("no group", group);
            offsetsOf("no group", group, "jobs");
            delete("of no group", group, "jobs");
        }
        alter("of no group", "", "jobs", 0, 0);
    }

    private void life() throws IOException {
        String group = "life";
        int epoch = beat("joins", join(group, "one", "jobs").setRackId("rack")).memberEpoch();
        initialized(group, 3);
        int before = epoch;
        epoch = beat("gets its partitions", heartbeat(group, "one", epoch)).memberEpoch();
        beat("lives", heartbeat(group, "one", epoch));
        beat("in the epoch before", heartbeat(group, "one", before));
        beat("in a later epoch", heartbeat(group, "one", epoch + 1));
        beat("another member", heartbeat(group, "two", epoch));
        epoch = beat("joins twice", join(group, "one", "jobs")).memberEpoch();
        describe("of one", group);
        offsetsOf("before a fetch", group, "jobs");
        epoch = beat("of a topic that is not there", join(group, "one", "nowhere").setMemberEpoch(epoch)).memberEpoch();
        beat("a second member", join(group, "two", "jobs", "nowhere"));
        describe("of two", group);
        for (String type : List.of("share", "Share", "consumer")) {
            exchange.last(ApiKeys.LIST_GROUPS, "of type " + type, new ListGroupsRequestData().setTypesFilter(List.of(type)));
        }
        alter("with members", group, "jobs", 0, 0);
        delete("with members", group, "jobs");
        deleteGroup("a share group with members", group);
        beat("leaves", heartbeat(group, "one", -1));
        beat("leaves twice", heartbeat(group, "one", -1));
        beat("the last one leaves", heartbeat(group, "two", -1));
        describe("empty", group);
        deleteGroup("an empty share group", group);
        describe("deleted", group);
        offsetsOf("deleted", group, "jobs");
    }

    private void offsets() throws IOException {
        String group = "altered";
        produce("behind", Topics.make(exchange, "behind", 2), 10);
        alter("that makes a group", group, "behind", 0, 4);
        describe("made by offsets", group);
        offsetsOf("altered", group, "behind");
        alter("of a partition that is not there", group, "behind", 7, 4);
        alter("of a topic that is not there", group, "nowhere", 0, 4);
        offsetsOf("of a topic that is not there", group, "nowhere");
        delete("of a topic that is not there", group, "nowhere");
        delete("of a topic that it does not read", group, "jobs");
        delete("of its topic", group, "behind");
        offsetsOf("after their deletion", group, "behind");
    }

    /** Names that belong to groups of another kind. */
    private void otherKinds() throws IOException {
        var consumer = new ConsumerGroupHeartbeatRequestData().setMemberId("m").setRebalanceTimeoutMs(30_000)
            .setSubscribedTopicNames(List.of("nowhere")).setTopicPartitions(List.of());
        exchange.last(ApiKeys.CONSUMER_GROUP_HEARTBEAT, "of a share group", consumer.setGroupId("altered"));
        exchange.last(ApiKeys.DESCRIBE_GROUPS, "a share group", new DescribeGroupsRequestData().setGroups(List.of("altered")));
        exchange.last(ApiKeys.CONSUMER_GROUP_DESCRIBE, "a share group", new ConsumerGroupDescribeRequestData().setGroupIds(List.of("altered")));
        var commit = new OffsetCommitRequestTopic().setName("jobs")
            .setPartitions(List.of(new OffsetCommitRequestPartition()));
        exchange.tell(ApiKeys.OFFSET_COMMIT, 9, "of a share group", new OffsetCommitRequestData().setGroupId("altered").setTopics(List.of(commit)));
        exchange.tell(ApiKeys.OFFSET_FETCH, 7, "of a share group", new OffsetFetchRequestData().setGroupId("altered").setTopics(null));
        exchange.last(ApiKeys.OFFSET_DELETE, "of a share group", new OffsetDeleteRequestData().setGroupId("altered"));
        exchange.last(ApiKeys.CONSUMER_GROUP_HEARTBEAT, "makes a consumer group", consumer.setGroupId("consumers"));
        beat("of a consumer group", join("consumers", "m", "jobs"));
        describe("a consumer group", "consumers");
        alter("of a consumer group", "consumers", "jobs", 0, 0);
        delete("of a consumer group", "consumers", "jobs");
    }

    /** Waits until the group has state of so many partitions. */
    void initialized(String group, int partitions) throws IOException {
        exchange.until(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, offsets(group, null), (DescribeShareGroupOffsetsResponseData told) ->
            told.groups().get(0).topics().stream().mapToInt(topic -> topic.partitions().size()).sum() == partitions);
    }

    /** Writes one batch to partition 0. */
    void produce(String topic, Uuid id, int records) throws IOException {
        exchange.ask(ApiKeys.PRODUCE, 12, Batches.produce(12, -1, topic, id, 0, Batches.plain(records)));
    }

    void offsetsOf(String title, String group, String topic) throws IOException {
        var named = new DescribeShareGroupOffsetsRequestTopic().setTopicName(topic).setPartitions(List.of(0));
        exchange.each(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, title, v -> offsets(group, List.of(named)));
        exchange.last(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, title + ", all", offsets(group, null));
    }

    private static DescribeShareGroupOffsetsRequestData offsets(String group, List<DescribeShareGroupOffsetsRequestTopic> topics) {
        var asked = new DescribeShareGroupOffsetsRequestGroup().setGroupId(group).setTopics(topics);
        return new DescribeShareGroupOffsetsRequestData().setGroups(List.of(asked));
    }

    void alter(String title, String group, String topic, int partition, long offset) throws IOException {
        var one = new AlterShareGroupOffsetsRequestPartition().setPartitionIndex(partition).setStartOffset(offset);
        var request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics().add(new AlterShareGroupOffsetsRequestTopic().setTopicName(topic).setPartitions(List.of(one)));
        exchange.last(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, title, request);
    }

    private void delete(String title, String group, String topic) throws IOException {
        var topics = List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName(topic));
        exchange.last(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, title, new DeleteShareGroupOffsetsRequestData().setGroupId(group).setTopics(topics));
    }

    private void deleteGroup(String title, String group) throws IOException {
        exchange.last(ApiKeys.DELETE_GROUPS, title, new DeleteGroupsRequestData().setGroupsNames(List.of(group)));
    }

    private void describe(String title, String group) throws IOException {
        exchange.last(ApiKeys.SHARE_GROUP_DESCRIBE, title, new ShareGroupDescribeRequestData().setGroupIds(List.of(group)).setIncludeAuthorizedOperations(true));
    }

    private ShareGroupHeartbeatResponseData beat(String title, ShareGroupHeartbeatRequestData request) throws IOException {
        return (ShareGroupHeartbeatResponseData) exchange.last(ApiKeys.SHARE_GROUP_HEARTBEAT, title, request);
    }

    private static ShareGroupHeartbeatRequestData heartbeat(String group, String member, int epoch) {
        return new ShareGroupHeartbeatRequestData().setGroupId(group).setMemberId(member).setMemberEpoch(epoch);
    }

    static ShareGroupHeartbeatRequestData join(String group, String member, String... topics) {
        return heartbeat(group, member, 0).setSubscribedTopicNames(List.of(topics));
    }
}
