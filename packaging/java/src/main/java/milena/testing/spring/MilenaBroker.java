package milena.testing.spring;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import milena.testing.Milena;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

/** Presents a running cluster as the broker of spring-kafka-test. */
final class MilenaBroker implements EmbeddedKafkaBroker {
    private static final Duration ASSIGNMENT_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(10);

    private final Milena milena;
    private final int partitions;
    private final Set<String> topics = ConcurrentHashMap.newKeySet();
    private volatile int adminTimeoutMs = DEFAULT_ADMIN_TIMEOUT * 1000;

    MilenaBroker(Milena milena, int partitions, List<String> existingTopics) {
        this.milena = milena;
        this.partitions = partitions;
        topics.addAll(existingTopics);
    }

    @Override
    public String getBrokersAsString() {
        return milena.bootstrapServers();
    }

    @Override
    public int getPartitionsPerTopic() {
        return partitions;
    }

    @Override
    public Set<String> getTopics() {
        return Set.copyOf(topics);
    }

    @Override
    public void addTopics(String... names) {
        addTopics(withDefaults(names));
    }

    @Override
    public void addTopics(NewTopic... added) {
        addTopicsWithResults(added).forEach((name, error) -> {
            if (error != null) {
                throw new KafkaException("cannot create the topic " + name + ": " + error.getMessage(), error);
            }
        });
    }

    @Override
    public Map<String, Exception> addTopicsWithResults(String... names) {
        return addTopicsWithResults(withDefaults(names));
    }

    /** The result of a topic that was created is null. */
    @Override
    public Map<String, Exception> addTopicsWithResults(NewTopic... added) {
        var results = new HashMap<String, Exception>();
        try (var admin = Admin.create(Map.of("bootstrap.servers", getBrokersAsString()))) {
            admin.createTopics(List.of(added), new CreateTopicsOptions().timeoutMs(adminTimeoutMs)).values().forEach((name, creation) -> {
                try {
                    creation.get();
                    topics.add(name);
                    results.put(name, null);
                } catch (ExecutionException error) {
                    results.put(name, error);
                } catch (InterruptedException error) {
                    throw new InterruptException(error);
                }
            });
        }
        return results;
    }

    @Override
    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd, String... names) {
        var assignment = new Assignment();
        // Subscribing to the same topics again would not cause a new assignment.
        consumer.unsubscribe();
        consumer.subscribe(List.of(names), assignment);
        long start = System.nanoTime();
        while (!assignment.hasArrived) {
            if (System.nanoTime() - start > ASSIGNMENT_TIMEOUT.toNanos()) {
                throw new IllegalStateException("no partitions of " + List.of(names) + " were assigned in " + ASSIGNMENT_TIMEOUT.toSeconds() + " seconds");
            }
            consumer.poll(POLL_TIMEOUT);
        }
        if (seekToEnd) {
            consumer.seekToEnd(consumer.assignment());
        } else {
            consumer.seekToBeginning(consumer.assignment());
        }
        // A seek is lazy, and would otherwise skip the records that the test sends next.
        consumer.assignment().forEach(consumer::position);
    }

    @Override
    public void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... names) {
        consumeFromEmbeddedTopics(consumer, false, names);
    }

    @Override
    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean seekToEnd, String name) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, name);
    }

    @Override
    public void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String name) {
        consumeFromEmbeddedTopics(consumer, false, name);
    }

    @Override
    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, topics.toArray(String[]::new));
    }

    @Override
    public void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
        consumeFromAllEmbeddedTopics(consumer, false);
    }

    @Override
    public EmbeddedKafkaBroker adminTimeout(int seconds) {
        adminTimeoutMs = Math.multiplyExact(seconds, 1000);
        return this;
    }

    @Override
    public EmbeddedKafkaBroker kafkaPorts(int... ports) {
        throw new UnsupportedOperationException("the cluster already runs on free ports; use getBrokersAsString()");
    }

    @Override
    public EmbeddedKafkaBroker brokerProperties(Map<String, String> properties) {
        throw new UnsupportedOperationException("the cluster already runs; set brokerProperties in @EmbeddedMilena");
    }

    @Override
    public EmbeddedKafkaBroker brokerListProperty(String property) {
        throw new UnsupportedOperationException("the cluster already runs; set bootstrapServersProperty in @EmbeddedMilena");
    }

    private NewTopic[] withDefaults(String... names) {
        return Stream.of(names).distinct().map(name -> new NewTopic(name, Optional.of(partitions), Optional.empty())).toArray(NewTopic[]::new);
    }

    private static final class Assignment implements ConsumerRebalanceListener {
        private boolean hasArrived;

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            hasArrived = true;
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {}
    }
}
