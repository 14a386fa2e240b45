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
