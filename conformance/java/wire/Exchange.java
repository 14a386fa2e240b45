package wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/**
 * Asks a broker, or the brokers of a cluster, and prints. A connection that was closed is opened anew for the next request.
 *
 * <p>In a cluster each request goes to the broker that has to answer it, see {@link Place}.
 */
final class Exchange {
    private static final int ANSWER_MS_MAX = 3_000;
    /** Whether the answers are compared with the version of Kafka that these classes are from, or with the one before. */
    static final boolean IS_ORACLE_NEWEST = AppInfoParser.getVersion().equals(System.getProperty("oracle.version"));
    private static final Map<ApiKeys, Integer> OF_EARLIER_ORACLE =
        Map.of(ApiKeys.API_VERSIONS, 4, ApiKeys.TXN_OFFSET_COMMIT, 5, ApiKeys.DELETE_GROUPS, 2, ApiKeys.UNREGISTER_CONTROLLER, -1);

    final Normal normal;
    final String host;
    final List<Integer> ports;
    private final Socket[] sockets;
    private int correlation;
    /** The client id of the next requests. */
    private String client = "wire";
    /** The user and the password of the next connections, of PLAIN; null without a login. */
    private String[] login;
    /** The index of the broker that was asked last. */
    private int asked;
    /** How many places away from the right broker requests go. */
    private int astray;

    Exchange(String host, Integer... ports) {
        this.host = host;
        this.ports = List.of(ports);
        this.sockets = new Socket[ports.length];
        this.normal = new Normal(isCluster());
    }

    /** By a program's arguments: a host, and the port of a broker or the ports of three, in the order of {@link Place}. */
    static Exchange of(String[] arguments) {
        return new Exchange(arguments[0], Arrays.stream(arguments[1].split(",")).map(Integer::valueOf).toArray(Integer[]::new));
    }

    /** From now on another client asks, on a connection of its own. */
    void become(String other) throws IOException {
        drop();
        client = other;
    }

    /** From now on the client logs in by PLAIN. */
    void logIn(String user, String password) throws IOException {
        drop();
        login = new String[] {user, password};
    }

    private void authenticate() throws IOException {
        String[] credentials = login;
        login = null;
        SaslHandshakeRequestData handshake = new SaslHandshakeRequestData().setMechanism("PLAIN");
        byte[] plain = ("\0" + String.join("\0", credentials)).getBytes(StandardCharsets.UTF_8);
        SaslAuthenticateRequestData proof = new SaslAuthenticateRequestData().setAuthBytes(plain);
        ask(ApiKeys.SASL_HANDSHAKE, 1, handshake);
        short error = ((SaslAuthenticateResponseData) ask(ApiKeys.SASL_AUTHENTICATE, 2, proof)).errorCode();
        if (error != 0) {
            throw new IOException("the login of " + credentials[0] + " failed: " + error);
        }
        login = credentials;
    }

    boolean isCluster() {
        return ports.size() > 1;
    }

    /** From now on requests go to brokers that are so many places away from the right one; 0 for the right one. */
    void goAstray(int places) {
        astray = places;
    }

    /** Asks at every stable version that can express the request, and prints each answer. */
    void each(ApiKeys api, String title, IntFunction<ApiMessage> request) throws IOException {
        for (int version = api.messageType.lowestSupportedVersion(); version <= latest(api); version++) {
            tell(api, version, title, request.apply(version));
        }
    }

    /** Asks at the highest stable version and prints the answer. */
    ApiMessage last(ApiKeys api, String title, ApiMessage request) throws IOException {
        return tell(api, latest(api), title, request);
    }

    /** The highest stable version that the oracle has; -1 if it lacks the API. */
    static int latest(ApiKeys api) {
        int newest = api.messageType.highestSupportedVersion(false);
        return IS_ORACLE_NEWEST ? newest : OF_EARLIER_ORACLE.getOrDefault(api, newest);
    }

    /** Asks and prints the answer; null where there is none, or where this version cannot express the request. */
    ApiMessage tell(ApiKeys api, int version, String title, ApiMessage request) throws IOException {
        if (request == null) {
            return null;
        }
        byte[] frame;
        try {
            frame = frame(api, version, ++correlation, client, request);
        } catch (UnsupportedVersionException | NullPointerException inexpressible) {
            return null;
        }
        return tellFrame(api, version, title, frame);
    }

    /** Sends bytes as they are and prints what came back. */
    ApiMessage tellFrame(ApiKeys api, int version, String title, byte[] frame) throws IOException {
        ByteBuffer answer;
        try {
            answer = exchange(frame);
        } catch (EOFException | SocketException closed) {
            drop();
            print(api.name(), version, title, JsonNodeFactory.instance.textNode("closed"));
            return null;
        } catch (SocketTimeoutException late) {
            drop();
            print(api.name(), version, title, JsonNodeFactory.instance.textNode("no answer"));
            return null;
        }
        ApiMessage response = read(api, version, answer);
        print(api.name(), version, title, normal.response(response, version));
        return response;
    }

    /** Asks without printing. */
    ApiMessage ask(ApiKeys api, int version, ApiMessage request) throws IOException {
        ByteBuffer answer = exchange(frame(api, version, ++correlation, client, request));
        return read(api, version, answer);
    }

    /** Asks again and again, without printing, until the answer is the one waited for. */
    @SuppressWarnings("unchecked")
    <T extends ApiMessage> T until(ApiKeys api, ApiMessage request, Predicate<T> wanted) throws IOException {
        long deadline = System.nanoTime() + 20_000_000_000L;
        while (System.nanoTime() < deadline) {
            T response = (T) ask(api, latest(api), request);
            if (wanted.test(response)) {
                return response;
            }
            pause();
        }
        throw new IOException("waited in vain for another answer to " + request);
    }

    /** The same, of every broker: Kafka answers a change before all brokers know it. */
    <T extends ApiMessage> T untilEverywhere(ApiKeys api, ApiMessage request, Predicate<T> wanted) throws IOException {
        int before = astray;
        T last = null;
        for (astray = 0; astray < ports.size(); astray++) {
            last = until(api, request, wanted);
        }
        astray = before;
        return last;
    }

    private static void pause() {
        try {
            Thread.sleep(5);
        } catch (InterruptedException stopped) {
            throw new IllegalStateException(stopped);
        }
    }

    void print(String api, int version, String title, JsonNode answer) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("api", api).put("version", version).put("case", title).set("answer", answer);
        System.out.println(line);
    }

    /** A request as it stands after the length. */
    static byte[] frame(ApiKeys api, int version, int correlation, String client, ApiMessage request) {
        RequestHeaderData header = new RequestHeaderData();
        header.setRequestApiKey(api.id).setRequestApiVersion((short) version);
        header.setCorrelationId(correlation).setClientId(client);
        short headerVersion = api.requestHeaderVersion((short) version);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        ByteBuffer head = MessageUtil.toByteBufferAccessor(header, headerVersion).buffer();
        ByteBuffer body = MessageUtil.toByteBufferAccessor(request, (short) version).buffer();
        bytes.write(head.array(), head.arrayOffset() + head.position(), head.remaining());
        bytes.write(body.array(), body.arrayOffset() + body.position(), body.remaining());
        return bytes.toByteArray();
    }

    int nextCorrelation() {
        return ++correlation;
    }

    ByteBuffer exchange(byte[] frame) throws IOException {
        send(frame);
        return receive();
    }

    void send(byte[]... frames) throws IOException {
        asked = (Place.of(frames[0]).ordinal() + astray) % ports.size();
        if (sockets[asked] == null) {
            sockets[asked] = new Socket(host, ports.get(asked));
            sockets[asked].setTcpNoDelay(true);
            sockets[asked].setSoTimeout(ANSWER_MS_MAX);
            if (login != null) {
                authenticate();
            }
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (byte[] frame : frames) {
            bytes.writeBytes(ByteBuffer.allocate(4).putInt(frame.length).array());
            bytes.writeBytes(frame);
        }
        sockets[asked].getOutputStream().write(bytes.toByteArray());
    }

    ByteBuffer receive() throws IOException {
        DataInputStream input = new DataInputStream(sockets[asked].getInputStream());
        byte[] answer = new byte[input.readInt()];
        input.readFully(answer);
        return ByteBuffer.wrap(answer);
    }

    /** Reads an answer to its last byte; bytes left over are an error of the broker, printed as one. */
    ApiMessage read(ApiKeys api, int version, ByteBuffer answer) throws IOException {
        ByteBufferAccessor accessor = new ByteBufferAccessor(answer);
        new ResponseHeaderData(accessor, api.responseHeaderVersion((short) version));
        ApiMessage response = ApiMessageType.fromApiKey(api.id).newResponse();
        response.read(accessor, (short) version);
        if (answer.hasRemaining()) {
            throw new IOException(answer.remaining() + " bytes left over after " + response);
        }
        return response;
    }

    void drop() throws IOException {
        if (sockets[asked] != null) {
            sockets[asked].close();
            sockets[asked] = null;
        }
    }
}
