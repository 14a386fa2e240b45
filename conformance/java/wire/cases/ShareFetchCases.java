package wire;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** ShareFetch and ShareAcknowledge. Each case has a group and a topic of the same name, with three batches of ten records. */
final class ShareFetchCases {
    private static final int GAP = 0, ACCEPT = 1, RELEASE = 2, REJECT = 3, RENEW = 4;

    private final Shares shares;
    private final Exchange exchange;
    private String name;
    private Uuid id;

    ShareFetchCases(Shares shares) {
        this.shares = shares;
        this.exchange = shares.exchange;
    }

    void ask() throws IOException {
        for (int version = 1; version <= Exchange.latest(ApiKeys.SHARE_FETCH); version++) {
            deliveries(version);
        }
        sessions();
        refusedAcknowledgements();
        limits();
        countedOut();
        locks();
        deletedRecords();
    }

    private void deliveries(int version) throws IOException {
        begin("deliveries-" + version);
        Member one = new Member("one", version), two = new Member("two", version);
        one.fetch("a batch", 10);
        two.fetch("the next batch, for less than a batch", 3);
        one.acknowledge("of each kind", 0, 9, ACCEPT, ACCEPT, RELEASE, RELEASE, REJECT, GAP, ACCEPT, RELEASE, ACCEPT, ACCEPT);
        two.fetch("what was released, and the rest", 100);
        two.acknowledge("a part", 10, 14, ACCEPT);
        two.close();
        one.fetch("what a closed session had", 100);
        one.fetch("nothing, with acknowledgements", it -> acknowledging(it, 2, 3, ACCEPT));
        one.acknowledge("the last of the first batch", 7, 7, ACCEPT);
        one.acknowledge("the rest", 15, 29, ACCEPT);
        shares.offsetsOf("all is done", name, name);
        one.close();
    }

    private void sessions() throws IOException {
        begin("sessions");
        Member one = new Member("one", 2);
        one.refused("without a session", it -> it.setShareSessionEpoch(1));
        one.refused("that closes no session", it -> it.setShareSessionEpoch(-1));
        one.refused("that opens a session with acknowledgements", it -> acknowledging(it, 0, 0, ACCEPT));
        one.refused("without a member", it -> it.setMemberId(""));
        one.refused("without a group", it -> it.setGroupId(null));
        one.fetch("opens", 10);
        one.refused("in a later epoch", it -> it.setShareSessionEpoch(7));
        exchange.last(ApiKeys.SHARE_ACKNOWLEDGE, "that opens a session", one.acknowledgement().setShareSessionEpoch(0));
        one.fetch("of the session's partitions", it -> it.setMaxRecords(10).setTopics(new ShareFetchRequestData.FetchTopicCollection()));
        one.fetch("that forgets its partition", it -> it.setTopics(new ShareFetchRequestData.FetchTopicCollection())
            .setForgottenTopicsData(List.of(new ShareFetchRequestData.ForgottenTopic().setTopicId(id).setPartitions(List.of(0)))));
        one.close();
        exchange.last(ApiKeys.SHARE_ACKNOWLEDGE, "after the session", one.acknowledgement());
        new Member("lost", 2).fetch("of a topic that is not there", it -> it.setTopics(topic(new Uuid(5, 5), 0)));
        new Member("astray", 2).fetch("of a partition that is not there", it -> it.setTopics(topic(id, 7)));
    }

    private void refusedAcknowledgements() throws IOException {
        begin("acknowledgements");
        Member one = new Member("one", 2), two = new Member("two", 2);
        one.fetch("a batch", 10);
        two.fetch("another batch", 10);
        one.acknowledge("of another member's records", 10, 19, ACCEPT);
        one.acknowledge("of records that were not delivered", 25, 26, ACCEPT);
        one.acknowledge("backwards", 5, 4, ACCEPT);
        one.acknowledge("without a type", 0, 9);
        one.acknowledge("with too few types", 0, 9, ACCEPT, ACCEPT);
        one.acknowledge("of an unknown type", 0, 9, 5);
        one.acknowledge("that renews, and does not say so", 0, 9, RENEW);
        one.acknowledge("of one record", 4, 4, ACCEPT);
        one.acknowledge("of the same again", 4, 4, ACCEPT);
        one.acknowledge("of the first records", 0, 3, ACCEPT);
        one.fetch("with acknowledgements that are refused", it -> acknowledging(it, 10, 19, ACCEPT));
    }

    private void limits() throws IOException {
        begin("limits");
        Member one = new Member("one", 2);
        one.fetch("exactly three", it -> it.setShareAcquireMode((byte) 1).setMaxRecords(3));
        one.fetch("exactly twelve", it -> it.setShareAcquireMode((byte) 1).setMaxRecords(12));
        one.fetch("the rest of a batch", 1);
        shares.produce(name, id, 10);
        one.fetch("one byte", it -> it.setMaxBytes(1));
        for (int batch = 0; batch < 12; batch++) {
            shares.produce(name, id, 10);
        }
        one.fetch("in ranges of twenty", it -> it.setBatchSize(20).setMaxRecords(40));
        one.fetch("up to the limit of locks", 500);
        one.fetch("beyond the limit of locks", 500);
    }

    private void countedOut() throws IOException {
        begin("counted-out");
        Member one = new Member("one", 2);
        for (int delivery = 1; delivery <= 7; delivery++) {
            var got = one.fetch("delivery " + delivery, 10).responses().iterator().next().partitions().get(0).acquiredRecords();
            for (var range : got) {
                one.acknowledge("releases delivery " + delivery, range.firstOffset(), range.lastOffset(), RELEASE);
            }
        }
    }

    private void locks() throws IOException {
        begin("locks", "share.record.lock.duration.ms=2000");
        Member one = new Member("one", 2), two = new Member("two", 2);
        one.fetch("a batch", 10);
        one.fetch("the others", 20);
        one.fetch("that renews", it -> acknowledging(it, 0, 29, RENEW).setIsRenewAck(true).setMaxRecords(0).setMaxBytes(0).setMinBytes(0).setMaxWaitMs(0));
        one.refused("that renews and fetches", it -> acknowledging(it, 0, 29, RENEW).setIsRenewAck(true));
        one.acknowledge("all but one batch", 10, 29, ACCEPT);
        two.fetch("what has expired", it -> it.setMaxWaitMs(2_900));
        one.acknowledge("too late", 0, 9, ACCEPT);
    }

    private void deletedRecords() throws IOException {
        begin("deleted-records");
        var partition = new DeleteRecordsPartition().setOffset(20);
        var topic = new DeleteRecordsTopic().setName(name).setPartitions(List.of(partition));
        exchange.ask(ApiKeys.DELETE_RECORDS, 2, new DeleteRecordsRequestData().setTimeoutMs(10_000).setTopics(List.of(topic)));
        new Member("one", 2).fetch("from the start of the log", 100);
    }

    private void begin(String newName, String... settings) throws IOException {
        name = newName;
        id = Topics.make(exchange, name, 1);
        for (int batch = 0; batch < 3; batch++) {
            shares.produce(name, id, 10);
        }
        var resource = new AlterConfigsResource().setResourceType(ConfigResource.Type.GROUP.id()).setResourceName(name);
        var all = new ArrayList<>(List.of(settings));
        all.addAll(List.of("share.auto.offset.reset=earliest", "share.partition.max.record.locks=100"));
        for (String setting : all) {
            resource.configs().add(new AlterableConfig().setName(setting.split("=")[0]).setValue(setting.split("=")[1]));
        }
        // Kafka's default, which Milena applies only on request.
        if (Exchange.IS_ORACLE_NEWEST) {
            resource.configs().add(new AlterableConfig().setName("errors.deadletterqueue.topic.name").setValue(""));
        }
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        exchange.last(ApiKeys.INCREMENTAL_ALTER_CONFIGS, name, request);
        // The broker applies changes in order.
        Topics.make(exchange, "after-" + name, 1);
        exchange.ask(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, Shares.join(name, "one", name));
        shares.initialized(name, 1);
    }

    private static ShareFetchRequestData.FetchTopicCollection topic(Uuid topicId, int index) {
        var topic = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
        topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(index));
        return new ShareFetchRequestData.FetchTopicCollection(List.of(topic).iterator());
    }

    private ShareFetchRequestData acknowledging(ShareFetchRequestData request, long first, long last, int... types) {
        var batch = new ShareFetchRequestData.AcknowledgementBatch().setFirstOffset(first).setLastOffset(last);
        request.topics().find(id).partitions().find(0).acknowledgementBatches().add(batch.setAcknowledgeTypes(bytes(types)));
        return request;
    }

    private static List<Byte> bytes(int... types) {
        return Arrays.stream(types).mapToObj(type -> (byte) type).toList();
    }

    /** A member and its session. */
    private final class Member {
        private final String memberId;
        private final int version;
        private int epoch;

        Member(String memberId, int version) {
            this.memberId = memberId;
            this.version = version;
        }

        ShareFetchResponseData fetch(String title, int records) throws IOException {
            return fetch(title, it -> it.setMaxRecords(records));
        }

        ShareFetchResponseData fetch(String title, UnaryOperator<ShareFetchRequestData> change) throws IOException {
            var answer = refused(title, change);
            epoch++;
            return answer;
        }

        /** A request that does not count in the session. */
        ShareFetchResponseData refused(String title, UnaryOperator<ShareFetchRequestData> change) throws IOException {
            var request = new ShareFetchRequestData().setGroupId(name).setMemberId(memberId).setShareSessionEpoch(epoch)
                .setMaxWaitMs(1_500).setMinBytes(1).setMaxBytes(1 << 20).setMaxRecords(500).setBatchSize(500).setTopics(topic(id, 0));
            return (ShareFetchResponseData) exchange.tell(ApiKeys.SHARE_FETCH, version, name + ": " + title, change.apply(request));
        }

        void acknowledge(String title, long first, long last, int... types) throws IOException {
            var batch = new ShareAcknowledgeRequestData.AcknowledgementBatch().setFirstOffset(first).setLastOffset(last);
            var topic = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(id);
            topic.partitions().add(new ShareAcknowledgeRequestData.AcknowledgePartition()
                .setAcknowledgementBatches(List.of(batch.setAcknowledgeTypes(bytes(types)))));
            var request = acknowledgement();
            request.topics().add(topic);
            exchange.tell(ApiKeys.SHARE_ACKNOWLEDGE, version, name + ": " + title, request);
            epoch++;
        }

        void close() throws IOException {
            exchange.tell(ApiKeys.SHARE_ACKNOWLEDGE, version, name + ": closes", acknowledgement().setShareSessionEpoch(-1));
        }

        ShareAcknowledgeRequestData acknowledgement() {
            return new ShareAcknowledgeRequestData().setGroupId(name).setMemberId(memberId).setShareSessionEpoch(epoch);
        }
    }
}
