package wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;

/**
 * Streams groups (KIP-1071), against one broker that assigns at once. The topics in1 to in7 have as many partitions as their names say.
 *
 * <p>Arguments: those of {@link Exchange#of}, and the number of random groups.
 */
public final class Streams {
    final Exchange exchange;

    private Streams(Exchange exchange) {
        this.exchange = exchange;
    }

    public static void main(String[] arguments) throws Exception {
        Streams streams = new Streams(Exchange.of(arguments));
        streams.prepare();
        new StreamsCases(streams).ask();
        StreamsRandom.ask(streams, Integer.parseInt(arguments[2]));
        streams.records();
        System.out.flush();
    }

    private void prepare() throws IOException {
        for (int partitions = 1; partitions <= 7; partitions++) {
            Topics.make(exchange, "in" + partitions, partitions);
        }
        exchange.until(ApiKeys.FIND_COORDINATOR, new FindCoordinatorRequestData().setCoordinatorKeys(List.of("g")),
            (FindCoordinatorResponseData found) -> found.coordinators().get(0).errorCode() == 0);
        exchange.until(ApiKeys.STREAMS_GROUP_DESCRIBE, describing("g"),
            (StreamsGroupDescribeResponseData told) -> told.groups().get(0).errorCode() == Errors.GROUP_ID_NOT_FOUND.code());
    }

    /** The bytes of the last record of each key, without the hash of the topics, which have random ids, and without times. */
    private void records() throws IOException {
        var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(50 << 20);
        var topic = new FetchRequestData.FetchTopic().setTopic("__consumer_offsets").setPartitions(List.of(partition));
        var last = new TreeMap<String, String>();
        for (long end = 1; partition.fetchOffset() < end;) {
            var fetched = (FetchResponseData) exchange.ask(ApiKeys.FETCH, 12, new FetchRequestData().setTopics(List.of(topic)));
            var read = fetched.responses().get(0).partitions().get(0);
            end = read.highWatermark();
            for (var record : ((MemoryRecords) read.records()).records()) {
                partition.setFetchOffset(record.offset() + 1);
                short type = record.key().getShort();
                byte[] value = record.hasValue() ? Utils.toArray(record.value()) : new byte[0];
                if ((type == 17 || type == 20) && value.length > 14) {
                    ByteBuffer.wrap(value).putLong(type == 17 ? 6 : value.length - 8, 0);
                }
                if (type >= 17) {
                    last.put(Utils.utf8(record.key()), HexFormat.of().formatHex(value));
                }
            }
        }
        last.forEach((key, value) -> exchange.print("records", key.charAt(1), key, exchange.normal.word(value)));
    }

    /** Sets settings of a group. They apply when a topic that is made afterwards is served. */
    void set(String group, String... settings) throws IOException {
        var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource().setResourceType((byte) 32).setResourceName(group);
        for (String setting : settings) {
            String[] parts = setting.split("=");
            resource.configs().add(new IncrementalAlterConfigsRequestData.AlterableConfig().setName(parts[0]).setValue(parts[1]));
        }
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        exchange.last(ApiKeys.INCREMENTAL_ALTER_CONFIGS, group, request);
    }

    /** Waits until the coordinator knows all earlier changes of metadata. */
    void settle() throws IOException {
        Topics.make(exchange, "mark" + exchange.nextCorrelation(), 1);
    }

    void commit(String title, int version, String group, String member, int epoch, String topic, int partition) throws IOException {
        var offset = new OffsetCommitRequestData.OffsetCommitRequestPartition().setPartitionIndex(partition).setCommittedOffset(7);
        var topics = List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(topic).setPartitions(List.of(offset)));
        exchange.tell(ApiKeys.OFFSET_COMMIT, version, title,
            new OffsetCommitRequestData().setGroupId(group).setMemberId(member).setGenerationIdOrMemberEpoch(epoch).setTopics(topics));
    }

    void describe(String title, String group) throws IOException {
        exchange.last(ApiKeys.STREAMS_GROUP_DESCRIBE, title, describing(group));
    }

    static StreamsGroupDescribeRequestData describing(String group) {
        return new StreamsGroupDescribeRequestData().setGroupIds(List.of(group));
    }

    StreamsGroupHeartbeatResponseData beat(String title, StreamsGroupHeartbeatRequestData request) throws IOException {
        return (StreamsGroupHeartbeatResponseData) exchange.last(ApiKeys.STREAMS_GROUP_HEARTBEAT, title, request);
    }

    static StreamsGroupHeartbeatRequestData heartbeat(String group, String member, int epoch) {
        return new StreamsGroupHeartbeatRequestData().setGroupId(group).setMemberId(member).setMemberEpoch(epoch);
    }

    static StreamsGroupHeartbeatRequestData withoutTasks(StreamsGroupHeartbeatRequestData request) {
        return request.setActiveTasks(List.of()).setStandbyTasks(List.of()).setWarmupTasks(List.of());
    }

    static StreamsGroupHeartbeatRequestData join(String group, String member, Subtopology... parts) {
        return withoutTasks(heartbeat(group, member, 0)).setRebalanceTimeoutMs(3_600_000).setProcessId(member)
            .setEndpointInformationEpoch(-1).setTopology(new Topology().setSubtopologies(List.of(parts)));
    }

    static Subtopology reading(String id, String... topics) {
        return new Subtopology().setSubtopologyId(id).setSourceTopics(List.of(topics));
    }

    static List<TopicInfo> internal(String... names) {
        return Stream.of(names).map(name -> new TopicInfo().setName(name)).toList();
    }
}
