import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import software.amazon.event.ruler.GenericMachine;
import software.amazon.event.ruler.JsonRuleCompiler;
import software.amazon.event.ruler.Patterns;

/**
 * A second verdict of AWS's matcher, for a line with a pattern and a line with an event. Each combination of a branch and of one item
 * of each list gets its own machine, with the library's other algorithm for arrays.
 */
public final class Parts {
    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String pattern; (pattern = input.readLine()) != null; ) {
            String event = input.readLine();
            boolean matches = false;
            for (var branch : JsonRuleCompiler.compile(pattern)) {
                matches = matches || anyMatches(new ArrayList<>(branch.entrySet()), new HashMap<>(), event);
            }
            System.out.println(matches);
        }
    }

    private static boolean anyMatches(
            List<Map.Entry<String, List<Patterns>>> fields, Map<String, List<Patterns>> chosen, String event) throws Exception {
        if (fields.isEmpty()) {
            var machine = GenericMachine.<Integer>builder().withStructuredMatching(false).build();
            machine.addPatternRule(0, chosen);
            return !machine.rulesForJSONEvent(event).isEmpty();
        }
        for (Patterns item : fields.get(0).getValue()) {
            chosen.put(fields.get(0).getKey(), List.of(item));
            if (anyMatches(fields.subList(1, fields.size()), chosen, event)) {
                return true;
            }
        }
        return false;
    }
}
