import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Slow producers and consumers in one process, each with its own settings.
 *
 * <p>The first line on standard input has "producers" and "consumers": lists of {name, settings, partitions: [[topic, index]]}. The second
 * line ends the producers. A record has the header "n" with its producer and number. There are few keys, and every seventh record is a
 * tombstone. With a transactional id, every third transaction is aborted.
 *
 * <p>Each line of the output has the "name" of a client, and "sent" or "read": [topic, partition, offset, header, key, value]; "committed"
 * or "aborted": the number of a round; "ended"; or "failed", which ends the process.
 */
public final class ZonedLoad {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int RECORDS_PER_ROUND = 8;
    private static final int PAUSE_MS_MAX = 3000;
    private static volatile boolean isEnding;

    private final String name;
    private final Map<String, Object> settings = new HashMap<>();
    private final List<TopicPartition> partitions = new ArrayList<>();
    private final Random chance = new Random();

    private ZonedLoad(JsonNode told) {
        name = told.get("name").asText();
        told.get("settings").properties().forEach(it -> settings.put(it.getKey(), it.getValue().asText()));
        told.get("partitions").forEach(it -> partitions.add(new TopicPartition(it.get(0).asText(), it.get(1).asInt())));
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        JsonNode told = JSON.readTree(input.readLine());
        for (String kind : List.of("producers", "consumers")) {
            for (JsonNode each : told.get(kind)) {
                ZonedLoad client = new ZonedLoad(each);
                client.start(kind.equals("producers") ? client::produce : client::consume);
            }
        }
        input.readLine();
        isEnding = true;
        input.readLine();
        System.exit(0);
    }

    private void start(Callable<Integer> work) {
        new Thread(() -> {
            try {
                report(Map.of("ended", work.call()));
            } catch (Exception failure) {
                fail(failure);
            }
        }).start();
    }

    /** Returns the number of rounds. */
    private int produce() throws InterruptedException {
        boolean transacts = settings.containsKey("transactional.id");
        int round = 0;
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            if (transacts) {
                producer.initTransactions();
            }
            for (; !isEnding; round++) {
                if (transacts) {
                    report(Map.of(transact(producer, round) ? "committed" : "aborted", round));
                } else {
                    send(producer, round);
                }
                Thread.sleep(chance.nextInt(PAUSE_MS_MAX));
            }
        }
        return round;
    }

    private boolean transact(KafkaProducer<String, String> producer, int round) {
        producer.beginTransaction();
        send(producer, round);
        producer.flush();
        if (round % 3 == 1) {
            producer.abortTransaction();
            return false;
        }
        producer.commitTransaction();
        return true;
    }

    /** To two partitions. */
    private void send(KafkaProducer<String, String> producer, int round) {
        int first = chance.nextInt(partitions.size());
        for (int number = round * RECORDS_PER_ROUND; number < (round + 1) * RECORDS_PER_ROUND; number++) {
            TopicPartition to = partitions.get((first + number % 2) % partitions.size());
            String id = name + ":" + number;
            String value = number % 7 == 0 ? null : Long.toHexString(chance.nextLong());
            var record = new ProducerRecord<>(to.topic(), to.partition(), "key" + chance.nextInt(50), value);
            record.headers().add("n", id.getBytes());
            producer.send(record, (place, failure) -> {
                if (failure != null) {
                    fail(failure);
                }
                report(Map.of("round", round, "sent", Arrays.asList(to.topic(), to.partition(), place.offset(), id, record.key(), value)));
            });
        }
    }

    private int consume() {
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            partitions.forEach(partition -> consumer.seek(partition, 0));
            while (true) {
                for (var it : consumer.poll(Duration.ofSeconds(5))) {
                    String id = new String(it.headers().lastHeader("n").value());
                    report(Map.of("read", Arrays.asList(it.topic(), it.partition(), it.offset(), id, it.key(), it.value())));
                }
            }
        }
    }

    private void fail(Exception failure) {
        report(Map.of("failed", failure + ", caused by " + failure.getCause()));
        System.exit(1);
    }

    private void report(Map<String, Object> fields) {
        Map<String, Object> named = new HashMap<>(fields);
        named.put("name", name);
        System.out.println(JSON.valueToTree(named).toString());
    }
}
