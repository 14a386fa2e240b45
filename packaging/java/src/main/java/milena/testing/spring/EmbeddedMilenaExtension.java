package milena.testing.spring;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;
import static org.junit.platform.commons.support.AnnotationSupport.findRepeatableAnnotations;
import static org.junit.platform.commons.support.AnnotationSupport.isAnnotated;

import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import milena.testing.Milena;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Resolves the parameters of {@link EmbeddedMilena}, and runs the cluster of a class that has no Spring test context. */
final class EmbeddedMilenaExtension implements BeforeAllCallback, TestInstancePreConstructCallback, ParameterResolver {
    private static final Namespace CLUSTERS = Namespace.create(EmbeddedMilenaExtension.class);
    private static final String SPRING_EXTENSION = "org.springframework.test.context.junit.jupiter.SpringExtension";

    @Override
    public void beforeAll(ExtensionContext context) {
        if (!hasSpringContext(context)) {
            cluster(context);
        }
    }

    /** With the lifecycle {@code PER_CLASS}, JUnit creates the instance before it calls {@link #beforeAll}. */
    @Override
    public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context) {
        beforeAll(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        if (type != Milena.class && !type.getName().equals(EmbeddedCluster.BROKER_TYPE)) {
            return false;
        }
        // JUnit rejects a parameter that two extensions support.
        return !hasSpringContext(context) || !new SpringExtension().supportsParameter(parameter, context);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        if (hasSpringContext(context)) {
            return SpringExtension.getApplicationContext(context).getBean(type);
        }
        return type == Milena.class ? cluster(context).milena() : cluster(context).broker();
    }

    /** The cluster of the innermost class with the annotation. JUnit closes it with the store of that class. */
    @SuppressWarnings("deprecation") // JUnit 5 lacks computeIfAbsent.
    private static EmbeddedCluster cluster(ExtensionContext context) {
        var owner = outwards(context).filter(it -> isAnnotated(it.getElement(), EmbeddedMilena.class)).findFirst().orElseThrow();
        var options = findAnnotation(owner.getElement(), EmbeddedMilena.class).orElseThrow();
        return owner.getStore(CLUSTERS)
                .getOrComputeIfAbsent(owner.getUniqueId(), _ -> new EmbeddedCluster(options, UnaryOperator.identity()), EmbeddedCluster.class);
    }

    /** It compares names, because Spring may not be on the class path. */
    private static boolean hasSpringContext(ExtensionContext context) {
        return outwards(context)
                .flatMap(it -> findRepeatableAnnotations(it.getTestClass(), ExtendWith.class).stream())
                .flatMap(annotation -> Stream.of(annotation.value()))
                .anyMatch(extension -> extension.getName().equals(SPRING_EXTENSION));
    }

    private static Stream<ExtensionContext> outwards(ExtensionContext innermost) {
        return Stream.iterate(innermost, Objects::nonNull, context -> context.getParent().orElse(null));
    }
}
