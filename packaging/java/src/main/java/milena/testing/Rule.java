package milena.testing;

import com.grack.nanojson.JsonObject;
import java.time.Duration;
import java.util.Map;

/** An active failure rule. */
public final class Rule implements AutoCloseable {
    private final ControlledProcess process;
    private final String path;

    Rule(ControlledProcess process, long id) {
        this.process = process;
        this.path = "/rules/" + id;
    }

    /** The number of requests that the rule has applied to. */
    public long hits() {
        return ((JsonObject) process.call("GET", path, Map.of())).getLong("hits");
    }

    /** Returns when the rule has applied to a request, and throws after the timeout. */
    public void await(Duration timeout) {
        process.call("POST", path + "/wait?timeout_ms=" + timeout.toMillis(), Map.of());
    }

    /** Ends the rule, and releases the responses that it holds. */
    public void remove() {
        process.call("DELETE", path, Map.of());
    }

    /** Like {@link #remove}, but it also works after an interrupt, so that a test's timeout leaves no rule in a shared cluster. */
    @Override
    public void close() {
        boolean wasInterrupted = Thread.interrupted();
        try {
            remove();
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
