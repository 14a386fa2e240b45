package wire;

import java.io.IOException;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** DescribeAcls, CreateAcls and DeleteAcls of a node without an authorizer. */
final class AclCases {
    private static final byte ANY = 1;
    private static final byte TOPIC = 2;
    private static final byte LITERAL = 3;
    private static final byte READ = 3;
    private static final byte ALLOW = 3;

    private AclCases() {
    }

    static void run(Exchange exchange) throws IOException {
        exchange.each(ApiKeys.DESCRIBE_ACLS, "of everything", v -> new DescribeAclsRequestData()
            .setResourceTypeFilter(ANY).setPatternTypeFilter(ANY).setOperation(ANY).setPermissionType(ANY));
        exchange.each(ApiKeys.DESCRIBE_ACLS, "of a topic", v -> new DescribeAclsRequestData()
            .setResourceTypeFilter(TOPIC).setResourceNameFilter("t").setPatternTypeFilter(LITERAL).setPrincipalFilter("User:ann")
            .setHostFilter("*").setOperation(READ).setPermissionType(ALLOW));
        for (String[] topics : new String[][] {{}, {"t"}, {"t", "u"}}) {
            String title = "for " + topics.length + " topics";
            exchange.each(ApiKeys.CREATE_ACLS, title, v ->
                new CreateAclsRequestData().setCreations(Stream.of(topics).map(AclCases::creation).toList()));
            exchange.each(ApiKeys.DELETE_ACLS, title, v ->
                new DeleteAclsRequestData().setFilters(Stream.of(topics).map(AclCases::filter).toList()));
        }
    }

    private static AclCreation creation(String topic) {
        return new AclCreation().setResourceType(TOPIC).setResourceName(topic).setResourcePatternType(LITERAL)
            .setPrincipal("User:ann").setHost("*").setOperation(READ).setPermissionType(ALLOW);
    }

    private static DeleteAclsFilter filter(String topic) {
        return new DeleteAclsFilter().setResourceTypeFilter(TOPIC).setResourceNameFilter(topic).setPatternTypeFilter(LITERAL)
            .setOperation(ANY).setPermissionType(ANY);
    }
}
