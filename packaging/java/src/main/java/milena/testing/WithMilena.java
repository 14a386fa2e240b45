package milena.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides parameters of the type {@link Milena} to JUnit tests. Each test gets a new cluster, unless a {@code @BeforeAll} method has
 * such a parameter: then all tests of the class share that cluster.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(MilenaExtension.class)
public @interface WithMilena {
    int nodes() default 1;

    /** Broker properties, each in the form {@code key=value}. */
    String[] properties() default {};

    /** The topics to create, with {@code num.partitions} partitions. */
    String[] topics() default {};

    boolean registry() default false;

    boolean rest() default false;

    boolean virtualClock() default false;
}
