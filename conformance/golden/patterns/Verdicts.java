import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** Prints a row for each text in cases.txt: its section, the pattern, the text, and "whole", "part", "none" or "invalid". */
public class Verdicts {
    private static final Pattern ENCODED = Pattern.compile("%(....)");

    public static void main(String[] arguments) throws Exception {
        var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        out.println("needs\tpattern\ttext\tverdict of Java " + Runtime.version().feature());
        String needs = "";
        for (String line : Files.readAllLines(Path.of("conformance/golden/patterns/cases.txt"))) {
            if (line.startsWith("# needs ")) needs = line.split("[ :]")[2];
            if (line.startsWith("#")) continue;
            String[] columns = line.split("  +");
            for (int at = 1; at < columns.length; at++)
                out.println(String.join("\t", needs, columns[0], columns[at], verdict(columns[0], columns[at])));
        }
    }

    private static String verdict(String pattern, String encoded) {
        String text = ENCODED.matcher(encoded).replaceAll(found -> Character.toString(Integer.parseInt(found.group(1), 16)));
        try {
            var matcher = Pattern.compile(pattern).matcher(text);
            return matcher.matches() ? "whole" : matcher.reset().find() ? "part" : "none";
        } catch (PatternSyntaxException refused) {
            return "invalid";
        }
    }
}
