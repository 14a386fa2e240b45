package milena.testing.spring;

import java.util.List;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Implements {@link EmbeddedMilena} for a Spring test context. Spring finds it in {@code spring.factories}. */
final class MilenaCustomizerFactory implements ContextCustomizerFactory {
    @Override
    public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        var options = TestContextAnnotationUtils.findMergedAnnotation(testClass, EmbeddedMilena.class);
        return options == null ? null : new Customizer(options);
    }

    /** Test classes with equal options can share a cached context, and its cluster. */
    private record Customizer(EmbeddedMilena options) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            var environment = context.getEnvironment();
            var cluster = new EmbeddedCluster(options, environment::resolveRequiredPlaceholders);
            var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            beans.registerSingleton("milena", cluster.milena());
            // The first registration is the last to be destroyed, so the clients close before the cluster.
            beans.registerDisposableBean("milena", cluster::close);
            if (cluster.broker() != null) {
                beans.registerSingleton("embeddedKafka", cluster.broker());
            }
            environment.getPropertySources().addFirst(new MapPropertySource("milena", cluster.properties()));
        }
    }
}
