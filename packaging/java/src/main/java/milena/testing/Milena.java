package milena.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.grack.nanojson.JsonArray;
import com.grack.nanojson.JsonObject;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A Kafka-compatible cluster in memory, on free ports. It runs until {@link #close} or the end of this JVM. Every method throws {@link
 * MilenaException} if it fails.
 */
public final class Milena implements AutoCloseable {
    private final ControlledProcess process;

    private Milena(List<String> options) {
        process = new ControlledProcess(options);
    }

    /** Starts one node with the default properties. */
    public static Milena start() {
        return builder().start();
    }

    public static Builder builder() {
        return new Builder();
    }

    /** The options of a cluster. */
    public static final class Builder {
        private final List<String> options = new ArrayList<>();

        private Builder() {}

        /** Node ids start at 1, and node 1 is the controller. */
        public Builder nodes(int count) {
            return with("--nodes=" + count);
        }

        /** Sets a broker property, such as {@code num.partitions}. */
        public Builder property(String key, Object value) {
            return properties(key + "=" + value);
        }

        /** Sets broker properties, each in the form {@code key=value}. */
        public Builder properties(String... assignments) {
            List.of(assignments).forEach(assignment -> with("--override=" + assignment));
            return this;
        }

        public Builder registry(boolean isWanted) {
            return isWanted ? with("--registry") : this;
        }

        public Builder rest(boolean isWanted) {
            return isWanted ? with("--rest") : this;
        }

        /** Stops the clock of a single node until {@link Milena#advance}. */
        public Builder virtualClock(boolean isWanted) {
            return isWanted ? with("--virtual-clock") : this;
        }

        public Milena start() {
            return new Milena(options);
        }

        private Builder with(String option) {
            options.add(option);
            return this;
        }
    }

    public String bootstrapServers() {
        return process.address("bootstrap_servers");
    }

    public Optional<String> registryUrl() {
        return Optional.ofNullable(process.address("registry"));
    }

    public Optional<String> restUrl() {
        return Optional.ofNullable(process.address("rest"));
    }

    /** The last 64 KiB of the nodes' log. */
    public String log() {
        return process.log();
    }

    /** Selects requests of a Kafka API, such as {@code Produce}: by default, the next one from any client. */
    public Requests on(String api) {
        return new Requests(process, Map.of("api", api));
    }

    public void createTopic(String name) {
        process.call("POST", "/topics", Map.of("name", name));
    }

    public void createTopic(String name, int partitions, Map<String, String> configs) {
        process.call("POST", "/topics", Map.of("name", name, "partitions", partitions, "configs", configs));
    }

    public List<Partition> partitions(String topic) {
        var described = (JsonObject) process.call("GET", "/topics/" + segment(topic), Map.of());
        return described.getArray("partitions").stream().map(json -> Partition.of((JsonObject) json)).toList();
    }

    /** All committed records of a topic, by partition and offset. */
    public List<KafkaRecord> records(String topic) {
        // A new leader needs a moment to learn what is committed.
        return records(topic, 0, Duration.ofSeconds(10));
    }

    /** Waits for at least {@code count} records, and throws after the timeout. */
    public List<KafkaRecord> records(String topic, int count, Duration timeout) {
        String path = "/topics/" + segment(topic) + "/records?count=" + count + "&timeout_ms=" + timeout.toMillis();
        return ((JsonArray) process.call("GET", path, Map.of())).stream().map(json -> KafkaRecord.of((JsonObject) json)).toList();
    }

    /** Shuts a node down cleanly. */
    public void stopNode(int node) {
        post("/nodes/" + node + "/stop");
    }

    /** Ends a node as kill -9 does. */
    public void killNode(int node) {
        post("/nodes/" + node + "/kill");
    }

    /** Starts a stopped or killed node with its data and its port. */
    public void startNode(int node) {
        post("/nodes/" + node + "/start");
    }

    public void fillDisk(int node) {
        process.call("PUT", "/nodes/" + node + "/disk", Map.of("bytes_left", 0));
    }

    public void freeDisk(int node) {
        process.call("PUT", "/nodes/" + node + "/disk", Map.of());
    }

    /** Makes the members of a consumer group revoke their partitions, and receive them again. */
    public void rebalance(String group) {
        post("/groups/" + segment(group) + "/rebalance");
    }

    /** Fences the idempotent producers that have written to a topic, and returns their number. */
    public int fenceProducers(String topic) {
        return post("/topics/" + segment(topic) + "/fence-producers").getInt("fenced");
    }

    /** The cluster's time, in milliseconds since 1970. With a virtual clock, use it as the timestamp of new records. */
    public long nowMs() {
        return ((JsonObject) process.call("GET", "/cluster", Map.of())).getLong("now_ms");
    }

    /** Advances the virtual clock, and runs everything that is due in that time. */
    public void advance(Duration time) {
        process.call("POST", "/clock/advance", Map.of("ms", time.toMillis()));
    }

    /** Replaces the cluster with an empty one at the same addresses. */
    public void reset() {
        post("/reset");
    }

    /** Ends the cluster. It throws if the process has crashed. */
    @Override
    public void close() {
        process.close();
    }

    private JsonObject post(String path) {
        return (JsonObject) process.call("POST", path, Map.of());
    }

    private static String segment(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }
}
