import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import kafka.server.KafkaConfig;
import org.apache.kafka.coordinator.group.GroupConfig;

/**
 * Prints which settings the Apache Kafka on the class path takes for a group: a line for each set, 1 or 0 and the settings. Each
 * key comes alone with every value, and with others in sets that are drawn, always the same ones.
 */
public class GroupValues {
    private static final List<String> VALUES = List.of("", "-1", "0", "1", " 5 ", "+5", "5s", "0.5f", "2", "3", "10", "11", "99", "100", "999",
        "1000", "1999", "2000", "4000", "4001", "4999", "5000", "5001", "14999", "15000", "15001", "30000", "44999", "45000", "45001",
        "60000", "60001", "2147483647", "2147483648", "latest", "LATEST", "earliest", "none", "by_duration:PT5M", "by_duration:pt5m",
        "by_duration:P1DT2H3M4.5S", "by_duration:-PT5M", "by_duration:5", "read_committed", "READ_COMMITTED", "read_uncommitted",
        "true", "False", "yes", "20", "21", "sticky", "a,b", "a,a", "a,,b", "__letters");

    public static void main(String[] arguments) {
        Properties properties = new Properties();
        properties.put("process.roles", "broker,controller");
        properties.put("node.id", "1");
        properties.put("controller.quorum.bootstrap.servers", "localhost:9093");
        properties.put("listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093");
        properties.put("controller.listener.names", "CONTROLLER");
        KafkaConfig node = KafkaConfig.fromProps(properties, false);
        List<String> keys = List.copyOf(new TreeSet<>(GroupConfig.configNames()));
        for (String key : keys) {
            VALUES.forEach(value -> print(node, new TreeMap<>(Map.of(key, value))));
        }
        Random random = new Random(1);
        List<String> times = List.of("1", "4999", "5000", "5001", "14999", "15000", "15001", "44999", "45000", "45001", "60000");
        List<String> ofTimes = keys.stream().filter(key -> key.endsWith(".ms")).toList();
        for (int draw = 0; draw < 500; draw++) {
            TreeMap<String, String> settings = new TreeMap<>();
            for (int count = 2 + random.nextInt(2); count > 0; count--) {
                settings.put(ofTimes.get(random.nextInt(ofTimes.size())), times.get(random.nextInt(times.size())));
            }
            print(node, settings);
        }
    }

    private static void print(KafkaConfig node, TreeMap<String, String> settings) {
        String verdict = "1";
        try {
            GroupConfig.validate(settings, node.groupCoordinatorConfig(), node.shareGroupConfig());
        } catch (RuntimeException refused) {
            verdict = "0";
        }
        List<String> words = settings.entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()).toList();
        System.out.println(verdict + "\t" + String.join("\t", words));
    }
}
