import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import milena.testing.Milena;
import milena.testing.spring.EmbeddedMilena;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;

/** The system properties of Spring test contexts. The pom removes spring-kafka-test from the class path. */
class SystemPropertiesTest {
    private static final String SERVERS = "spring.kafka.bootstrap-servers";

    private final String original = System.getProperty(SERVERS);

    @ContextConfiguration(classes = Object.class)
    @EmbeddedMilena(topics = "first")
    static class First {}

    @EmbeddedMilena(topics = "second")
    static class Second extends First {}

    @BeforeAll
    static void springKafkaTestIsAbsent() {
        assertThrows(ClassNotFoundException.class, () -> Class.forName("org.springframework.kafka.test.EmbeddedKafkaBroker"));
    }

    @AfterEach
    void restore() {
        System.getProperties().compute(SERVERS, (_, _) -> original);
    }

    @Test
    void anApplicationInsideATestFindsTheCluster() {
        try (var test = new Context(First.class); var application = SpringApplication.run(Object.class, "--spring.main.banner-mode=off")) {
            assertEquals(test.servers(), application.getEnvironment().getProperty(SERVERS));
            assertEquals(test.servers(), application.getEnvironment().getProperty("spring.embedded.kafka.brokers"));
        }
        assertEquals(original, System.getProperty(SERVERS));
    }

    @Test
    void contextsCanCloseInTheOrderOfTheirStart() {
        System.setProperty(SERVERS, "before");
        var first = new Context(First.class);
        try (var second = new Context(Second.class)) {
            first.close();
            assertEquals(second.servers(), System.getProperty(SERVERS));
        }
        assertEquals("before", System.getProperty(SERVERS));
    }

    @Test
    void aValueThatTheTestSetsStays() {
        try (var _ = new Context(First.class)) {
            System.setProperty(SERVERS, "changed");
        }
        assertEquals("changed", System.getProperty(SERVERS));
    }

    private record Context(TestContext test) implements AutoCloseable {
        Context(Class<?> testClass) {
            this(new TestContextManager(testClass).getTestContext());
            test.getApplicationContext();
        }

        String servers() {
            return test.getApplicationContext().getBean(Milena.class).bootstrapServers();
        }

        @Override
        public void close() {
            test.markApplicationContextDirty(null);
        }
    }
}
