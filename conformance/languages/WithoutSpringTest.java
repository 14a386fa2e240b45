import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import milena.testing.Milena;
import milena.testing.MilenaException;
import milena.testing.spring.EmbeddedMilena;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** {@link EmbeddedMilena} as a JUnit extension. The pom removes Spring from the class path. */
@EmbeddedMilena(topics = "payments", partitions = 3)
class WithoutSpringTest {
    private static Milena shared;
    private static Milena inner;

    @BeforeAll
    static void remember(Milena milena) {
        assertThrows(ClassNotFoundException.class, () -> Class.forName("org.springframework.core.SpringVersion"));
        shared = milena;
    }

    @Test
    void theClassHasOneCluster(Milena milena) {
        assertSame(shared, milena);
        assertEquals(3, milena.partitions("payments").size());
        assertEquals(milena.bootstrapServers(), System.getProperty("spring.kafka.bootstrap-servers"));
    }

    @Nested
    class WithoutTheAnnotation {
        @Test
        void itSharesTheCluster(Milena milena) {
            assertSame(shared, milena);
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    @EmbeddedMilena(bootstrapServersProperty = "app.brokers")
    class WithTheAnnotation {
        private final String serversAtConstruction = System.getProperty("app.brokers");

        @Test
        void itHasItsOwnCluster(Milena milena) {
            inner = milena;
            assertNotSame(shared, milena);
            assertEquals(milena.bootstrapServers(), serversAtConstruction);
            assertEquals(milena.bootstrapServers(), System.getProperty("spring.embedded.kafka.brokers"));
        }
    }

    @AfterAll
    static void theInnerClusterHasEnded() {
        assertThrows(MilenaException.class, inner::nowMs);
        assertNull(System.getProperty("app.brokers"));
        assertEquals(shared.bootstrapServers(), System.getProperty("spring.embedded.kafka.brokers"));
    }
}
