import java.util.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.*;

/** The stores of processors, with arbitrary writes and reads. */
@SuppressWarnings("unchecked")
final class ProcessorStores {
    static Object add(Graph graph, Node node) {
        String id = node.id();
        var text = Graph.TEXT;
        StoreBuilder<?> store = builder(node, id);
        if (node.has("twin")) graph.builder.addStateStore(builder(node, readName(node)).withLoggingDisabled());
        if (node.has("cached")) store.withCachingEnabled();
        if (node.has("unlogged")) store.withLoggingDisabled();
        if (node.has("configured")) store.withLoggingEnabled(new HashMap<>(Map.of("segment.ms", "1000")));
        if (!node.op().equals("store.global")) return graph.builder.addStateStore(store);
        return graph.builder.addGlobalStore(store, "in-" + id, Consumed.with(text, text), () -> new ContextualProcessor<String, String, Void, Void>() {
            @Override
            public void process(Record<String, String> record) {
                KeyValueStore<String, String> rows = context().getStateStore(id);
                if (record.key() != null) rows.put(record.key(), node.value(record.value(), rows.get(record.key())));
            }
        });
    }

    private static StoreBuilder<?> builder(Node node, String id) {
        var text = Graph.TEXT;
        return switch (node.op()) {
            case "store.timestamped" -> Stores.timestampedKeyValueStoreBuilder(Stores.inMemoryKeyValueStore(id), text, text);
            case "store.lru" -> Stores.keyValueStoreBuilder(Stores.lruMap(id, (int) node.number("size")), text, text);
            case "store.window" -> Stores.windowStoreBuilder(
                Stores.inMemoryWindowStore(id, node.duration("retention"), node.duration("size"), node.has("duplicates")), text, text);
            case "store.session" -> Stores.sessionStoreBuilder(Stores.inMemorySessionStore(id, node.duration("retention")), text, text);
            case "store.versioned" ->
                Stores.versionedKeyValueStoreBuilder(Stores.persistentVersionedKeyValueStore(id, node.duration("history")), text, text);
            default -> Stores.keyValueStoreBuilder(Stores.inMemoryKeyValueStore(id), text, text);
        };
    }

    /** The option `twin` is an amendment: a second store without a cache gets the same writes, and serves the reads. */
    static String readName(Node node) {
        return node.has("twin") ? node.id() + "-twin" : node.id();
    }

    /** Null deletes. Returns until when a version is valid, and 0 for other stores. */
    static long write(Node node, StateStore store, String key, String value, long time) {
        switch (node.op()) {
            case "store.global" -> {}
            case "store.timestamped" -> ((TimestampedKeyValueStore<String, String>) store).put(key, ValueAndTimestamp.make(value, time + 1));
            case "store.window" -> ((WindowStore<String, String>) store).put(key, value, time - time % 2);
            case "store.session" ->
                ((SessionStore<String, String>) store).put(new Windowed<>(key, new SessionWindow(time - time % 8, time - time % 4 + 3)), value);
            case "store.versioned" -> { return ((VersionedKeyValueStore<String, String>) store).put(key, value, time); }
            default -> {
                var rows = (KeyValueStore<String, String>) store;
                if (value == null) rows.delete(key);
                else rows.put(key, value);
            }
        }
        return 0;
    }

    static String read(Node node, StateStore store, String anyKey, long time) {
        String key = anyKey == null ? "a" : anyKey;
        int choice = node.pick(7, key, time);
        long from = Math.max(0, time - node.pick(12, time)), to = time + 1;
        switch (node.op()) {
            case "store.timestamped":
                var row = ((TimestampedKeyValueStore<String, String>) store).get(key);
                return row == null ? null : Node.joined(row.value(), row.timestamp());
            case "store.versioned":
                var versions = (VersionedKeyValueStore<String, String>) store;
                var version = choice == 0 ? versions.get(key) : versions.get(key, from);
                return version == null ? null : Node.joined(version.value(), version.timestamp());
            case "store.window":
                var windows = (WindowStore<String, String>) store;
                if (choice == 0) return windows.fetch(key, time - time % 2);
                if (choice == 1) return all(windows.fetchAll(from, to));
                if (choice == 2) return all(windows.backwardFetchAll(from, to));
                if (choice == 5) return all(windows.fetch(key, "b", from, to));
                if (choice == 6) return all(windows.backwardFetch(null, key, from, to));
                return all(choice == 3 ? windows.fetch(key, from, to) : windows.backwardFetch(key, from, to));
            case "store.session":
                var sessions = (SessionStore<String, String>) store;
                if (choice == 0) return sessions.fetchSession(key, time - time % 8, time - time % 4 + 3);
                if (choice == 5) return all(sessions.findSessions(key, "b", from, to));
                if (choice == 6) return all(sessions.backwardFindSessions(null, key, from, to));
                return all(choice < 3 ? sessions.findSessions(key, from, to) : sessions.backwardFindSessions(key, from, to));
            default:
                var rows = (KeyValueStore<String, String>) store;
                if (choice == 0 || node.op().equals("store.lru")) return rows.get(key);
                if (choice == 1) return all(rows.all());
                if (choice == 2) return all(rows.prefixScan("a", Graph.TEXT.serializer()));
                return all(choice == 3 ? rows.range(key, "b") : rows.reverseRange(key, null));
        }
    }

    static String all(KeyValueIterator<?, String> rows) {
        try (rows) {
            StringBuilder text = new StringBuilder();
            rows.forEachRemaining(row -> text.append(Node.joined(row.key, row.value)));
            return text.toString();
        }
    }
}
