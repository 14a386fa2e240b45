import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.state.*;

/** Builds the topology of a case, node by node. */
@SuppressWarnings("unchecked")
final class Graph {
    static final Serde<String> TEXT = Serdes.String();

    final StreamsBuilder builder = new StreamsBuilder();
    final Node test;
    final Answer answer;
    final Map<String, Node> nodes = new HashMap<>();
    private final Map<String, Object> results = new HashMap<>();

    Graph(Node test, Answer answer) {
        this.test = test;
        this.answer = answer;
        for (Node node : Node.all(test.json().get("nodes"))) {
            nodes.put(node.id(), node);
            keep(node, "", switch (node.op().split("\\.")[0]) {
                case "source" -> source(node);
                case "stream" -> Streams.add(this, node);
                case "table", "windowed" -> Tables.add(this, node);
                case "grouped" -> Aggregates.add(this, node);
                case "join" -> Joins.add(this, node);
                case "store" -> ProcessorStores.add(this, node);
                case "processor" -> Processors.add(this, node);
                default -> throw new AssertionError(node.op());
            });
        }
    }

    /** Keeps a result for later nodes, and writes it to its own topic if the node has a tap. */
    void keep(Node node, String branch, Object result) {
        String topic = "out-" + node.id() + branch;
        results.put(node.id() + branch, result);
        if (node.has("tap") && result instanceof KStream<?, ?> stream) stream.to(topic);
        if (node.has("tap") && result instanceof KTable<?, ?> table) table.toStream().to(topic);
    }

    <T> T input(Node node, int index) { return (T) results.get(node.input(index)); }
    KStream<String, String> stream(Node node, int index) { return input(node, index); }
    <K> KTable<K, String> table(Node node, int index) { return input(node, index); }

    Object source(Node node) {
        String topic = "in-" + node.id();
        Consumed<String, String> consumed = Consumed.with(TEXT, TEXT);
        if (node.has("extract_time")) {
            consumed = consumed.withTimestampExtractor((record, largest) -> {
                int choice = node.pick(8, record.key(), record.value());
                return choice == 0 ? largest : record.timestamp() + choice - 4;
            });
        }
        return switch (node.op()) {
            case "source.stream" -> builder.stream(topic, consumed);
            case "source.streams" -> builder.stream(List.of(topic, topic + ".1"), consumed);
            case "source.table" -> named(node, builder.table(topic, consumed, rows(node, TEXT)));
            case "source.global_table" -> builder.globalTable(topic, consumed, rows(node, TEXT));
            default -> throw new AssertionError(node.op());
        };
    }

    /** Notes the name that Java has generated for the store of a table. */
    <T> T named(Node node, T table) {
        String store = Private.field(Private.field(table, "processorSupplier"), "storeName");
        String given = node.op().equals("join.foreign_key") ? node.id() + "-result" : node.id();
        if (!node.has("stored")) answer.names.put("app-" + store + "-changelog", "app-" + given + "-changelog");
        return table;
    }

    /** Without the option `stored`, the store has no name, and exists only if Java needs it. */
    static <K, V> Materialized<K, V, KeyValueStore<Bytes, byte[]>> rows(Node node, Serde<V> values) {
        if (!node.has("stored")) return Materialized.with(null, values);
        if (!node.has("history")) return options(node, Materialized.as(node.id()), values);
        return options(node, Materialized.<K, V>as(Stores.persistentVersionedKeyValueStore(node.id(), node.duration("history"))), values);
    }

    static <K, V, S extends StateStore> Materialized<K, V, S> options(Node node, Materialized<K, V, S> store, Serde<V> values) {
        if (!node.has("cached")) store.withCachingDisabled();
        if (node.has("unlogged")) store.withLoggingDisabled();
        if (node.has("configured")) store.withLoggingEnabled(new HashMap<>(Map.of("segment.ms", "1000")));
        if (node.has("retention")) store.withRetention(node.duration("retention"));
        return store.withValueSerde(values);
    }
}
