import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;

/**
 * Prints what the Apache Kafka on the class path says of settings of subscriptions to clients' metrics: error and setting,
 * separated by a tab. Patterns are put together from pieces, the same ones each time.
 */
public class ClientMetricsValues {
    private static final List<String> SETTINGS = List.of("interval.ms=", "interval.ms=99", "interval.ms=100",
        "interval.ms= 100 ", "interval.ms=3600000", "interval.ms=3600001", "interval.ms=2147483648", "interval.ms=soon",
        "interval=1000", "metrics=", "metrics=*", "metrics=a.,b.", "metrics=a. , b.", "metrics=a.,a.", "metrics=a.,",
        "metrics=,", "metrics= ", "match=", "match= ", "match=client_id", "match=client_id=", "match=client_id= ",
        "match=client_id=a=", "match=client_id=a==", "match=client_id==a", "match=client_id=a=b", "match==a", "match==",
        "match= client_id = a ", "match=CLIENT_ID=a", "match=client_id=a,client_id=b", "match=client_id=a,client_id=a",
        "match=client_id=a,", "match=client_instance_id=a", "match=client_software_name=a",
        "match=client_software_version=1\\.2.*", "match=client_source_address=127\\..*", "match=client_source_port=9092",
        "match=client_software=a", "match=client_id=a{1,2}");
    private static final List<String> PATTERNS = List.of("a**", "a*+", "a*?", "a*?+", "a{2}{3}", "{2}", "{2", "{", "a{", "a{x}",
        "a{2147483647}", "a{2147483648}", "}", "]", "a]", "[]", "[]a]", "[^]", "[^]a]", "[a", "[a[b]]", "[a&&b]", "[a&&]",
        "[&&a]", "[&&]", "[a&b]", "[a-]", "[-a]", "[b-a]", "[a-\\d]", "[\\d-a]", "[a-[b]]", "[\\b]", "[\\1]", "[\\R]", "[\\p{L}]",
        "(", ")", "()", "(a))", "(?i)", "(?i)*", "(?i)a", "(?i:a)*", "(?-i)a", "(?i-m)a", "(?z)a", "(?", "(?$a)", "(?@a)", "(?#a)",
        "(?!a*)", "(?<!a)", "(?<!a*)", "(?<!a+)b", "(?<!a{3})", "(?<!(a|b)?)", "(?<!(?!a*))", "(?<!\\R)", "(?<!\\X)", "(?<!(a)\\1)",
        "(?>a)", "(?<n>a)", "(?<n>a)\\k<n>", "\\k<n>(?<n>a)", "(?<n>a)(?<n>b)", "(?<1>a)", "(?<n1>a)", "(?<n_>a)", "(?<n", "(?<>a)",
        "\\", "a\\", "\\\\", "\\1", "(a)\\2", "\\0", "\\08", "\\07", "\\0377", "\\x4", "\\x41", "\\x{41}", "\\x{41", "\\x{}", "\\x{110000}",
        "\\u004", "\\u0041", "\\cA", "\\c", "\\p", "\\pL", "\\pX", "\\p{L}", "\\p{}", "\\p{L", "\\p{Lu}", "\\p{Lx}", "\\p{Alpha}",
        "\\p{alpha}", "\\p{IsAlphabetic}", "\\p{IsLatin}", "\\p{InGreek}", "\\p{javaLowerCase}", "\\P{Digit}", "\\p{ASCII}", "\\p{all}",
        "\\Qa*(\\E", "\\Qa*(", "\\Q\\E", "\\Q\\E*", "\\Qab\\E*", "\\E", "[\\Q]\\E]", "\\Q\\\\E", "\\b{g}", "\\b{x}", "\\b{", "\\h\\H\\v\\V\\N", "\\R*", "\\X",
        "\\G\\A\\Z\\z\\B\\b", "^*", "$+", "a|*", "a||b", "|", "(|)", "\\é", "é", "\\_", "\\ ", "(?x)a #(", "(?x)a # (?x", "(?x) a *", "(?x)a* *",
        "(?x:a#b)", "(?x: [ a ] )", "((?x)a)#(");
    private static final List<String> PIECES = List.of("a", "b", "1", ".", "*", "+", "?", "{2}", "{", "}", "(", ")", "(", ")", "[",
        "]", "[", "]", "|", "^", "$", "\\", "-", "&&", "(?:", "(?i)", "(?<!", "(?!", "(?>", "(?<n>", "\\d", "\\w", "\\1", "\\Q", "\\E", "\\p{L}",
        "\\x41", "\\.", ":", "!", "<", ">", "#");
    private static final int DRAWN = 2000;

    public static void main(String[] arguments) {
        List<String> settings = new ArrayList<>(SETTINGS);
        PATTERNS.forEach(pattern -> settings.add("match=client_id=" + pattern));
        Random random = new Random(714);
        for (int drawn = 0; drawn < DRAWN; drawn++) {
            StringBuilder pattern = new StringBuilder("match=client_id=");
            for (int pieces = 2 + random.nextInt(6); pieces > 0; pieces--) {
                pattern.append(PIECES.get(random.nextInt(PIECES.size())));
            }
            settings.add(pattern.toString());
        }
        settings.stream().distinct().forEach(setting -> System.out.println(verdict(setting) + "\t" + setting));
    }

    private static Errors verdict(String setting) {
        String[] parts = setting.split("=", 2);
        try {
            ClientMetricsConfigs.validate("some", Map.of(parts[0], parts[1]));
            return Errors.NONE;
        } catch (ApiException refused) {
            return Errors.forException(refused);
        } catch (ConfigException refused) {
            return Errors.INVALID_CONFIG;
        }
    }
}
