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
    /** The copy that this JVM uses if it cannot write the cache. */
    private static Path temporary;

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

    /** The copy in the user's cache, else one in a private temporary directory. */
    private static Path unpacked(JarURLConnection jar) {
        try {
            return temporary != null ? temporary : unpack(jar, cacheDirectory(jar));
        } catch (IOException inCache) {
            try {
                Path directory = Files.createTempDirectory("milena-bin-");
                directory.toFile().deleteOnExit();
                temporary = unpack(jar, directory);
                temporary.toFile().deleteOnExit();
                return temporary;
            } catch (IOException error) {
                String remedy = "set XDG_CACHE_HOME to a writable directory, or set MILENA_BINARY";
                throw new MilenaException("cannot unpack milena (" + inCache + ", and " + error + "); " + remedy, error);
            }
        }
    }

    private static Path cacheDirectory(JarURLConnection jar) throws IOException {
        String cache = System.getenv("XDG_CACHE_HOME");
        Path root = cache == null || cache.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(cache);
        // The home of a user without an account is "?".
        if (!root.isAbsolute()) {
            throw new IOException(root + " is not an absolute path");
        }
        var entry = jar.getJarEntry();
        return root.resolve("milena", "%x-%x".formatted(entry.getSize(), entry.getCrc()));
    }

    /** A rename publishes the copy, because several JVMs may start at the same time. */
    private static Path unpack(JarURLConnection jar, Path directory) throws IOException {
        Path binary = directory.resolve("milena");
        if (Files.isExecutable(binary) && Files.size(binary) == jar.getJarEntry().getSize()) {
            return binary;
        }
        Path partial = Files.createTempFile(Files.createDirectories(directory), "partial", "");
        try (var content = jar.getInputStream()) {
            Files.copy(content, partial, StandardCopyOption.REPLACE_EXISTING);
            Files.setPosixFilePermissions(partial, PosixFilePermissions.fromString("rwx------"));
            return Files.move(partial, binary, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }
}
