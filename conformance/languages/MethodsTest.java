import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import milena.testing.Milena;
import milena.testing.MilenaException;
import milena.testing.Rule;
import milena.testing.WithMilena;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Calls each method of the Java package. */
@WithMilena(nodes = 3, properties = "num.partitions=2", topics = "payments", registry = true, rest = true)
class MethodsTest {
    @Test
    void eachMethod(Milena milena) throws Exception {
        assertTrue(milena.registryUrl().isPresent() && milena.restUrl().isPresent());
        milena.createTopic("other", 1, Map.of("retention.ms", "-1"));
        assertEquals(List.of(3, 3), milena.partitions("payments").stream().map(it -> it.inSyncReplicas().size()).toList());
        try (Rule rule = milena.on("Produce").nth(1).times(2).respondWith("NOT_ENOUGH_REPLICAS")) {
            Payments.pay(milena.bootstrapServers());
            rule.await(Duration.ofSeconds(10));
            assertEquals(2, rule.hits());
        }
        assertNull(milena.records("payments", 1, Duration.ofSeconds(10)).getFirst().key());
        assertEquals(1, milena.fenceProducers("payments"));
        milena.on("Fetch").clientId("other").always().holdResponse().remove();
        milena.on("Metadata").loseRequest();
        milena.killNode(2);
        milena.startNode(2);
        milena.fillDisk(2);
        milena.freeDisk(2);
        milena.stopNode(2);
        assertFails("a/b c", () -> milena.rebalance("a/b c"));
        milena.reset();
        assertFails("payments", () -> milena.records("payments"));
    }

    @Test
    @WithMilena(virtualClock = true)
    void theClockAdvances(Milena milena) {
        milena.advance(Duration.ofSeconds(5));
        assertFails("31 days", () -> milena.advance(Duration.ofDays(32)));
    }

    @Test
    void aFailedStartSaysWhy() {
        assertFails("did you mean num.partitions", () -> Milena.builder().property("num.partition", 1).start());
    }

    private static void assertFails(String words, Executable act) {
        String message = assertThrows(MilenaException.class, act).getMessage();
        assertTrue(message.contains(words), message);
    }
}
