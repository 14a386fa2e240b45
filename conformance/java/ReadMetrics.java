import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;

/** Prints what is in a file with metrics in the format OTLP: the attributes of the resource, and the names of the metrics. */
public class ReadMetrics {
    public static void main(String[] arguments) throws Exception {
        var data = MetricsData.parseFrom(Files.readAllBytes(Path.of(arguments[0])));
        for (var resource : data.getResourceMetricsList()) {
            for (var attribute : resource.getResource().getAttributesList())
                System.out.println(attribute.getKey() + "=" + attribute.getValue().getStringValue());
            for (var scope : resource.getScopeMetricsList())
                for (var metric : scope.getMetricsList())
                    System.out.println(metric.getDataCase() + " " + metric.getName());
        }
    }
}
