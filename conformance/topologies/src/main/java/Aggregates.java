import java.time.Instant;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.kstream.internals.TimeWindow;
import org.apache.kafka.streams.processor.StateStore;

/** The aggregates of streams, with each kind of windows and without. */
final class Aggregates {
    private static final Initializer<String> ZERO = () -> "0";

    static Object add(Graph graph, Node node) {
        KGroupedStream<String, String> grouped = grouped(graph, node, 0);
        String window = node.has("window") ? node.text("window") : "none";
        EmitStrategy emit = node.has("on_close") ? EmitStrategy.onWindowClose() : EmitStrategy.onWindowUpdate();
        if (node.op().equals("grouped.cogroup")) {
            var both = grouped.<String>cogroup(node::value).cogroup(grouped(graph, node, 1), (key, value, total) -> node.value(total, value));
            return switch (window) {
                case "none" -> both.aggregate(ZERO, Graph.rows(node, Graph.TEXT));
                case "session" -> both.windowedBy(sessions(node)).aggregate(ZERO, node::value, store(node, Graph.TEXT));
                case "sliding" -> both.windowedBy(sliding(node)).aggregate(ZERO, store(node, Graph.TEXT));
                default -> both.windowedBy(fixed(node)).aggregate(ZERO, store(node, Graph.TEXT));
            };
        }
        return switch (window) {
            case "none" -> byKey(node, grouped);
            case "session" -> bySession(node, grouped.windowedBy(sessions(node)).emitStrategy(emit));
            case "sliding" -> byTime(node, grouped.windowedBy(sliding(node)).emitStrategy(emit));
            default -> byTime(node, grouped.windowedBy(fixed(node)).emitStrategy(emit));
        };
    }

    private static KGroupedStream<String, String> grouped(Graph graph, Node node, int input) {
        Grouped<String, String> topic = Grouped.with(node.id() + "-" + input, Graph.TEXT, Graph.TEXT);
        KStream<String, String> stream = graph.stream(node, input);
        return node.has("group_by") ? stream.groupBy(node::key, topic) : stream.groupByKey(topic);
    }

    private static Object byKey(Node node, KGroupedStream<String, String> grouped) {
        return switch (node.op()) {
            case "grouped.count" -> grouped.count(Graph.rows(node, Serdes.Long())).mapValues(count -> count.toString());
            case "grouped.reduce" -> grouped.reduce(node::value, Graph.rows(node, Graph.TEXT));
            default -> grouped.aggregate(ZERO, node::value, Graph.rows(node, Graph.TEXT));
        };
    }

    private static Object byTime(Node node, TimeWindowedKStream<String, String> grouped) {
        return switch (node.op()) {
            case "grouped.count" -> grouped.count(store(node, Serdes.Long())).mapValues(count -> count.toString());
            case "grouped.reduce" -> grouped.reduce(node::value, store(node, Graph.TEXT));
            default -> grouped.aggregate(ZERO, node::value, store(node, Graph.TEXT));
        };
    }

    private static Object bySession(Node node, SessionWindowedKStream<String, String> grouped) {
        return switch (node.op()) {
            case "grouped.count" -> grouped.count(store(node, Serdes.Long())).mapValues(count -> count.toString());
            case "grouped.reduce" -> grouped.reduce(node::value, store(node, Graph.TEXT));
            default -> grouped.aggregate(ZERO, node::value, node::value, store(node, Graph.TEXT));
        };
    }

    private static Windows<?> fixed(Node node) {
        if (node.text("window").equals("unlimited")) return UnlimitedWindows.of().startOn(Instant.ofEpochMilli(node.number("size")));
        if (node.text("window").equals("custom")) return custom(node);
        TimeWindows windows = TimeWindows.ofSizeAndGrace(node.duration("size"), node.duration("grace"));
        return node.text("window").equals("hopping") ? windows.advanceBy(node.duration("advance")) : windows;
    }

    /** Windows that start at irregular times, the latest first. With `uneven`, their lengths differ. */
    private static Windows<TimeWindow> custom(Node node) {
        return new Windows<>() {
            @Override
            public Map<Long, TimeWindow> windowsFor(long time) {
                Map<Long, TimeWindow> windows = new LinkedHashMap<>();
                for (long start = time; start >= 0 && start > time - size(); start--) {
                    long end = start + (node.has("uneven") ? 1 + start % size() : size());
                    if (start % 7 % 4 == 1 && time < end) windows.put(start, new TimeWindow(start, end));
                }
                return windows;
            }

            @Override
            public long size() { return node.number("size"); }

            @Override
            public long gracePeriodMs() { return node.number("grace"); }
        };
    }

    private static SlidingWindows sliding(Node node) {
        return SlidingWindows.ofTimeDifferenceAndGrace(node.duration("size"), node.duration("grace"));
    }

    private static SessionWindows sessions(Node node) {
        return SessionWindows.ofInactivityGapAndGrace(node.duration("size"), node.duration("grace"));
    }

    private static <V, S extends StateStore> Materialized<String, V, S> store(Node node, Serde<V> values) {
        return Graph.options(node, Materialized.<String, V, S>as(node.id()).withKeySerde(Graph.TEXT), values);
    }
}
