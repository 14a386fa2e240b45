import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.server.telemetry.ClientTelemetry;
import org.apache.kafka.server.telemetry.ClientTelemetryReceiver;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;

/**
 * A plug-in of Apache Kafka that receives the metrics of clients (KIP-714), and notes their client ids and names in the file of the
 * setting {@code report.keeper.file}.
 */
@SuppressWarnings({"deprecation", "removal"})
public class ReportKeeper implements MetricsReporter, ClientTelemetry {
    private Path file;

    @Override
    public void configure(Map<String, ?> settings) {
        file = Path.of(String.valueOf(settings.get("report.keeper.file")));
    }

    @Override
    public ClientTelemetryReceiver clientReceiver() {
        return (context, payload) -> {
            var names = new TreeSet<String>();
            for (var resource : read(payload.data()).getResourceMetricsList())
                for (var scope : resource.getScopeMetricsList())
                    for (var metric : scope.getMetricsList())
                        names.add((metric.hasSum() ? "sum " : "gauge ") + metric.getName());
            note(context.clientId(), names);
        };
    }

    private static MetricsData read(ByteBuffer report) {
        try {
            return MetricsData.parseFrom(report);
        } catch (IOException malformed) {
            throw new IllegalArgumentException(malformed);
        }
    }

    private synchronized void note(String client, Iterable<String> names) {
        var lines = new StringBuilder();
        names.forEach(name -> lines.append(client).append(' ').append(name).append('\n'));
        try {
            Files.writeString(file, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException failure) {
            throw new IllegalStateException(failure);
        }
    }

    @Override
    public void init(List<KafkaMetric> metrics) {
    }

    @Override
    public void metricChange(KafkaMetric metric) {
    }

    @Override
    public void metricRemoval(KafkaMetric metric) {
    }

    @Override
    public void close() {
    }
}
