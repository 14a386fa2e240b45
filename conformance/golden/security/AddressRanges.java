import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.server.authorizer.internals.CidrUtils;

/**
 * Prints what Apache Kafka makes of ranges of addresses in ACLs (KIP-1276). The first line has addresses. Each other line has a
 * range, and "invalid", or for each address "x" if it is in the range and "-" if not.
 */
public class AddressRanges {
    private static final List<String> ADDRESSES = List.of("10.0.0.0", "10.0.0.1", "10.0.0.255", "10.0.1.0", "10.8.0.1", "127.0.0.1",
        "255.255.255.255", "0:0:0:0:0:0:0:1", "2001:db8:0:0:0:0:0:1", "2001:db9:0:0:0:0:0:0", "fe80:0:0:0:0:0:0:1", "0:0:0:0:0:0:a00:1");
    private static final List<String> RANGES = List.of("10.0.0.0/24", "10.0.0.77/24", "10.0.0.0/23", "10.0.0.0/31", "10.0.0.1/32",
        "10.0.0.0/8", "10.0.0.0/08", "010.008.000.000/16", "0.0.0.0/0", "128.0.0.0/1", "10.0.0.0/33", "10.0.0.0/008", "10.0.0.0/+8",
        "10.0.0.0/-1", "10.0.0.0/", "/8", "/", "10.0.0/8", "10.0.0.0.0/8", "10.0.0.256/8", "0010.0.0.0/8", "10.0.0.0/8/8", " 10.0.0.0/8",
        "10.0.0.0/8 ", "10.0.0.0/255.0.0.0", "*/8", "::/0", "::1/128", "::1/127", "0:0:0:0:0:0:0:1/128", "2001:db8::/32", "2001:DB8::5/31",
        "2001:db8::/+32", "2001:db8::/0032", "[2001:db8::]/32", "fe80::%1/10", "::10.0.0.0/120", "::ffff:10.0.0.0/104", "2001:db8::/129",
        "2001:db8::/-1", "2001:db8::/", "2001:db8:::/32", "2001:db8/32");

    public static void main(String[] arguments) {
        System.out.println(String.join("\t", ADDRESSES));
        for (String range : RANGES)
            System.out.println(range + "\t" + verdict(range));
    }

    private static String verdict(String range) {
        try {
            CidrUtils.validate(range);
        } catch (IllegalArgumentException invalid) {
            return "invalid";
        }
        return ADDRESSES.stream().map(address -> CidrUtils.isInRange(address, range) ? "x" : "-").collect(Collectors.joining());
    }
}
