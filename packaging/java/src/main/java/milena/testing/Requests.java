package milena.testing;

import com.grack.nanojson.JsonObject;
import java.util.HashMap;
import java.util.Map;

/** Selects the requests that a failure rule applies to. A method that returns a {@link Rule} activates the rule. */
public final class Requests {
    private final ControlledProcess process;
    private final Map<String, Object> selection;

    Requests(ControlledProcess process, Map<String, Object> selection) {
        this.process = process;
        this.selection = selection;
    }

    /** Only the requests of clients with this {@code client.id}. */
    public Requests clientId(String id) {
        return with("client_id", id);
    }

    /** Starts at the nth request from now, counted from 1. */
    public Requests nth(int n) {
        return with("nth", n);
    }

    /** So many consecutive requests. */
    public Requests times(int count) {
        return with("times", count);
    }

    /** All requests until {@link Rule#remove}. */
    public Requests always() {
        return with("always", true);
    }

    /** The request has no effect, and the client loses its connection. */
    public Rule loseRequest() {
        return activate("lose_request");
    }

    /** The request takes effect, and the client loses its connection. */
    public Rule loseResponse() {
        return activate("lose_response");
    }

    /** The request takes effect, and its response waits for {@link Rule#remove}. */
    public Rule holdResponse() {
        return activate("hold_response");
    }

    /** The request has no effect, and fails with a Kafka error such as {@code NOT_ENOUGH_REPLICAS}. */
    public Rule respondWith(String error) {
        return with("error", error).activate("respond_with");
    }

    private Requests with(String key, Object value) {
        var more = new HashMap<>(selection);
        more.put(key, value);
        return new Requests(process, more);
    }

    private Rule activate(String action) {
        return new Rule(process, ((JsonObject) process.call("POST", "/rules", with("action", action).selection)).getLong("id"));
    }
}
