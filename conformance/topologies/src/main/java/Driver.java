import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.*;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.processor.internals.*;
import org.apache.kafka.streams.test.TestRecord;

/**
 * Performs the steps of a case. The test driver commits after each record, so its caches would hardly ever merge updates.
 * With `manual_commits`, this class calls the driver's task itself.
 */
final class Driver implements AutoCloseable {
    private static final Method ENQUEUE = Private.method(TopologyTestDriver.class, "enqueueTaskRecord");
    private static final Method DELIVER = Private.method(TopologyTestDriver.class, "captureOutputsAndReEnqueueInternalResults");

    private final Graph graph;
    private final TopologyTestDriver driver;
    private final StreamTask task;
    private final Time clock;
    private final StoreAmendments stores;

    Driver(Graph graph, Properties settings) {
        Topology topology = graph.builder.build(settings);
        this.graph = graph;
        driver = new TopologyTestDriver(topology, settings, Instant.ofEpochMilli(graph.test.number("clock")));
        task = Private.field(driver, "task");
        clock = Private.field(driver, "mockWallClockTime");
        graph.answer.describe(topology);
        stores = new StoreAmendments(graph.test, task);
        if (graph.test.has("amended")) new Amendments(graph.test, task).apply(stores);
    }

    void perform(Node step) throws ReflectiveOperationException {
        boolean isManual = graph.test.has("manual_commits");
        if (step.has("topic")) {
            TopicPartition partition = new TopicPartition(step.text("topic"), 0);
            RecordHeaders headers = new RecordHeaders();
            step.json().path("headers").forEach(header -> headers.add(header.get(0).asText(), bytes(header.get(1).textValue())));
            var record = new TestRecord<>(bytes(step.text("key")), bytes(step.text("value")), headers, step.number("time"));
            if (isManual && task.inputPartitions().contains(partition)) {
                ENQUEUE.invoke(driver, partition.topic(), partition, record.timestamp(), record.key(), record.value(), headers);
                process();
            } else {
                driver.createInputTopic(partition.topic(), new ByteArraySerializer(), new ByteArraySerializer()).pipeInput(record);
            }
        } else if (step.has("commit")) {
            do {
                task.prepareCommit(true);
                task.postCommit(true);
                DELIVER.invoke(driver);
            } while (process());
        } else if (isManual) {
            // A producer gives a record its time when it is sent, and not at the commit.
            for (var sent : Private.<MockProducer<?, ?>>field(driver, "producer").history()) {
                if (sent.timestamp() == null) Private.set(sent, "timestamp", clock.milliseconds());
            }
            clock.sleep(step.number("wait"));
            ((ProcessorContextImpl) task.processorContext()).setSystemTimeMs(clock.milliseconds());
            task.maybePunctuateSystemTime();
        } else {
            driver.advanceWallClockTime(step.duration("wait"));
        }
        for (String topic : driver.producedTopicNames()) {
            var output = driver.createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            while (!output.isEmpty()) graph.answer.record(topic, output.readRecord(), clock.milliseconds());
        }
    }

    /** Notes what queries find in the window stores and session stores of processors. */
    void query() {
        for (Node node : graph.nodes.values()) {
            String name = ProcessorStores.readName(node), subject = "queried-" + node.id();
            if (node.op().equals("store.window")) {
                graph.answer.note(subject, ProcessorStores.all(driver.<String, String>getWindowStore(name).backwardFetch("ab", null, 0, 1L << 50)));
            } else if (node.op().equals("store.session")) {
                graph.answer.note(subject, ProcessorStores.all(driver.<String, String>getSessionStore(name).fetch("a", "b")));
            }
        }
    }

    /** Returns whether there were records. */
    private boolean process() {
        boolean hadRecords = task.hasRecordsQueued();
        task.updateLags();
        while (task.hasRecordsQueued()) {
            stores.uncommitted++;
            if (!task.process(clock.milliseconds())) throw new AssertionError("the task takes no record");
            task.maybePunctuateStreamTime();
        }
        return hadRecords;
    }

    private static byte[] bytes(String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        driver.close();
    }
}
