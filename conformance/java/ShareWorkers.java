import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A producer of numbered jobs, and the workers of a share group. They report lines of JSON: "sent" when a job is written, "got" with
 * its delivery count, and "done" when the broker has confirmed that it is accepted or rejected.
 *
 * <p>Arguments: bootstrap, the name of topic and group, workers, jobs per second. The second line on standard input stops the producer,
 * and the third the workers.
 */
public final class ShareWorkers {
    private static final CountDownLatch LINES = new CountDownLatch(3);

    public static void main(String[] arguments) throws Exception {
        List<Thread> threads = new ArrayList<>();
        for (int worker = 0; worker < Integer.parseInt(arguments[2]); worker++) {
            String mode = worker % 2 == 0 ? "batch_optimized" : "record_limit";
            threads.add(new Thread(() -> work(arguments[0], arguments[1], mode)));
        }
        threads.add(new Thread(() -> produce(arguments[0], arguments[1], Integer.parseInt(arguments[3]))));
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        threads.forEach(Thread::start);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        while (LINES.getCount() > 0) {
            input.readLine();
            LINES.countDown();
        }
        for (Thread thread : threads) {
            thread.join();
        }
    }

    private static void produce(String bootstrap, String topic, int rate) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "linger.ms", 50, "delivery.timeout.ms", 600_000);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int next = 0; rate > 0 && LINES.getCount() > 1 && !LINES.await(1_000_000 / rate, TimeUnit.MICROSECONDS); next++) {
                String job = Integer.toString(next);
                producer.send(new ProducerRecord<>(topic, job, job), (place, failure) -> {
                    if (failure == null) {
                        System.out.println("{\"sent\": " + job + "}");
                    }
                });
            }
        } catch (InterruptedException stopped) {
            throw new IllegalStateException(stopped);
        }
        System.out.println("{\"producer\": \"ended\"}");
    }

    private static void work(String bootstrap, String name, String mode) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", name, "share.acknowledgement.mode", "explicit",
            "share.acquire.mode", mode, "max.poll.records", 20);
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(name));
            while (LINES.getCount() > 0) {
                try {
                    round(consumer);
                } catch (KafkaException failure) {
                    System.out.println("{\"failed\": \"" + failure.getClass().getSimpleName() + "\"}");
                }
            }
        }
    }

    private static void round(KafkaShareConsumer<String, String> consumer) {
        List<ConsumerRecord<String, String>> ended = new ArrayList<>();
        var records = consumer.poll(Duration.ofMillis(200));
        for (var record : records) {
            int count = record.deliveryCount().orElseThrow();
            AcknowledgeType type = decide(Integer.parseInt(record.value()), count);
            System.out.println("{\"got\": " + record.value() + ", \"count\": " + count + ", \"type\": \"" + type + "\"}");
            consumer.acknowledge(record, type);
            if (type != AcknowledgeType.RELEASE) {
                ended.add(record);
            }
        }
        if (!records.isEmpty()) {
            consumer.commitSync().forEach((partition, failure) -> ended.stream()
                .filter(record -> failure.isEmpty() && record.partition() == partition.partition())
                .forEach(record -> System.out.println("{\"done\": " + record.value() + "}")));
        }
    }

    /** One job of a hundred is rejected, one always fails, and one of ten fails once. */
    private static AcknowledgeType decide(int job, int count) {
        if (job % 100 == 7) {
            return AcknowledgeType.REJECT;
        }
        return job % 100 == 11 || job % 10 == 3 && count == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
    }
}
