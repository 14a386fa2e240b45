import com.fasterxml.jackson.databind.ObjectMapper;
import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.http.HttpMessageFactory;
import io.cloudevents.jackson.JsonFormat;
import io.cloudevents.kafka.CloudEventDeserializer;
import io.cloudevents.kafka.CloudEventSerializer;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.header.internals.RecordHeaders;

/** The SDK for Java; see README.md of clients/cloudevents. */
public final class Program {
    public record Job(String binding, String mode, Map<String, String> headers, byte[] body) {}

    public record Message(Map<String, String> headers, byte[] body) {}

    public static void main(String[] arguments) throws Exception {
        var json = new ObjectMapper();
        for (Job job : json.readerFor(Job.class).<Job>readValues(System.in).readAll()) {
            System.out.writeBytes(json.writeValueAsBytes(job.mode.equals("read") ? read(job) : write(job)));
            System.out.println();
        }
    }

    private static Message write(Job job) {
        var builder = CloudEventBuilder.v1().withData(job.body);
        job.headers.remove("specversion");
        job.headers.forEach(builder::withContextAttribute);
        return job.binding.equals("kafka") ? toRecord(builder.build(), job.mode) : toRequest(builder.build(), job.mode);
    }

    private static Message toRecord(CloudEvent event, String mode) {
        var serializer = new CloudEventSerializer();
        var settings = Map.of(
                CloudEventSerializer.ENCODING_CONFIG, mode.toUpperCase(Locale.ROOT),
                CloudEventSerializer.EVENT_FORMAT_CONFIG, JsonFormat.CONTENT_TYPE);
        serializer.configure(settings, false);
        var headers = new RecordHeaders();
        var message = new Message(new HashMap<>(), serializer.serialize("bus", headers, event));
        headers.forEach(header -> message.headers.put(header.key(), new String(header.value(), StandardCharsets.UTF_8)));
        return message;
    }

    private static Message toRequest(CloudEvent event, String mode) {
        var headers = new HashMap<String, String>();
        var body = new ByteArrayOutputStream();
        var writer = HttpMessageFactory.createWriter(headers::put, body::writeBytes);
        if (mode.equals("binary")) {
            writer.writeBinary(event);
        } else {
            writer.writeStructured(event, JsonFormat.CONTENT_TYPE);
        }
        return new Message(headers, body.toByteArray());
    }

    private static Message read(Job job) {
        var headers = new RecordHeaders();
        job.headers.forEach((name, value) -> headers.add(name, value.getBytes(StandardCharsets.UTF_8)));
        CloudEvent event = job.binding.equals("kafka")
                ? new CloudEventDeserializer().deserialize("bus", headers, job.body)
                : HttpMessageFactory.createReader(job.headers, job.body).toEvent();
        var attributes = new HashMap<String, String>();
        event.getAttributeNames().forEach(name -> attributes.put(name, event.getAttribute(name).toString()));
        event.getExtensionNames().forEach(name -> attributes.put(name, event.getExtension(name).toString()));
        return new Message(attributes, event.getData().toBytes());
    }
}
