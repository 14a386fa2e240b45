import java.io.BufferedOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Sends a record every five milliseconds until its standard input ends, with acks=all and Kafka's defaults for everything else,
 * and writes down when each was acknowledged: a line is the time of the system's monotonic clock in nanoseconds, or "failed".
 *
 * <p>Arguments: bootstrap, topic, file, and a properties file if the connection needs settings.
 */
public final class SteadyProducer {
    public static void main(String[] arguments) throws Exception {
        Properties settings = new Properties();
        if (arguments.length > 3) {
            try (FileInputStream connection = new FileInputStream(arguments[3])) {
                settings.load(connection);
            }
        }
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("acks", "all");
        StringSerializer text = new StringSerializer();
        AtomicBoolean isOver = new AtomicBoolean();
        Thread watcher = new Thread(() -> {
            try {
                while (System.in.read() >= 0) { }
            } catch (IOException closed) {
                // A closed input ends the run like an ended one.
            }
            isOver.set(true);
        });
        watcher.setDaemon(true);
        watcher.start();
        try (PrintStream times = new PrintStream(new BufferedOutputStream(new FileOutputStream(arguments[2])));
                KafkaProducer<String, String> producer = new KafkaProducer<>(settings, text, text)) {
            while (!isOver.get()) {
                producer.send(new ProducerRecord<>(arguments[1], "x"), (place, failure) -> {
                    synchronized (times) {
                        times.println(failure == null ? Long.toString(System.nanoTime()) : "failed");
                        times.flush();
                    }
                });
                Thread.sleep(5);
            }
        }
    }
}
