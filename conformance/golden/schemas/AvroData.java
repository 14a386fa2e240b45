import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.apache.avro.Conversion;
import org.apache.avro.Conversions;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/**
 * Writes seeded random values as Avro's Java library encodes them. It runs like AvroSchemas.java, with the same arguments.
 *
 * avro-data.tsv: the schema; the bytes; the bytes in blocks with sizes, or "=" if they are the same; Avro's JSON; and for a logical
 * type the plain JSON, printed by Java's own class for such values.
 */
public class AvroData {
    private static final Random RANDOM = new Random(1);
    private static final List<String> TEXTS = List.of("", "A", "int", "map", "string", "NaN", "ö€🙂", "\"\\\n\t\0");
    private static final List<Double> FRACTIONS = List.of(-0.0, 1.0, 0.1, 1e22, Double.NaN, Double.NEGATIVE_INFINITY);

    public static void main(String[] arguments) throws IOException {
        int count = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 60;
        try (var table = new PrintWriter(Files.newBufferedWriter(Path.of(arguments[0], "avro-data.tsv")))) {
            table.println("# Avro " + Schema.class.getPackage().getImplementationVersion());
            for (int done = 0; done < count;) {
                try {
                    String text = new RandomAvro(RANDOM.nextLong(), 0).bare();
                    var schema = new Schema.Parser().setValidateDefaults(false).parse(text);
                    table.println(text + "\t" + encodings(schema, value(schema, 0)));
                } catch (RuntimeException | StackOverflowError invalidOrEndless) {
                    continue;
                }
                if (done++ % 20 == 0) logicalTypes(table);
            }
        }
    }

    private static void logicalTypes(PrintWriter table) throws IOException {
        var time = Instant.ofEpochSecond(RANDOM.nextLong(-9_000_000_000L, 9_000_000_000L), RANDOM.nextInt(1_000_000_000));
        String day = "uuuu-MM-dd", clock = "HH:mm:ss.SSS", both = day + "'T'" + clock;
        table.println(time(new TimeConversions.DateConversion(), time, day));
        table.println(time(new TimeConversions.TimeMillisConversion(), time, clock));
        table.println(time(new TimeConversions.TimeMicrosConversion(), time, clock + "SSS"));
        table.println(time(new TimeConversions.TimestampMillisConversion(), time, both + "X"));
        table.println(time(new TimeConversions.TimestampMicrosConversion(), time, both + "SSSX"));
        table.println(time(new TimeConversions.TimestampNanosConversion(), time, both + "SSSSSSX"));
        table.println(time(new TimeConversions.LocalTimestampMillisConversion(), time, both));
        table.println(time(new TimeConversions.LocalTimestampMicrosConversion(), time, both + "SSS"));
        table.println(time(new TimeConversions.LocalTimestampNanosConversion(), time, both + "SSSSSS"));
        var uuid = new UUID(RANDOM.nextLong(), RANDOM.nextLong());
        var sixteen = LogicalTypes.uuid().addToSchema(Schema.createFixed("F", null, null, 16));
        table.println(logical(new Conversions.UUIDConversion(), sixteen, uuid, "\"" + uuid + "\""));
        for (var schema : List.of(Schema.create(Schema.Type.BYTES), Schema.createFixed("F", null, null, 26))) {
            var number = new BigDecimal(new BigInteger(bytes(RANDOM.nextInt(1, 25))), RANDOM.nextInt(12));
            LogicalTypes.decimal(60, number.scale()).addToSchema(schema);
            table.println(logical(new Conversions.DecimalConversion(), schema, number, number.toPlainString()));
        }
    }

    private static String time(Conversion<?> conversion, Instant instant, String pattern) throws IOException {
        var time = instant.atOffset(ZoneOffset.UTC);
        var views = List.<Object>of(instant, time.toLocalDate(), time.toLocalTime(), time.toLocalDateTime());
        Object value = views.stream().filter(conversion.getConvertedType()::isInstance).findFirst().orElseThrow();
        return logical(conversion, conversion.getRecommendedSchema(), value, '"' + DateTimeFormatter.ofPattern(pattern).format(time) + '"');
    }

    /** The value is in an array, because a registry's serializers write a schema of only bytes in their own way. */
    private static String logical(Conversion<?> conversion, Schema schema, Object value, String plain) throws IOException {
        var array = Schema.createArray(schema);
        Object raw = Conversions.convertToRawType(value, schema, schema.getLogicalType(), conversion);
        return array + "\t" + encodings(array, List.of(raw)) + "\t[" + plain + "]";
    }

    private static String encodings(Schema schema, Object value) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(), blocks = new ByteArrayOutputStream(), json = new ByteArrayOutputStream();
        var factory = new EncoderFactory().configureBlockSize(64);
        for (Encoder encoder : List.of(factory.binaryEncoder(bytes, null), factory.blockingBinaryEncoder(blocks, null), factory.jsonEncoder(schema, json))) {
            new GenericDatumWriter<>(schema).write(value, encoder);
            encoder.flush();
        }
        String first = HexFormat.of().formatHex(bytes.toByteArray()), second = HexFormat.of().formatHex(blocks.toByteArray());
        return String.join("\t", first, second.equals(first) ? "=" : second, json.toString(StandardCharsets.UTF_8));
    }

    private static Object value(Schema schema, int depth) {
        if (depth > 8) throw new IllegalStateException("the value does not end");
        return switch (schema.getType()) {
            case NULL -> null;
            case BOOLEAN -> RANDOM.nextBoolean();
            case INT -> RANDOM.nextInt() >> RANDOM.nextInt(32);
            case LONG -> RANDOM.nextLong() >> RANDOM.nextInt(64);
            case FLOAT -> RANDOM.nextBoolean() ? pick(FRACTIONS).floatValue() : Math.scalb(RANDOM.nextFloat(), RANDOM.nextInt(-150, 130));
            case DOUBLE -> RANDOM.nextBoolean() ? pick(FRACTIONS) : Math.scalb(RANDOM.nextDouble(), RANDOM.nextInt(-1080, 1030));
            case STRING -> pick(TEXTS);
            case BYTES -> ByteBuffer.wrap(bytes(RANDOM.nextInt(5)));
            case FIXED -> new GenericData.Fixed(schema, bytes(schema.getFixedSize()));
            case ENUM -> new GenericData.EnumSymbol(schema, pick(schema.getEnumSymbols()));
            case UNION -> value(pick(schema.getTypes()), depth);
            case ARRAY -> {
                var items = new ArrayList<>();
                for (int left = RANDOM.nextInt(4); left > 0; left--) items.add(value(schema.getElementType(), depth + 1));
                yield items;
            }
            case MAP -> {
                var entries = new LinkedHashMap<>();
                for (int left = RANDOM.nextInt(4); left > 0; left--) entries.put(pick(TEXTS), value(schema.getValueType(), depth + 1));
                yield entries;
            }
            case RECORD -> {
                var record = new GenericData.Record(schema);
                schema.getFields().forEach(field -> record.put(field.pos(), value(field.schema(), depth + 1)));
                yield record;
            }
        };
    }

    private static byte[] bytes(int count) {
        var bytes = new byte[count];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    private static <T> T pick(List<T> choices) {
        return choices.get(RANDOM.nextInt(choices.size()));
    }
}
