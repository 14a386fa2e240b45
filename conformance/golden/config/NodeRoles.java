import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import kafka.server.KafkaConfig;

/**
 * Prints which settings of roles, listeners and the quorum the Apache Kafka on the class path starts with when they are set
 * together: a line for each set, 1 or 0 and the settings. The sets are drawn at random, always the same ones; a key that is
 * not named is not set. With an argument the reason of each refusal follows.
 */
public class NodeRoles {
    private static final Map<String, List<String>> VALUES = new TreeMap<>(Map.of(
        "process.roles", List.of("broker", "broker", "controller", "broker,controller", "controller,broker"),
        "node.id", List.of("1", "2", "3"),
        "controller.quorum.voters", List.of("", "", "1@a:9093", "1@a:9093,2@b:9093", "1@a:9093,2@b:9093,3@c:9093"),
        "controller.quorum.bootstrap.servers", List.of("", "a:9093", "a:9093,b:9093"),
        "listeners", List.of("", "PLAINTEXT://:9092", "CONTROLLER://:9093", "PLAINTEXT://:9092,CONTROLLER://:9093",
            "INSIDE://:9094,PLAINTEXT://:9092", "INSIDE://:9094,CONTROLLER://:9093"),
        "advertised.listeners", List.of("", "", "", "PLAINTEXT://h:9092", "CONTROLLER://h:9093",
            "PLAINTEXT://h:9092,CONTROLLER://h:9093", "INSIDE://h:9094"),
        "controller.listener.names", List.of("", "CONTROLLER", "CONTROLLER", "CONTROLLER", "CONTROLLER,OTHER", "PLAINTEXT"),
        "inter.broker.listener.name", List.of("", "", "", "PLAINTEXT", "INSIDE", "CONTROLLER"),
        "listener.security.protocol.map", List.of("", "", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INSIDE:PLAINTEXT",
            "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INSIDE:PLAINTEXT", "PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT")));

    public static void main(String[] arguments) {
        Random random = new Random(1);
        TreeSet<String> seen = new TreeSet<>();
        for (int taken = 0, refused = 0; taken < 150 || refused < 250;) {
            TreeMap<String, String> settings = new TreeMap<>();
            VALUES.forEach((key, values) -> {
                String value = values.get(random.nextInt(values.size()));
                if (!value.isEmpty()) settings.put(key, value);
            });
            String refusal = refusal(settings);
            if (refusal == null ? taken++ >= 150 : refused++ >= 250) continue;
            List<String> words = settings.entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()).toList();
            String reason = arguments.length > 0 && refusal != null ? "\t" + refusal.replaceAll("\\s+", " ") : "";
            seen.add((refusal == null ? "1" : "0") + "\t" + String.join("\t", words) + reason);
        }
        seen.forEach(System.out::println);
    }

    /** Why a node with these settings alone would not start. */
    private static String refusal(Map<String, String> settings) {
        Properties properties = new Properties();
        properties.putAll(settings);
        try {
            KafkaConfig.fromProps(properties, false);
            return null;
        } catch (RuntimeException refused) {
            return String.valueOf(refused.getMessage());
        }
    }
}
