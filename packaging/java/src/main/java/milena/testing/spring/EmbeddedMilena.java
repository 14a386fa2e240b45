package milena.testing.spring;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Replaces {@code @EmbeddedKafka}, whose attribute names and defaults it has. It starts a cluster for the Spring test context, sets
 * {@code spring.kafka.bootstrap-servers} and {@code spring.embedded.kafka.brokers}, and registers a {@link milena.testing.Milena} bean.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
public @interface EmbeddedMilena {
    /** The number of nodes. */
    int count() default 1;

    /** The topics to create. Placeholders such as {@code ${app.topic}} are resolved. */
    String[] topics() default {};

    /** The partitions of these topics, and the default of {@code num.partitions}. */
    int partitions() default 2;

    /** Broker properties, each in the form {@code key=value}. Placeholders are resolved. */
    String[] brokerProperties() default {};

    /** The property that gets the addresses of the nodes. */
    String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

    /** Starts a schema registry, and sets {@code spring.kafka.properties.schema.registry.url}. */
    boolean registry() default false;
}
