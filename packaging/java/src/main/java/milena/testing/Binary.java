package milena.testing;

import java.io.IOException;
import java.net.JarURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;

/** Finds the milena binary. */
final class Binary {
    private Binary() {}

    /** The classifier of the jar with the binary for this machine, such as {@code linux-x86_64}. */
    static String platform() {
        String system = System.getProperty("os.name").toLowerCase(Locale.ROOT).replace("mac os x", "macos");
        return system + "-" + System.getProperty("os.arch").replace("amd64", "x86_64");
    }

    /** MILENA_BINARY, else the binary in the platform's jar, else the one on the PATH. */
    static synchronized String find() throws IOException {
        String named = System.getenv("MILENA_BINARY");
        if (named != null && !named.isEmpty()) {
            return named;
        }
        var resource = Binary.class.getResource("/milena/bin/" + platform() + "/milena");
        return resource != null && resource.openConnection() instanceof JarURLConnection jar ? unpacked(jar).toString() : "milena";
    }

    /** The copy in the user's cache. A rename publishes it, because several JVMs may start at the same time. */
    private static Path unpacked(JarURLConnection jar) throws IOException {
        String cache = System.getenv("XDG_CACHE_HOME");
        Path root = cache == null || cache.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(cache);
        var entry = jar.getJarEntry();
        Path binary = root.resolve("milena", "%x-%x".formatted(entry.getSize(), entry.getCrc()), "milena");
        if (Files.isExecutable(binary) && Files.size(binary) == entry.getSize()) {
            return binary;
        }
        Path partial = Files.createTempFile(Files.createDirectories(binary.getParent()), "partial", "");
        try (var content = jar.getInputStream()) {
            Files.copy(content, partial, StandardCopyOption.REPLACE_EXISTING);
            Files.setPosixFilePermissions(partial, PosixFilePermissions.fromString("rwx------"));
            return Files.move(partial, binary, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }
}
