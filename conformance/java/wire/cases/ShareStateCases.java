package wire;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData.DeleteStateData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData.InitializeStateData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.ReadStateData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.ReadStateSummaryData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.WriteStateData;
import org.apache.kafka.common.protocol.ApiKeys;

/** What brokers ask the share coordinator. */
final class ShareStateCases {
    private static final String GROUP = "state";

    private final Exchange exchange;
    private final Uuid id;

    ShareStateCases(Exchange exchange, Uuid id) {
        this.exchange = exchange;
        this.id = id;
    }

    void ask() throws IOException {
        read("before there is state", 0, 0);
        write("before there is state", 1, 0, 0, 0, 4, 2, 1);
        delete("before there is state", 0);
        initialize("in a negative epoch", 0, -1, 0);
        initialize("of a partition that is not there", 7, 2, 0);
        initialize("of a negative partition", -1, 2, 0);
        initialize("without a start", 0, 2, -1);
        read("without a start", 0, 0);
        initialize("in an earlier epoch", 0, 1, 0);
        initialize("with a start", 0, 3, 10);
        read("by a later leader", 0, 4);
        read("by an earlier leader", 0, 3);
        read("in a negative epoch", 0, -1);
        read("of a partition that is not there", 7, 4);
        write("by an earlier leader", 3, 3, 10, 10, 19, 0, 1);
        write("of an earlier state", 2, 4, 10, 10, 19, 0, 1);
        write("released", 3, 4, 10, 10, 29, 0, 1);
        write("accepted within", 3, 4, 10, 15, 19, 2, 1);
        write("released again, overlapping", 3, 4, 10, 25, 34, 0, 2);
        write("of an earlier delivery", 3, 4, 10, 20, 39, 4, 1);
        write("with a later start", 3, 4, 17, 40, 40, 2, 1);
        write("with an earlier start", 3, 4, 12, 12, 13, 2, 1);
        delete("of a partition that is not there", 7);
        delete("with state", 0);
        read("deleted", 0, 4);
    }

    static ReadShareGroupStateSummaryRequestData summary(String group, Uuid id, int index) {
        var partition = new ReadShareGroupStateSummaryRequestData.PartitionData().setPartition(index);
        var topic = new ReadStateSummaryData().setTopicId(id).setPartitions(List.of(partition));
        return new ReadShareGroupStateSummaryRequestData().setGroupId(group).setTopics(List.of(topic));
    }

    private void initialize(String title, int index, int stateEpoch, long start) throws IOException {
        var partition = new InitializeShareGroupStateRequestData.PartitionData().setPartition(index).setStateEpoch(stateEpoch).setStartOffset(start);
        var topic = new InitializeStateData().setTopicId(id).setPartitions(List.of(partition));
        exchange.last(ApiKeys.INITIALIZE_SHARE_GROUP_STATE, title, new InitializeShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(topic)));
    }

    private void read(String title, int index, int leaderEpoch) throws IOException {
        var partition = new ReadShareGroupStateRequestData.PartitionData().setPartition(index).setLeaderEpoch(leaderEpoch);
        var topic = new ReadStateData().setTopicId(id).setPartitions(List.of(partition));
        exchange.last(ApiKeys.READ_SHARE_GROUP_STATE, title, new ReadShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(topic)));
        exchange.each(ApiKeys.READ_SHARE_GROUP_STATE_SUMMARY, title, v -> summary(GROUP, id, index));
    }

    private void write(String title, int stateEpoch, int leaderEpoch, long start, long first, long last, int state, int count) throws IOException {
        var batch = new WriteShareGroupStateRequestData.StateBatch().setFirstOffset(first).setLastOffset(last)
            .setDeliveryState((byte) state).setDeliveryCount((short) count);
        var partition = new WriteShareGroupStateRequestData.PartitionData().setStateEpoch(stateEpoch).setLeaderEpoch(leaderEpoch)
            .setStartOffset(start).setDeliveryCompleteCount((int) first).setStateBatches(List.of(batch));
        var topic = new WriteStateData().setTopicId(id).setPartitions(List.of(partition));
        exchange.each(ApiKeys.WRITE_SHARE_GROUP_STATE, title, v -> new WriteShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(topic)));
        read("after a write " + title, 0, 4);
    }

    private void delete(String title, int index) throws IOException {
        var partition = new DeleteShareGroupStateRequestData.PartitionData().setPartition(index);
        var topic = new DeleteStateData().setTopicId(id).setPartitions(List.of(partition));
        exchange.last(ApiKeys.DELETE_SHARE_GROUP_STATE, title, new DeleteShareGroupStateRequestData().setGroupId(GROUP).setTopics(List.of(topic)));
    }
}
