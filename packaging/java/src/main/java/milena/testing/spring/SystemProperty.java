package milena.testing.spring;

import java.util.ArrayList;
import java.util.List;

/** A temporary value of a system property. Values can be restored in any order, because Spring closes its cached contexts in any order. */
final class SystemProperty {
    private static final List<SystemProperty> ACTIVE = new ArrayList<>();

    private final String key;
    private final String value;
    private String previous;

    private SystemProperty(String key, String value) {
        this.key = key;
        this.value = value;
        previous = System.setProperty(key, value);
    }

    static SystemProperty set(String key, String value) {
        synchronized (ACTIVE) {
            ACTIVE.add(new SystemProperty(key, value));
            return ACTIVE.getLast();
        }
    }

    /** Restores the previous value, unless the property has changed since. */
    void restore() {
        synchronized (ACTIVE) {
            ACTIVE.remove(this);
            for (SystemProperty later : ACTIVE) {
                if (later.key.equals(key) && value.equals(later.previous)) {
                    later.previous = previous;
                }
            }
            if (previous == null) {
                System.getProperties().remove(key, value);
            } else {
                System.getProperties().replace(key, value, previous);
            }
        }
    }
}
