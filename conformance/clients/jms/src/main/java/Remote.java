import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.invoke.MethodType;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.apache.qpid.jms.JmsConnectionFactory;

/**
 * Calls the methods of JMS that standard input names, a line each: an object, a method, and the arguments. A value is a letter for its
 * type, and its text. The answer is a value, or `!` with the class and the message of an exception. The object 0 is this program.
 */
public class Remote {
    private final List<Object> objects = new ArrayList<>(List.of(this));

    public JmsConnectionFactory factory(String url) { return new JmsConnectionFactory(url); }

    public static void main(String[] arguments) throws Exception {
        var remote = new Remote();
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            try {
                System.out.println(remote.written(remote.call(line.split(" "))));
            } catch (InvocationTargetException thrown) {
                var cause = thrown.getCause();
                System.out.println("!" + URLEncoder.encode(cause.getClass().getSimpleName() + ": " + cause.getMessage(), UTF_8));
            }
        }
        System.exit(0);
    }

    private Object call(String[] words) throws Exception {
        Object target = read(words[0]);
        Object[] arguments = Arrays.stream(words).skip(2).map(this::read).toArray();
        for (Method method : target.getClass().getMethods()) {
            if (method.getName().equals(words[1]) && fit(method.getParameterTypes(), arguments) && method.trySetAccessible()) {
                return method.invoke(target, arguments);
            }
        }
        throw new InvocationTargetException(new NoSuchMethodException(words[1]));
    }

    private static boolean fit(Class<?>[] types, Object[] arguments) {
        boolean fit = types.length == arguments.length;
        for (int at = 0; fit && at < types.length; at++) {
            Class<?> boxed = MethodType.methodType(types[at]).wrap().returnType();
            fit = arguments[at] == null || boxed.isInstance(arguments[at]) || boxed == Long.class && arguments[at] instanceof Integer;
        }
        return fit;
    }

    private Object read(String word) {
        String text = URLDecoder.decode(word.substring(1), UTF_8);
        return switch (word.charAt(0)) {
            case 'o' -> objects.get(Integer.parseInt(text));
            case 's' -> text;
            case 'z' -> Boolean.valueOf(text);
            case 'i' -> Integer.valueOf(text);
            case 'l' -> Long.valueOf(text);
            case 'd' -> Double.valueOf(text);
            case 'b' -> Base64.getDecoder().decode(text);
            default -> null;
        };
    }

    private String written(Object value) {
        if (value == null) return "n";
        if (value instanceof String text) return "s" + URLEncoder.encode(text, UTF_8);
        if (value instanceof Boolean) return "z" + value;
        if (value instanceof Double || value instanceof Float) return "d" + value;
        if (value instanceof Number) return "i" + value;
        if (value instanceof byte[] bytes) return "b" + URLEncoder.encode(Base64.getEncoder().encodeToString(bytes), UTF_8);
        objects.add(value);
        return "o" + (objects.size() - 1);
    }

    public byte[] bytesOf(jakarta.jms.Message message) throws Exception { return message.getBody(byte[].class); }

    /** A listener that throws for a message with this text. */
    public jakarta.jms.MessageListener failingOn(String text) {
        return message -> {
            try {
                if (text.equals(message.getBody(String.class))) throw new IllegalArgumentException(text);
            } catch (jakarta.jms.JMSException error) {
                throw new IllegalStateException(error);
            }
        };
    }

    public void forget() { objects.subList(1, objects.size()).clear(); }

    public String classOf(Object value) { return value.getClass().getSimpleName(); }
}
