import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A worker that releases its first record once, and then keeps it locked until it is killed. Arguments: bootstrap, group, topic. */
public final class SlowWorker {
    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1], "client.id", "slow",
            "share.acknowledgement.mode", "explicit", "share.acquire.mode", "record_limit", "max.poll.records", 1);
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(arguments[2]));
            while (true) {
                for (var job : consumer.poll(Duration.ofSeconds(1))) {
                    consumer.acknowledge(job, job.deliveryCount().orElseThrow() == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.RENEW);
                    // The work between two renewals.
                    Thread.sleep(500);
                }
            }
        }
    }
}
