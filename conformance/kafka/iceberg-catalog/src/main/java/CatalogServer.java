import java.net.InetSocketAddress;
import java.util.Map;
import org.apache.iceberg.Files;
import org.apache.iceberg.inmemory.InMemoryFileIO;
import org.apache.iceberg.io.InputFile;
import org.apache.iceberg.jdbc.JdbcCatalog;
import org.apache.iceberg.rest.RESTCatalogAdapter;
import org.apache.iceberg.rest.RESTCatalogServlet;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.ee10.servlet.ServletHolder;
import org.eclipse.jetty.server.Server;

/** Serves a catalog on loopback. The arguments are the port, and the location of new tables. */
public final class CatalogServer {
    public static void main(String[] arguments) throws Exception {
        var catalog = new JdbcCatalog(properties -> new Storage(), null, true);
        var database = "jdbc:h2:mem:catalog;DB_CLOSE_DELAY=-1;DATABASE_TO_LOWER=TRUE";
        var forgetting = "table-default.write.metadata.delete-after-commit.enabled";
        catalog.initialize("suite", Map.of("uri", database, "warehouse", arguments[1], forgetting, "true"));
        var context = new ServletContextHandler();
        context.addServlet(new ServletHolder(new RESTCatalogServlet(new RESTCatalogAdapter(catalog))), "/*");
        var server = new Server(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])));
        server.setHandler(context);
        server.start();
        server.join();
    }

    /** Keeps the catalog's own files in memory, so that it needs no client for S3. Plans of scans read manifests from the disk. */
    private static final class Storage extends InMemoryFileIO {
        @Override
        public InputFile newInputFile(String location) {
            return location.endsWith(".avro") ? Files.localInput(location) : super.newInputFile(location);
        }
    }
}
