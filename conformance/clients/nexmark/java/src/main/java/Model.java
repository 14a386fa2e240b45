import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.module.blackbird.BlackbirdModule;
import java.io.IOException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/** The events and the results. They are JSON, with the same bytes as those of model.rs. */
public interface Model {
    record Person(long id, String name, String email, String card, String city, String state, long time, String extra) {}
    record Auction(long id, String item, String description, long initial, long reserve, long time,
        long expires, long seller, long category, String extra) {}
    record Bid(long auction, long bidder, long price, long time, String extra) {}
    record Suggestion(String name, String city, String state, long auction) {}
    record Offer(long category, long price) {}
    record Total(long sum, long count) {}
    record Heat(long auction, long bids) {}
    record Newcomer(String name, long window) {}
    record Expanded(Bid bid, Auction auction) {}

    /** Blackbird replaces reflection with generated code. */
    ObjectMapper JSON = new ObjectMapper().registerModule(new BlackbirdModule());

    /** It has a reader and a writer for its type, and makes no strings in between. */
    static <T> Serde<T> json(Class<T> type) {
        var reader = JSON.readerFor(type);
        var writer = JSON.writerFor(type);
        return Serdes.serdeFrom((topic, value) -> {
            try {
                return value == null ? null : writer.writeValueAsBytes(value);
            } catch (IOException failure) {
                throw new SerializationException(failure);
            }
        }, (topic, bytes) -> {
            try {
                return bytes == null ? null : reader.<T>readValue(bytes);
            } catch (IOException failure) {
                throw new SerializationException(failure);
            }
        });
    }
}
