import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;

/**
 * Prints what Apache Kafka makes of Kerberos names in the default realm A.COM. The first line has names. Each other line has rules,
 * and "invalid", or for each name "=" and its user, or "refused".
 */
public class KerberosNames {
    private static final List<String> NAMES = List.of("anna@A.COM", "Bob@B.COM", "anna@a.com", "kafka/h.a.com@A.COM", "App.x/admin@B.COM",
        "a/b/c@A.COM", "plain", "a/b", "a@b@A.COM", "a@A/B", "a/@A.COM", "@A.COM", "a@", "PC$@A.COM", "a\\/b@A.COM");
    private static final List<String> RULES = List.of("DEFAULT", "default", "DEFAULT/L", "", "RULE:[1:$1]", "RULE:[2:$1-$2]/U", "RULE:[1:$1]L",
        "RULE:[1:$1]/", "RULE:[1:$1]//L", "RULE:[1:$1@$0],DEFAULT", "RULE:[1:$1@$0](.*@B.COM)s/@.*///L,DEFAULT", "RULE:[1:$2],DEFAULT",
        "RULE:[1:$]", "RULE:[1:]", "RULE:[:$1]", "RULE:[+1:$1]", "RULE:[01:$01x]", "RULE:[3:$1]", "RULE:[2147483648:$1]", "RULE:[1:$1](ann)",
        "RULE:[1:$1]()", "RULE:[1:$1]((a|B).*)", "RULE:[1:$1](anna|Bob)", "RULE:[1:$1]([)", "RULE:[1:$1]s/a/o/", "RULE:[1:$1]s/a/o/g",
        "RULE:[1:$1]s/a/o/gU", "RULE:[1:$1]s/a/o", "RULE:[1:$1]s/.*/x/", "RULE:[1:$1]s/.*/x/g", "RULE:[1:$1]s//-/g", "RULE:[1:$1]s/(a)/$2/",
        "RULE:[1:$1]s/(a)/$12$0/", "RULE:[1:$1]s/(?<x>n)/${x}\\$/", "RULE:[1:$1]s/\\$$//", "RULE:[1:$1]s/a/$/", "RULE:[1:$1]g",
        "RULE:[2:$1](App\\..*)s/App\\.(.*)/$1/g,RULE:[2:$1/$2]", "RULE:[1:$1] ");

    public static void main(String[] arguments) {
        System.out.println(String.join("\t", NAMES));
        for (String rules : RULES)
            System.out.println(rules + "\t" + verdicts(rules));
    }

    private static String verdicts(String rules) {
        try {
            var namer = KerberosShortNamer.fromUnparsedRules("A.COM", List.of(rules.split(",")));
            return NAMES.stream().map(name -> user(namer, name)).collect(Collectors.joining("\t"));
        } catch (IllegalArgumentException invalid) {
            return "invalid";
        }
    }

    private static String user(KerberosShortNamer namer, String name) {
        try {
            return "=" + namer.shortName(KerberosName.parse(name));
        } catch (Exception refused) {
            return "refused";
        }
    }
}
