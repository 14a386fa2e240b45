//! Confluent's keys for the names and the content of files.

use connect_model::converters::{Decimals, JsonFormat};
use connect_model::settings::{Key, Problems, Rounding, Settings};
use connect_model::{Nulls, Text};

use super::{class_in, partitioner, unsupported};
use crate::classes::{AVRO_CODEC, DEBEZIUM, TIME_MS_MAX, TOMBSTONES, common_limits, limit};
use crate::formats::{Avro, Compression, FineTimes, Format, Lines, Parquet};
use crate::layout::{Layout, Limits, Output};
use crate::naming::{Piece, Template};
use crate::times::TimeSource;
use crate::views::{Part, View};

const SEPARATOR: &str = "format.bytearray.separator";

pub(super) const KEYS: &[Key] = &[
    Key::long(
        "rotate.interval.ms",
        "Files end this long after their first record, by the time of `timestamp.extractor`.",
    )
    .range(-1, TIME_MS_MAX),
    Key::string(
        "schema.compatibility",
        "With `NONE`, a change of the schema ends a file. Otherwise a record is widened if it fits.",
    )
    .one_of(&["NONE", "BACKWARD", "FULL"])
    .default("NONE"),
    Key::string("parquet.codec", "The compression of Parquet's pages.")
        .one_of(&["none", "uncompressed", "snappy", "gzip", "zstd"])
        .default("snappy"),
    AVRO_CODEC,
    Key::boolean("connect.meta.data", "Whether Avro schemas get properties such as `connect.name`.")
        .default("true"),
    Key::boolean("enhanced.avro.schema.support", "An enum is written as a string, and a union as a struct.")
        .one_of(&["false"]),
    Key::string("json.decimal.format", "How decimals are written in JSON.")
        .one_of(&["BASE64", "NUMERIC"])
        .default("BASE64"),
    Key::string("format.bytearray.extension", "The end of the names of files with bytes.").default(".bin"),
    Key::string(
        SEPARATOR,
        "What follows the bytes of each record, with the escapes of JSON. Unless it is set, it is a line feed, and a value that contains one is a bad record.",
    ),
    Key::boolean("store.kafka.keys", "Whether the keys go into a second file, with `.keys` in its name.")
        .default("false"),
    Key::class("keys.format.class", "The format of the keys.").default("AvroFormat"),
    Key::boolean(
        "store.kafka.headers",
        "Whether the headers go into a further file, with `.headers` in its name.",
    )
    .default("false"),
    Key::class("headers.format.class", "The format of the headers.").default("AvroFormat"),
    Key::string("tombstone.encoded.partition", "The directory for the keys and headers of tombstones.")
        .default("tombstone"),
    Key::string("file.delim", "What separates topic, partition and offset in a name.").default("+"),
    Key::string("directory.delim", "What separates directories.").one_of(&["/"]),
    Key::int("filename.offset.zero.pad.width", "The least number of digits of the offset.")
        .range(0, 100)
        .default("10"),
];

/// `compression` is that of JSON and of bytes.
pub(crate) fn layout(settings: &Settings, compression: Compression) -> Result<Layout, Problems> {
    let mut contents = vec![("format.class", Part::Value, "")];
    let has_keys: bool = settings.get("store.kafka.keys")?;
    contents.extend(has_keys.then_some(("keys.format.class", Part::Key, ".keys")));
    contents.extend(settings.get::<bool>("store.kafka.headers")?.then_some((
        "headers.format.class",
        Part::Headers,
        ".headers",
    )));
    let outputs = |contents: &[(&str, Part, &str)], directory: &[Piece]| {
        let output = |&(key, part, infix): &(&str, Part, &str)| {
            let (format, extension) = format(settings, key, part, compression)?;
            let view = if part == Part::Headers { View::HeaderList } else { View::Only(part) };
            Ok(Output { name: name(settings, directory, format!("{infix}{extension}"))?, view, format })
        };
        contents.iter().map(output).collect::<Result<Vec<_>, Problems>>()
    };
    let tombstones = match settings.text(TOMBSTONES.name) {
        Some("ignore") => Some(Vec::new()),
        Some("write") if has_keys => {
            Some(outputs(&contents[1..], &[path(settings, "tombstone.encoded.partition")?])?)
        }
        Some("write") => return Err(Problems::of(TOMBSTONES.name, "write needs store.kafka.keys=true")),
        _ => None,
    };
    let ((directory, period_ms), time) = (partitioner::read(settings)?, partitioner::time_source(settings)?);
    let span_ms = limit(settings, "rotate.interval.ms")?;
    Ok(Layout {
        outputs: outputs(&contents, &directory)?,
        tombstones,
        replaces_files: settings.get("milena.replace.files")?,
        projects: settings.text("schema.compatibility") != Some("NONE"),
        // A record needs a time only if something depends on it.
        time: period_ms.or(span_ms).map_or(TimeSource::Clock, |_| time),
        zone: settings.get("timezone")?,
        period_ms,
        limits: Limits { batch_records: limit(settings, "flush.size")?, span_ms, ..common_limits(settings)? },
    })
}

/// `directory` ends with a slash, or is empty.
fn name(settings: &Settings, directory: &[Piece], ending: String) -> Result<Template, Problems> {
    let delimiter: String = settings.filled("file.delim")?;
    if delimiter.contains(|letter: char| letter.is_ascii_digit() || letter == '/') {
        return Err(Problems::of("file.delim", "must have no digit and no slash"));
    }
    let (delimiter, width) = (Piece::Text(delimiter), settings.get("filename.offset.zero.pad.width")?);
    let top = [path(settings, "topics.dir")?, Piece::Topic, Piece::Text("/".into())];
    let file = [
        Piece::Origin,
        delimiter.clone(),
        Piece::Partition { width: 0 },
        delimiter,
        Piece::Offset { width },
        Piece::Text(ending),
    ];
    let template = Template([&top[..], directory, &file].concat());
    template.check().map_err(|reason| Problems::of("partitioner.class", reason))?;
    Ok(template)
}

/// The directories in a setting, each with a slash behind it.
fn path(settings: &Settings, key: &str) -> Result<Piece, Problems> {
    let names = settings.text(key).unwrap_or_default().split_terminator('/');
    let path = Piece::Text(names.flat_map(|name| [name, "/"]).collect());
    Template(vec![path.clone(), Piece::Origin]).check().map_err(|reason| Problems::of(key, reason))?;
    Ok(path)
}

/// The format that `key` names, and the extension of its files.
fn format(
    settings: &Settings,
    key: &str,
    part: Part,
    compression: Compression,
) -> Result<(Format, String), Problems> {
    let rejects_separator = settings.text(SEPARATOR).is_none();
    let lines = |json, separator: Text, extension: &str| {
        let lines = Lines {
            json,
            rejects_separator,
            opening: Text::default(),
            closing: separator.clone(),
            separator,
            compression,
        };
        (Format::Lines(lines), format!("{extension}{}", compression.extension()))
    };
    Ok(match class_in(settings, key) {
        "JsonFormat" => {
            let is_numeric = settings.text("json.decimal.format") == Some("NUMERIC");
            let decimals = if is_numeric { Decimals::Numeric } else { Decimals::Base64 };
            lines(Some(JsonFormat { decimals, nulls: Nulls::Keep }), "\n".into(), ".json")
        }
        "ByteArrayFormat" if part != Part::Headers => {
            let extension: String = settings.get("format.bytearray.extension")?;
            if extension.contains('/')
                || extension.starts_with(".keys.")
                || extension.starts_with(".headers.")
            {
                return Err(Problems::of(
                    "format.bytearray.extension",
                    "must have no slash, and differ from those of keys and headers",
                ));
            }
            lines(None, separator(settings)?, &extension)
        }
        "AvroFormat" => {
            let (codec, has_labels) = (settings.get(AVRO_CODEC.name)?, settings.get("connect.meta.data")?);
            (Format::Avro(Avro { codec, compression: Compression::None, has_labels }), ".avro".into())
        }
        "ParquetFormat" => {
            let codec: Compression = settings.get("parquet.codec")?;
            let infix = if matches!(codec, Compression::Zstd) { ".zstd" } else { codec.extension() };
            let fine_times = FineTimes::new(settings.get(Rounding::KEY)?);
            let parquet = Parquet {
                codec,
                knows_debezium: settings.get(DEBEZIUM.name)?,
                fine_times,
                column: part.name(),
            };
            (Format::Parquet(parquet), format!("{infix}.parquet"))
        }
        _ => return Err(unsupported(key)),
    })
}

/// Settings are trimmed, so a real line feed arrives as an empty text.
fn separator(settings: &Settings) -> Result<Text, Problems> {
    let quoted = format!("\"{}\"", settings.text(SEPARATOR).unwrap_or("\\n"));
    let value = JsonFormat::default().read(None, quoted.as_bytes()).unwrap_or_default();
    let text = value.as_str().filter(|text| !text.is_empty());
    text.map(Text::from)
        .ok_or_else(|| Problems::of(SEPARATOR, "must not be empty; a line feed is a backslash and n"))
}
