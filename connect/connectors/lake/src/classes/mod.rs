//! The classes, and the keys that all of them have.

mod aiven;
mod confluent;

use std::sync::Arc;
use std::time::Duration;

use connect_model::settings::{Key, Problems, Rounding, Settings};
use connector::{Class, Connector, Context, Step, Task, TaskContext};
use io::{Blocking, Clock};

#[cfg(test)]
pub(crate) use self::confluent::layout as confluent_layout;
use crate::layout::{Layout, Limits};
use crate::sink::LakeSink;
use crate::store::Target;

/// The sinks for a directory and for buckets.
pub static CLASSES: [&Class; 7] = [
    &confluent::DIRECTORY,
    &confluent::S3,
    &confluent::GCS,
    &confluent::AZURE,
    &aiven::S3,
    &aiven::GCS,
    &aiven::AZURE,
];

/// Ten years, which no sum of times overflows.
const TIME_MS_MAX: i64 = 315_360_000_000;

const SCHEDULE: Key = Key::long(
    "rotate.schedule.interval.ms",
    "Files end at each multiple of this time since midnight, also without further records.",
)
.range(-1, TIME_MS_MAX);
const TOMBSTONES: Key = Key::string("behavior.on.null.values", "What becomes of a tombstone.")
    .one_of(&["fail", "ignore", "write"]);
const DEBEZIUM: Key = Key::boolean(
    "milena.parquet.debezium.types",
    "Whether Debezium's dates, times and variable decimals get Parquet's types.",
)
.default("false");
const AVRO_CODEC: Key = Key::string("avro.codec", "The compression of Avro's blocks.")
    .one_of(&["null", "deflate", "snappy", "zstandard"])
    .default("null");
const OWN_KEYS: &[Key] = &[
    Rounding::key(
        "With `none`, a time that Parquet's microseconds would truncate is a bad record. Otherwise it is truncated, and the status says so.",
    ),
    Key::long(
        "milena.buffer.bytes",
        "The uncompressed rows that a task holds. Above it, the files of its largest partition end.",
    )
    .range(1024, 1 << 30)
    .default("134217728"),
    Key::int(
        "milena.open.files",
        "The files that a task holds. Above it, those of the partition with the most end.",
    )
    .range(1, 100_000)
    .default("1000"),
    Key::boolean(
        "milena.replace.files",
        "Whether a file may replace an older one with the same name, whose records are then lost.",
    )
    .default("false"),
];
const AWS_LOGIN: &[Key] = &[
    Key::password(
        "aws.access.key.id",
        "The access key. Without it, the worker's environment or role gives the credentials.",
    ),
    Key::password("aws.secret.access.key", "The secret of the access key."),
];
const GCS_BUCKET: &[Key] = &[
    Key::string("gcs.bucket.name", "The bucket.").required(),
    Key::password(
        "gcs.credentials.json",
        "The key of a service account. The default is the worker's own identity.",
    ),
    Key::string("gcs.credentials.path", "A file with that key."),
];
const ONE_REQUEST: &str = "A file is written with one request.";
const RETRIES: &str = "The task retries until object storage responds.";
const PAUSES: &str = "Pauses double up to `errors.retry.delay.max.ms`.";

const fn part_size(name: &'static str) -> Key {
    Key::long(name, "A larger file is written in parts with this number of bytes. Without a value, each file is one request.")
        .range(5 << 20, i32::MAX as i64)
}

/// Its name has to be in [`BACKOFFS`].
const fn backoff(name: &'static str) -> Key {
    Key::long(name, "The first pause after a transient failure. Of two such keys, the longer pause counts.")
        .range(0, 86_400_000)
}

const BACKOFFS: [&str; 6] = [
    "retry.backoff.ms",
    "s3.retry.backoff.ms",
    "kafka.retry.backoff.ms",
    "aws.s3.backoff.delay.ms",
    "gcs.retry.backoff.initial.delay.ms",
    "azure.retry.backoff.initial.delay.ms",
];

/// One list of the keys in several lists.
macro_rules! joined {
    ($($list:expr),+ $(,)?) => {{
        const LISTS: &[&[Key]] = &[$($list),+];
        const ALL: [Key; $crate::classes::count(LISTS)] = $crate::classes::join(LISTS);
        &ALL
    }};
}
use joined;

const fn count(lists: &[&[Key]]) -> usize {
    if let [first, rest @ ..] = lists { first.len() + count(rest) } else { 0 }
}

const fn join<const N: usize>(mut lists: &[&[Key]]) -> [Key; N] {
    let mut all = [lists[0][0]; N];
    while let [first, rest @ ..] = lists {
        all.split_at_mut(N - count(lists)).1.split_at_mut(first.len()).0.copy_from_slice(first);
        lists = rest;
    }
    all
}

/// A limit, which 0 and -1 switch off.
fn limit<T: TryFrom<i64>>(settings: &Settings, key: &str) -> Result<Option<T>, Problems> {
    Ok(settings.optional::<i64>(key)?.filter(|number| *number > 0).and_then(|number| number.try_into().ok()))
}

fn common_limits(settings: &Settings) -> Result<Limits, Problems> {
    Ok(Limits {
        batch_records: None,
        batch_bytes: None,
        span_ms: None,
        schedule_ms: limit(settings, SCHEDULE.name)?,
        task_bytes: settings.get("milena.buffer.bytes")?,
        task_files: settings.get("milena.open.files")?,
    })
}

struct Lake {
    layout: Arc<Layout>,
    target: Target,
    retry_delay: Option<Duration>,
}

fn lake(settings: &Settings, layout: Layout, target: Target) -> Box<dyn Connector> {
    let given = settings.family("");
    let delay_ms = BACKOFFS.iter().filter_map(|key| given.get(*key)?.parse::<u64>().ok()).max();
    let retry_delay = delay_ms.map(|ms| Duration::from_millis(ms.max(1)));
    Box::new(Lake { layout: Arc::new(layout), target, retry_delay })
}

impl Connector for Lake {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        self.target.open(&context.directories).map(drop)
    }

    fn first_retry_delay(&self) -> Option<Duration> {
        self.retry_delay
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        let (target, directories) = (self.target.clone(), task.connector.directories.clone());
        Box::pin(async {
            let store = Blocking::Threads.run(move || target.open(&directories)).await?;
            Ok(Task::Sink(Box::new(LakeSink::new(
                self.layout.clone(),
                store,
                Clock::System,
                task.connector.notices.clone(),
            ))))
        })
    }
}
