import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * One member of a share group, which rejects values that begin with "bad" and accepts all others. It reports lines of JSON: "got" with
 * the delivery count, "done" when the broker has confirmed the end, and "failed" with the class of an exception.
 *
 * <p>Argument: the name of the group and of its topic, which has one partition. The first line on standard input has the consumer's
 * settings as JSON, and the second ends it.
 */
public final class ShareMember {
    private static final ObjectMapper JSON = new ObjectMapper();

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        Map<String, Object> settings = JSON.readValue(input.readLine(), new TypeReference<>() {});
        settings.putAll(Map.of("group.id", arguments[0], "share.acknowledgement.mode", "explicit"));
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(arguments[0]));
            while (!input.ready()) {
                try {
                    round(consumer);
                } catch (KafkaException failure) {
                    failed(failure);
                }
            }
        }
    }

    private static void round(KafkaShareConsumer<String, String> consumer) {
        var records = consumer.poll(Duration.ofMillis(200));
        for (var record : records) {
            report(Map.of("got", record.value(), "count", record.deliveryCount().orElseThrow()));
            consumer.acknowledge(record, record.value().startsWith("bad") ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
        }
        for (var failure : consumer.commitSync().values()) {
            failure.ifPresentOrElse(ShareMember::failed, () -> records.forEach(record -> report(Map.of("done", record.value()))));
        }
    }

    private static void failed(KafkaException failure) {
        report(Map.of("failed", failure.getClass().getSimpleName()));
    }

    private static void report(Map<String, Object> fields) {
        System.out.println(JSON.valueToTree(fields).toString());
    }
}
