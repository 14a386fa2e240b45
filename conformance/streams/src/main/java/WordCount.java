import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Counts the values of the topic `words` into `counts`, by way of a repartition topic and a store; `labels` fills a global store.
 *
 * <p>The arguments are settings as KEY=VALUE, and then the application's id. It ends after the line `leave`, or at the end of its
 * input, but not before it has counted as many words as the setting `words` says.
 */
public class WordCount {
    public static void main(String[] arguments) throws Exception {
        var settings = settings(arguments);
        var toCount = new CountDownLatch(Integer.parseInt(settings.getProperty("words", "0")));
        var builder = new StreamsBuilder();
        builder.<String, String>stream("words")
            .groupBy((key, word) -> word, Grouped.as("by-word"))
            .count(Materialized.as(Stores.inMemoryKeyValueStore("sums")))
            .toStream()
            .peek((word, count) -> toCount.countDown())
            .mapValues(count -> count.toString())
            .to("counts");
        builder.globalTable("labels", Materialized.as(Stores.inMemoryKeyValueStore("labels")));
        var topology = builder.build();
        report("topology", topology.describe());
        var streams = new KafkaStreams(topology, settings);
        streams.setStateListener((state, before) -> report("state", state));
        streams.setUncaughtExceptionHandler(failure -> {
            report("failed", failure + " " + failure.getCause());
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        new BufferedReader(new InputStreamReader(System.in)).lines().anyMatch("leave"::equals);
        toCount.await();
        boolean isStatic = settings.containsKey("group.instance.id");
        streams.close(CloseOptions.groupMembershipOperation(isStatic ? GroupMembershipOperation.REMAIN_IN_GROUP : GroupMembershipOperation.LEAVE_GROUP));
    }

    static Properties settings(String[] arguments) {
        var settings = new Properties();
        settings.put("application.id", arguments[arguments.length - 1]);
        settings.put("group.protocol", "streams");
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("commit.interval.ms", 200);
        // Every count is written, so that a reader notices one that is lost or doubled.
        settings.put("statestore.cache.max.bytes", 0);
        for (int at = 0; at < arguments.length - 1; at++) {
            var pair = arguments[at].split("=", 2);
            settings.put(pair[0], pair[1]);
        }
        return settings;
    }

    static void report(String field, Object text) {
        System.out.println("{\"" + field + "\": \"" + text.toString().replaceAll("[\\s\"\\\\]+", " ").strip() + "\"}");
    }
}
