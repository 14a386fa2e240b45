// A part of GoldenConnect.java: Kafka's three stores write to a list instead of a topic, and the config store replays random parts of
// that list. No store is started, so nothing connects to a broker.

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.*;
import java.util.concurrent.*;
import javax.crypto.spec.SecretKeySpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.runtime.*;
import org.apache.kafka.connect.runtime.distributed.DistributedConfig;
import org.apache.kafka.connect.storage.*;
import org.apache.kafka.connect.util.*;

class Topics {
    static final JsonConverter PLAIN = new JsonConverter();
    static final String NAME = "shop-1";
    static final Random RANDOM = new Random(3);

    record Written(String key, byte[] value) {}

    static class Log extends KafkaBasedLog<String, byte[]> {
        final List<Written> records = new ArrayList<>();

        Log() {
            super("t", Map.of(), Map.of(), () -> null, null, Time.SYSTEM, null);
        }

        @Override
        public Future<RecordMetadata> sendWithReceipt(String key, byte[] value, org.apache.kafka.clients.producer.Callback callback) {
            records.add(new Written(key, value));
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public Future<Void> readToEnd() {
            return CompletableFuture.completedFuture(null);
        }

        void attach(Object store, String name) throws Exception {
            var field = store.getClass().getDeclaredField(name);
            field.setAccessible(true);
            field.set(store, this);
        }

        void emit(String file) throws Exception {
            for (var record : records) GoldenConnect.emit(file, "key", record.key, "value", GoldenConnect.latin(record.value));
        }
    }

    static void write() throws Exception {
        PLAIN.configure(Map.of("schemas.enable", "false"), false);
        String json = JsonConverter.class.getName();
        var config = new DistributedConfig(Map.of("bootstrap.servers", "unused:1", "group.id", "g", "config.storage.topic", "c",
            "offset.storage.topic", "o", "status.storage.topic", "s", "key.converter", json, "value.converter", json));
        // Without an id, the settings would ask a broker for it.
        var clusterId = WorkerConfig.class.getDeclaredField("kafkaClusterId");
        clusterId.setAccessible(true);
        clusterId.set(config, "cluster");
        var records = configs(new KafkaConfigBackingStore(PLAIN, config, null, () -> null, "c"));
        for (int count = 0; count < 300; count++) replay(new KafkaConfigBackingStore(PLAIN, config, null, () -> null, "c"), records);
        statuses();
        for (int count = 0; count < 200; count++) offset(count % 20);
    }

    static List<Written> configs(KafkaConfigBackingStore store) throws Exception {
        var log = new Log();
        log.attach(store, "configLog");
        for (int round = 0; round < 6; round++) {
            var settings = new HashMap<String, String>();
            for (String key : List.of("connector.class", "name", "tasks.max", "topics")) settings.put(key, "é\"" + round);
            store.putConnectorConfig(NAME, settings, TargetState.values()[round % 3]);
            var tasks = new ArrayList<Map<String, String>>();
            for (int task = 0; task < (round + 2) % 4; task++) tasks.add(Map.of("task", round + "." + task));
            store.putTaskConfigs(NAME, tasks);
            store.putTaskCountRecord(NAME, tasks.size());
            if (round == 3) store.removeConnectorConfig(NAME);
        }
        store.putRestartRequest(new RestartRequest(NAME, true, false));
        store.putLoggerLevel("org.apache", "DEBUG");
        store.putSessionKey(new SessionKey(new SecretKeySpec(new byte[8], "HmacSHA256"), 1798574400123L));
        log.emit("configs");
        return log.records;
    }

    /** Leaves records out, as compaction and interrupted writes do. */
    @SuppressWarnings("unchecked")
    static void replay(KafkaConfigBackingStore store, List<Written> records) throws Exception {
        var constructor = Class.forName(store.getClass().getName() + "$ConsumeCallback").getDeclaredConstructors()[0];
        constructor.setAccessible(true);
        var reader = (Callback<ConsumerRecord<String, byte[]>>) constructor.newInstance(store);
        var replayed = new ArrayList<Integer>();
        for (int at = 0, end = RANDOM.nextInt(records.size()); at <= end; at++) {
            if (RANDOM.nextInt(4) == 0) continue;
            replayed.add(at);
            reader.onCompletion(null, new ConsumerRecord<>("c", 0, at, records.get(at).key, records.get(at).value));
        }
        var table = store.snapshot();
        var connector = !table.contains(NAME) ? null : Arrays.asList(table.rawConnectorConfig(NAME), table.appliedConnectorConfig(NAME),
            table.targetState(NAME), table.tasks(NAME).stream().map(table::rawTaskConfig).toList());
        GoldenConnect.emit("tables", "input", replayed,
            "result", Arrays.asList(connector, table.taskCountRecord(NAME), table.pendingFencing(NAME)));
    }

    static void statuses() throws Exception {
        var store = new KafkaStatusBackingStore(Time.SYSTEM, PLAIN, () -> null, "s");
        var log = new Log();
        log.attach(store, "kafkaLog");
        for (var state : AbstractStatus.State.values()) {
            store.put(new ConnectorStatus(NAME, state, null, "host:8083", 7, "4.4.0"));
            store.put(new TaskStatus(new ConnectorTaskId(NAME, 2), state, "host:8083", 7, "cause\n\tat", null));
        }
        store.put(new TopicStatus("orders", NAME, 2, 1798574400123L));
        store.deleteTopic(NAME, "orders");
        log.emit("statuses");
    }

    static void offset(int size) throws Exception {
        var names = Arrays.asList(("cluster partition topic server lsn lsn_proc lsn_commit txId ts_usec messageType snapshot "
            + "filename position Aa BB größe 😀 table protocol offset").split(" "));
        Collections.shuffle(names, RANDOM);
        var map = new HashMap<String, Object>();
        var entries = new ArrayList<Object>();
        for (String name : names.subList(0, size)) {
            map.put(name, Arrays.asList("a/b", 1L << 40, true, null, 1.5).get(RANDOM.nextInt(5)));
            entries.add(Arrays.asList(name, map.get(name)));
        }
        var store = Proxy.newProxyInstance(Topics.class.getClassLoader(), new Class<?>[] {OffsetBackingStore.class}, (self, method, given) -> {
            var record = ((Map<?, ?>) given[0]).entrySet().iterator().next();
            GoldenConnect.emit("offsets", "input", entries, "result", List.of(text(record.getKey()), text(record.getValue())));
            return null;
        });
        var writer = new OffsetStorageWriter((OffsetBackingStore) store, NAME, PLAIN, PLAIN);
        writer.offset(map, map);
        writer.beginFlush();
        writer.doFlush(null);
    }

    static String text(Object buffer) {
        return GoldenConnect.latin(((ByteBuffer) buffer).array());
    }
}
