import java.io.*;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

/**
 * An application with `topology.optimization=all`, whose port is `examples/judged/optimized.rs` of `milena-streams`.
 *
 * <p>The arguments are the brokers and the state directory. It ends after the line `leave`.
 */
public class OptimizedStreams {
    public static void main(String[] arguments) {
        var settings = new Properties();
        settings.put("application.id", "optimized");
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("state.dir", arguments[1]);
        settings.put("group.protocol", "streams");
        settings.put("topology.optimization", "all");
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("statestore.cache.max.bytes", 0);

        var builder = new StreamsBuilder();
        builder.globalTable("labels", Materialized.as("labels"));
        KTable<String, String> prices = builder.table("prices", Materialized.as("prices"));
        prices.toStream().to("bills");
        builder.<String, String>stream("orders").join(prices, (product, amount, price) -> amount + product + price).to("bills");

        var streams = new KafkaStreams(builder.build(settings), settings);
        streams.start();
        new BufferedReader(new InputStreamReader(System.in)).lines().anyMatch("leave"::equals);
        streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    }
}
