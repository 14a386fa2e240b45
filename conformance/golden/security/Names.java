import java.io.ByteArrayOutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeMap;
import java.util.Map;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * Prints, with the argument "distinguished", DER names in hexadecimal and how Java prints them; with "mapped", mapping rules,
 * names, and the principals that the Apache Kafka on the class path makes of them; with "jaas", texts and the module with
 * its options, sorted. Tabs between; texts are in JSON's quotes, and "refused" is not.
 */
public class Names {
    public static void main(String[] arguments) throws Exception {
        switch (arguments[0]) {
            case "distinguished" -> distinguished();
            case "mapped" -> mapped();
            default -> jaas();
        }
    }

    private static void distinguished() throws Exception {
        for (String name : List.of("", "CN=alice", "CN=alice,OU=Sales,O=Acme,L=Bonn,ST=NRW,C=DE", "CN=a+OU=b,O=c", "OU=b+CN=a,O=c", "UID=u,DC=example,DC=com",
                "STREET=Main 1,O=x", "CN=a\\,b\\+c\\\"d\\\\e\\<f\\>g\\;h\\=i\\#j", "CN=\\#lead", "CN=\\ lead and trail\\ ", "CN=  ", "CN=\\ \\ ", "CN=two  spaces", "CN=J\u00fcrgen \u00c5,O=\u65e5\u672c",
                "CN=\ud83d\ude00", "EMAILADDRESS=a@b.c,CN=x", "SERIALNUMBER=12,CN=x", "T=Dr,CN=x", "SURNAME=s,GIVENNAME=g,INITIALS=i,GENERATION=III,CN=x", "DNQ=q,CN=x",
                "1.2.3.4.5=x,CN=y", "2.5.4.97=VATDE-1,CN=y", "CN=a_b*c'd(e)f:g?h/i.j-k", "CN=a@b", "CN=\"quoted, with comma\"", "CN=tab\\09x", "CN=\\00", "CN=a\\0Db", "CN=\\0Da\\0D"))
            print(new X500Principal(name).getEncoded());
        int[] common = {0x55, 4, 3};
        for (int tag : new int[] {12, 18, 19, 20, 22, 25, 26, 27, 28, 30, 4, 3, 2})
            for (String text : List.of("alice", "\u00fc", "", " a ", "a,b"))
                print(name(set(attribute(common, tag, text.getBytes(tag == 30 ? StandardCharsets.UTF_16BE : tag == 28 ? Charset.forName("UTF-32BE") : tag == 20 ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_8)))));
        for (int[] oid : new int[][] {{0x55, 4, 6}, {0x55, 4, 7}, {0x55, 4, 8}, {0x55, 4, 9}, {0x55, 4, 10}, {0x55, 4, 11}, {0x55, 4, 12}, {0x55, 4, 5}, {0x55, 4, 42}, {0x2a, 3}, {0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 9, 1},
                {9, 0x92, 0x26, 0x89, 0x93, 0xf2, 0x2c, 0x64, 1, 1}, {9, 0x92, 0x26, 0x89, 0x93, 0xf2, 0x2c, 0x64, 1, 25}, {0x78, 1}, {0x88, 0x37, 1}, {0x27, 1}, {0x28, 1}})
            print(name(set(attribute(oid, 12, "x".getBytes()))));
        print(name(set(attribute(common, 12, "a".getBytes()), attribute(new int[] {0x55, 4, 11}, 12, "b".getBytes())), set(attribute(common, 12, "c".getBytes()))));
        print(name(set(attribute(common, 12, new byte[] {(byte) 0xff, 'a'}))));
        print(name(set(attribute(common, 19, new byte[] {'a', 0, 'b', 10, 'c', 13, 'd'}))));
        print(name(set(attribute(common, 12, new byte[200]))));
        print(name(set()));
    }

    private static void print(byte[] name) {
        String printed;
        try {
            printed = quoted(new X500Principal(name).getName());
        } catch (IllegalArgumentException refused) {
            printed = "refused";
        }
        System.out.println(HexFormat.of().formatHex(name) + "\t" + printed);
    }

    private static byte[] name(byte[]... parts) {
        return tagged(0x30, parts);
    }

    private static byte[] set(byte[]... attributes) {
        return tagged(0x31, attributes);
    }

    private static byte[] attribute(int[] oid, int tag, byte[] value) {
        byte[] id = new byte[oid.length];
        for (int at = 0; at < oid.length; at++)
            id[at] = (byte) oid[at];
        return tagged(0x30, tagged(6, id), tagged(tag, value));
    }

    private static byte[] tagged(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts)
            content.writeBytes(part);
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.write(tag);
        if (content.size() > 255) {
            all.write(0x82);
            all.write(content.size() >> 8);
        } else if (content.size() > 127)
            all.write(0x81);
        all.write(content.size());
        all.writeBytes(content.toByteArray());
        return all.toByteArray();
    }

    private static void mapped() {
        List<String> names = List.of("CN=kafka1.example.com,OU=Brokers,O=Acme,C=DE", "CN=J\u00fcrgen,O=x/y", "CN=a\\,b,O=c", "O=only");
        for (String rules : List.of("DEFAULT", "", " ", ",", "DEFAULT,DEFAULT", " DEFAULT , ", "default", "DEFAULTS", "foo",
                "RULE:^CN=(.*?),OU=(.*?),O=(.*?),C=(.*?)$/$1@$2/L,DEFAULT", "RULE:^CN=(.*?),.*$/$1/U", "RULE:^CN=(.*?),.*$/$1/", "RULE:^CN=(.*?),.*$/$1", "RULE:^CN=(.*?),.*$/$1/X",
                "RULE:^CN=(.*?),.*$/$1/LU", "RULE:^CN=(.*?),.*$/$1/ L", "RULE:^CN=(.*?),.*$/$1/L ,DEFAULT", "RULE:CN=(.*?),/$1/,DEFAULT", "RULE:.*/x/", "RULE:.*CN=.*/x/L", "RULE:(.*)/$1/",
                "RULE:^CN=(\\w+),.*$/$1/,DEFAULT", "RULE:^CN=([\\w.]+),.*$/$1/L", "RULE:^CN=(.*),O=x\\/y$/$1\\/z/", "RULE:^CN=(.*?),.*$/$2/", "RULE:^CN=(.*?),.*$/$10/", "RULE:^CN=(.*?),.*$/$0/",
                "RULE:^CN=.*$/$1/", "RULE:^CN=.*$/$0/", "RULE:^CN=.*$/$/", "RULE:^CN=(.*?),.*$/a$/", "RULE:^CN=(.*?),.*$/$x/", "RULE:^CN=(?<n>.*?),.*$/${n}/", "RULE:^CN=(?<n>.*?),.*$/${m}/", "RULE:^CN=(.*?),.*$/\\$1/",
                "RULE:^CN=(.*?),.*$/\\\\/", "RULE:^CN=(.*?),.*$//", "RULE://x/", "RULE:^O=only$/a b/U", "RULE:^CN=(.*?)(,OU=(.*?))?,O=.*$/$1-$3/", "RULE:(/x/", "RULE:^cn=(.*?),.*$/$1/", "RULE:(?i)^cn=(.*?),.*$/$1/",
                "RULE:^O=(\\S*)$/$1/,RULE:^CN=([^,]*),.*$/$1/,DEFAULT", "RULE:^CN=(.*?),.*$/$1/DEFAULT", "RULE:^O=only$/x/L RULE:a/b/", "RULE:^CN=(.*?), *OU=.*$/a,b/,DEFAULT", "DEFAULT,foo"))
            for (String name : names) {
                String principal;
                try {
                    principal = quoted(SslPrincipalMapper.fromRules(rules).getName(name));
                } catch (Exception refused) {
                    principal = "refused";
                }
                System.out.println(quoted(rules) + "\t" + quoted(name) + "\t" + principal);
            }
    }

    private static void jaas() {
        String plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
        for (String text : List.of("", " ", ";", plain, plain + " required", plain + " required;", plain + " Required ;", plain + " optional;", plain + " requisite;", plain + " sufficient;", plain + " must;",
                plain + " required username=a password=b;", plain + " required username=\"a\" password='b c';", plain + " required username = \"a\"\n password=\"b\" ;", plain + " required username=\"a\" password=\"b\"",
                plain + " required username=\"a\"password=\"b\";", plain + " required username;", plain + " required username=;", plain + " required =a;", plain + " required username==a;", plain + " required a=b a=c;",
                plain + " required p=\"a\\\"b\";", plain + " required p=\"a\\\\b\";", plain + " required p=\"a\\tb\\nc\\rd\\fe\\ag\\vh\\bi\\qj\";", plain + " required p=\"\\101\\60\\7x\\477\\0\";", plain + " required p=\"a'b\";",
                plain + " required p='a\"b';", plain + " required p=\"a;b=c/d//e\";", plain + " required p=a/b;", plain + " required p=a//b\n;", plain + " required p=a/*b*/;", plain + " required /*x*/ p=a;", plain + " required //x\n p=a;",
                plain + " required /x\n p=a;", plain + " required /\nq=b\n p=a;", plain + " required p=a /*x", plain + " required p=\"a;", plain + " required p=\"a\n;", plain + " required p=\"a\nb\";", plain + " required p=\"\";", plain + " required p=\"\u00fc\u20ac\";",
                plain + " required p=\u00fc\u20ac;", plain + " required p=a\u0085b;", plain + " required p=a\u007fb;", plain + " required p=a\tq=b;", plain + " required p=a#b!$%&()*+,-.:<>?@[]^_`{|}~;", plain + " required p=a\\b;", plain + " required \"p\"=\"a\";",
                "\"" + plain + "\" \"required\" p=a;", plain + " required;" + plain + " required;", plain + " required; x", plain + " required;;", plain + " required p=12;", plain + " required user_a=\"b\" user_=\"c\";", "KafkaServer { " + plain + " required; };")) {
            String told;
            try {
                JaasContext context = JaasContext.loadClientContext(Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(text)));
                StringBuilder options = new StringBuilder();
                new TreeMap<String, Object>(context.configurationEntries().get(0).getOptions()).forEach((key, value) -> options.append("\t").append(quoted(key)).append("\t").append(quoted((String) value)));
                told = quoted(context.configurationEntries().get(0).getLoginModuleName()) + options;
            } catch (RuntimeException refused) {
                told = "refused";
            }
            System.out.println(quoted(text) + "\t" + told);
        }
    }

    private static String quoted(String text) {
        StringBuilder line = new StringBuilder("\"");
        for (char unit : text.toCharArray())
            line.append(unit == '"' || unit == '\\' ? "\\" + unit : unit < ' ' || unit > '~' ? String.format("\\u%04x", (int) unit) : "" + unit);
        return line.append("\"").toString();
    }
}
