package milena.testing.spring;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Replaces {@code @EmbeddedKafka}, whose attribute names and defaults it has. It starts a cluster for the Spring test context, or for
 * the test class if that has no such context. While the cluster runs, the system properties {@code spring.kafka.bootstrap-servers} and
 * {@code spring.embedded.kafka.brokers} have its addresses.
 *
 * <p>{@link milena.testing.Milena} is available as a bean and as a JUnit parameter. So is {@code EmbeddedKafkaBroker}, if
 * spring-kafka-test is on the class path.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(EmbeddedMilenaExtension.class)
public @interface EmbeddedMilena {
    /** The number of nodes. */
    int count() default 1;

    /** The topics to create. A Spring test context resolves placeholders such as {@code ${app.topic}}. */
    String[] topics() default {};

    /** The partitions of these topics, and the default of {@code num.partitions}. */
    int partitions() default 2;

    /** Broker properties, each in the form {@code key=value}. A Spring test context resolves placeholders. */
    String[] brokerProperties() default {};

    /** The property that gets the addresses of the nodes. */
    String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

    /** Starts a schema registry, and sets {@code spring.kafka.properties.schema.registry.url}. */
    boolean registry() default false;
}
