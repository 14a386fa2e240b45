import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** An operator or a store of a case, and the arbitrary functions that its salt gives. `node.rs` has the same functions. */
record Node(JsonNode json) {
    static final String[] KEYS = {"a", "b", "ab", "é", "a", "b", "", null};

    static List<Node> all(JsonNode array) {
        List<Node> nodes = new ArrayList<>();
        array.forEach(json -> nodes.add(new Node(json)));
        return nodes;
    }

    String id() { return text("id"); }
    String op() { return text("op"); }
    String input(int index) { return json.get("from").get(index).asText(); }
    boolean has(String option) { return json.has(option); }
    String text(String option) { return json.path(option).textValue(); }
    long number(String option) { return json.path(option).asLong(); }
    Duration duration(String option) { return Duration.ofMillis(number(option)); }

    /** A number below `count`, by FNV-1a. */
    int pick(int count, Object... parts) {
        int hash = (int) number("salt");
        for (byte next : joined(parts).getBytes(StandardCharsets.UTF_8)) hash = (hash ^ (next & 0xff)) * 16777619;
        return (hash >>> 8) % count;
    }

    boolean matches(Object... parts) { return pick(3, parts) > 0; }

    String key(Object... parts) { return KEYS[pick(has("nulls") ? 8 : 7, parts)]; }

    /** A short value that depends on all parts and on their order. */
    String value(Object... parts) {
        if (has("nulls") && pick(5, parts) == 0) return null;
        String text = joined(parts);
        return text.getBytes(StandardCharsets.UTF_8).length <= 24 ? text : "#" + pick(1 << 24, parts);
    }

    List<String> values(String value) {
        List<String> values = new ArrayList<>();
        for (int index = 0; index < pick(4, value); index++) values.add(value(index, value));
        return values;
    }

    static String joined(Object... parts) {
        StringJoiner text = new StringJoiner(",", "(", ")");
        for (Object part : parts) text.add(String.valueOf(part));
        return text.toString();
    }
}
