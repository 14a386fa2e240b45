package milena.testing;

import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Implements {@link WithMilena}. JUnit closes a cluster with the store that has it. */
final class MilenaExtension implements ParameterResolver, AfterTestExecutionCallback {
    private static final Namespace CLUSTERS = Namespace.create(MilenaExtension.class);

    /** The cluster of a constructor then belongs to one test. */
    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Milena.class;
    }

    @Override
    @SuppressWarnings("deprecation") // JUnit 5 lacks computeIfAbsent.
    public Milena resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return context.getStore(CLUSTERS).getOrComputeIfAbsent(options(context), MilenaExtension::start, Milena.class);
    }

    @Override
    public void afterTestExecution(ExtensionContext context) {
        Milena milena = context.getStore(CLUSTERS).get(options(context), Milena.class);
        if (milena != null && context.getExecutionException().isPresent()) {
            System.err.println("milena log:\n" + milena.log());
        }
    }

    /** The innermost annotation. */
    private static WithMilena options(ExtensionContext innermost) {
        return Stream.iterate(innermost, Objects::nonNull, context -> context.getParent().orElse(null))
                .flatMap(context -> AnnotationSupport.findAnnotation(context.getElement(), WithMilena.class).stream())
                .findFirst()
                .orElseThrow();
    }

    private static Milena start(WithMilena options) {
        var builder = Milena.builder().nodes(options.nodes()).properties(options.properties());
        Milena milena = builder.registry(options.registry()).rest(options.rest()).virtualClock(options.virtualClock()).start();
        try {
            Stream.of(options.topics()).distinct().forEach(milena::createTopic);
            return milena;
        } catch (MilenaException error) {
            try (milena) {
                throw error;
            }
        }
    }
}
