import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import software.amazon.event.ruler.GenericMachine;
import software.amazon.event.ruler.JsonRuleCompiler;

/** Answers the lines that crates/logic/event-rules/examples/judge.rs describes, with AWS's matcher. */
public final class Judge {
    private final List<String> events = new ArrayList<>();
    private final List<GenericMachine<Integer>> machines = new ArrayList<>();
    // In one machine, patterns can hide the matches of others. So verdicts come from a machine for each pattern.
    private static boolean isAlone;
    private int patterns;

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        var output = new PrintWriter(new BufferedWriter(new OutputStreamWriter(System.out, StandardCharsets.UTF_8)));
        isAlone = arguments.length > 0;
        var judge = new Judge();
        for (String line; (line = input.readLine()) != null; ) {
            switch (line.charAt(0)) {
                case 'P' -> output.println(judge.add(line.substring(2)));
                case 'E' -> output.println(judge.match(line.substring(2)));
                case 'T' -> {
                    output.println(judge.repeat(Integer.parseInt(line.substring(2))));
                    output.flush();
                }
                default -> judge = new Judge();
            }
        }
        output.flush();
    }

    private String add(String pattern) throws Exception {
        // The machine would read a pattern with a malformed $or as an older kind, which EventBridge refuses.
        if (JsonRuleCompiler.check(pattern) != null) {
            return "refused";
        }
        if (isAlone || machines.isEmpty()) {
            machines.add(GenericMachine.<Integer>builder().build());
        }
        machines.get(machines.size() - 1).addRule(patterns++, pattern);
        return "ok";
    }

    private List<Integer> match(String event) throws Exception {
        events.add(event);
        var found = new ArrayList<Integer>();
        for (var machine : machines) {
            found.addAll(machine.rulesForJSONEvent(event));
        }
        found.sort(null);
        return found;
    }

    private long repeat(int passes) throws Exception {
        long matches = 0;
        for (int pass = 0; pass < passes; pass++) {
            for (String event : events) {
                matches += machines.get(0).rulesForJSONEvent(event).size();
            }
        }
        return matches;
    }
}
