import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Sends batches, and goes on if one is refused. Prints a line for each record: "ok", or the exception.
 *
 * <p>Arguments: bootstrap, topic, codec, "idempotent" or "transactional", and for each batch its values in hexadecimal, with commas.
 */
public final class RefusedProducer {
    public static void main(String[] arguments) throws Exception {
        boolean isTransactional = arguments[3].equals("transactional");
        Properties settings = new Properties();
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("compression.type", arguments[2]);
        settings.put("linger.ms", "60000");
        if (isTransactional) settings.put("transactional.id", arguments[1]);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            if (isTransactional) producer.initTransactions();
            for (String batch : List.of(arguments).subList(4, arguments.length)) {
                if (isTransactional) producer.beginTransaction();
                List<Future<?>> sent = new ArrayList<>();
                for (String value : batch.split(",")) {
                    sent.add(producer.send(new ProducerRecord<>(arguments[1], 0, null, HexFormat.of().parseHex(value))));
                }
                producer.flush();
                boolean isRefused = false;
                for (Future<?> record : sent) {
                    try {
                        record.get();
                        System.out.println("ok");
                    } catch (ExecutionException failure) {
                        isRefused = true;
                        System.out.println(failure.getCause().getClass().getSimpleName() + ": " + failure.getCause().getMessage());
                    }
                }
                if (isTransactional && isRefused) producer.abortTransaction();
                else if (isTransactional) producer.commitTransaction();
            }
        }
    }
}
