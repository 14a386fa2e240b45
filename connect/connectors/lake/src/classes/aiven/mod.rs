//! Aiven's three classes.

mod files;
mod template;

use connect_model::settings::{Key, Plugin};
use connector::{Class, Kind};

use self::files::{COMPRESSION, KEYS, layout};
use super::{AWS_LOGIN, GCS_BUCKET, OWN_KEYS, PAUSES, RETRIES, backoff, joined, lake, part_size};
use crate::store::{BucketKeys, Cloud, Target};

pub(super) static S3: Class = Class {
    plugin: Plugin {
        class: "io.aiven.kafka.connect.s3.AivenKafkaConnectS3SinkConnector",
        summary: "Writes each record once into [files](connect-lake.md) in S3, with Aiven's names and envelopes.",
        keys: joined![
            &[
                Key::string("aws.s3.bucket.name", "The bucket.").required(),
                Key::string("aws.s3.region", "The region of the bucket.").default("us-east-1"),
                Key::string("aws.s3.endpoint", "The address of the service, if it is not the usual one."),
                Key::class(
                    "aws.credentials.provider",
                    "A provider of AWS's SDK for variables, profiles or the worker's role."
                ),
                Key::string(
                    "aws.s3.prefix",
                    "Without `file.name.template`: a template before the default name, whose offset then has 20 digits."
                ),
                part_size("aws.s3.part.size.bytes"),
                backoff("aws.s3.backoff.delay.ms"),
                Key::long("aws.s3.backoff.max.delay.ms", PAUSES).idle(),
                Key::long("aws.s3.backoff.max.retries", RETRIES).idle(),
                Key::original(include_str!("s3.keys")),
                COMPRESSION.default("gzip"),
            ],
            AWS_LOGIN,
            KEYS,
            OWN_KEYS,
        ],
        create: |settings| {
            let names = &[
                ("aws.s3.bucket.name", "s3.bucket.name"),
                ("aws.s3.region", "s3.region"),
                ("aws.s3.part.size.bytes", "s3.multipart.upload.part.size"),
                ("aws.s3.endpoint", "s3.endpoint.url"),
                ("aws.access.key.id", "aws.access.key.id"),
                ("aws.secret.access.key", "aws.secret.access.key"),
                ("aws.credentials.provider", "aws.credentials.provider.class"),
            ];
            let target = Target::Bucket(BucketKeys::read(Cloud::S3, names, settings));
            Ok(lake(settings, layout(settings, settings.optional("aws.s3.prefix")?)?, target))
        },
    },
    kind: Kind::Sink,
    task_class: "io.aiven.kafka.connect.s3.S3SinkTask",
    defaults: &[],
};

pub(super) static GCS: Class = Class {
    plugin: Plugin {
        class: "io.aiven.kafka.connect.gcs.GcsSinkConnector",
        summary: "Writes each record once into [files](connect-lake.md) in Google Cloud Storage, with Aiven's names and envelopes.",
        keys: joined![
            GCS_BUCKET,
            &[
                Key::boolean(
                    "gcs.credentials.default",
                    "Without a key: whether the worker's identity is used, or none."
                ),
                Key::string("gcs.endpoint", "The address of the service, if it is not the usual one."),
                backoff("gcs.retry.backoff.initial.delay.ms"),
                Key::long("gcs.retry.backoff.max.delay.ms", PAUSES).idle(),
                Key::double("gcs.retry.backoff.delay.multiplier", PAUSES).idle(),
                Key::long("gcs.retry.backoff.total.timeout.ms", RETRIES).idle(),
                Key::long("gcs.retry.backoff.max.attempts", RETRIES).idle(),
                Key::original(include_str!("gcs.keys")),
                COMPRESSION,
            ],
            KEYS,
            OWN_KEYS,
        ],
        create: |settings| {
            let names = &[
                ("gcs.bucket.name", "gcs.bucket.name"),
                ("gcs.endpoint", "gcs.endpoint.url"),
                ("gcs.credentials.json", "gcs.credentials.json"),
                ("gcs.credentials.path", "gcs.credentials.path"),
                ("gcs.credentials.default", "gcs.credentials.default"),
            ];
            Ok(lake(
                settings,
                layout(settings, None)?,
                Target::Bucket(BucketKeys::read(Cloud::Gcs, names, settings)),
            ))
        },
    },
    kind: Kind::Sink,
    task_class: "io.aiven.kafka.connect.gcs.GcsSinkTask",
    defaults: &[],
};

pub(super) static AZURE: Class = Class {
    plugin: Plugin {
        class: "io.aiven.kafka.connect.azure.sink.AzureBlobSinkConnector",
        summary: "Writes each record once into [files](connect-lake.md) in Azure Blob Storage, with Aiven's names and envelopes.",
        keys: joined![
            &[
                Key::string("azure.storage.container.name", "The container.").required(),
                Key::password(
                    "azure.storage.connection.string",
                    "The account, with its key or a shared access signature."
                )
                .required(),
                backoff("azure.retry.backoff.initial.delay.ms"),
                Key::long("azure.retry.backoff.max.delay.ms", PAUSES).idle(),
                Key::long("azure.retry.backoff.max.attempts", RETRIES).idle(),
                Key::original(include_str!("azure.keys")),
                COMPRESSION,
            ],
            KEYS,
            OWN_KEYS,
        ],
        create: |settings| {
            let names = &[
                ("azure.storage.container.name", "azure.container.name"),
                ("azure.storage.connection.string", "azure.connection.string"),
            ];
            Ok(lake(
                settings,
                layout(settings, None)?,
                Target::Bucket(BucketKeys::read(Cloud::Azure, names, settings)),
            ))
        },
    },
    kind: Kind::Sink,
    task_class: "io.aiven.kafka.connect.azure.sink.AzureBlobSinkTask",
    defaults: &[],
};
