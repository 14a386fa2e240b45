import java.lang.reflect.*;

/** Reaches what the public API of Kafka Streams does not show. */
final class Private {
    @SuppressWarnings("unchecked")
    static <T> T field(Object owner, String name) {
        try {
            return (T) find(owner.getClass(), name).get(owner);
        } catch (IllegalAccessException error) {
            throw new AssertionError(error);
        }
    }

    static void set(Object owner, String name, Object value) {
        try {
            find(owner.getClass(), name).set(owner, value);
        } catch (IllegalAccessException error) {
            throw new AssertionError(error);
        }
    }

    /** Replaces the object in a field. The handler gets the original as its first argument. */
    static void intercept(Object owner, String name, Class<?> type, InvocationHandler handler) {
        Object original = field(owner, name);
        set(owner, name, proxy(type, (proxy, method, arguments) -> handler.invoke(original, method, arguments)));
    }

    static Object proxy(Class<?> type, InvocationHandler handler) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
    }

    static Method method(Class<?> type, String name) {
        for (Method method : type.getDeclaredMethods()) {
            if (method.getName().equals(name) && method.trySetAccessible()) return method;
        }
        throw new AssertionError("no method " + name);
    }

    private static Field find(Class<?> type, String name) {
        if (type == null) throw new AssertionError("no field " + name);
        for (Field field : type.getDeclaredFields()) {
            if (field.getName().equals(name) && field.trySetAccessible()) return field;
        }
        return find(type.getSuperclass(), name);
    }
}
