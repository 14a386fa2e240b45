package milena.testing.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import milena.testing.Milena;

/** The cluster of an {@link EmbeddedMilena}, and its system properties. It does not need Spring on the class path. */
final class EmbeddedCluster implements AutoCloseable {
    static final String BROKER_TYPE = "org.springframework.kafka.test.EmbeddedKafkaBroker";

    private final Milena milena;
    private final Map<String, String> properties = new HashMap<>();
    private final List<SystemProperty> published;
    private final Object broker;

    EmbeddedCluster(EmbeddedMilena options, UnaryOperator<String> resolvePlaceholders) {
        var topics = Stream.of(options.topics()).map(resolvePlaceholders).distinct().toList();
        var builder = Milena.builder().nodes(options.count()).registry(options.registry()).property("num.partitions", options.partitions());
        milena = builder.properties(Stream.of(options.brokerProperties()).map(resolvePlaceholders).toArray(String[]::new)).start();
        try {
            topics.forEach(topic -> milena.createTopic(topic, options.partitions(), Map.of()));
            broker = hasSpringKafkaTest() ? new MilenaBroker(milena, options.partitions(), topics) : null;
        } catch (RuntimeException | LinkageError error) {
            try (milena) {
                throw error;
            }
        }
        properties.put("spring.embedded.kafka.brokers", milena.bootstrapServers());
        if (!options.bootstrapServersProperty().isBlank()) {
            properties.put(options.bootstrapServersProperty(), milena.bootstrapServers());
        }
        milena.registryUrl().ifPresent(url -> properties.put("spring.kafka.properties.schema.registry.url", url));
        published = properties.entrySet().stream().map(entry -> SystemProperty.set(entry.getKey(), entry.getValue())).toList();
    }

    Milena milena() {
        return milena;
    }

    /** The {@code EmbeddedKafkaBroker}, or null without spring-kafka-test. */
    Object broker() {
        return broker;
    }

    /** The properties with the cluster's addresses. */
    Map<String, Object> properties() {
        return Map.copyOf(properties);
    }

    @Override
    public void close() {
        published.forEach(SystemProperty::restore);
        milena.close();
    }

    private static boolean hasSpringKafkaTest() {
        return EmbeddedCluster.class.getClassLoader().getResource(BROKER_TYPE.replace('.', '/') + ".class") != null;
    }
}
