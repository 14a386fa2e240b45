import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.config.DynamicBrokerConfig;

/**
 * Prints which values a running node of the Apache Kafka on the class path takes for its own keys: a line with the values, then
 * one for each key that can be altered while it runs, with a digit for each value, 1 where it is taken. Nothing is altered.
 */
public class DynamicValues {
    private static final List<String> VALUES = List.of("", " ", "-2", "-1", "0", "1", " 5 ", "+5", "5s", "0.5", "0.5f", "1.1", "2", "3",
        "4", "6", "7", "8", "9", "10", "16", "17", "100", "1000", "4999", "5000", "15000", "15001", "60000", "524287", "524288", "1048576",
        "1048577", "2097152", "134217728", "604800000", "604800001", "2147483647", "2147483648", "9223372036854775807",
        "9223372036854775808", "true", "TRUE", "yes", "compact", "delete,compact", "delete,", "archive", "gzip", "GZIP",
        "LogAppendTime", "localhost:1", "localhost:0,127.0.0.1:5", "localhost:x", "a b:1", "localhost");

    public static void main(String[] arguments) throws Exception {
        Path directory = Files.createTempDirectory("dynamic-values-");
        try {
            run(directory);
        } finally {
            try (var files = Files.walk(directory)) {
                files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
            }
        }
        System.exit(0);
    }

    private static void run(Path directory) throws Exception {
        int port = freePort();
        int ofController = freePort();
        Properties properties = new Properties();
        properties.put("process.roles", "broker,controller");
        properties.put("node.id", "1");
        properties.put("controller.quorum.bootstrap.servers", "localhost:" + ofController);
        properties.put("listeners", "PLAINTEXT://localhost:" + port + ",CONTROLLER://localhost:" + ofController);
        properties.put("controller.listener.names", "CONTROLLER");
        properties.put("log.dirs", directory.resolve("data").toString());
        Path file = directory.resolve("server.properties");
        try (var writer = Files.newBufferedWriter(file)) {
            properties.store(writer, null);
        }
        StorageTool.execute(new String[] {"format", "--standalone", "-t", Uuid.randomUuid().toString(), "-c", file.toString()}, System.err);
        KafkaRaftServer server = new KafkaRaftServer(KafkaConfig.fromProps(properties, false), Time.SYSTEM);
        server.startup();
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", "localhost:" + port))) {
            System.out.println("values\t" + String.join("\t", VALUES));
            for (String key : new TreeSet<>(DynamicBrokerConfig.dynamicConfigUpdateModes().keySet())) {
                System.out.println(key + "\t" + verdicts(admin, key));
            }
        } finally {
            server.shutdown();
            server.awaitShutdown();
        }
    }

    private static String verdicts(Admin admin, String key) throws InterruptedException {
        ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, "1");
        List<KafkaFuture<Void>> answers = new ArrayList<>();
        for (String value : VALUES) {
            AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
            AlterConfigsOptions only = new AlterConfigsOptions().validateOnly(true);
            answers.add(admin.incrementalAlterConfigs(Map.of(node, List.of(set)), only).all());
        }
        StringBuilder verdicts = new StringBuilder();
        for (KafkaFuture<Void> answer : answers) {
            try {
                answer.get();
                verdicts.append('1');
            } catch (ExecutionException refused) {
                verdicts.append('0');
            }
        }
        return verdicts.toString();
    }

    private static int freePort() throws Exception {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }
}
