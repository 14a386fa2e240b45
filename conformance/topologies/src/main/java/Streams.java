import java.util.*;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.*;

/** The operators of one stream, and `merge`. */
final class Streams {
    static Object add(Graph graph, Node node) {
        KStream<String, String> stream = graph.stream(node, 0);
        String id = node.id(), out = "out-" + id;
        ForeachAction<String, String> note = (key, value) -> graph.answer.note("seen-" + id, Node.joined(key, value));
        switch (node.op()) {
            case "stream.filter": return stream.filter(node::matches);
            case "stream.filter_not": return stream.filterNot(node::matches);
            case "stream.map": return stream.map((key, value) -> KeyValue.pair(node.key(value), node.value(key, value)));
            case "stream.map_values": return stream.mapValues(value -> node.value(value));
            case "stream.map_values_with_key": return stream.mapValues((key, value) -> node.value(key, value));
            case "stream.try_map_values":
                return stream.mapValues(value -> {
                    if (!node.matches(value)) throw new Interpreter.Refusal();
                    return node.value(value);
                });
            case "stream.flat_map":
                return stream.flatMap((key, value) -> node.values(value).stream().map(part -> KeyValue.pair(node.key(key, part), part)).toList());
            case "stream.flat_map_values": return stream.flatMapValues(value -> node.values(value));
            case "stream.select_key": return stream.selectKey(node::key);
            case "stream.peek": return stream.peek(note);
            case "stream.again": return graph.source(graph.nodes.get(node.input(0)));
            case "stream.merge": return stream.merge(graph.stream(node, 1));
            case "stream.split":
                var branches = stream.split(Named.as(id + "-")).branch((key, value) -> !node.matches(value)).branch(node::matches).defaultBranch();
                graph.keep(node, ".1", branches.get(id + "-2"));
                graph.keep(node, ".2", branches.get(id + "-0"));
                return branches.get(id + "-1");
            case "stream.repartition":
                Repartitioned<String, String> topic = Repartitioned.as(id);
                return stream.repartition(node.has("partitions") ? topic.withNumberOfPartitions(3) : topic);
            case "stream.through":
                stream.to("via-" + id);
                return graph.builder.stream("via-" + id);
            case "stream.to_table": return graph.named(node, stream.toTable(Named.as(id), Graph.rows(node, Graph.TEXT)));
            case "stream.for_each": stream.foreach(note); break;
            case "stream.print": stream.print(Printed.<String, String>toSysOut().withLabel(id)); break;
            case "stream.to": stream.to("shared"); break;
            case "stream.to_chosen": stream.to((key, value, context) -> node.matches(key, value, context.timestamp()) ? out : "shared"); break;
            case "stream.to_partitions":
                stream.to(out, Produced.streamPartitioner((name, key, value, count) -> Optional.of(node.matches(key, value) ? Set.of(0) : Set.of())));
                break;
            default: throw new AssertionError(node.op());
        }
        return null;
    }
}
