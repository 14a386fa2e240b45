package milena.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.grack.nanojson.JsonObject;
import java.util.Base64;
import java.util.List;

/** A committed record. Its key, its value and the values of its headers can be null. */
public record KafkaRecord(int partition, long offset, long timestampMs, byte[] key, byte[] value, List<Header> headers) {
    /** A header of a record. */
    public record Header(String key, byte[] value) {}

    /** The key as UTF-8, or null. */
    public String keyAsString() {
        return key == null ? null : new String(key, UTF_8);
    }

    /** The value as UTF-8, or null. */
    public String valueAsString() {
        return value == null ? null : new String(value, UTF_8);
    }

    static KafkaRecord of(JsonObject json) {
        var headers = json.getArray("headers").stream().map(JsonObject.class::cast);
        return new KafkaRecord(
                json.getInt("partition"),
                json.getLong("offset"),
                json.getLong("timestamp_ms"),
                bytes(json, "key"),
                bytes(json, "value"),
                headers.map(header -> new Header(header.getString("key"), bytes(header, "value"))).toList());
    }

    private static byte[] bytes(JsonObject json, String name) {
        return json.isNull(name) ? null : Base64.getDecoder().decode(json.getString(name));
    }
}
