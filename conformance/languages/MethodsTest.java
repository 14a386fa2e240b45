import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import milena.testing.Milena;
import milena.testing.MilenaException;
import milena.testing.Rule;
import milena.testing.WithMilena;
import milena.testing.spring.EmbeddedMilena;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ApplicationContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Calls each method of the Java package. */
@WithMilena(nodes = 3, properties = "num.partitions=2", topics = {"payments", "payments"}, registry = true, rest = true)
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
        long start = milena.nowMs();
        milena.advance(Duration.ofSeconds(5));
        assertEquals(5000, milena.nowMs() - start);
        assertFails("31 days", () -> milena.advance(Duration.ofDays(32)));
    }

    @Test
    void aFailedStartSaysWhy() {
        assertFails("did you mean num.partitions", () -> Milena.builder().property("num.partition", 1).start());
    }

    @Test
    @WithMilena(topics = "payments")
    void anInterruptEndsAWait(Milena milena) {
        try (Rule _ = milena.on("Produce").loseRequest()) {
            CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS).execute(Thread.currentThread()::interrupt);
            assertFails("interrupted", () -> milena.records("payments", 1, Duration.ofSeconds(60)));
        }
        assertTrue(Thread.interrupted());
        assertEquals(List.of(), milena.records("payments"));
    }

    @Test
    void withoutACacheTheBinaryIsTemporary(@TempDir Path temporary) throws Exception {
        assertEquals("started", startInAnotherJvm("XDG_CACHE_HOME", "/dev/null", temporary));
        try (var left = Files.list(temporary)) {
            assertEquals(List.of(), left.toList());
        }
        assertTrue(startInAnotherJvm("XDG_CACHE_HOME", "/dev/null", temporary.resolve("missing")).startsWith("cannot unpack"));
    }

    @Test
    void aWrongBinaryIsNamed(@TempDir Path temporary) throws Exception {
        assertTrue(startInAnotherJvm("MILENA_BINARY", "echo", temporary).startsWith("echo printed \"start"));
        assertTrue(startInAnotherJvm("MILENA_BINARY", "true", temporary).startsWith("true did not start"));
    }

    @Nested
    @SpringJUnitConfig(Object.class)
    @EmbeddedMilena(topics = {"payments", "${topic:payments}"})
    class InSpring {
        @Test
        void aTopicCanBeListedTwice(ApplicationContext context) {
            assertEquals(2, context.getBean(Milena.class).partitions("payments").size());
        }
    }

    static class Starter {
        static void main() {
            try (var _ = Milena.start()) {
                IO.print("started");
            } catch (MilenaException error) {
                IO.print(error.getMessage());
            }
        }
    }

    private static String startInAnotherJvm(String variable, String value, Path temporary) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var jvm = new ProcessBuilder(java, "-Djava.io.tmpdir=" + temporary, "-cp", System.getProperty("java.class.path"), Starter.class.getName());
        jvm.environment().put(variable, value);
        return jvm.redirectError(ProcessBuilder.Redirect.DISCARD).start().inputReader().readAllAsString();
    }

    private static void assertFails(String words, Executable act) {
        String message = assertThrows(MilenaException.class, act).getMessage();
        assertTrue(message.contains(words), message);
    }
}
