import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import kafka.server.KafkaConfig;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints which values the broker keys of the Apache Kafka on the class path take at a start: a line with the values, then one
 * for each key with a digit for each value, 1 where a node that sets nothing else would start.
 */
public class NodeValues {
    private static final List<String> VALUES = List.of("", " ", "-2", "-1", "0", "1", " 5 ", "\t5", "\u00a05", "+5", "-0", "5s",
        "0x5", "5_0", "5.", ".5", "0.5", "0.5f", "0.5D", "0.5ff", "5e-1", "5E-1f", "0x1p-1", "1.0", "1.1", "NaN", "nan",
        "Infinity", "+Infinity", "-Infinity", "inf", "infinity", "1e400", "2", "3", "4", "9", "10", "25", "26", "100", "500",
        "1000", "2000", "4000", "5000", "6000", "10000", "15000", "30000", "32767", "32768", "45000", "60000", "524288",
        "1048575", "1048576", "1048577", "2097152", "134217728", "200000000", "2147483647", "2147483648",
        "9223372036854775807", "9223372036854775808", "true", "TRUE", " false ", "yes", "compact", "delete,compact",
        "delete ,\tcompact", "delete,delete", "delete,", ",", "archive", "producer", "GZIP", "uncompressed", "LogAppendTime",
        "classic", "consumer,classic", "bidirectional", "a:1", "a:1,b:2", "a:1, b:-1", "a:x", "a");

    public static void main(String[] arguments) {
        System.out.println("values\t" + String.join("\t", VALUES.stream().map(NodeValues::escaped).toList()));
        for (String key : new TreeMap<>(AbstractKafkaConfig.CONFIG_DEF.configKeys()).keySet()) {
            StringBuilder verdicts = new StringBuilder();
            for (String value : VALUES) {
                verdicts.append(isTaken(Map.of(key, value)) ? '1' : '0');
            }
            System.out.println(key + "\t" + verdicts);
        }
    }

    private static String escaped(String value) {
        return value.replace("\t", "\\t").replace("\u00a0", "\\u00a0");
    }

    /** Whether a node with these settings over Kafka's own server.properties would start. */
    private static boolean isTaken(Map<String, String> settings) {
        Properties properties = new Properties();
        properties.put("process.roles", "broker,controller");
        properties.put("node.id", "1");
        properties.put("controller.quorum.bootstrap.servers", "localhost:9093");
        properties.put("listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093");
        properties.put("controller.listener.names", "CONTROLLER");
        properties.put("log.dirs", "/tmp/kraft-combined-logs");
        properties.putAll(settings);
        try {
            KafkaConfig config = KafkaConfig.fromProps(properties, false);
            Map<String, Object> ofLogs = config.extractLogConfigMap();
            LogConfig.validateBrokerLogConfigValues(ofLogs, config.remoteLogManagerConfig().isRemoteStorageSystemEnabled());
            new LogConfig(ofLogs);
            return true;
        } catch (RuntimeException refused) {
            return false;
        }
    }
}
