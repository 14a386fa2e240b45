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
import java.util.concurrent.CompletableFuture;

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
        try {
            var command = new ArrayList<>(List.of(Binary.find(), "start", "--ephemeral", "--control", "--end-with-parent"));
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
            addresses = JsonParser.object().from(line.completeOnTimeout("", START_SECONDS, SECONDS).join());
        } catch (JsonParserException _) {
            var failure = failure("milena did not start", null);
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
        if (!endsWithin(STOP_SECONDS) || child.exitValue() != 0) {
            var failure = failure("milena has crashed", null);
            child.destroyForcibly();
            throw failure;
        }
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

    private static CompletableFuture<Void> inBackground(Runnable work) {
        return CompletableFuture.runAsync(work, task -> Thread.ofPlatform().name("milena").daemon().start(task)).exceptionally(_ -> null);
    }
}
