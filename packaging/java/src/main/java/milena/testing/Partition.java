package milena.testing;

import com.grack.nanojson.JsonObject;
import java.util.List;
import java.util.OptionalInt;

/** The state of a partition. */
public record Partition(int partition, OptionalInt leader, List<Integer> replicas, List<Integer> inSyncReplicas) {
    static Partition of(JsonObject json) {
        var leader = json.isNull("leader") ? OptionalInt.empty() : OptionalInt.of(json.getInt("leader"));
        return new Partition(json.getInt("partition"), leader, ids(json, "replicas"), ids(json, "in_sync_replicas"));
    }

    private static List<Integer> ids(JsonObject json, String name) {
        return json.getArray(name).stream().map(id -> ((Number) id).intValue()).toList();
    }
}
