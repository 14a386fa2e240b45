package milena.testing.spring;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import milena.testing.Milena;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Implements {@link EmbeddedMilena}. Spring finds it in {@code spring.factories}. */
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
            var builder = Milena.builder().nodes(options.count()).registry(options.registry());
            builder.property("num.partitions", options.partitions());
            for (String assignment : options.brokerProperties()) {
                builder.properties(environment.resolveRequiredPlaceholders(assignment));
            }
            Milena milena = builder.start();
            var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            beans.registerSingleton("milena", milena);
            // The first registration is the last to be destroyed, so the clients close before the cluster.
            beans.registerDisposableBean("milena", milena::close);
            var topics = Stream.of(options.topics()).map(environment::resolveRequiredPlaceholders).distinct();
            topics.forEach(topic -> milena.createTopic(topic, options.partitions(), Map.of()));
            var properties = new HashMap<String, Object>();
            properties.put("spring.embedded.kafka.brokers", milena.bootstrapServers());
            properties.put(options.bootstrapServersProperty(), milena.bootstrapServers());
            milena.registryUrl().ifPresent(url -> properties.put("spring.kafka.properties.schema.registry.url", url));
            environment.getPropertySources().addFirst(new MapPropertySource("milena", properties));
        }
    }
}
