import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;

/**
 * Prints what the Apache Kafka on the class path makes of tokens. Tabs between: "signed" or "unsecured", settings, the
 * token's header, its claims, and "refused" or the principal with the seconds until the token expires.
 *
 * "@5" is the time of the check plus five seconds. The key is made for each run and thrown away.
 */
public class TokenVerdicts {
    private static final String RS256 = "{\"alg\":\"RS256\",\"kid\":\"k\"}";
    private static final String GOOD = "\"sub\":\"ann\",\"iat\":@-9,\"exp\":@99";

    public static void main(String[] arguments) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        KeyPair pair = generator.generateKeyPair();
        RSAPublicKey key = (RSAPublicKey) pair.getPublic();
        Path keys = Files.createTempFile("jwks", ".json");
        try {
            Files.writeString(keys, "{\"keys\":[{\"kty\":\"RSA\",\"kid\":\"k\",\"n\":\"" + number(key.getModulus())
                + "\",\"e\":\"" + number(key.getPublicExponent()) + "\"}]}");
            System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", keys.toUri().toString());
            System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.files", keys.toString());
            signed(pair, keys);
        } finally {
            Files.delete(keys);
        }
        unsecured();
    }

    private static void signed(KeyPair pair, Path keys) throws Exception {
        List<String> plain = List.of(GOOD, "\"sub\":\"ann\",\"exp\":@99", "\"sub\":\"ann\",\"iat\":@-9", "\"iat\":@-9,\"exp\":@99",
            GOOD + ",\"nbf\":@20", GOOD + ",\"nbf\":@50", "\"sub\":\"ann\",\"iat\":@-99,\"exp\":@-20", "\"sub\":\"ann\",\"iat\":@-99,\"exp\":@-50",
            "\"sub\":\"ann\",\"iat\":@50,\"exp\":@99", "\"sub\":\"ann\",\"iat\":@500,\"exp\":@99", "\"sub\":\"ann\",\"iat\":@-9,\"exp\":@99,\"nbf\":@-500",
            "\"sub\":\"ann\",\"iat\":@-9,\"exp\":\"@99\"", "\"sub\":\"ann\",\"iat\":\"x\",\"exp\":@99", "\"sub\":\"ann\",\"iat\":@-9,\"exp\":@99.5",
            "\"sub\":\"ann\",\"iat\":-5,\"exp\":@99", "\"sub\":\"ann\",\"iat\":@-9,\"exp\":-5", "\"sub\":\"ann\",\"iat\":@-9,\"exp\":null",
            "\"sub\":\"\",\"iat\":@-9,\"exp\":@99", "\"sub\":\" ann \",\"iat\":@-9,\"exp\":@99", "\"sub\":7,\"iat\":@-9,\"exp\":@99",
            "\"sub\":[\"ann\"],\"iat\":@-9,\"exp\":@99", GOOD + ",\"sub\":\"eve\"",
            GOOD + ",\"scope\":\"a b\"", GOOD + ",\"scope\":[\"a\",\"b\"]", GOOD + ",\"scope\":[\"a\",\"a\"]", GOOD + ",\"scope\":\"\"",
            GOOD + ",\"scope\":[]", GOOD + ",\"scope\":[\"\"]", GOOD + ",\"scope\":7", GOOD + ",\"scope\":[7]", GOOD + ",\"scope\":null",
            GOOD + ",\"aud\":\"kafka\"", GOOD + ",\"aud\":[\"x\",\"kafka\"]", GOOD + ",\"aud\":[]", GOOD + ",\"aud\":7", GOOD + ",\"iss\":\"me\"", GOOD + ",\"iss\":7",
            GOOD + ",\"jti\":7", GOOD + ",\"nbf\":\"x\"");
        for (String claims : plain)
            signed(pair, keys, "", RS256, claims);
        for (String claims : List.of(GOOD, GOOD + ",\"aud\":\"kafka\"", GOOD + ",\"aud\":\"Kafka\"", GOOD + ",\"aud\":[\"x\",\"other\"]", GOOD + ",\"aud\":[]"))
            signed(pair, keys, "audience=kafka,other", RS256, claims);
        for (String claims : List.of(GOOD, GOOD + ",\"iss\":\"me\"", GOOD + ",\"iss\":\"you\"", GOOD + ",\"iss\":[\"me\"]"))
            signed(pair, keys, "issuer=me", RS256, claims);
        for (String claims : List.of(GOOD + ",\"email\":\"ann@x\"", GOOD))
            signed(pair, keys, "sub=email", RS256, claims);
        for (String claims : List.of(GOOD + ",\"scp\":[\"a\",\"a\"]", GOOD + ",\"scope\":[\"a\",\"a\"]"))
            signed(pair, keys, "scope=scp", RS256, claims);
        for (String claims : List.of("\"sub\":\"ann\",\"iat\":@-99,\"exp\":@-2", GOOD + ",\"nbf\":@5"))
            signed(pair, keys, "skew=0", RS256, claims);
        for (String header : List.of("{\"alg\":\"none\"}", "{\"alg\":\"none\",\"kid\":\"k\"}", "{\"alg\":\"HS256\",\"kid\":\"k\"}", "{\"alg\":\"ES256\",\"kid\":\"k\"}", "{\"kid\":\"k\"}",
                "{\"alg\":\"RS256\"}", "{\"alg\":\"RS256\",\"kid\":\"other\"}", "{\"alg\":\"rs256\",\"kid\":\"k\"}", "{\"alg\":\"RS256\",\"kid\":7}",
                "{\"alg\":\"RS256\",\"kid\":\"k\",\"crit\":[\"x\"],\"x\":1}", "{\"alg\":\"RS256\",\"kid\":\"k\",\"crit\":[]}", "{\"alg\":\"RS256\",\"kid\":\"k\",\"typ\":\"at+jwt\"}",
                "{\"alg\":\"RS256\",\"kid\":\"k\",\"b64\":false}", "[]", "{"))
            signed(pair, keys, "", header, GOOD);
    }

    private static void signed(KeyPair pair, Path keys, String settings, String header, String claims) throws Exception {
        Map<String, Object> config = new HashMap<>(Map.of(
            SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL, keys.toUri().toString(),
            SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_REFRESH_MS, 3600000L,
            SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_RETRY_BACKOFF_MS, 100L,
            SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_RETRY_BACKOFF_MAX_MS, 10000L,
            SaslConfigs.SASL_OAUTHBEARER_SCOPE_CLAIM_NAME, "scope",
            SaslConfigs.SASL_OAUTHBEARER_SUB_CLAIM_NAME, "sub",
            SaslConfigs.SASL_OAUTHBEARER_EXPECTED_AUDIENCE, List.of(),
            SaslConfigs.SASL_OAUTHBEARER_ALLOW_UNVERIFIED_AUDIENCE, true,
            SaslConfigs.SASL_OAUTHBEARER_ALLOW_UNVERIFIED_ISSUER, true,
            SaslConfigs.SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS, 30));
        if (!settings.isEmpty()) {
            String value = settings.substring(settings.indexOf('=') + 1);
            switch (settings.substring(0, settings.indexOf('='))) {
                case "audience" -> config.put(SaslConfigs.SASL_OAUTHBEARER_EXPECTED_AUDIENCE, Arrays.asList(value.split(",")));
                case "issuer" -> config.put(SaslConfigs.SASL_OAUTHBEARER_EXPECTED_ISSUER, value);
                case "sub" -> config.put(SaslConfigs.SASL_OAUTHBEARER_SUB_CLAIM_NAME, value);
                case "scope" -> config.put(SaslConfigs.SASL_OAUTHBEARER_SCOPE_CLAIM_NAME, value);
                default -> config.put(SaslConfigs.SASL_OAUTHBEARER_CLOCK_SKEW_SECONDS, Integer.parseInt(value));
            }
        }
        BrokerJwtValidator validator = new BrokerJwtValidator();
        validator.configure(config, "OAUTHBEARER", List.of(module(Map.of())));
        long now = System.currentTimeMillis() / 1000;
        String content = encoded(header) + "." + encoded("{" + at(now, claims) + "}");
        Signature signature = Signature.getInstance("SHA256withRSA");
        signature.initSign(pair.getPrivate());
        signature.update(content.getBytes(StandardCharsets.US_ASCII));
        String verdict;
        try {
            verdict = told(validator.validate(content + "." + encoded(signature.sign())), now);
        } catch (Exception refused) {
            if (System.getenv("REASONS") != null)
                System.err.println(header + claims + "\n    " + refused);
            verdict = "refused";
        }
        validator.close();
        System.out.println(String.join("\t", "signed", settings, header, claims, verdict));
    }

    private static void unsecured() throws Exception {
        String none = "{\"alg\":\"none\"}";
        for (String claims : List.of(GOOD, "\"sub\":\"ann\",\"exp\":@99", "\"sub\":\"ann\"", "\"exp\":@99", "\"sub\":\"ann\",\"exp\":@-5", "\"sub\":\"ann\",\"iat\":@50,\"exp\":@99",
                "\"sub\":\"ann\",\"exp\":\"@99\"", "\"sub\":\"ann\",\"iat\":\"x\",\"exp\":@99", "\"sub\":7,\"exp\":@99", "\"sub\":\" \",\"exp\":@99", "\"sub\":\" ann\",\"exp\":@99",
                "\"sub\":true,\"exp\":@99", "\"sub\":null,\"exp\":@99", "\"sub\":{},\"exp\":@99", "\"sub\":[\"ann\"],\"exp\":@99",
                GOOD + ",\"nbf\":@50", GOOD + ",\"scope\":7", GOOD + ",\"scope\":[]", GOOD + ",\"aud\":\"x\"", "\"sub\":\"ann\",\"exp\":@9.25"))
            unsecured("", none, claims);
        for (String claims : List.of("\"sub\":\"ann\",\"exp\":@-2", "\"sub\":\"ann\",\"iat\":@2,\"exp\":@99", "\"sub\":\"ann\",\"iat\":@-2,\"exp\":@-2"))
            unsecured("unsecuredValidatorAllowableClockSkewMs=5000", none, claims);
        for (String claims : List.of(GOOD, GOOD + ",\"scope\":\"a\"", GOOD + ",\"scope\":\"a b\"", GOOD + ",\"scope\":[\"b\",\" a \"]", GOOD + ",\"scope\":[\"b\",\"a\",7]"))
            unsecured("unsecuredValidatorRequiredScope=a b", none, claims);
        for (String claims : List.of(GOOD + ",\"scp\":\"a\"", GOOD + ",\"scope\":\"a\""))
            unsecured("unsecuredValidatorScopeClaimName=scp,unsecuredValidatorRequiredScope=a", none, claims);
        for (String claims : List.of(GOOD, GOOD + ",\"email\":\"ann@x\""))
            unsecured("unsecuredValidatorPrincipalClaimName=email", none, claims);
        for (String header : List.of("{\"alg\":\"RS256\"}", "{}", "{\"alg\":\"None\"}", "[]", "{", "{\"alg\":\"none\",\"typ\":\"JWT\"}"))
            unsecured("", header, GOOD);
    }

    private static void unsecured(String settings, String header, String claims) throws Exception {
        Map<String, String> options = new HashMap<>();
        for (String setting : settings.isEmpty() ? new String[0] : settings.split(","))
            options.put(setting.split("=")[0], setting.split("=")[1]);
        OAuthBearerUnsecuredValidatorCallbackHandler handler = new OAuthBearerUnsecuredValidatorCallbackHandler();
        handler.configure(Map.of(), "OAUTHBEARER",
            List.of(module(options)));
        long now = System.currentTimeMillis() / 1000;
        OAuthBearerValidatorCallback callback = new OAuthBearerValidatorCallback(encoded(header) + "." + encoded("{" + at(now, claims) + "}") + ".");
        String verdict;
        try {
            handler.handle(new javax.security.auth.callback.Callback[] {callback});
            verdict = callback.token() == null ? callback.errorStatus() : told(callback.token(), now);
        } catch (RuntimeException refused) {
            verdict = "refused";
        }
        System.out.println(String.join("\t", "unsecured", settings, header, claims, verdict));
    }

    private static AppConfigurationEntry module(Map<String, String> options) {
        return new AppConfigurationEntry("module", AppConfigurationEntry.LoginModuleControlFlag.REQUIRED, options);
    }

    private static String told(OAuthBearerToken token, long now) {
        return "<" + token.principalName() + "> " + (token.lifetimeMs() - now * 1000) + " " + new TreeSet<>(token.scope());
    }

    private static String at(long now, String claims) {
        Matcher matcher = Pattern.compile("@(-?[0-9]+)").matcher(claims);
        return matcher.replaceAll(found -> Long.toString(now + Long.parseLong(found.group(1))));
    }

    private static String encoded(String text) {
        return encoded(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String encoded(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private static String number(BigInteger number) {
        byte[] bytes = number.toByteArray();
        return encoded(bytes[0] == 0 ? Arrays.copyOfRange(bytes, 1, bytes.length) : bytes);
    }
}
