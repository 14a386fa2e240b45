import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Clients with many different logins in one process. A line of JSON in, {verb, settings, topic, value}, and a line out, {result}
 * or {error}. Each line gets new clients, and so a new login. The caller bounds the time.
 */
public class LoginDriver {
    public static void main(String[] arguments) throws Exception {
        var json = new ObjectMapper();
        var lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = lines.readLine()) != null; ) {
            JsonNode asked = json.readTree(line);
            Map<String, Object> settings = json.convertValue(asked.get("settings"), new TypeReference<>() {});
            var record = new ProducerRecord<String, String>(asked.get("topic").asText(), 0, null, asked.get("value").asText());
            Map<String, Object> answer;
            try {
                answer = Map.of("result", switch (asked.get("verb").asText()) {
                    case "echo" -> echo(settings, record);
                    case "stay" -> stay(settings, record);
                    case "token" -> token(settings);
                    default -> throw new IllegalArgumentException("no such verb");
                });
            } catch (Exception failure) {
                var causes = new StringBuilder();
                for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
                    causes.append(cause).append('\n');
                }
                answer = Map.of("error", causes.toString());
            }
            System.out.println(json.writeValueAsString(answer));
        }
    }

    /** Writes a record, and returns the value that a consumer finds at its offset. */
    private static String echo(Map<String, Object> settings, ProducerRecord<String, String> record) throws Exception {
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(record.topic(), 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, producer.send(record).get().offset());
            return consumer.poll(Duration.ofSeconds(60)).iterator().next().value();
        }
    }

    /** Writes until the producer has re-authenticated twice, and returns how often that failed. */
    private static double stay(Map<String, Object> settings, ProducerRecord<String, String> record) throws Exception {
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            while (metric(producer, "successful-reauthentication-total") < 2) {
                producer.send(record).get();
            }
            return metric(producer, "failed-reauthentication-total");
        }
    }

    private static double metric(KafkaProducer<?, ?> producer, String name) {
        var found = producer.metrics().values().stream().filter(each -> each.metricName().name().equals(name));
        return (Double) found.findFirst().orElseThrow().metricValue();
    }

    /** The owner, the id and the HMAC of a new delegation token. */
    private static List<String> token(Map<String, Object> settings) throws Exception {
        try (var admin = Admin.create(settings)) {
            var token = admin.createDelegationToken().delegationToken().get();
            return List.of(token.tokenInfo().ownerAsString(), token.tokenInfo().tokenId(), token.hmacAsBase64String());
        }
    }
}
