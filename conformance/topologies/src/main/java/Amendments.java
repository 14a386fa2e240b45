import java.util.*;
import java.util.function.*;
import org.apache.kafka.streams.kstream.Predicate;
import org.apache.kafka.streams.kstream.internals.Change;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.internals.*;
import org.apache.kafka.streams.state.ValueTimestampHeaders;
import org.apache.kafka.streams.state.internals.*;

/**
 * Gives a task of Java single rules in which Rust differs on purpose, so that all else can still be compared exactly.
 * The flags are set by `harness/topologies/differences.py`, and only after the unchanged task has given another answer.
 */
final class Amendments {
    private final Node test;
    private final StreamTask task;
    /** By the name of a store, which the inputs of a cogroup share. */
    private final Map<String, List<Object>> aggregators = new HashMap<>();
    private final Map<List<Object>, Object> emitted = new HashMap<>();

    Amendments(Node test, StreamTask task) {
        this.test = test;
        this.task = task;
    }

    void apply(StoreAmendments stores) {
        List<ProcessorNode<Object, Object, Object, Object>> nodes = Private.field(Private.field(task, "topology"), "processorNodes");
        stores.apply(nodes);
        if (test.has("order_of_punctuations")) {
            for (String clock : List.of("stream", "system")) orderTimers(Private.field(task, clock + "TimePunctuationQueue"), nodes);
        }
        for (var node : nodes) {
            Object processor = Private.field(node, "processor");
            String kind = processor == null ? "" : processor.getClass().getName();
            if (node.name().endsWith("-repartition-filter") && test.has("null_keys_in_repartitions")) {
                amendRepartition(node.name(), Private.field(node, "fixedKeyProcessor"));
            }
            if (kind.contains("WindowAggregate")) amendWindows(node, processor, node.stateStores.iterator().next());
            if (kind.contains("KStreamKStreamJoin") && test.has("prompt_outer_results")) {
                before(node, record -> {
                    Private.set(Private.field(processor, "sharedTimeTracker"), "minTime", Long.MIN_VALUE / 2);
                    return record;
                });
            }
            if (kind.contains("KTableSuppress") && test.has("old_values_of_suppress")) {
                TimeOrderedKeyValueBuffer<Object, Object, ?> buffer = Private.field(processor, "buffer");
                after(node, record -> withOld(record, value(buffer.priorValueForBuffered(record.key()).getNullableValue())));
            }
            if (kind.matches(".*(JoinMerger|KStreamAggregate).*") && test.has("old_values_of_tables")) amendTable(node, processor);
            if (kind.contains("KStreamKTableJoin") && test.has("null_keys_with_grace") && Private.<Boolean>field(processor, "useBuffer")) {
                before(node, record -> {
                    Private.set(processor, "useBuffer", record.key() != null);
                    return record;
                });
            }
        }
    }

    /** Timers that are due together run in the order in which they were started. Each node has at most one. */
    private static void orderTimers(PunctuationQueue timers, List<?> nodes) {
        List<Object> started = new ArrayList<>();
        var order = Comparator.<PunctuationSchedule>comparingLong(timer -> timer.timestamp).thenComparingInt(timer -> started.indexOf(timer.value));
        var queue = new PriorityQueue<PunctuationSchedule>(order) {
            @Override
            public boolean offer(PunctuationSchedule timer) {
                started.add(timer.value);
                return super.offer(timer);
            }
        };
        Queue<PunctuationSchedule> running = Private.field(timers, "pq");
        running.stream().sorted(Comparator.comparingInt(timer -> nodes.indexOf(timer.value))).forEach(queue::offer);
        Private.set(timers, "pq", queue);
    }

    private void amendTable(ProcessorNode<Object, Object, Object, Object> node, Object processor) {
        Object forwarder = Private.field(processor, "tupleForwarder");
        if (forwarder == null || Private.<Boolean>field(forwarder, "cachingEnabled") || !Private.<Boolean>field(forwarder, "sendOldValues")) return;
        KeyValueStoreWrapper<Object, Object> store = Private.field(processor, "store");
        Object[] stored = {null};
        before(node, record -> {
            stored[0] = record.key() == null ? null : value(store.get(record.key()));
            return record;
        });
        after(node, record -> withOld(record, stored[0]));
    }

    private void amendWindows(ProcessorNode<Object, Object, Object, Object> node, Object processor, String name) {
        if (test.has("one_time_for_cogroups")) {
            aggregators.computeIfAbsent(name, any -> new ArrayList<>()).add(processor);
            before(node, record -> {
                var times = aggregators.get(name).stream().mapToLong(each -> Private.<Long>field(each, "observedStreamTime"));
                Private.set(processor, "observedStreamTime", times.max().getAsLong());
                return record;
            });
        }
        if (test.has("old_values_of_windows") && Private.<Boolean>field(Private.field(processor, "this$0"), "sendOldValues")) {
            after(node, record -> withOld(record, emitted.put(List.of(name, record.key().toString()), ((Change<?>) record.value()).newValue)));
        }
    }

    /** An explicit repartition always keeps null keys, and that of a group never does. */
    private void amendRepartition(String topic, Object filter) {
        for (Node node : Node.all(test.json().get("nodes"))) {
            boolean keeps = List.of("stream.repartition", "join.self").contains(node.op());
            if (topic.startsWith(node.id() + "-") && (keeps || node.op().startsWith("grouped."))) {
                Private.set(Private.field(filter, "this$0"), "predicate", (Predicate<Object, Object>) (key, value) -> keeps || key != null);
            }
        }
    }

    private static void before(ProcessorNode<?, ?, ?, ?> node, UnaryOperator<Record<Object, Object>> change) {
        Processor<Object, Object, Object, Object> inner = Private.field(node, "processor");
        Private.set(node, "processor", (Processor<Object, Object, Object, Object>) record -> inner.process(change.apply(record)));
    }

    private void after(ProcessorNode<Object, Object, Object, Object> node, UnaryOperator<Record<Object, Object>> change) {
        if (node.isTerminalNode()) return;
        var relay = new ProcessorNode<Object, Object, Object, Object>(node.name() + "-amended") {
            @Override
            public void process(Record<Object, Object> record) {
                ((ProcessorContextImpl) task.processorContext()).forward(change.apply(record));
            }
        };
        node.children().forEach(relay::addChild);
        node.children().clear();
        node.addChild(relay);
    }

    private static Record<Object, Object> withOld(Record<Object, Object> record, Object old) {
        Change<?> change = (Change<?>) record.value();
        return record.withValue(new Change<>(change.newValue, old, change.isLatest));
    }

    private static Object value(ValueTimestampHeaders<?> row) {
        return row == null ? null : row.value();
    }
}
