import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/**
 * Writes what Avro's Java library makes of the schemas in avro-corners.txt and of seeded random ones. It needs Java 22 or later: the
 * launcher has to find the other source files, and Java 18 and earlier print other digits for some doubles.
 *
 * <pre>
 * mvn -q -B dependency:copy-dependencies -DoutputDirectory=target/libs
 * java -Xmx256m -cp 'target/libs/*' AvroSchemas.java ../../../crates/logic/schemas/testdata [COUNT OF RANDOM CASES]
 * </pre>
 *
 * avro-texts.tsv: whether the strict parser accepts; the text; the lenient parser's canonical text or "refused"; the normalized text;
 * the referenced schemas. "=" repeats the column before. "?" stands for a failure that Milena deliberately does not share.
 *
 * avro-verdicts.tsv: the old schema; the new one; the verdict if the new one reads; the verdict if the old one reads.
 */
public class AvroSchemas {
    public static void main(String[] arguments) throws Exception {
        int count = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 100;
        try (var texts = table(arguments[0], "avro-texts.tsv"); var verdicts = table(arguments[0], "avro-verdicts.tsv")) {
            for (String line : Files.readAllLines(Path.of("avro-corners.txt"))) {
                if (line.isEmpty() || line.startsWith("#")) continue;
                line = line.replace('\'', '"').replace("<<", "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"f\",\"type\":")
                    .replace(">>", "}]}");
                var parts = List.of(line.split(" (USES|BECOMES) "));
                if (line.contains(" BECOMES ")) verdicts.println(verdicts(parts.get(0), parts.get(1)));
                else texts.println(texts(parts.get(0), parts.subList(1, parts.size())));
            }
            for (String first : RandomAvro.PRIMITIVES) {
                for (String second : RandomAvro.PRIMITIVES) {
                    if (first.compareTo(second) <= 0) verdicts.println(verdicts('"' + first + '"', '"' + second + '"'));
                }
            }
            var seeds = new Random(1);
            for (int done = 0; done < count;) {
                long seed = seeds.nextLong();
                String old = new RandomAvro(seed, 0).bare(), changed = new RandomAvro(seed, 0.12).bare();
                if (old.equals(changed) || !parses(old) || !parses(changed)) continue;
                verdicts.println(verdicts(old, changed));
                if (done % 2 == 0) texts.println(texts(new RandomAvro(seeds.nextLong(), 0).decorated(), List.of()));
                if (done++ % 10 == 0) texts.println(texts(RandomAvro.numbers(new Random(seed)), List.of()));
            }
        }
    }

    private static PrintWriter table(String folder, String name) throws Exception {
        var table = new PrintWriter(Files.newBufferedWriter(Path.of(folder, name)));
        table.println("# Avro " + Schema.class.getPackage().getImplementationVersion());
        return table;
    }

    private static Schema.Parser lenient() {
        return new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
    }

    private static boolean parses(String text) {
        try {
            return lenient().parse(text) != null;
        } catch (RuntimeException refusal) {
            return false;
        }
    }

    @SuppressWarnings("deprecation")
    private static String canonical(Schema.Parser parser, String text, List<String> references) {
        List<Schema> referenced = references.stream().map(parser::parse).toList();
        return parser.parse(text).toString(referenced, false);
    }

    private static String texts(String text, List<String> references) {
        String strict = "accepted", canonical = "refused", normalized;
        try {
            canonical(new Schema.Parser(NameValidator.STRICT_VALIDATOR), text, references);
        } catch (RuntimeException refusal) {
            // Java checks a default before it has resolved the names in the type.
            strict = refusal.toString().matches("(?s).*(Invalid default.*UnresolvedSchema|fields not set yet).*") ? "?" : "refused";
        }
        try {
            canonical = canonical(lenient(), text, references);
            var parser = lenient();
            List<Schema> referenced = references.stream().map(parser::parse).toList();
            normalized = canonical(lenient(), NormalAvro.text(parser.parse(text), referenced), references);
        } catch (RuntimeException refusal) {
            normalized = canonical.equals("refused") ? canonical : "?";
        }
        var columns = new ArrayList<>(List.of(strict, text));
        columns.add(canonical.equals(text) ? "=" : canonical);
        columns.add(normalized.equals(canonical) ? "=" : normalized);
        columns.addAll(references);
        return String.join("\t", columns);
    }

    private static String verdicts(String old, String changed) {
        return String.join("\t", old, changed, verdict(changed, old), verdict(old, changed));
    }

    private static String verdict(String reader, String writer) {
        try {
            var result = SchemaCompatibility.checkReaderWriterCompatibility(lenient().parse(reader), lenient().parse(writer));
            var found = result.getResult().getIncompatibilities();
            // Java lists the same object again for each further use of a named type.
            var seen = Collections.newSetFromMap(new IdentityHashMap<>());
            return found.isEmpty() ? "compatible"
                : found.stream().filter(seen::add).map(it -> it.getType() + " " + it.getLocation()).collect(Collectors.joining(","));
        } catch (AvroRuntimeException failure) {
            if (failure.getMessage().contains("matches multiple fields")) return "ambiguous";
            throw failure;
        }
    }
}
