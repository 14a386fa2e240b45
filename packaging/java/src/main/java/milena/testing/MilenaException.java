package milena.testing;

/** The cluster rejected a request, did not start, or has crashed. */
public final class MilenaException extends RuntimeException {
    private static final long serialVersionUID = 1;

    MilenaException(String message, Throwable cause) {
        super(message, cause);
    }
}
