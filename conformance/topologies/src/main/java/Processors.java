import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.Punctuator;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.processor.api.Record;

/** Processors that use a store, and forward what they see. `store` is null if they have none. */
record Processors(Node node, Node store) {
    static Object add(Graph graph, Node node) {
        Processors both = new Processors(node, graph.nodes.get(node.text("store")));
        KStream<String, String> stream = graph.stream(node, 0);
        if (node.op().equals("processor.process_values")) return stream.processValues(() -> both.new Fixed(), storeNames(graph, node));
        KStream<String, String> result = stream.process(() -> both.new Free(), storeNames(graph, node));
        if (node.has("child")) graph.keep(node, ".1", result.filter((key, value) -> true, Named.as(node.id())));
        return result;
    }

    static String[] storeNames(Graph graph, Node node) {
        Node store = graph.nodes.get(node.text("store"));
        return store == null || store.op().equals("store.global") ? new String[0] : new String[] {store.id(), ProcessorStores.readName(store)};
    }

    private String visit(ProcessingContext context, String key, String value, long time) {
        if (store == null) {
            var origin = context.recordMetadata().filter(place -> place.topic() != null).map(place -> place.topic() + "@" + place.offset());
            return Node.joined(value, origin.orElse(null), context.currentStreamTimeMs(), context.currentSystemTimeMs());
        }
        StateStore state = context.getStateStore(ProcessorStores.readName(store));
        boolean writes = key != null && node.matches(value, time);
        if (writes && store.has("twin")) ProcessorStores.write(store, context.getStateStore(store.id()), key, value, time);
        long written = writes ? ProcessorStores.write(store, state, key, value, time) : 0;
        return Node.joined(value, written, ProcessorStores.read(store, state, key, time));
    }

    private final class Fixed extends ContextualFixedKeyProcessor<String, String, String> {
        @Override
        public void process(FixedKeyRecord<String, String> record) {
            context().forward(record.withValue(visit(context(), record.key(), node.value(record.value()), record.timestamp())));
        }
    }

    private final class Free extends ContextualProcessor<String, String, String, String> implements Punctuator {
        private Cancellable timer;
        private int calls;

        @Override
        public void init(ProcessorContext<String, String> context) {
            super.init(context);
            if (!node.has("schedules_late")) schedule();
        }

        private void schedule() {
            if (timer != null || !node.has("punctuate")) return;
            var clock = node.text("punctuate").equals("stream_time") ? PunctuationType.STREAM_TIME : PunctuationType.WALL_CLOCK_TIME;
            timer = node.has("anchor")
                ? context().schedule(Instant.ofEpochMilli(node.number("anchor")), node.duration("interval"), clock, this)
                : context().schedule(node.duration("interval"), clock, this);
        }

        @Override
        public void process(Record<String, String> record) {
            schedule();
            var result = record.withValue(visit(context(), record.key(), node.value(record.value()), record.timestamp()));
            if (node.has("edits")) {
                result = result.withKey(node.key(record.value())).withTimestamp(Math.max(0, record.timestamp() + node.pick(7, record.value()) - 3));
                result.headers().remove("h").add("by", node.id().getBytes(StandardCharsets.UTF_8));
            }
            if (node.has("child") && !node.matches(record.key(), record.value())) context().forward(result, node.id());
            else context().forward(result);
        }

        @Override
        public void punctuate(long time) {
            context().forward(new Record<>(node.key(time), visit(context(), node.key(time), node.value(time), time), time));
            if (++calls == node.number("cancels_after")) timer.cancel();
        }
    }
}
