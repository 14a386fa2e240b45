import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.util.*;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.errors.*;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

/** Reads a case from each line, and prints a line with its answer. The argument is a directory for RocksDB. */
public final class Interpreter {
    public static void main(String[] arguments) throws IOException {
        ObjectMapper json = new ObjectMapper();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        int count = 0;
        for (String line; (line = input.readLine()) != null; count++) {
            // A driver that has failed can leave its directory locked.
            System.out.println(json.writeValueAsString(run(new Node(json.readTree(line)), arguments[0] + "/" + count).lines));
        }
    }

    private static Answer run(Node test, String directory) {
        Answer answer = new Answer();
        Properties settings = settings(test, directory);
        try (Driver driver = new Driver(new Graph(test, answer), settings)) {
            for (Node step : Node.all(test.json().get("steps"))) {
                answer.step++;
                driver.perform(step);
            }
            driver.query();
        } catch (Exception error) {
            Throwable cause = error;
            while (cause.getCause() != null) cause = cause.getCause();
            answer.note("error", cause + " at " + Arrays.stream(cause.getStackTrace()).limit(4).toList());
        }
        return answer;
    }

    private static Properties settings(Node test, String directory) {
        Properties settings = new Properties();
        settings.put("application.id", "app");
        settings.put("state.dir", directory);
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        settings.put("processing.exception.handler", SkipRefusals.class);
        settings.put("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0L);
        settings.put("__emit.interval.ms.kstreams.windowed.aggregation__", 0L);
        if (!test.has("rocksdb")) settings.put("dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
        StringJoiner optimizations = new StringJoiner(",").setEmptyValue("none");
        if (Joins.hasSelfJoin(test)) optimizations.add("single.store.self.join");
        if (test.has("reuses_sources")) optimizations.add("reuse.ktable.source.topics");
        settings.put("topology.optimization", optimizations.toString());
        if (test.has("empty_caches")) settings.put("statestore.cache.max.bytes", 0L);
        return settings;
    }

    /** The error that an operator throws on purpose. */
    static final class Refusal extends RuntimeException {}

    public static final class SkipRefusals implements ProcessingExceptionHandler {
        @Override
        public Response handleError(ErrorHandlerContext context, Record<?, ?> record, Exception error) {
            return error instanceof Refusal ? Response.resume() : Response.fail();
        }

        @Override
        public void configure(Map<String, ?> settings) {}
    }
}
