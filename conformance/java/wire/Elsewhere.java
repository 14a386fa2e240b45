package wire;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Requests that reach a broker of a cluster that is not the one to answer them: a follower, or not the coordinator.
 *
 * <p>Arguments: those of {@link Exchange#of}, with three ports. A follower answers consumers since version 11 of Fetch.
 */
public final class Elsewhere {
    private static final String TOPIC = "elsewhere";
    private static final String GROUP = "elsewhere";

    private final Exchange exchange;
    private final Uuid id;
    private String where;

    private Elsewhere(Exchange exchange) throws IOException {
        this.exchange = exchange;
        this.id = Topics.make(exchange, TOPIC, 2);
        exchange.normal.place("__consumer_offsets", 4);
        exchange.normal.place("__transaction_state", 4);
    }

    public static void main(String[] arguments) throws Exception {
        Elsewhere cases = new Elsewhere(Exchange.of(arguments));
        cases.exchange.ask(ApiKeys.PRODUCE, 13, Batches.produce(13, -1, TOPIC, cases.id, 0, Batches.plain(3)));
        for (int places = 0; places < cases.exchange.ports.size(); places++) {
            cases.exchange.goAstray(places);
            cases.where = ", " + places + " away";
            cases.cluster();
            if (places > 0) {
                cases.partitions();
                cases.groups();
                cases.transactions();
            }
        }
        System.out.flush();
    }

    /** What every broker answers alike. */
    private void cluster() throws IOException {
        exchange.each(ApiKeys.DESCRIBE_CLUSTER, "the cluster" + where, v -> new DescribeClusterRequestData());
        exchange.each(ApiKeys.METADATA, "some topics" + where, v -> new MetadataRequestData().setTopics(List.of(
            new MetadataRequestTopic().setName(TOPIC), new MetadataRequestTopic().setName("__consumer_offsets"),
            new MetadataRequestTopic().setName("__transaction_state"))).setAllowAutoTopicCreation(v < 4));
        exchange.each(ApiKeys.DESCRIBE_TOPIC_PARTITIONS, "a topic" + where, v -> new DescribeTopicPartitionsRequestData()
            .setTopics(List.of(new DescribeTopicPartitionsRequestData.TopicRequest().setName(TOPIC))));
        for (byte type = 0; type <= 1; type++) {
            var found = new FindCoordinatorRequestData().setKeyType(type).setCoordinatorKeys(List.of(GROUP));
            exchange.until(ApiKeys.FIND_COORDINATOR, found,
                (FindCoordinatorResponseData answer) -> answer.coordinators().get(0).errorCode() == 0);
            byte kind = type;
            exchange.each(ApiKeys.FIND_COORDINATOR, "of type " + type + where, v -> {
                var request = new FindCoordinatorRequestData().setKeyType(v < 1 ? 0 : kind);
                return v < 4 ? request.setKey(GROUP) : request.setCoordinatorKeys(List.of(GROUP, "another"));
            });
        }
    }

    private void partitions() throws IOException {
        for (int acks : new int[] {-1, 1}) {
            exchange.each(ApiKeys.PRODUCE, "acks " + acks + where, v -> Batches.produce(v, acks, TOPIC, id, 0, Batches.plain(1)));
        }
        exchange.until(ApiKeys.FETCH, fetch(Exchange.latest(ApiKeys.FETCH), 0), (FetchResponseData answer) ->
            answer.responses().get(0).partitions().get(0).highWatermark() == 3);
        for (long offset : new long[] {0, 2, 3, 4}) {
            exchange.each(ApiKeys.FETCH, "from " + offset + where, v -> fetch(v, offset));
        }
        exchange.each(ApiKeys.FETCH, "from the same rack" + where, v -> v < 11 ? null : fetch(v, 0).setRackId("here"));
        exchange.each(ApiKeys.FETCH, "of a session" + where, v -> v < 7 ? null : fetch(v, 0).setSessionEpoch(0));
        for (int replica : new int[] {-1, -2}) {
            for (long time : new long[] {-1, -2, Batches.THEN}) {
                exchange.each(ApiKeys.LIST_OFFSETS, "time " + time + " by replica " + replica + where, v ->
                    new ListOffsetsRequestData().setReplicaId(replica).setTopics(List.of(new ListOffsetsTopic().setName(TOPIC)
                        .setPartitions(List.of(new ListOffsetsPartition().setPartitionIndex(0).setTimestamp(time))))));
            }
            exchange.each(ApiKeys.OFFSET_FOR_LEADER_EPOCH, "by replica " + replica + where, v -> {
                var partition = new OffsetForLeaderPartition().setPartition(0).setLeaderEpoch(0).setCurrentLeaderEpoch(-1);
                var request = new OffsetForLeaderEpochRequestData().setReplicaId(v < 3 ? -2 : replica);
                request.topics().mustAdd(new OffsetForLeaderTopic().setTopic(TOPIC).setPartitions(List.of(partition)));
                return request;
            });
        }
        exchange.each(ApiKeys.DELETE_RECORDS, "of a follower" + where, v -> new DeleteRecordsRequestData().setTimeoutMs(1_000)
            .setTopics(List.of(new DeleteRecordsTopic().setName(TOPIC)
                .setPartitions(List.of(new DeleteRecordsPartition().setPartitionIndex(0).setOffset(1))))));
        exchange.each(ApiKeys.DESCRIBE_PRODUCERS, "of a follower" + where, v -> new DescribeProducersRequestData()
            .setTopics(new DescribeProducersRequestData.TopicRequestCollection(
                List.of(new DescribeProducersRequestData.TopicRequest().setName(TOPIC).setPartitionIndexes(List.of(0))))));
    }

    private FetchRequestData fetch(int version, long offset) {
        return FetchCases.request(FetchCases.topic(version, TOPIC, id, FetchCases.partition(0, offset))).setSessionEpoch(-1);
    }

    private void groups() throws IOException {
        exchange.each(ApiKeys.JOIN_GROUP, "somebody new" + where, v -> {
            var request = new JoinGroupRequestData().setGroupId(GROUP).setProtocolType("consumer").setSessionTimeoutMs(10_000);
            request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range").setMetadata(new byte[1]));
            return request.setRebalanceTimeoutMs(10_000);
        });
        exchange.each(ApiKeys.SYNC_GROUP, "a member" + where, v -> {
            var request = new SyncGroupRequestData().setGroupId(GROUP).setMemberId("m").setGenerationId(1);
            return v < 5 ? request : request.setProtocolType("consumer").setProtocolName("range");
        });
        exchange.each(ApiKeys.HEARTBEAT, "a member" + where, v ->
            new HeartbeatRequestData().setGroupId(GROUP).setMemberId("m").setGenerationId(1));
        exchange.each(ApiKeys.LEAVE_GROUP, "a member" + where, v -> {
            var request = new LeaveGroupRequestData().setGroupId(GROUP);
            return v < 3 ? request.setMemberId("m")
                : request.setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId("m")));
        });
        exchange.each(ApiKeys.OFFSET_COMMIT, "of nobody" + where, v -> {
            var partition = new OffsetCommitRequestPartition().setPartitionIndex(0).setCommittedOffset(1);
            var topic = new OffsetCommitRequestTopic().setName(TOPIC).setTopicId(id).setPartitions(List.of(partition));
            return new OffsetCommitRequestData().setGroupId(GROUP).setTopics(List.of(topic));
        });
        exchange.each(ApiKeys.OFFSET_FETCH, "all" + where, v -> v < 2 ? null : v < 8
            ? new OffsetFetchRequestData().setGroupId(GROUP).setTopics(null)
            : new OffsetFetchRequestData().setGroups(List.of(new OffsetFetchRequestGroup().setGroupId(GROUP).setTopics(null))));
        exchange.each(ApiKeys.OFFSET_DELETE, "nothing" + where, v -> new OffsetDeleteRequestData().setGroupId(GROUP));
        exchange.each(ApiKeys.DESCRIBE_GROUPS, "a group" + where, v -> new DescribeGroupsRequestData().setGroups(List.of(GROUP)));
        exchange.each(ApiKeys.DELETE_GROUPS, "a group" + where, v -> new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP)));
        exchange.each(ApiKeys.LIST_GROUPS, "all" + where, v -> new ListGroupsRequestData());
        exchange.each(ApiKeys.CONSUMER_GROUP_HEARTBEAT, "somebody new" + where, v -> new ConsumerGroupHeartbeatRequestData()
            .setGroupId(GROUP).setMemberId("m").setRebalanceTimeoutMs(10_000).setSubscribedTopicNames(List.of(TOPIC))
            .setTopicPartitions(List.of()));
        exchange.each(ApiKeys.CONSUMER_GROUP_DESCRIBE, "a group" + where, v ->
            new ConsumerGroupDescribeRequestData().setGroupIds(List.of(GROUP)));
    }

    private void transactions() throws IOException {
        exchange.each(ApiKeys.INIT_PRODUCER_ID, "of a transactional id" + where, v ->
            new InitProducerIdRequestData().setTransactionalId(GROUP).setTransactionTimeoutMs(10_000));
        exchange.each(ApiKeys.ADD_PARTITIONS_TO_TXN, "one" + where, v -> {
            var topics = new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection();
            topics.mustAdd(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic().setName(TOPIC).setPartitions(List.of(0)));
            if (v < 4) {
                return new AddPartitionsToTxnRequestData().setV3AndBelowTransactionalId(GROUP).setV3AndBelowProducerId(5)
                    .setV3AndBelowTopics(topics);
            }
            var request = new AddPartitionsToTxnRequestData();
            request.transactions().mustAdd(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction()
                .setTransactionalId(GROUP).setProducerId(5).setTopics(topics));
            return request;
        });
        exchange.each(ApiKeys.ADD_OFFSETS_TO_TXN, "of a group" + where, v ->
            new AddOffsetsToTxnRequestData().setTransactionalId(GROUP).setProducerId(5).setGroupId(GROUP));
        exchange.each(ApiKeys.END_TXN, "a commit" + where, v ->
            new EndTxnRequestData().setTransactionalId(GROUP).setProducerId(5).setCommitted(true));
        exchange.each(ApiKeys.DESCRIBE_TRANSACTIONS, "one" + where, v ->
            new DescribeTransactionsRequestData().setTransactionalIds(List.of(GROUP)));
        exchange.each(ApiKeys.LIST_TRANSACTIONS, "all" + where, v -> new ListTransactionsRequestData());
    }
}
