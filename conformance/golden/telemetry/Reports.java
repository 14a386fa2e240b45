import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.AnyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.ArrayValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ExponentialHistogram;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ExponentialHistogramDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Gauge;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Histogram;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.HistogramDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Sum;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Summary;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.SummaryDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.resource.v1.Resource;

/**
 * Prints random reports of clients' metrics, encoded by the classes with which Kafka's clients do it: the bytes in hexadecimal, and
 * after a tab what they contain, separated by semicolons. A value is there as its 64 bits.
 */
public class Reports {
    private static final Random RANDOM = new Random(714);

    public static void main(String[] arguments) {
        for (int number = 0; number < 150; number++) {
            List<String> contents = new ArrayList<>();
            MetricsData.Builder report = MetricsData.newBuilder();
            for (int resource = RANDOM.nextInt(3); resource >= 0; resource--)
                report.addResourceMetrics(resourceMetrics(contents));
            System.out.println(HexFormat.of().formatHex(report.build().toByteArray()) + "\t" + String.join(";", contents));
        }
    }

    private static ResourceMetrics resourceMetrics(List<String> contents) {
        Resource.Builder resource = Resource.newBuilder();
        for (KeyValue attribute : attributes()) {
            resource.addAttributes(attribute);
            if (!shown(attribute).isEmpty())
                contents.add(shown(attribute));
        }
        ScopeMetrics.Builder metrics = ScopeMetrics.newBuilder();
        for (int metric = RANDOM.nextInt(4); metric > 0; metric--)
            metrics.addMetrics(metric(contents));
        return ResourceMetrics.newBuilder().setResource(resource).addScopeMetrics(metrics).build();
    }

    private static Metric metric(List<String> contents) {
        String name = "org.apache.kafka." + any(List.of("producer.record.send.total", "consumer.é", ""));
        Metric.Builder metric = Metric.newBuilder().setName(name).setDescription("d").setUnit("1");
        AggregationTemporality temporality = any(List.of(AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA, AggregationTemporality.AGGREGATION_TEMPORALITY_CUMULATIVE));
        String moves = temporality == AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA ? "delta" : "total";
        List<KeyValue> attributes = attributes();
        double value = any(List.of(0.0, 1.5, -7.0, Double.NaN, Double.POSITIVE_INFINITY, 1e300));
        long whole = any(List.of(0L, 9L, -9L, 1L << 62));
        boolean isWhole = RANDOM.nextBoolean();
        NumberDataPoint.Builder point = NumberDataPoint.newBuilder().setTimeUnixNano(5).addAllAttributes(attributes);
        NumberDataPoint number = (isWhole ? point.setAsInt(whole) : point.setAsDouble(value)).build();
        double told = isWhole ? whole : value;
        switch (RANDOM.nextInt(5)) {
            case 0 -> {
                metric.setGauge(Gauge.newBuilder().addDataPoints(number));
                contents.add(point("any total", name, "", told, attributes));
            }
            case 1 -> {
                boolean isMonotonic = RANDOM.nextBoolean();
                metric.setSum(Sum.newBuilder().addDataPoints(number).addDataPoints(number).setAggregationTemporality(temporality).setIsMonotonic(isMonotonic));
                for (int times = 0; times < 2; times++)
                    contents.add(point((isMonotonic ? "up " : "any ") + moves, name, "", told, attributes));
            }
            case 2 -> {
                metric.setHistogram(Histogram.newBuilder().setAggregationTemporality(temporality)
                    .addDataPoints(HistogramDataPoint.newBuilder().setCount(7).setSum(value).addBucketCounts(7).addAllAttributes(attributes)));
                distribution(contents, "up " + moves, name, value, attributes);
            }
            case 3 -> {
                metric.setExponentialHistogram(ExponentialHistogram.newBuilder().setAggregationTemporality(temporality)
                    .addDataPoints(ExponentialHistogramDataPoint.newBuilder().setCount(7).setSum(value).addAllAttributes(attributes)));
                distribution(contents, "up " + moves, name, value, attributes);
            }
            default -> {
                // A sum of zero is not written.
                double sum = value == 0 ? 1 : value;
                metric.setSummary(Summary.newBuilder().addDataPoints(SummaryDataPoint.newBuilder().setCount(7).setSum(sum).addAllAttributes(attributes)));
                distribution(contents, "up total", name, sum, attributes);
            }
        }
        return metric.build();
    }

    private static void distribution(List<String> contents, String moves, String name, double sum, List<KeyValue> attributes) {
        contents.add(point(moves, name, "_count", 7, attributes));
        contents.add(point(moves, name, "_sum", sum, attributes));
    }

    private static String point(String moves, String name, String suffix, double value, List<KeyValue> attributes) {
        List<String> shown = new ArrayList<>(List.of(moves, name + suffix, Long.toHexString(Double.doubleToRawLongBits(value))));
        attributes.stream().map(Reports::shown).filter(it -> !it.isEmpty()).forEach(shown::add);
        return String.join(" ", shown);
    }

    private static List<KeyValue> attributes() {
        List<KeyValue> attributes = new ArrayList<>();
        for (int number = RANDOM.nextInt(3); number > 0; number--) {
            AnyValue.Builder value = AnyValue.newBuilder();
            switch (RANDOM.nextInt(4)) {
                case 0 -> value.setIntValue(any(List.of(3L, -3L)));
                case 1 -> value.setBoolValue(RANDOM.nextBoolean());
                case 2 -> value.setArrayValue(ArrayValue.newBuilder().addValues(AnyValue.newBuilder().setStringValue("x")));
                default -> value.setStringValue(any(List.of("", "orders", "ü")));
            }
            attributes.add(KeyValue.newBuilder().setKey(any(List.of("topic", "node.id"))).setValue(value).build());
        }
        return attributes;
    }

    /** An attribute with a single value; empty for a list. */
    private static String shown(KeyValue attribute) {
        AnyValue value = attribute.getValue();
        return switch (value.getValueCase()) {
            case INT_VALUE -> attribute.getKey() + "=" + value.getIntValue();
            case BOOL_VALUE -> attribute.getKey() + "=" + value.getBoolValue();
            case STRING_VALUE -> attribute.getKey() + "=" + value.getStringValue();
            default -> "";
        };
    }

    private static <T> T any(List<T> of) {
        return of.get(RANDOM.nextInt(of.size()));
    }
}
