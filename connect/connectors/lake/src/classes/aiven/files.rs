//! Aiven's keys for the names and the content of files.

use connect_model::Text;
use connect_model::settings::{Key, Problems, Rounding, Settings};

use super::template;
use crate::classes::{AVRO_CODEC, DEBEZIUM, SCHEDULE, TOMBSTONES, backoff, common_limits, limit};
use crate::formats::{Avro, Compression, FineTimes, Format, Lines, Parquet};
use crate::layout::{Layout, Limits, Output};
use crate::naming::{Piece, Template};
use crate::times::{HOUR_MS, TimeSource};
use crate::views::{Part, View};

const TYPE: &str = "format.output.type";
const FIELDS: &str = "format.output.fields";
const TEMPLATE: &str = "file.name.template";
const ZONE: &str = "file.name.timestamp.timezone";

pub(super) const COMPRESSION: Key =
    Key::string("file.compression.type", "The compression of a file, or of Parquet's pages.")
        .one_of(&["none", "gzip", "snappy", "zstd"])
        .default("none");
pub(super) const KEYS: &[Key] = &[
    Key::string(TYPE, "The format. `json` is one array.")
        .one_of(&["csv", "json", "jsonl", "avro", "parquet"])
        .default("csv"),
    Key::list(FIELDS, "The parts of a record that are written.").one_of(Part::NAMES).default("value"),
    Key::string("format.output.fields.value.encoding", "The form of the value in CSV.")
        .one_of(&["base64", "none"])
        .default("base64"),
    Key::boolean("format.output.envelope", "Whether a single part is wrapped in an object.").default("true"),
    Key::string("file.name.prefix", "What all names begin with."),
    Key::string(
        TEMPLATE,
        "The default is `{{topic}}-{{partition}}-{{start_offset}}` and an extension. Numbers take \
         `:padding=true`, and `{{timestamp:unit=yyyy}}` also `MM`, `dd` and `HH`.",
    ),
    Key::string("file.name.timestamp.source", "Where the time in a name comes from.")
        .one_of(&["WALLCLOCK", "EVENT"])
        .default("WALLCLOCK"),
    Key::string(ZONE, "The zone of names and of the schedule.").default("UTC"),
    Key::int("file.max.records", "The files of a partition end after this number of records.")
        .range(0, i32::MAX as i64),
    Key::long("file.max.bytes", "The files of a partition end at this uncompressed size."),
    SCHEDULE.default("60000"),
    TOMBSTONES.default("write"),
    AVRO_CODEC,
    DEBEZIUM,
    backoff("kafka.retry.backoff.ms"),
];

/// `old_prefix` is `aws.s3.prefix`.
pub(super) fn layout(settings: &Settings, old_prefix: Option<String>) -> Result<Layout, Problems> {
    let (name, (view, format)) = (name(settings, old_prefix)?, content(settings)?);
    let has_time = name.0.iter().any(|piece| matches!(piece, Piece::Time(_)));
    let is_of_event = has_time && settings.text("file.name.timestamp.source") == Some("EVENT");
    let outputs = vec![Output { name, view, format }];
    Ok(Layout {
        tombstones: match settings.text(TOMBSTONES.name) {
            Some("write") => Some(outputs.clone()),
            Some("ignore") => Some(Vec::new()),
            _ => None,
        },
        outputs,
        // The envelope of a tombstone has no field for the value.
        replaces_files: settings.get("milena.replace.files")?,
        projects: true,
        time: if is_of_event { TimeSource::Record } else { TimeSource::Clock },
        zone: settings.get(ZONE)?,
        period_ms: has_time.then_some(HOUR_MS),
        limits: Limits {
            batch_records: limit(settings, "file.max.records")?,
            batch_bytes: limit(settings, "file.max.bytes")?,
            ..common_limits(settings)?
        },
    })
}

fn name(settings: &Settings, old_prefix: Option<String>) -> Result<Template, Problems> {
    let avro = if settings.text(TYPE) == Some("avro") { ".avro" } else { "" };
    let extension = [avro, settings.get::<Compression>(COMPRESSION.name)?.extension()].concat();
    let (key, mut text) = match (settings.optional::<String>(TEMPLATE)?, old_prefix) {
        (Some(_), Some(_)) => {
            return Err(Problems::of("aws.s3.prefix", format!("cannot be set together with {TEMPLATE}")));
        }
        (Some(text), None) => (TEMPLATE, text),
        (None, Some(prefix)) => (
            "aws.s3.prefix",
            prefix + "{{topic}}-{{partition}}-{{start_offset:padding=true}}" + &extension[..],
        ),
        (None, None) => {
            ("file.name.prefix", ["{{topic}}-{{partition}}-{{start_offset}}", &extension].concat())
        }
    };
    text.insert_str(0, settings.text("file.name.prefix").unwrap_or_default());
    if text.contains("utc_date") && !matches!(settings.text(ZONE), Some("UTC" | "Z")) {
        return Err(Problems::of(ZONE, "must be UTC for the variable utc_date"));
    }
    template::parse(&text).map_err(|reason| Problems::of(key, reason))
}

fn content(settings: &Settings) -> Result<(View, Format), Problems> {
    let (parts, has_envelope): (Vec<Part>, bool) =
        (settings.filled(FIELDS)?, settings.get("format.output.envelope")?);
    if !has_envelope && parts.len() > 1 {
        return Err(Problems::of(FIELDS, "must have one entry with format.output.envelope=false"));
    }
    let compression = settings.get(COMPRESSION.name)?;
    let lines = |marks: [&str; 3]| {
        let [opening, separator, closing] = marks.map(Text::from);
        Format::Lines(Lines {
            json: None,
            rejects_separator: false,
            opening,
            separator,
            closing,
            compression,
        })
    };
    let typed = if has_envelope { View::Struct(parts.clone()) } else { View::Only(parts[0]) };
    Ok(match settings.text(TYPE) {
        Some("jsonl") => (View::Json { parts, has_envelope }, lines(["", "\n", ""])),
        Some("json") => (View::Json { parts, has_envelope }, lines(["[\n", ",\n", "\n]"])),
        Some("avro") => (
            typed,
            Format::Avro(Avro { codec: settings.get(AVRO_CODEC.name)?, compression, has_labels: true }),
        ),
        Some("parquet") => {
            let fine_times = FineTimes::new(settings.get(Rounding::KEY)?);
            let knows_debezium = settings.get(DEBEZIUM.name)?;
            (
                typed,
                Format::Parquet(Parquet {
                    codec: compression,
                    knows_debezium,
                    fine_times,
                    column: parts[0].name(),
                }),
            )
        }
        _ => {
            let encodes_value = settings.text("format.output.fields.value.encoding") == Some("base64");
            (View::Csv { parts, encodes_value }, lines(["", "\n", ""]))
        }
    })
}
