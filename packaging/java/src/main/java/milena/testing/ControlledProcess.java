package milena.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.grack.nanojson.JsonObject;
import com.grack.nanojson.JsonParser;
import com.grack.nanojson.JsonParserException;
import com.grack.nanojson.JsonWriter;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** The process of {@code milena start --control}, and requests to its control API. */
final class ControlledProcess {
    private static final int START_SECONDS = 60;
    private static final int STOP_SECONDS = 10;
    private static final int LOG_CHARACTERS_MAX = 64 << 10;

    private final Process child;
    private final StringBuffer log = new StringBuffer();
    private final CompletableFuture<Void> logEnd;
    private final JsonObject addresses;
    private volatile boolean isClosed;

    ControlledProcess(List<String> options) {
        String binary;
        try {
            binary = Binary.find();
            var command = new ArrayList<>(List.of(binary, "start", "--ephemeral", "--control", "--end-with-parent"));
            command.addAll(options);
            child = new ProcessBuilder(command).start();
        } catch (IOException error) {
            String remedy = "add the dependency milena-testing with the classifier " + Binary.platform() + ", or set MILENA_BINARY";
            throw new MilenaException("cannot run milena: " + error.getMessage() + "; " + remedy, error);
        }
        logEnd = inBackground(() -> child.errorReader(UTF_8).lines().forEach(this::append));
        var line = new CompletableFuture<String>();
        inBackground(() -> line.complete(child.inputReader(UTF_8).lines().findFirst().orElse("")));
        try {
            addresses = addressesIn(interruptibly(line.completeOnTimeout("", START_SECONDS, SECONDS)::get), binary);
        } catch (MilenaException failure) {
            child.destroyForcibly();
            throw failure;
        }
    }

    /** Null if that part does not run. */
    String address(String name) {
        return addresses.getString(name);
    }

    String log() {
        return log.toString();
    }

    Object call(String method, String path, Map<String, ?> body) {
        if (isClosed) {
            throw new MilenaException("the cluster is closed", null);
        }
        return interruptibly(() -> exchange(method, path, body));
    }

    private Object exchange(String method, String path, Map<String, ?> body) {
        try {
            var connection = (HttpURLConnection) URI.create(address("control") + "/v1" + path).toURL().openConnection(Proxy.NO_PROXY);
            connection.setRequestMethod(method);
            connection.setRequestProperty("Authorization", "Bearer " + address("token"));
            if (method.equals("POST") || method.equals("PUT")) {
                byte[] json = JsonWriter.string(body).getBytes(UTF_8);
                connection.setDoOutput(true);
                // In this mode, a request is never sent twice.
                connection.setFixedLengthStreamingMode(json.length);
                connection.getOutputStream().write(json);
            }
            boolean isOk = connection.getResponseCode() == HttpURLConnection.HTTP_OK;
            try (var content = isOk ? connection.getInputStream() : connection.getErrorStream()) {
                if (!isOk) {
                    throw new MilenaException(JsonParser.object().from(content).getString("error"), null);
                }
                return JsonParser.any().from(content);
            }
        } catch (IOException | JsonParserException error) {
            throw failure("milena does not respond (" + error.getMessage() + ")", error);
        }
    }

    synchronized void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        // Unlike the method of the process, this one leaves the log open.
        child.toHandle().destroy();
        if (!endsWithin(STOP_SECONDS)) {
            child.destroyForcibly();
            throw new MilenaException("milena did not stop within " + STOP_SECONDS + " seconds, and was killed. Its log:\n" + log, null);
        }
        if (child.exitValue() != 0) {
            throw failure("milena has crashed", null);
        }
    }

    private JsonObject addressesIn(String line, String binary) {
        JsonParserException cause = null;
        try {
            if (JsonParser.any().from(line) instanceof JsonObject printed && printed.has("control")) {
                return printed;
            }
        } catch (JsonParserException error) {
            cause = line.isEmpty() ? null : error;
        }
        throw failure(binary + (line.isEmpty() ? " did not start" : " printed \"" + line + "\" instead of its addresses"), cause);
    }

    private void append(String line) {
        log.append(line).append('\n').delete(0, Math.max(0, log.length() - LOG_CHARACTERS_MAX));
    }

    private boolean endsWithin(int seconds) {
        return child.onExit().thenCombine(logEnd, (_, _) -> true).completeOnTimeout(false, seconds, SECONDS).join();
    }

    private MilenaException failure(String reason, Throwable cause) {
        // A process closes its sockets a moment before it has ended.
        String exit = endsWithin(1) ? ", exit code " + child.exitValue() : "";
        return new MilenaException(reason + exit + ". Its log:\n" + log, cause);
    }

    /** Lets an interrupt, such as JUnit's timeout, end the work. Only a virtual thread can be interrupted while it reads a socket. */
    private static <T> T interruptibly(Callable<T> work) {
        var task = new FutureTask<>(work);
        Thread.ofVirtual().name("milena").start(task);
        try {
            return task.get();
        } catch (InterruptedException error) {
            task.cancel(true);
            Thread.currentThread().interrupt();
            throw new MilenaException("interrupted while waiting for milena", error);
        } catch (ExecutionException error) {
            // A new exception has the caller's stack.
            throw new MilenaException(error.getCause().getMessage(), error.getCause());
        }
    }

    private static CompletableFuture<Void> inBackground(Runnable work) {
        return CompletableFuture.runAsync(work, task -> Thread.ofPlatform().name("milena").daemon().start(task)).exceptionally(_ -> null);
    }
}
