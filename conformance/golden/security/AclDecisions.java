import java.lang.reflect.Proxy;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/**
 * Prints random ACLs and what the authorizer of the Apache Kafka on the class path decides with them. Tabs between:
 * allow.everyone.if.no.acl.found; the ACLs, each as pattern type, name, principal, host, operation and permission; the
 * decisions as the bits of a hexadecimal number, the first question in the lowest bit, for each principal, host, operation and
 * topic in the order of the lists below; and the same for each principal, host and operation and any topic.
 */
public class AclDecisions {
    private static final List<String> PRINCIPALS = List.of("User:ann", "User:bob", "Group:ann", "User:root");
    private static final List<String> HOSTS = List.of("10.0.0.1", "0:0:0:0:0:0:0:1");
    private static final List<String> TOPICS = List.of("a", "ab", "abc", "ac", "b", "hardcode", "*");
    private static final List<AclOperation> OPERATIONS = Arrays.stream(AclOperation.values()).filter(it -> it.code() > 2).toList();

    public static void main(String[] arguments) throws Exception {
        Random random = new Random(11);
        for (int scenario = 0; scenario < 300; scenario++) {
            boolean open = random.nextBoolean();
            StandardAuthorizer authorizer = new StandardAuthorizer();
            authorizer.configure(Map.of("super.users", "User:root", "allow.everyone.if.no.acl.found", Boolean.toString(open)));
            authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
            List<String> acls = new ArrayList<>();
            for (int id = 1; id <= random.nextInt(9); id++) {
                StandardAcl acl = new StandardAcl(ResourceType.TOPIC, any(random, List.of("*", "a", "ab", "abc", "b", "h", "hardcode")),
                    any(random, List.of(PatternType.LITERAL, PatternType.PREFIXED)), any(random, List.of("User:*", "User:ann", "User:bob", "Group:ann", "User:root")),
                    any(random, List.of("*", "*", "10.0.0.1", "0:0:0:0:0:0:0:1", "::1", "10.0.0.0/8", "::/64", "11.0.0.0/8")), AclOperation.fromCode((byte) (2 + random.nextInt(14))),
                    any(random, List.of(AclPermissionType.ALLOW, AclPermissionType.ALLOW, AclPermissionType.DENY)));
                authorizer.addAcl(new Uuid(0, id), acl);
                acls.add(String.join(" ", acl.patternType().name(), acl.resourceName(), acl.principal(), acl.host(), acl.operation().name(), acl.permissionType().name()));
            }
            authorizer.completeInitialLoad();
            BigInteger decisions = BigInteger.ZERO;
            BigInteger byType = BigInteger.ZERO;
            int question = 0;
            int questionByType = 0;
            for (String principal : PRINCIPALS)
                for (String host : HOSTS)
                    for (AclOperation operation : OPERATIONS) {
                        AuthorizableRequestContext context = context(principal, host);
                        for (String topic : TOPICS) {
                            Action action = new Action(operation, new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL), 1, false, false);
                            if (authorizer.authorize(context, List.of(action)).get(0) == AuthorizationResult.ALLOWED)
                                decisions = decisions.setBit(question);
                            question++;
                        }
                        if (authorizer.authorizeByResourceType(context, operation, ResourceType.TOPIC) == AuthorizationResult.ALLOWED)
                            byType = byType.setBit(questionByType);
                        questionByType++;
                    }
            System.out.println(open + "\t" + String.join(",", acls) + "\t" + decisions.toString(16) + "\t" + byType.toString(16));
        }
    }

    private static <T> T any(Random random, List<T> of) {
        return of.get(random.nextInt(of.size()));
    }

    private static AuthorizableRequestContext context(String principal, String host) throws Exception {
        String[] parts = principal.split(":");
        KafkaPrincipal named = new KafkaPrincipal(parts[0], parts[1]);
        InetAddress address = InetAddress.getByName(host);
        return (AuthorizableRequestContext) Proxy.newProxyInstance(AclDecisions.class.getClassLoader(), new Class<?>[] {AuthorizableRequestContext.class},
            (proxy, method, values) -> switch (method.getName()) {
                case "principal" -> named;
                case "clientAddress" -> address;
                case "requestType" -> 3;
                default -> null;
            });
    }
}
