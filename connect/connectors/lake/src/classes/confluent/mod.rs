//! Confluent's three classes, and the class for a directory, which has their keys.

mod files;
mod partitioner;

use connect_model::settings::{Key, Plugin, Problems, Settings};
use connector::{Class, Kind};
use http_service::ProxyKeys;

pub(crate) use self::files::layout;
use super::{
    AWS_LOGIN, DEBEZIUM, GCS_BUCKET, ONE_REQUEST, OWN_KEYS, RETRIES, SCHEDULE, TOMBSTONES, backoff, joined,
    lake, part_size,
};
use crate::formats::Compression;
use crate::store::{BucketKeys, Cloud, Target};

const FORMAT: Key = Key::class(
    "format.class",
    "`ParquetFormat`, `AvroFormat`, `JsonFormat` or `ByteArrayFormat`, with or without Confluent's package.",
);
const FLUSH_SIZE: Key = Key::int("flush.size", "The files of a partition end after this number of records.")
    .range(1, i32::MAX as i64);
const TOPICS_DIR: Key = Key::string("topics.dir", "The directory above those of the topics.");
const SHARED: &[Key] = joined![files::KEYS, partitioner::KEYS, OWN_KEYS];
const OF_BUCKETS: &[Key] = &[
    Key::string("store.url", "The address of the service, if it is not the usual one."),
    FORMAT.required(),
    FLUSH_SIZE.required(),
    SCHEDULE,
    TOPICS_DIR.default("topics"),
    TOMBSTONES.default("fail"),
    DEBEZIUM,
    backoff("retry.backoff.ms"),
    Key::class("schema.generator.class", "It is for Hive's catalog.").idle(),
    Key::int("schemas.cache.config", "Each file has its schema.").idle(),
];
const LICENCE: &[Key] = &[
    Key::password("confluent.license", "No licence is needed.").idle(),
    Key::password("confluent.topic.", "No licence is stored.").idle(),
];

const fn compression(name: &'static str) -> Key {
    Key::string(name, "The compression of JSON and of bytes.")
        .one_of(&["none", "gzip", "zstd"])
        .default("none")
}

const fn storage(class: &'static [&'static str]) -> Key {
    Key::class("storage.class", "It follows from the class of the connector.").one_of(class)
}

const S3_PROXY: ProxyKeys =
    ProxyKeys { address: "s3.proxy.url", port: None, user: "s3.proxy.user", password: "s3.proxy.password" };
const AZURE_PROXY: ProxyKeys = ProxyKeys {
    address: "azblob.proxy.url",
    port: None,
    user: "azblob.proxy.user",
    password: "azblob.proxy.password",
};

const fn proxy(keys: ProxyKeys) -> [Key; 3] {
    [
        Key::string(
            keys.address,
            "A proxy for the bucket, as `http://HOST:PORT`. Without a value, the worker's variable `https_proxy` counts.",
        ),
        Key::string(keys.user, "The user for Basic authentication at the proxy."),
        Key::password(keys.password, "The password of that user."),
    ]
}

pub(super) static DIRECTORY: Class = Class {
    plugin: Plugin {
        class: "milena.DirectorySinkConnector",
        summary: "Writes each record once into [files](connect-lake.md) below a directory.",
        keys: joined![
            &[
                Key::string(
                    "directory",
                    "The directory, which all workers must share. Its parent must exist."
                )
                .required(),
                FORMAT.default("ParquetFormat"),
                compression("file.compression.type"),
                FLUSH_SIZE,
                SCHEDULE.default("10000"),
                TOPICS_DIR.default(""),
                TOMBSTONES.default("fail"),
                DEBEZIUM.default("true"),
            ],
            SHARED,
        ],
        create: |settings| {
            let target = Target::Directory(settings.filled("directory")?);
            Ok(lake(settings, layout(settings, settings.get("file.compression.type")?)?, target))
        },
    },
    kind: Kind::Sink,
    task_class: "milena.DirectorySinkTask",
    defaults: &[],
};

pub(super) static S3: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.s3.S3SinkConnector",
        summary: "Writes each record once into [files](connect-lake.md) in S3.",
        keys: joined![
            &[
                Key::string("s3.bucket.name", "The bucket.").required(),
                Key::string("s3.region", "The region of the bucket.").default("us-west-2"),
                Key::class(
                    "s3.credentials.provider.class",
                    "A provider of AWS's SDK for variables, profiles or the worker's role."
                ),
                Key::boolean(
                    "s3.path.style.access.enabled",
                    "Whether the bucket is in the path. The default is true with `store.url`."
                ),
                compression("s3.compression.type"),
                Key::int("s3.compression.level", "The level of gzip; -1 is 6.").range(-1, 9).default("-1"),
                Key::boolean("s3.object.tagging", "Objects get no tags.").one_of(&["false"]),
                part_size("s3.part.size"),
                Key::int("s3.part.retries", RETRIES).idle(),
                backoff("s3.retry.backoff.ms"),
                storage(&["io.confluent.connect.s3.storage.S3Storage"]),
                Key::original(include_str!("s3.keys")),
            ],
            AWS_LOGIN,
            &proxy(S3_PROXY),
            OF_BUCKETS,
            SHARED,
        ],
        create: |settings| {
            let names = &[
                ("s3.bucket.name", "s3.bucket.name"),
                ("s3.region", "s3.region"),
                ("s3.part.size", "s3.multipart.upload.part.size"),
                ("store.url", "s3.endpoint.url"),
                ("s3.path.style.access.enabled", "s3.path.style.access.enabled"),
                ("aws.access.key.id", "aws.access.key.id"),
                ("aws.secret.access.key", "aws.secret.access.key"),
                ("s3.credentials.provider.class", "aws.credentials.provider.class"),
            ];
            let compression =
                match (settings.get("s3.compression.type")?, settings.get::<u32>("s3.compression.level")) {
                    (Compression::Gzip(_), Ok(level)) => Compression::Gzip(flate2::Compression::new(level)),
                    (other, _) => other,
                };
            Ok(lake(
                settings,
                layout(settings, compression)?,
                Target::Bucket(
                    BucketKeys::read(Cloud::S3, names, settings).through(S3_PROXY.read(settings)?),
                ),
            ))
        },
    },
    kind: Kind::Sink,
    task_class: "io.confluent.connect.s3.S3SinkTask",
    defaults: &[],
};

pub(super) static GCS: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.gcs.GcsSinkConnector",
        summary: "Writes each record once into [files](connect-lake.md) in Google Cloud Storage.",
        keys: joined![
            GCS_BUCKET,
            &[
                compression("gcs.compression.type"),
                Key::long("gcs.part.size", ONE_REQUEST).idle(),
                Key::int("gcs.part.retries", RETRIES).idle(),
                storage(&["io.confluent.connect.gcs.storage.GcsStorage"]),
                Key::original(include_str!("gcs.keys")),
            ],
            LICENCE,
            OF_BUCKETS,
            SHARED,
        ],
        create: |settings| {
            let names = &[
                ("gcs.bucket.name", "gcs.bucket.name"),
                ("store.url", "gcs.endpoint.url"),
                ("gcs.credentials.json", "gcs.credentials.json"),
                ("gcs.credentials.path", "gcs.credentials.path"),
            ];
            let target = Target::Bucket(BucketKeys::read(Cloud::Gcs, names, settings));
            Ok(lake(settings, layout(settings, settings.get("gcs.compression.type")?)?, target))
        },
    },
    kind: Kind::Sink,
    task_class: "io.confluent.connect.gcs.GcsSinkTask",
    defaults: &[],
};

pub(super) static AZURE: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.azure.blob.AzureBlobStorageSinkConnector",
        summary: "Writes each record once into [files](connect-lake.md) in Azure Blob Storage.",
        keys: joined![
            &[
                Key::string("azblob.container.name", "The container.").default("default"),
                Key::string("azblob.account.name", "The storage account.").required(),
                Key::password(
                    "azblob.account.key",
                    "The key of the account. The default is the worker's own identity."
                ),
                compression("az.compression.type"),
                Key::long("azblob.block.size", ONE_REQUEST).idle(),
                storage(&["io.confluent.connect.azure.blob.storage.AzureBlobStorage"]),
                Key::original(include_str!("azure.keys")),
            ],
            &proxy(AZURE_PROXY),
            LICENCE,
            OF_BUCKETS,
            SHARED,
        ],
        create: |settings| {
            let names = &[
                ("azblob.container.name", "azure.container.name"),
                ("store.url", "azure.endpoint.url"),
                ("azblob.account.name", "azure.account.name"),
                ("azblob.account.key", "azure.account.key"),
            ];
            let target = Target::Bucket(
                BucketKeys::read(Cloud::Azure, names, settings).through(AZURE_PROXY.read(settings)?),
            );
            Ok(lake(settings, layout(settings, settings.get("az.compression.type")?)?, target))
        },
    },
    kind: Kind::Sink,
    task_class: "io.confluent.connect.azure.blob.AzureBlobStorageSinkTask",
    defaults: &[],
};

/// The class in a setting, without its package if that is Confluent's.
fn class_in<'a>(settings: &'a Settings, key: &str) -> &'a str {
    let class = settings.text(key).unwrap_or_default();
    class.strip_prefix("io.confluent.connect.").and_then(|rest| rest.rsplit('.').next()).unwrap_or(class)
}

fn unsupported(key: &str) -> Problems {
    Problems::of(key, "this class is not supported")
}
