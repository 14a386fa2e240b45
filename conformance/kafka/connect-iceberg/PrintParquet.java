import org.apache.hadoop.fs.Path;
import org.apache.parquet.hadoop.ParquetReader;
import org.apache.parquet.hadoop.example.GroupReadSupport;

/** Prints the rows of a file, with the reader of Parquet for Hadoop. An empty line ends each row. */
public final class PrintParquet {
    public static void main(String[] arguments) throws Exception {
        try (var reader = ParquetReader.builder(new GroupReadSupport(), new Path(arguments[0])).build()) {
            for (var row = reader.read(); row != null; row = reader.read()) {
                System.out.println(row);
            }
        }
    }
}
