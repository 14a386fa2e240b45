//! The keys of Java's sink, and some own ones.

use connect_model::settings::{Key, Placeholder, Rounding};

const NO_COORDINATOR: &str = "Each task commits its own files, without a coordinator.";
const ONLY_REST: &str = "The catalog has to serve Iceberg's REST API.";
const MS_MAX: i64 = i32::MAX as i64;

pub(crate) const KEYS: &[Key] = &[
    Key::list("iceberg.tables", "The tables, as `NAMESPACE.TABLE`."),
    Key::string(
        "iceberg.tables.route-field",
        "The field that chooses the tables of a record. Dots lead into structs.",
    ),
    Key::boolean(
        "iceberg.tables.dynamic-enabled",
        "Whether that field, in lower case, is the name of the table.",
    )
    .default("false"),
    Key::boolean("iceberg.tables.auto-create-enabled", "Whether missing tables and namespaces are created.")
        .default("false"),
    Key::string("iceberg.tables.auto-create-props.", "The properties of new tables."),
    Key::string(
        "iceberg.tables.default-partition-by",
        "The partitions of new tables: columns, `year(c)`, `month(c)`, `day(c)`, `hour(c)`, `bucket(c, N)`, `truncate(c, N)`.",
    ),
    Key::boolean(
        "iceberg.tables.upsert-mode-enabled",
        "Whether a record replaces the row with its key. Tombstones and Debezium's delete events then delete rows.",
    )
    .default("false"),
    Key::list(
        "iceberg.tables.default-id-columns",
        "The key columns for upserts, and the identifier fields of new tables. For upserts, the default is the table's identifier fields, and for a new table the fields of the record key.",
    ),
    Placeholder::READER_KEY,
    Key::boolean(
        "milena.maintenance.enabled",
        "Whether the sink compacts files, expires its snapshots and deletes their unused files. The default is true for upserts.",
    ),
    Key::string(
        "milena.index.directory",
        "The directory for the key index of upserts, within the worker's `milena.files.directories`. The default is the worker's temporary directory.",
    ),
    Key::string("iceberg.tables.default-commit-branch", "The branch. A missing branch begins at `main`.")
        .default("main"),
    Key::string(
        "iceberg.table.",
        "`TABLE.route-regex`, `TABLE.partition-by`, `TABLE.id-columns` and `TABLE.commit-branch`.",
    ),
    Key::boolean(
        "iceberg.tables.evolve-schema-enabled",
        "Whether columns are added, widened and made optional. With `false`, a field that has no column is dropped. Unless the key is set, its record is bad.",
    ),
    Key::boolean("iceberg.tables.schema-force-optional", "Whether all new columns are optional.")
        .default("false"),
    Key::boolean("iceberg.tables.schema-case-insensitive", "Whether a field finds its column in any case.")
        .default("false"),
    Key::boolean(
        "iceberg.tables.replace-null-with-default",
        "Whether null becomes the default of the record's schema.",
    )
    .default("false"),
    Key::string(
        "iceberg.tables.write-props.write.parquet.compression-codec",
        "The compression. The default is the table's property, or zstd.",
    )
    .one_of(&["uncompressed", "snappy", "gzip", "zstd", "brotli"]),
    Key::long(
        "iceberg.tables.write-props.write.target-file-size-bytes",
        "A file ends at this uncompressed size. The default is the table's property.",
    )
    .range(1, 1 << 40),
    Key::string("iceberg.tables.write-props.write.format.default", "Data files are Parquet.")
        .refused_unless(&["parquet"]),
    Key::int(
        "iceberg.control.commit.interval-ms",
        "A task commits this long after its first uncommitted record.",
    )
    .range(0, MS_MAX)
    .default("300000"),
    Key::int("iceberg.control.commit.timeout-ms", "The timeout for each response from the catalog.")
        .range(1, MS_MAX)
        .default("30000"),
    Key::long("milena.buffer.bytes", "A task commits early if it holds more uncompressed rows.")
        .range(1024, 1 << 30)
        .default("134217728"),
    Key::int("milena.open.files", "A task commits early if it holds more files.")
        .range(1, 100_000)
        .default("1000"),
    Rounding::key(
        "The values that a column may round: `approximate` are floats and times. Others are bad records.",
    ),
    Key::string("iceberg.catalog", "The name of the catalog in messages.").default("iceberg"),
    Key::string("iceberg.catalog.type", ONLY_REST).one_of(&["rest"]),
    Key::class("iceberg.catalog.catalog-impl", ONLY_REST).one_of(&["org.apache.iceberg.rest.RESTCatalog"]),
    Key::string("iceberg.catalog.uri", "The URL of the catalog, without `/v1`.").required(),
    Key::string("iceberg.catalog.warehouse", "The warehouse for which the catalog is asked."),
    Key::string("iceberg.catalog.prefix", "The part of paths after `/v1`, unless the catalog overrides it."),
    Key::password("iceberg.catalog.header.", "Headers of requests to the catalog."),
    Key::int(
        "iceberg.catalog.rest.client.connection-timeout-ms",
        "The time for a connection to the catalog.",
    )
    .range(1, MS_MAX)
    .default("10000"),
    Key::password("iceberg.catalog.ssl.", "Kafka's keys for TLS, for the catalog and the token service."),
    Key::string(
        "iceberg.catalog.rest.auth.type",
        "The authentication type. By default it follows from `token`, `credential` and `rest.sigv4-enabled`.",
    )
    .one_of(&["none", "oauth2", "sigv4"]),
    Key::boolean("iceberg.catalog.rest.sigv4-enabled", "The same as `rest.auth.type=sigv4`.").default("false"),
    Key::string("iceberg.catalog.rest.signing-name", "The AWS service for SigV4, such as `glue` or `s3tables`.").default("execute-api"),
    Key::string("iceberg.catalog.rest.signing-region", "The region for SigV4. The default is `client.region`, or the worker's `AWS_REGION`."),
    Key::password("iceberg.catalog.rest.access-key-id", "The access key for SigV4. The default is the worker's AWS credentials."),
    Key::password("iceberg.catalog.rest.secret-access-key", "The secret of that access key."),
    Key::password("iceberg.catalog.rest.session-token", "The token of that access key, if it is temporary."),
    Key::password("iceberg.catalog.token", "A bearer token."),
    Key::password(
        "iceberg.catalog.credential",
        "`CLIENT-ID:SECRET`, with which tokens are fetched by OAuth 2.",
    ),
    Key::string(
        "iceberg.catalog.oauth2-server-uri",
        "The URL for tokens. The default is the catalog's `/v1/oauth/tokens`.",
    ),
    Key::string("iceberg.catalog.scope", "The scope of tokens.").default("catalog"),
    Key::string("iceberg.catalog.audience", "The audience of tokens."),
    Key::string("iceberg.catalog.resource", "The resource of tokens."),
    Key::string(
        "iceberg.catalog.client.region",
        "The region of S3. The default is the worker's `AWS_REGION`.",
    ),
    Key::string("iceberg.catalog.s3.region", "The region, if `client.region` is not set."),
    Key::string("iceberg.catalog.s3.endpoint", "The address of S3, if it is not the usual one."),
    Key::boolean(
        "iceberg.catalog.s3.path-style-access",
        "Whether the bucket is in the path. The default is true with an endpoint.",
    ),
    Key::password("iceberg.catalog.s3.access-key-id", "The access key."),
    Key::password("iceberg.catalog.s3.secret-access-key", "The secret of the access key."),
    Key::password("iceberg.catalog.s3.session-token", "The token of a temporary access key."),
    Key::string("iceberg.catalog.gcs.service.host", "The address of GCS, if it is not the usual one."),
    Key::password("iceberg.catalog.gcs.oauth2.token", "An access token for GCS."),
    Key::password(
        "iceberg.catalog.adls.auth.shared-key.account.key",
        "The key of the account of Azure that the location names.",
    ),
    Key::password(
        "iceberg.catalog.adls.sas-token.",
        "A shared access signature, after the host or the name of its account.",
    ),
    Key::class("iceberg.catalog.io-impl", "The location of a file chooses its store.").refused_unless(&[
        "org.apache.iceberg.io.ResolvingFileIO",
        "org.apache.iceberg.aws.s3.S3FileIO",
        "org.apache.iceberg.gcp.gcs.GCSFileIO",
        "org.apache.iceberg.azure.adlsv2.ADLSFileIO",
    ]),
    Key::boolean("iceberg.catalog.token-refresh-enabled", "A token is renewed before it expires.")
        .refused_unless(&["true"]),
    Key::string("iceberg.control.topic", NO_COORDINATOR).idle(),
    Key::string("iceberg.control.", NO_COORDINATOR).idle(),
    Key::string("iceberg.coordinator.", NO_COORDINATOR).idle(),
    Key::string("iceberg.connect.group-id", NO_COORDINATOR).refused_unless(&[]),
    Key::password("iceberg.kafka.", NO_COORDINATOR).idle(),
    Key::password("iceberg.hadoop.", "Hadoop's libraries are not used.").refused_unless(&[]),
    Key::string("iceberg.tables.cdc-field", "With `iceberg.tables.upsert-mode-enabled=true`, the sink reads Debezium's change events as they are.").refused_unless(&[]),
    Key::original(include_str!("apache.keys")),
];

#[cfg(test)]
mod tests {
    const MARK: &str = "<!-- The rest is written by `MILENA_WRITE_DOCS=1 cargo test -p iceberg-connector --features sink`. -->\n\n";

    #[test]
    fn the_page_has_every_key() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/connect-keys-iceberg.md");
        let (page, keys) =
            (std::fs::read_to_string(path).unwrap(), connect_model::settings::reference(super::KEYS));
        let expected = [page.split(MARK).next().unwrap(), MARK, &keys].concat();
        if std::env::var_os("MILENA_WRITE_DOCS").is_some() {
            return std::fs::write(path, expected).unwrap();
        }
        assert!(page == expected, "the page is outdated: {MARK}");
    }
}
