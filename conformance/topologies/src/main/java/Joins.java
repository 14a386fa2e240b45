import java.util.function.BiFunction;
import org.apache.kafka.streams.kstream.*;

/** The joins of streams, and those of tables by foreign keys. */
final class Joins {
    static boolean hasSelfJoin(Node test) {
        return test.json().get("nodes").findValuesAsText("op").contains("join.self");
    }

    static Object add(Graph graph, Node node) {
        String kind = node.text("kind"), id = node.id();
        boolean isLeft = kind.equals("left");
        if (node.op().equals("join.foreign_key")) {
            KTable<String, String> left = graph.table(node, 0), right = graph.table(node, 1);
            ValueJoiner<String, String, String> join = node::value;
            BiFunction<String, String, String> key = node::key;
            var store = Graph.<String, String>rows(node, Graph.TEXT);
            return graph.named(node, isLeft ? left.leftJoin(right, key, join, TableJoined.as(id), store) : left.join(right, key, join, TableJoined.as(id), store));
        }
        KStream<String, String> left = graph.stream(node, 0);
        ValueJoinerWithKey<String, String, String, String> join = (key, one, other) -> node.has("with_key") ? node.value(key, one, other) : node.value(one, other);
        switch (node.op()) {
            case "join.stream", "join.self": {
                boolean isSelf = node.op().equals("join.self");
                if (isSelf) left = left.repartition(Repartitioned.as(id));
                KStream<String, String> right = isSelf ? left : graph.stream(node, 1);
                if (!isSelf && hasSelfJoin(graph.test)) {
                    // The optimization is on for the whole topology, but must not find this join.
                    left = left.filter((key, value) -> true);
                    right = right.filter((key, value) -> true);
                }
                var window = JoinWindows.ofTimeDifferenceAndGrace(node.duration("before"), node.duration("grace")).after(node.duration("after"));
                var names = StreamJoined.with(Graph.TEXT, Graph.TEXT, Graph.TEXT).withName(id).withStoreName(id);
                if (kind.equals("outer")) return left.outerJoin(right, join, window, names);
                return isLeft ? left.leftJoin(right, join, window, names) : left.join(right, join, window, names);
            }
            case "join.table": {
                KTable<String, String> right = graph.table(node, 1);
                var names = Joined.with(Graph.TEXT, Graph.TEXT, Graph.TEXT, id, node.has("grace") ? node.duration("grace") : null);
                return isLeft ? left.leftJoin(right, join, names) : left.join(right, join, names);
            }
            case "join.global": {
                GlobalKTable<String, String> right = graph.input(node, 1);
                KeyValueMapper<String, String, String> key = node::key;
                ValueJoinerWithStreamAndMappedKey<String, String, String, String, String> both =
                    (own, selected, value, row) -> join.apply(Node.joined(own, selected), value, row);
                return isLeft ? left.leftJoin(right, key, both) : left.join(right, key, both);
            }
            default: throw new AssertionError(node.op());
        }
    }
}
