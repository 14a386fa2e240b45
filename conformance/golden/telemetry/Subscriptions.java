import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsRequestData;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsResponseData;
import org.apache.kafka.common.message.PushTelemetryRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.GetTelemetrySubscriptionsRequest;
import org.apache.kafka.common.requests.PushTelemetryRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.ClientMetricsManager;
import org.apache.kafka.server.metrics.ClientTelemetryExporterPlugin;
import org.apache.kafka.server.telemetry.ClientTelemetryReceiver;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;

/**
 * Prints random scenarios of clients that report their metrics, and the answers of the Apache Kafka on the class path, whose
 * receiver of metrics reads them. A scenario begins with the line "scenario"; tabs between the words of a line:
 *
 * <pre>
 * wait        MS
 * subscribe   NAME  INTERVAL  METRICS  MATCH       (empty: not set; all three empty: the subscription is removed)
 * get         CLIENT  INSTANCE                                     ERROR  INSTANCE  SUBSCRIPTION  INTERVAL  METRICS
 * push        CLIENT  INSTANCE  SUBSCRIPTION  CODEC  TERMINATING  METRICS IN HEXADECIMAL                       ERROR
 * disconnect  CLIENT
 * </pre>
 */
public class Subscriptions {
    private static final int MAX_BYTES = 40;
    private static final List<String> METRICS = List.of("", "*", "org.apache.kafka.producer.", "org.apache.kafka.consumer.,org.apache.kafka.producer.connection",
        "a,b,c", "org.apache.kafka.consumer.fetch.manager.,org.apache.kafka.consumer.coordinator.,org.apache.kafka.consumer.,x", "c,q,a");
    private static final List<String> MATCHES = List.of("", "", "client_id=orders.*", "client_id=orders", "client_software_name=apache-kafka-java,client_software_version=4\\..*",
        "client_source_address=127\\.0\\.0\\.1", "client_source_address=10\\..*", "client_instance_id=A.*", "client_source_port=4[0-9]+", "client_software_name=librd(kafka)?");

    private static final class Clock implements Time {
        private long now = 1_700_000_000_000L;

        public long milliseconds() {
            return now;
        }

        public long nanoseconds() {
            return now * 1_000_000;
        }

        public void sleep(long ms) {
            now += ms;
        }

        public void waitObject(Object object, Supplier<Boolean> condition, long deadline) {
            throw new UnsupportedOperationException();
        }
    }

    public static void main(String[] arguments) throws Exception {
        Random random = new Random(714);
        for (int scenario = 0; scenario < 120; scenario++) {
            System.out.println("scenario");
            play(random);
        }
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    private static void read(ByteBuffer report) {
        try {
            MetricsData.parseFrom(report);
        } catch (IOException malformed) {
            throw new IllegalArgumentException(malformed);
        }
    }

    private static void play(Random random) throws Exception {
        Clock clock = new Clock();
        ClientTelemetryExporterPlugin plugin = new ClientTelemetryExporterPlugin();
        plugin.add((ClientTelemetryReceiver) (context, payload) -> read(payload.data()));
        List<RequestContext> clients = new ArrayList<>();
        for (int client = 0; client < 3; client++)
            clients.add(context(client, 0));
        // What each client knows: its instance, and its subscription.
        Uuid[] instances = {Uuid.ZERO_UUID, Uuid.ZERO_UUID, Uuid.ZERO_UUID};
        int[] subscriptions = new int[3];
        int connection = 1;
        try (ClientMetricsManager manager = new ClientMetricsManager(plugin, MAX_BYTES, clock, new Metrics())) {
            for (int step = 0; step < 30; step++) {
                int client = random.nextInt(3);
                int kind = random.nextInt(20);
                if (kind < 3 || step == 0) {
                    String name = any(random, List.of("a", "b", "c"));
                    boolean isRemoval = random.nextInt(5) == 0;
                    String interval = isRemoval ? "" : any(random, List.of("", "100", "1000", "60000"));
                    String metrics = isRemoval ? "" : any(random, METRICS);
                    String match = isRemoval ? "" : any(random, MATCHES);
                    Properties properties = new Properties();
                    for (String[] setting : new String[][] {{"interval.ms", interval}, {"metrics", metrics}, {"match", match}})
                        if (!setting[1].isEmpty())
                            properties.put(setting[0], setting[1]);
                    manager.updateSubscription(name, properties);
                    print("subscribe", name, interval, metrics, match);
                } else if (kind < 7) {
                    long ms = any(random, List.of(1L, 99L, 100L, 500L, 1000L, 60000L, 299999L, 300000L));
                    clock.sleep(ms);
                    print("wait", ms);
                } else if (kind < 8) {
                    manager.connectionDisconnectListener().onDisconnect(clients.get(client).connectionId);
                    clients.set(client, context(client, connection++));
                    print("disconnect", client);
                } else if (kind < 12 || instances[client].equals(Uuid.ZERO_UUID)) {
                    Uuid asked = any(random, List.of(instances[client], instances[client], instances[client], Uuid.ZERO_UUID, new Uuid(7, client)));
                    GetTelemetrySubscriptionsResponseData data = manager.processGetTelemetrySubscriptionRequest(
                        new GetTelemetrySubscriptionsRequest.Builder(new GetTelemetrySubscriptionsRequestData().setClientInstanceId(asked), true).build((short) 0),
                        clients.get(client)).data();
                    if (data.errorCode() == 0) {
                        instances[client] = data.clientInstanceId();
                        subscriptions[client] = data.subscriptionId();
                    }
                    print("get", client, asked, Errors.forCode(data.errorCode()), data.clientInstanceId(), data.subscriptionId(), data.pushIntervalMs(), String.join(",", data.requestedMetrics()));
                } else {
                    push(random, manager, clients.get(client), client, instances[client], subscriptions[client]);
                }
            }
        }
    }

    private static void push(Random random, ClientMetricsManager manager, RequestContext context, int client, Uuid known, int subscription) throws Exception {
        Uuid instance = random.nextInt(15) == 0 ? any(random, List.of(Uuid.ZERO_UUID, Uuid.ONE_UUID, new Uuid(9, 9))) : known;
        int named = random.nextInt(8) == 0 ? subscription + 1 : subscription;
        byte codec = random.nextInt(8) == 0 ? (byte) (5 + random.nextInt(3)) : 0;
        boolean isTerminating = random.nextInt(8) == 0;
        // An empty report; one of a metric without data; one that is none; one that is too large, and one that becomes too large.
        byte[] some = {10, 7, 18, 5, 18, 3, 10, 1, 'x'};
        byte[] metrics = any(random, List.of(new byte[0], some, some, some, new byte[] {10, 7, 1}, new byte[MAX_BYTES + 1], gzip(new byte[200])));
        if (metrics.length > 20 && metrics.length <= MAX_BYTES)
            codec = 1;
        PushTelemetryRequestData data = new PushTelemetryRequestData().setClientInstanceId(instance).setSubscriptionId(named).setCompressionType(codec)
            .setTerminating(isTerminating).setMetrics(ByteBuffer.wrap(metrics));
        short error = manager.processPushTelemetryRequest(new PushTelemetryRequest.Builder(data, true).build((short) 0), context).data().errorCode();
        print("push", client, instance, named, codec, isTerminating, HexFormat.of().formatHex(metrics), Errors.forCode(error));
    }

    private static byte[] gzip(byte[] plain) throws Exception {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream stream = new GZIPOutputStream(compressed)) {
            stream.write(plain);
        }
        return compressed.toByteArray();
    }

    private static RequestContext context(int client, int connection) throws Exception {
        List<String> ids = List.of("orders", "orders-2", "bills");
        List<ClientInformation> software = List.of(new ClientInformation("apache-kafka-java", "4.3.1"), new ClientInformation("librdkafka", "2.13.0"), new ClientInformation("apache-kafka-java", "3.9.0"));
        return new RequestContext(new RequestHeader(ApiKeys.PUSH_TELEMETRY, (short) 0, ids.get(client), 1), client + "-" + connection,
            InetAddress.getByName(client == 2 ? "10.0.0.1" : "127.0.0.1"), Optional.of(client == 1 ? 40123 : 50123), KafkaPrincipal.ANONYMOUS,
            new ListenerName("PLAINTEXT"), SecurityProtocol.PLAINTEXT, software.get(client), false);
    }

    private static <T> T any(Random random, List<T> of) {
        return of.get(random.nextInt(of.size()));
    }

    private static void print(Object... words) {
        List<String> texts = new ArrayList<>();
        for (Object word : words)
            texts.add(String.valueOf(word));
        System.out.println(String.join("\t", texts));
    }
}
