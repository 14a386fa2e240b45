import java.util.*;
import org.apache.kafka.streams.kstream.internals.KTableValueGetter;
import org.apache.kafka.streams.processor.internals.*;
import org.apache.kafka.streams.state.*;
import org.apache.kafka.streams.state.internals.*;

/** The amendments that change what operators read from stores and caches. */
final class StoreAmendments {
    private final Node test;
    private final StreamTask task;
    private final List<Runnable> atCommits = new ArrayList<>();
    /** The input records since the last commit. Only cases with manual commits count them. */
    int uncommitted;

    StoreAmendments(Node test, StreamTask task) {
        this.test = test;
        this.task = task;
    }

    void apply(List<? extends ProcessorNode<?, ?, ?, ?>> nodes) {
        Private.intercept(task, "recordCollector", RecordCollector.class, (inner, method, arguments) -> {
            if (method.getName().equals("flush")) {
                uncommitted = 0;
                atCommits.forEach(Runnable::run);
            }
            return method.invoke(inner, arguments);
        });
        for (var node : nodes) {
            Object processor = Private.field(node, "processor");
            String kind = processor == null ? "" : processor.getClass().getName();
            if (kind.matches(".*KTableKTable(Inner|Left|Right|Outer)Join.*") && test.has("joins_of_cached_tables")) bypassCaches(processor);
            if (kind.contains("SlidingWindowAggregate") && test.has("tombstones_in_backward_scans")) scanForward(processor);
            if (kind.contains("WindowAggregate") && test.has("needed_windows_stay")) expireAtCommits(processor, node.stateStores.iterator().next());
        }
    }

    /** A join sees only what has left the caches of tables, unless a single record has caused all that is in them. */
    private void bypassCaches(Object join) {
        Map<Object, WrappedStateStore<?, ?, ?>> caches = new IdentityHashMap<>();
        for (Object store : Private.<ProcessorTopology>field(task, "topology").stateStores()) {
            for (; store instanceof WrappedStateStore<?, ?, ?> outer; store = outer.wrapped()) {
                boolean isCache = outer.wrapped().getClass().getSimpleName().contains("Caching");
                if (isCache && Private.field(outer.wrapped(), "flushListener") != null) caches.put(outer, (WrappedStateStore<?, ?, ?>) outer.wrapped());
            }
        }
        Private.intercept(join, "valueGetter", KTableValueGetter.class, (inner, method, arguments) -> {
            if (uncommitted > 1) caches.forEach((outer, cache) -> Private.set(outer, "wrapped", cache.wrapped()));
            Object row = method.invoke(inner, arguments);
            caches.forEach((outer, cache) -> Private.set(outer, "wrapped", cache));
            return row;
        });
    }

    /** A backward scan returns the rows of a forward scan, in reverse. */
    @SuppressWarnings("unchecked")
    private static void scanForward(Object aggregator) {
        Private.intercept(aggregator, "windowStore", TimestampedWindowStoreWithHeaders.class, (inner, method, arguments) -> {
            if (!method.getName().equals("backwardFetch") || arguments.length != 4) return method.invoke(inner, arguments);
            Deque<Object> rows = new ArrayDeque<>();
            try (var forward = ((WindowStore<Object, Object>) inner).fetch(arguments[0], arguments[1], (long) arguments[2], (long) arguments[3])) {
                forward.forEachRemaining(rows::push);
            }
            return Private.proxy(KeyValueIterator.class, (proxy, call, none) -> call.getName().equals("hasNext") ? !rows.isEmpty() : rows.poll());
        });
    }

    /** Windows expire by the aggregate's time, and are deleted at commits. Until then, only a merge of sessions ignores them. */
    private void expireAtCommits(Object aggregator, String name) {
        Node node = Node.all(test.json().get("nodes")).stream().filter(each -> each.id().equals(name)).findAny().orElseThrow();
        String kind = node.text("window");
        if (kind.equals("unlimited")) return;
        long size = node.number("size"), lifetime = node.number("grace") + (kind.equals("sliding") ? 2 * size + 2 : kind.equals("session") ? size + 1 : size);
        long ageMax = Math.max(lifetime, node.number("retention")) - 1;
        long step = kind.equals("tumbling") ? size : kind.equals("hopping") ? node.number("advance") : 1;
        java.util.function.LongSupplier oldest = () -> Private.<Long>field(aggregator, "observedStreamTime") / step * step - ageMax;
        Object store = task.store(name);
        while (store instanceof WrappedStateStore<?, ?, ?> wrapper) store = wrapper.wrapped();
        Private.set(store, "retentionPeriod", Long.MAX_VALUE / 2);
        SortedMap<Long, ?> rows = Private.field(store, kind.equals("session") ? "endTimeMap" : "segmentMap");
        atCommits.add(() -> {
            rows.headMap(oldest.getAsLong()).clear();
            ((CachedStateStore<?, ?>) task.store(name)).clearCache();
        });
        if (!kind.equals("session")) return;
        Private.intercept(aggregator, "store", SessionStoreWithHeaders.class, (inner, method, arguments) -> {
            if (method.getName().equals("findSessions") && arguments.length == 3) arguments[1] = Math.max((Long) arguments[1], oldest.getAsLong());
            return method.invoke(inner, arguments);
        });
    }
}
