import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.kstream.Suppressed.BufferConfig;
import org.apache.kafka.streams.kstream.internals.suppress.FinalResultsSuppressionBuilder;
import org.apache.kafka.streams.processor.ProcessorContext;

/** The operators of tables, whose keys may have windows. */
@SuppressWarnings({"unchecked", "rawtypes"})
final class Tables {
    static Object add(Graph graph, Node node) {
        KTable<Object, String> table = graph.table(node, 0);
        var store = Graph.<Object, String>rows(node, Graph.TEXT);
        if (node.op().startsWith("windowed.")) store.withKeySerde(Private.field(table, "keySerde"));
        boolean isStored = node.has("stored");
        ValueMapperWithKey<Object, String, String> map = node::value;
        ValueJoiner<String, String, String> join = node::value;
        ValueTransformerWithKeySupplier<Object, String, String> transform = () -> new Transformer(graph, node);
        return switch (node.op().split("\\.")[1]) {
            case "filter" -> isStored ? table.filter(node::matches, store) : table.filter(node::matches);
            case "filter_not" -> isStored ? table.filterNot(node::matches, store) : table.filterNot(node::matches);
            case "map_values" -> isStored ? table.mapValues(map, store) : table.mapValues(map);
            case "transform_values" -> {
                String[] stores = Processors.storeNames(graph, node);
                yield isStored ? table.transformValues(transform, store, stores) : table.transformValues(transform, stores);
            }
            case "join" -> isStored ? table.join(graph.table(node, 1), join, store) : table.join(graph.table(node, 1), join);
            case "left_join" -> isStored ? table.leftJoin(graph.table(node, 1), join, store) : table.leftJoin(graph.table(node, 1), join);
            case "outer_join" -> isStored ? table.outerJoin(graph.table(node, 1), join, store) : table.outerJoin(graph.table(node, 1), join);
            case "to_stream" -> table.toStream();
            case "to_rekeyed" -> table.toStream().map((key, value) -> KeyValue.pair(node.key(key), node.value(key, value)));
            case "count" -> grouped(table, node).count(Graph.rows(node, Serdes.Long())).mapValues(count -> count.toString());
            case "reduce" -> grouped(table, node).reduce(node::value, (total, old) -> node.value(total, "-", old), Graph.rows(node, Graph.TEXT));
            case "aggregate" -> grouped(table, node)
                .<String>aggregate(() -> "0", node::value, (key, old, total) -> node.value(key, "-", old, total), Graph.rows(node, Graph.TEXT));
            case "suppress" -> table.suppress(Suppressed.untilTimeLimit(node.duration("wait"), buffer(node)).withName(node.id()));
            case "suppress_until_close" -> table.suppress(untilClose(node));
            default -> throw new AssertionError(node.op());
        };
    }

    private static KGroupedTable<String, String> grouped(KTable<Object, String> table, Node node) {
        return table.groupBy((key, value) -> KeyValue.pair(node.key(key, value), node.value(value) == null ? null : value),
            Grouped.with(node.id(), Graph.TEXT, Graph.TEXT));
    }

    private static BufferConfig<?> buffer(Node node) {
        if (node.has("records_max")) return BufferConfig.maxRecords(node.number("records_max")).emitEarlyWhenFull();
        if (node.has("bytes_max")) return BufferConfig.maxBytes(node.number("bytes_max")).emitEarlyWhenFull();
        return BufferConfig.unbounded();
    }

    /** The option `wait` is an amendment, which Rust does not read. */
    private static Suppressed<Object> untilClose(Node node) {
        Suppressed until = Suppressed.untilWindowCloses(BufferConfig.unbounded()).withName(node.id());
        return node.has("wait") ? ((FinalResultsSuppressionBuilder) until).buildFinalResultsSuppression(node.duration("wait")) : until;
    }

    private static final class Transformer implements ValueTransformerWithKey<Object, String, String> {
        private final Node node, store;
        private ProcessorContext context;

        Transformer(Graph graph, Node node) {
            this.node = node;
            store = graph.nodes.get(node.text("store"));
        }

        @Override
        public void init(ProcessorContext context) { this.context = context; }

        /** It only reads its store, because the number of its calls is not specified. */
        @Override
        public String transform(Object key, String value) {
            if (value == null && !node.has("revives")) return null;
            return node.value(key, value, store == null ? "" : ProcessorStores.read(store, context.getStateStore(ProcessorStores.readName(store)), node.key(key), 0));
        }

        @Override
        public void close() {}
    }
}
