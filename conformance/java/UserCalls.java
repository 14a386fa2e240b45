import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.DescribeDelegationTokenOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RenewDelegationTokenOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Calls of Kafka's clients for many users, in one process.
 *
 * <p>A line of input is a JSON object with `verb`, the client's `settings` and the arguments. The answer has `value`, or `error`
 * and `message`. Each call has a new client, and therefore a new login. Only `keep_writing` keeps its producer, until `close`.
 */
public final class UserCalls {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static KafkaProducer<String, String> kept;

    public static void main(String[] arguments) throws Exception {
        var calls = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = calls.readLine(); line != null; line = calls.readLine()) {
            var answer = JSON.createObjectNode();
            try {
                answer.putPOJO("value", call(JSON.readTree(line)));
            } catch (Exception failure) {
                Throwable cause = failure instanceof ExecutionException ? failure.getCause() : failure;
                answer.put("error", cause.getClass().getSimpleName()).put("message", cause.getMessage());
            }
            System.out.println(JSON.writeValueAsString(answer));
        }
        System.exit(0);
    }

    private static Object call(JsonNode call) throws Exception {
        Map<String, Object> settings = new HashMap<>();
        call.get("settings").properties().forEach(it -> settings.put(it.getKey(), it.getValue().asText()));
        if (settings.get("sasl.oauthbearer.token.endpoint.url") instanceof String file) {
            System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", file);
        }
        String topic = call.path("topic").asText();
        switch (call.get("verb").asText()) {
            case "write":
                try (var producer = producer(settings)) {
                    return producer.send(new ProducerRecord<>(topic, "one")).get().offset();
                }
            case "keep_writing":
                kept = kept == null ? producer(settings) : kept;
                kept.send(new ProducerRecord<>(topic, "one")).get();
                return kept.metrics().values().stream()
                    .filter(it -> it.metricName().name().equals("successful-reauthentication-total"))
                    .findFirst().orElseThrow().metricValue();
            case "close":
                kept.close();
                kept = null;
                return null;
            case "read":
                settings.put("auto.offset.reset", "earliest");
                try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                    consumer.assign(List.of(new TopicPartition(topic, 0)));
                    return consumer.poll(Duration.ofSeconds(60)).iterator().next().value();
                }
            default:
                try (Admin admin = Admin.create(settings)) {
                    return administer(admin, call, topic);
                }
        }
    }

    /** Without idempotence, a refusal is about the topic and not about the producer id. */
    private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        settings.put("enable.idempotence", false);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    private static Object administer(Admin admin, JsonNode call, String topic) throws Exception {
        long period = call.path("ms").asLong(-1);
        byte[] hmac = call.path("hmac").binaryValue();
        return switch (call.get("verb").asText()) {
            case "create" -> {
                var options = new CreateDelegationTokenOptions().maxLifetimeMs(period).renewers(principals(call.path("renewers")));
                if (call.has("owner")) {
                    options.owner(principal(call.get("owner").asText()));
                }
                yield fields(admin.createDelegationToken(options).delegationToken().get());
            }
            case "renew" ->
                admin.renewDelegationToken(hmac, new RenewDelegationTokenOptions().renewTimePeriodMs(period)).expiryTimestamp().get();
            case "expire" ->
                admin.expireDelegationToken(hmac, new ExpireDelegationTokenOptions().expiryTimePeriodMs(period)).expiryTimestamp().get();
            case "describe" -> {
                var options = new DescribeDelegationTokenOptions().owners(call.has("owners") ? principals(call.get("owners")) : null);
                yield admin.describeDelegationToken(options).delegationTokens().get().stream().map(UserCalls::fields).toList();
            }
            case "add_acl" -> admin.createAcls(List.of(acl(call))).all().get();
            case "remove_acl" -> admin.deleteAcls(List.of(acl(call).toFilter())).all().get().size();
            case "count_acls" -> admin.describeAcls(acl(call).toFilter()).values().get().size();
            case "create_topic" -> admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
            case "operations" -> admin.describeTopics(List.of(topic), new DescribeTopicsOptions().includeAuthorizedOperations(true))
                .allTopicNames().get().get(topic).authorizedOperations();
            case "active_controller" -> admin.describeMetadataQuorum().quorumInfo().get().leaderId();
            case "unregister" -> admin.unregisterBroker(call.get("broker").asInt()).all().get();
            default -> throw new IllegalArgumentException(call.get("verb").asText());
        };
    }

    /** From the words of `acl`: permission, principal, operation, type and name of the resource. */
    private static AclBinding acl(JsonNode call) {
        String[] words = call.get("acl").asText().split(" ");
        return new AclBinding(
            new ResourcePattern(ResourceType.fromString(words[3]), words[4], PatternType.LITERAL),
            new AccessControlEntry(words[1], "*", AclOperation.fromString(words[2]), AclPermissionType.fromString(words[0])));
    }

    private static KafkaPrincipal principal(String written) {
        String[] parts = written.split(":", 2);
        return new KafkaPrincipal(parts[0], parts[1]);
    }

    private static List<KafkaPrincipal> principals(JsonNode names) {
        List<KafkaPrincipal> principals = new ArrayList<>();
        names.forEach(name -> principals.add(principal(name.asText())));
        return principals;
    }

    private static Map<String, Object> fields(DelegationToken token) {
        var info = token.tokenInfo();
        return Map.of(
            "id", info.tokenId(), "hmac", token.hmacAsBase64String(), "owner", info.ownerAsString(),
            "requester", info.tokenRequester().toString(), "renewers", info.renewersAsString(),
            "issued", info.issueTimestamp(), "expiry", info.expiryTimestamp(), "latest", info.maxTimestamp());
    }
}
