import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Set;
import milena.testing.Milena;
import milena.testing.spring.EmbeddedMilena;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** The {@link EmbeddedKafkaBroker} of {@link EmbeddedMilena}. */
class EmbeddedKafkaBrokerTest {
    @Nested
    @EmbeddedMilena(topics = "payments", partitions = 3)
    class WithoutAContext {
        @Test
        void topicsCanBeAdded(EmbeddedKafkaBroker broker, Milena milena) {
            broker.addTopics("named");
            broker.addTopics(new NewTopic("described", 5, (short) 1));
            assertEquals(3, milena.partitions("named").size());
            assertEquals(5, milena.partitions("described").size());
            var results = broker.addTopicsWithResults("payments", "new");
            assertEquals(Set.of("payments", "new"), results.keySet());
            assertNull(results.get("new"));
            assertInstanceOf(TopicExistsException.class, results.get("payments").getCause());
            assertThrows(KafkaException.class, () -> broker.addTopics(new NewTopic("replicated", 1, (short) 2)));
            assertEquals(Set.of("payments", "named", "described", "new"), broker.getTopics());
        }

        @Test
        void aConsumerStartsAtEitherEnd(EmbeddedKafkaBroker broker) throws Exception {
            try (var producer = new KafkaProducer<Integer, String>(KafkaTestUtils.producerProps(broker));
                    var consumer = new KafkaConsumer<Integer, String>(KafkaTestUtils.consumerProps(broker, "group", false))) {
                producer.send(new ProducerRecord<>("payments", 1, "old")).get();
                broker.consumeFromAllEmbeddedTopics(consumer);
                assertEquals("old", KafkaTestUtils.getSingleRecord(consumer, "payments").value());
                broker.consumeFromAnEmbeddedTopic(consumer, true, "payments");
                producer.send(new ProducerRecord<>("payments", 1, "new")).get();
                assertEquals("new", KafkaTestUtils.getSingleRecord(consumer, "payments").value());
            }
        }
    }

    @Nested
    @SpringJUnitConfig(Object.class)
    @EmbeddedMilena(topics = "${topic:payments}")
    class InAContext {
        @Autowired
        @Qualifier(EmbeddedKafkaBroker.BEAN_NAME)
        EmbeddedKafkaBroker bean;

        @Test
        void beansAndParametersAreOneCluster(EmbeddedKafkaBroker plain, @Autowired EmbeddedKafkaBroker autowired, Milena milena) {
            assertSame(bean, plain);
            assertSame(bean, autowired);
            assertEquals(milena.bootstrapServers(), bean.getBrokersAsString());
            assertEquals(Set.of("payments"), bean.getTopics());
        }
    }
}
