// Writes the test data of connect-model with the classes of Kafka Connect and Debezium: `cargo xtask golden connect`.
// Each file has a JSON object in each line. The inputs are in cases.txt, or random with a fixed seed. Needs Java 22 or newer.

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.*;
import java.text.SimpleDateFormat;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.runtime.AbstractHerder;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.*;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

public class GoldenConnect {
    static final Map<String, StringBuilder> FILES = new TreeMap<>();
    static final ObjectMapper MAPPER = new ObjectMapper();
    /** Shows data without changing it. */
    static final JsonConverter EXACT = new JsonConverter();
    static final Set<String> DESCRIBED = new HashSet<>();

    public static void main(String[] arguments) throws Exception {
        Locale.setDefault(Locale.US);
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
        EXACT.configure(Map.of("replace.null.with.default", "false", "decimal.format", "NUMERIC"), false);
        cases();
        numbers();
        validation();
        Topics.write();
        for (var file : FILES.entrySet()) {
            try (var out = new GZIPOutputStream(Files.newOutputStream(Path.of(arguments[0], file.getKey() + ".jsonl.gz")))) {
                out.write(file.getValue().toString().getBytes(UTF_8));
            }
        }
    }

    static void cases() throws Exception {
        var names = new HashMap<String, String>();
        var inputs = new ArrayList<String>();
        for (String line : Files.readString(Path.of("cases.txt")).replace("\n    ", "").split("\n")) {
            for (var name : names.entrySet()) line = line.replace(name.getKey(), name.getValue());
            String[] words = line.split(" ", 2);
            switch (words[0]) {
                case "#" -> {}
                case "" -> inputs.clear();
                case "in" -> inputs.addAll(List.of(words[1].split(" ; ", -1)));
                case "transform" -> transform(settings(words[1]), inputs);
                case "read", "write" -> convert(words[0], settings(words[1]), inputs);
                case "date" -> dates(words[1], inputs);
                default -> names.put(words[0], words[1]);
            }
        }
    }

    static Map<String, String> settings(String text) {
        var settings = new TreeMap<String, String>();
        for (String entry : ("type=" + text).split(" ")) settings.put(entry.split("=")[0], entry.split("=", 2)[1]);
        return settings;
    }

    /** Debezium 3 has dropped these keys. Their cases run with the classes of Debezium 2. */
    static final Set<String> FORMER_KEYS = Set.of("drop.tombstones", "delete.handling.mode");
    static final ClassLoader FORMER = new java.net.URLClassLoader(formerJars(), ClassLoader.getSystemClassLoader()) {
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : name.startsWith("io.debezium.") ? findClass(name) : super.loadClass(name, resolve);
        }
    };

    static java.net.URL[] formerJars() {
        try {
            return new java.net.URL[] {Path.of("target/former/debezium-core.jar").toUri().toURL(), Path.of("target/former/debezium-api.jar").toUri().toURL()};
        } catch (java.net.MalformedURLException error) {
            throw new IllegalStateException(error);
        }
    }

    static Object create(Map<String, String> settings) throws Exception {
        String type = settings.get("type");
        if (settings.keySet().stream().anyMatch(FORMER_KEYS::contains)) return FORMER.loadClass(type).getConstructor().newInstance();
        Object plugin = Class.forName(type).getConstructor().newInstance();
        if (DESCRIBED.add(type)) {
            for (var key : ((ConfigDef) plugin.getClass().getMethod("config").invoke(plugin)).configKeys().values()) {
                String value = key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
                emit("keys", "class", type, "name", key.name, "type", key.type, "default", value);
            }
        }
        return plugin;
    }

    /** Each record gets a new transform: some of Debezium's caches make a result depend on the records before. */
    @SuppressWarnings({"unchecked", "rawtypes"})
    static void transform(Map<String, String> settings, List<String> inputs) throws Exception {
        var results = new ArrayList<Object>();
        for (String input : inputs) {
            String[] parts = input.split(" => ");
            SchemaAndValue key = data(parts[0]), value = data(parts[parts.length - 1]);
            String topic = "shop.public.orders_1";
            long time = 1798574400123L;
            // Only the record of a sink has an offset, and only that of a source can lose its partition.
            ConnectRecord<?> record = settings.containsKey("offset.field")
                ? new SinkRecord(topic, 3, key.schema(), key.value(), value.schema(), value.value(), 42, time, TimestampType.CREATE_TIME)
                : new SourceRecord(null, null, topic, 3, key.schema(), key.value(), value.schema(), value.value(), time);
            record.headers().add("old", org.apache.kafka.connect.data.Values.parseString("[\"id\",\"type\"]"));
            Object plugin = create(settings);
            results.add(attempt(() -> {
                ((org.apache.kafka.common.Configurable) plugin).configure(settings);
                if (plugin instanceof Predicate<?>) return ((Predicate) plugin).test(record);
                ConnectRecord<?> result = ((Transformation) plugin).apply(record);
                if (result == null) return "dropped";
                var shown = new ArrayList<Object>(Arrays.asList(result.topic(), result.kafkaPartition(), result.timestamp(),
                    shown(result.keySchema(), result.key()), shown(result.valueSchema(), result.value())));
                result.headers().forEach(header -> shown.addAll(Arrays.asList(header.key(), shown(header.schema(), header.value()))));
                return shown;
            }));
        }
        emit("transforms", "settings", settings, "inputs", inputs, "results", results);
    }

    /** Bytes are written as Latin-1 text. What was written is also read again. */
    static void convert(String verb, Map<String, String> settings, List<String> inputs) throws Exception {
        var converter = (HeaderConverter) create(settings);
        var all = new HashMap<>(settings);
        all.put("converter.type", "header");
        converter.configure(all);
        for (String input : inputs) {
            Object bytes = latin(input.getBytes(UTF_8));
            if (verb.equals("write")) {
                var data = data(input);
                bytes = attempt(() -> latin(converter.fromConnectHeader("t", "h", data.schema(), data.value())));
                emit("writes", "settings", settings, "input", input, "result", bytes);
                if ("error".equals(bytes)) continue;
            }
            byte[] raw = bytes == null ? null : ((String) bytes).getBytes(ISO_8859_1);
            Object result = attempt(() -> converter.toConnectHeader("t", "h", raw));
            if (result instanceof SchemaAndValue data) {
                result = attempt(() -> shown(data.schema(), data.value()));
                // JsonConverter cannot show some maps of SimpleHeaderConverter, whose schemas lack parts.
                if ("error".equals(result)) continue;
            }
            emit("reads", "settings", settings, "input", bytes, "result", result);
        }
    }

    static void dates(String pattern, List<String> inputs) throws Exception {
        var format = new SimpleDateFormat(pattern);
        format.set2DigitYearStart(new Date(-631152000000L));
        var texts = new ArrayList<>(inputs);
        var random = new Random(1);
        for (int count = 0; count < 60; count++) {
            long newYear = 1798761600000L + (count - 5) * 86400000L;
            long time = count < 10 ? newYear : random.nextLong(count < 40 ? 0 : -62135769600000L, 4000000000000L);
            texts.add(format.format(time));
            emit("dates", "pattern", pattern, "input", time, "result", texts.getLast());
        }
        for (String text : texts) {
            var fresh = (SimpleDateFormat) format.clone();
            emit("dates", "pattern", pattern, "input", text, "result", attempt(() -> fresh.parse(text).getTime()));
        }
    }

    static void numbers() throws Exception {
        var random = new Random(2);
        for (int count = 0; count < 1000; count++) {
            double wide = count % 2 == 0 ? Double.longBitsToDouble(random.nextLong()) : random.nextInt(200) * Math.pow(10, count % 19 - 9);
            float narrow = count % 2 == 0 ? Float.intBitsToFloat(random.nextInt()) : (float) wide;
            var decimal = new BigDecimal(new BigInteger(count % 150, random), random.nextInt(-5, 30));
            decimal = count % 3 == 0 ? decimal.negate() : decimal;
            emit("numbers", "double", "" + wide, "float", "" + narrow, "decimal", "" + decimal, "bytes", decimal.unscaledValue().toByteArray());
        }
    }

    static void validation() throws Exception {
        var keys = new ConfigDef()
            .define("password", ConfigDef.Type.PASSWORD, ConfigDef.Importance.HIGH, "", "Common", 1, ConfigDef.Width.LONG, "password")
            .define("port", ConfigDef.Type.INT, null, ConfigDef.Importance.MEDIUM, "", "Common", 2, ConfigDef.Width.SHORT, "port");
        var values = keys.validate(Map.of("password", "sesame", "port", "+7"));
        emit("validation", "result", AbstractHerder.generateResult("Class", keys.configKeys(), values, keys.groups()));
    }

    /** `SCHEMA ~ PAYLOAD`, or a payload alone. */
    static SchemaAndValue data(String text) {
        String[] parts = (text.contains(" ~ ") ? text : "null ~ " + text).split(" ~ ");
        return EXACT.toConnectData("t", ("{\"schema\":" + parts[0] + ",\"payload\":" + parts[1] + "}").getBytes(UTF_8));
    }

    static String shown(org.apache.kafka.connect.data.Schema schema, Object value) {
        return latin(EXACT.fromConnectData("t", schema, value));
    }

    static String latin(byte[] bytes) {
        return bytes == null ? null : new String(bytes, ISO_8859_1);
    }

    static Object attempt(Callable<Object> work) {
        try {
            return work.call();
        } catch (Exception refusal) {
            return "error";
        }
    }

    static void emit(String file, Object... members) throws Exception {
        var line = new LinkedHashMap<Object, Object>();
        for (int at = 0; at < members.length; at += 2) line.put(members[at], members[at + 1]);
        FILES.computeIfAbsent(file, name -> new StringBuilder()).append(MAPPER.writeValueAsString(line)).append('\n');
    }
}
