import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import kafka.server.KafkaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * Prints which settings the Apache Kafka on the class path starts with when they are set together: a line for each set, 1 or 0
 * and the settings. The sets are drawn from keys that have rules between them, always the same ones.
 */
public class NodeRules {
    private record Family(List<String> keys, List<String> values) {}

    private static final List<String> TIMES = List.of("1", "1000", "4999", "5000", "5001", "15000", "15001", "44999", "45000",
        "45001", "60000", "60001");

    private static final List<Family> FAMILIES = List.of(
        new Family(bounded("group.consumer.", "heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms"), TIMES),
        new Family(bounded("group.share.", "heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms"), TIMES),
        new Family(bounded("group.streams.", "heartbeat.interval.ms", "session.timeout.ms", "assignment.interval.ms"), TIMES),
        new Family(bounded("group.share.", "delivery.count.limit"), List.of("2", "3", "4", "5", "6", "10", "11", "25")),
        new Family(bounded("group.share.", "partition.max.record.locks"),
            List.of("100", "101", "1999", "2000", "2001", "4000", "4001", "10000")),
        new Family(bounded("group.share.", "record.lock.duration.ms"),
            List.of("1000", "14999", "15000", "29999", "30000", "30001", "60000", "60001", "3600000")),
        new Family(List.of("group.share.max.size", "group.share.max.share.sessions"), List.of("1", "199", "200", "201", "1000")),
        new Family(List.of("group.streams.num.standby.replicas", "group.streams.max.standby.replicas"),
            List.of("0", "1", "2", "3")),
        new Family(List.of("log.cleaner.threads", "log.cleaner.dedupe.buffer.size", "log.cleaner.enable"),
            List.of("0", "1", "2", "127", "128", "1000", "1048576", "1048577", "2097153", "2097154", "268435456", "false")),
        new Family(List.of("log.cleaner.min.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"),
            List.of("0", "1", "2", "9223372036854775807")),
        new Family(List.of("replica.fetch.wait.max.ms", "replica.socket.timeout.ms", "replica.lag.time.max.ms"),
            List.of("-1", "0", "499", "500", "501", "29999", "30000", "30001", "60000")),
        new Family(List.of("queued.max.request.bytes", "socket.request.max.bytes"),
            List.of("-1", "0", "1", "104857599", "104857600", "104857601", "300000000", "2147483647")),
        new Family(List.of("connections.max.idle.ms", "connection.failed.authentication.delay.ms"),
            List.of("-2", "-1", "0", "1", "99", "100", "101", "600000", "600001")),
        new Family(List.of("log.retention.ms", "log.retention.minutes", "log.retention.hours"), List.of("-2", "-1", "0", "1", "5")),
        new Family(List.of("log.roll.ms", "log.roll.hours", "log.roll.jitter.ms", "log.roll.jitter.hours"),
            List.of("-1", "0", "1", "5")),
        new Family(List.of("max.connections.per.ip.overrides"),
            List.of("", "0", "localhost:1", "127.0.0.1:0,localhost:5", "[::1]:5", "::1:5", "a b:1", "a_b:1", "a:1:2", "a:", ":1",
                "a:-1", "a:1,", ",", "a:1,a:2", "a : 1 , b:2", "a:+1")),
        new Family(List.of("broker.heartbeat.interval.ms", "broker.session.timeout.ms"), List.of("0", "1", "1000", "9000", "18000")));

    private static List<String> bounded(String prefix, String... settings) {
        List<String> keys = new ArrayList<>();
        for (String setting : settings) {
            keys.addAll(List.of(prefix + setting, prefix + "min." + setting, prefix + "max." + setting));
        }
        return keys;
    }

    public static void main(String[] arguments) {
        Random random = new Random(1);
        for (Family family : FAMILIES) {
            TreeSet<String> seen = new TreeSet<>();
            for (int draw = 0; draw < 120; draw++) {
                TreeMap<String, String> settings = new TreeMap<>();
                for (int count = 1 + random.nextInt(3); count > 0; count--) {
                    settings.put(drawn(family.keys, random), drawn(family.values, random));
                }
                List<String> words = settings.entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()).toList();
                seen.add((isTaken(settings) ? "1" : "0") + "\t" + String.join("\t", words));
            }
            seen.forEach(System.out::println);
        }
    }

    private static String drawn(List<String> from, Random random) {
        return from.get(random.nextInt(from.size()));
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
