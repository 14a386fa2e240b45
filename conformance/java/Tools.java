import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
// Exit is in the first of these packages up to Kafka 4.3, and in the second since.
import org.apache.kafka.common.utils.*;
import org.apache.kafka.common.utils.internals.*;

/**
 * Runs Kafka's commands one after the other in one process: a line of JSON in, {words: [class, arguments...], input}, and a line
 * out, {exit, text, output, errors, leftovers}: text is what it prints on both outputs, output and errors are each of them alone.
 * Starting a JVM for each takes longer than what they do. Some commands leave a client, which looks for its broker for ever:
 * leftovers is how many there are, and who is told of many ends this process.
 */
public class Tools {
    /** Stands for the end of a command's process. */
    private static class Ended extends RuntimeException {
        Ended() {
            super(null, null, false, false);
        }
    }

    /** A command's exit code, once it has one. Some commands catch what ends them, and tell it as a failure. */
    private static volatile Integer code;

    /** What the command wants to be done at the end of its process. */
    private static final List<Runnable> hooks = new ArrayList<>();

    /** Writes to two streams until the command has ended. */
    private static class Both extends FilterOutputStream {
        private final OutputStream second;

        Both(OutputStream first, OutputStream second) {
            super(first);
            this.second = second;
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            if (code == null) {
                out.write(bytes, offset, length);
                second.write(bytes, offset, length);
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        ObjectMapper json = new ObjectMapper();
        PrintStream answers = System.out;
        Exit.setExitProcedure((told, message) -> {
            code = code == null ? told : code;
            throw new Ended();
        });
        Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            List<String> words = new ArrayList<>();
            JsonNode call = json.readTree(line);
            for (JsonNode word : call.get("words")) {
                words.add(word.asText());
            }
            ByteArrayOutputStream printed = new ByteArrayOutputStream();
            ByteArrayOutputStream output = new ByteArrayOutputStream();
            ByteArrayOutputStream errors = new ByteArrayOutputStream();
            System.setIn(new ByteArrayInputStream(call.get("input").asText().getBytes(StandardCharsets.UTF_8)));
            System.setOut(new PrintStream(new Both(output, printed), true, StandardCharsets.UTF_8));
            System.setErr(new PrintStream(new Both(errors, printed), true, StandardCharsets.UTF_8));
            code = null;
            run(words);
            ObjectNode answer = json.createObjectNode().put("exit", code);
            answer.put("text", printed.toString(StandardCharsets.UTF_8));
            answer.put("output", output.toString(StandardCharsets.UTF_8));
            answer.put("errors", errors.toString(StandardCharsets.UTF_8));
            answer.put("leftovers", Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("kafka-admin-client-thread")).count());
            answers.println(answer);
        }
    }

    private static void run(List<String> words) throws ReflectiveOperationException {
        String[] arguments = words.subList(1, words.size()).toArray(String[]::new);
        try {
            Class.forName(words.get(0)).getMethod("main", String[].class).invoke(null, (Object) arguments);
        } catch (InvocationTargetException thrown) {
            if (code == null) {
                thrown.getCause().printStackTrace();
                code = 1;
            }
        }
        hooks.forEach(Runnable::run);
        hooks.clear();
        code = code == null ? 0 : code;
    }
}
